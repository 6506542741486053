//! The types of fields, as far as JSON tells them apart.

use super::{FieldDef, Kind, Leaf};

/// The type of a field.
#[derive(Debug, Clone, Copy)]
pub enum FieldType {
    /// A string.
    Text,
    /// A whole number.
    Integer,
    /// Any number.
    Float,
    /// A boolean.
    Flag,
    /// A number of nanoseconds.
    Duration,
    /// Any JSON value.
    Free,
    /// A list.
    List(&'static FieldType),
    /// A map with strings as keys.
    Map(&'static FieldType),
    /// A document, by its name and its fields.
    Document(&'static str, fn() -> &'static [FieldDef]),
}

impl FieldType {
    pub(super) const fn kind(self) -> Kind {
        match self {
            Self::Document(_, fields) => Kind::Document(fields),
            Self::List(Self::Document(_, fields)) => Kind::Documents(*fields),
            Self::Map(Self::Document(_, fields)) => Kind::NamedDocuments(*fields),
            Self::List(_) => Kind::List,
            Self::Map(_) => Kind::Map,
            Self::Text | Self::Integer | Self::Float | Self::Flag | Self::Duration | Self::Free => {
                Kind::Scalar
            }
        }
    }

    pub(super) const fn leaf(self) -> Leaf {
        match self {
            Self::Text => Leaf::Text,
            Self::Integer | Self::Float => Leaf::Number,
            Self::Flag => Leaf::Flag,
            Self::Duration => Leaf::Duration,
            Self::Free => Leaf::Free,
            Self::List(item) | Self::Map(item) => item.leaf(),
            Self::Document(..) => Leaf::Document,
        }
    }
}
