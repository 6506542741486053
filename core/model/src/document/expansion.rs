//! The names that `document!` uses. It imports them all, so the type of a field must have none of them.

pub use serde_json::Value as Json;

pub use super::Form::{Absent as none, Omitted as omit, Pointer as ptr, Value as show, Value as val};
pub use super::draft::{AnyDraft, Slot, SlotOf, VisitDraft};
pub use super::field::AnyField;
pub use super::json::{DraftWriter, canonical_json, read_draft};
pub use super::key::highest_level;
pub use super::{DecodeError, Document, Field, FieldDef, FieldType, JsonPath};
use super::{Form, Key};

/// Returns the row of a field of type `T`.
pub const fn define<T: Field>(
    name: &'static str,
    doc: &'static str,
    go: &'static str,
    draft: Form,
    canonical: Form,
) -> FieldDef {
    FieldDef {
        name,
        doc: doc.trim_ascii(),
        key: None,
        values: T::VALUES,
        go,
        shown: go,
        field_type: T::TYPE,
        kind: T::TYPE.kind(),
        leaf: T::TYPE.leaf(),
        draft,
        canonical,
    }
}

impl FieldDef {
    /// Makes the field a key of job files. Tables are constants, so a key without a sentence does not compile.
    pub const fn with_key(self, key: Key) -> Self {
        assert!(matches!(self.doc.as_bytes(), [_, .., b'.']), "a job key needs a sentence as its comment");
        Self { key: Some(key), ..self }
    }

    /// Gives the field another name in canonical JSON.
    pub const fn shown_as(self, shown: &'static str) -> Self {
        Self { shown, ..self }
    }
}
