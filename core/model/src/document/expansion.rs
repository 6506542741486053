//! The names that `document!` uses. It imports them all, so the type of a field must have none of them.

pub use serde_json::Value as Json;

use super::Form;
pub use super::Form::{Absent as none, Omitted as omit, Pointer as ptr, Value as show, Value as val};
pub use super::field::AnyField;
pub use super::json::{DraftWriter, canonical_json, read_draft};
pub use super::{DecodeError, Document, Field, FieldDef, FieldType, JsonPath};

/// Returns the row of a field of type `T`.
pub const fn define<T: Field>(
    name: &'static str,
    go: &'static str,
    draft: Form,
    canonical: Form,
) -> FieldDef {
    FieldDef {
        name,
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
    /// Gives the field another name in canonical JSON.
    pub const fn shown_as(self, shown: &'static str) -> Self {
        Self { shown, ..self }
    }
}
