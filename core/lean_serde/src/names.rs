//! Identifiers: reads the name of a field or variant as its position in a table.
//!
//! Like serde's derive it takes a position instead of a name, which is what some formats write.

use std::fmt;

use serde::Deserializer;
use serde::de::{DeserializeSeed, Error, Unexpected, Visitor};

/// Finds `name` in `names`, trying `first` before the rest.
#[inline(never)]
fn position(names: &[&str], first: usize, name: &[u8]) -> Option<usize> {
    let is_at = |&at: &usize| names[at].as_bytes() == name;
    (first..names.len()).find(is_at).or_else(|| (0..first).find(is_at))
}

/// Reads the name of a field; an unknown one is `None`.
pub(crate) struct FieldName {
    pub(crate) names: &'static [&'static str],
    /// Where the search begins. Fields mostly come in the order of the table.
    pub(crate) expected: usize,
}

impl<'de> DeserializeSeed<'de> for FieldName {
    type Value = Option<usize>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl Visitor<'_> for FieldName {
    type Value = Option<usize>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("field identifier")
    }

    fn visit_u64<E>(self, at: u64) -> Result<Self::Value, E> {
        Ok(usize::try_from(at).ok().filter(|&at| at < self.names.len()))
    }

    fn visit_bytes<E>(self, name: &[u8]) -> Result<Self::Value, E> {
        Ok(position(self.names, self.expected, name))
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Self::Value, E> {
        self.visit_bytes(name.as_bytes())
    }
}

/// Reads the name of a variant; an unknown one is an error.
pub(crate) struct VariantName(pub(crate) &'static [&'static str]);

impl<'de> DeserializeSeed<'de> for VariantName {
    type Value = usize;

    #[inline(never)]
    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<usize, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl Visitor<'_> for VariantName {
    type Value = usize;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("variant identifier")
    }

    fn visit_u64<E: Error>(self, at: u64) -> Result<usize, E> {
        let count = self.0.len();
        usize::try_from(at).ok().filter(|&at| at < count).ok_or_else(|| {
            E::invalid_value(Unexpected::Unsigned(at), &format!("variant index 0 <= i < {count}").as_str())
        })
    }

    fn visit_bytes<E: Error>(self, name: &[u8]) -> Result<usize, E> {
        position(self.0, 0, name).ok_or_else(|| E::unknown_variant(&String::from_utf8_lossy(name), self.0))
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<usize, E> {
        self.visit_bytes(name.as_bytes())
    }
}
