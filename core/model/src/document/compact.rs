//! The compact form of documents: a map of the fields that do not hold their default.
//!
//! Reading starts from the default and overwrites the fields that come. That takes a fraction of the code that serde
//! derives, which matters with a hundred documents.

use std::fmt;
use std::marker::PhantomData;

use serde::Deserializer;
use serde::de::{DeserializeSeed, MapAccess, Visitor};

/// A struct that is read field by field; [`document!`](crate::document!) implements it.
pub trait Compact: Default {
    /// Name of the struct.
    const NAME: &'static str;
    /// Stored names of its fields.
    const FIELDS: &'static [&'static str];

    /// Reads the next value of `map` into the field `name`, or passes over it if there is no such field.
    ///
    /// # Errors
    /// The value has another type.
    fn read_field<'de, A: MapAccess<'de>>(&mut self, name: &str, map: &mut A) -> Result<(), A::Error>;

    /// Reads the whole struct.
    ///
    /// # Errors
    /// The input is no map, or a value has another type.
    fn read<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_struct(Self::NAME, Self::FIELDS, StructVisitor(PhantomData))
    }
}

struct StructVisitor<T>(PhantomData<T>);

impl<'de, T: Compact> Visitor<'de> for StructVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "struct {}", T::NAME)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<T, A::Error> {
        let mut document = T::default();
        while let Some(name) = map.next_key_seed(FieldName(T::FIELDS))? {
            document.read_field(name, &mut map)?;
        }
        Ok(document)
    }
}

/// Reads a key as one of these names; an unknown key is the empty name.
struct FieldName(&'static [&'static str]);

impl<'de> DeserializeSeed<'de> for FieldName {
    type Value = &'static str;

    #[inline(never)]
    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl Visitor<'_> for FieldName {
    type Value = &'static str;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the name of a field")
    }

    fn visit_bytes<E>(self, key: &[u8]) -> Result<Self::Value, E> {
        Ok(self.0.iter().copied().find(|name| name.as_bytes() == key).unwrap_or_default())
    }

    fn visit_str<E: serde::de::Error>(self, key: &str) -> Result<Self::Value, E> {
        self.visit_bytes(key.as_bytes())
    }
}
