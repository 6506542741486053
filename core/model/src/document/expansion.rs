//! The names that `document!` uses. It imports them all, so the type of a field must have none of them.

pub(crate) use serde::de::MapAccess;
pub(crate) use serde::{Deserialize, Deserializer, Serialize, Serializer};
pub(crate) use serde_json::Value as Json;

pub(crate) use super::Form::{Absent as none, Omitted as omit, Pointer as ptr, Value as show, Value as val};
pub(crate) use super::compact::{Compact, CompactWriter, pass_over, read_into};
pub(crate) use super::json::{DraftWriter, canonical_json, read_draft};
pub(crate) use super::{DecodeError, Document, Field, FieldDef, JsonPath, Kind, Leaf};
use super::{Drafted, Form};

/// Returns the row of a field of type `T`.
pub(crate) const fn define<T: Field>(
    name: &'static str,
    go: &'static str,
    draft: Form,
    canonical: Form,
) -> FieldDef {
    FieldDef { name, go, shown: go, kind: T::KIND, leaf: T::LEAF, draft, canonical }
}

impl FieldDef {
    /// Gives the field another name in canonical JSON.
    pub(crate) const fn shown_as(self, shown: &'static str) -> Self {
        Self { shown, ..self }
    }
}

#[inline]
pub(crate) fn default<T: Default>() -> T {
    T::default()
}

#[inline]
pub(crate) fn resolved<T: Field>(draft: Drafted<T>) -> T {
    T::resolve(draft)
}

#[inline]
pub(crate) fn drafted<T: Field>(field: &T) -> Drafted<T> {
    field.draft()
}
