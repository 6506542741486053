//! The names that `document!` uses. It imports them all, so the type of a field must have none of them.

pub use serde::de::MapAccess;
pub use serde::{Deserialize, Deserializer, Serialize, Serializer};
pub use serde_json::Value as Json;

pub use super::Form::{Absent as none, Omitted as omit, Pointer as ptr, Value as show, Value as val};
pub use super::compact::{Compact, CompactWriter, pass_over, read_into};
pub use super::json::{DraftWriter, canonical_json, read_draft};
pub use super::{DecodeError, Document, Field, FieldDef, JsonPath, Kind, Leaf};
use super::{Drafted, Form};

/// Returns the row of a field of type `T`.
pub const fn define<T: Field>(
    name: &'static str,
    go: &'static str,
    draft: Form,
    canonical: Form,
) -> FieldDef {
    FieldDef { name, go, shown: go, kind: T::KIND, leaf: T::LEAF, draft, canonical }
}

impl FieldDef {
    /// Gives the field another name in canonical JSON.
    pub const fn shown_as(self, shown: &'static str) -> Self {
        Self { shown, ..self }
    }
}

#[inline]
pub fn default<T: Default>() -> T {
    T::default()
}

#[inline]
pub fn resolved<T: Field>(draft: Drafted<T>) -> T {
    T::resolve(draft)
}

#[inline]
pub fn drafted<T: Field>(field: &T) -> Drafted<T> {
    field.draft()
}
