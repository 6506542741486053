//! The compact form of documents: a map of the fields that do not hold their default.
//!
//! Reading starts from the default and overwrites the fields that come. That takes a fraction of the code that serde
//! derives, which matters with a hundred documents.

use std::marker::PhantomData;
use std::{fmt, slice};

use serde::de::{DeserializeSeed, IgnoredAny, MapAccess, Visitor};
use serde::ser::SerializeStruct;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::field::AnyField;

/// A struct that is read field by field; `document!` implements it.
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

/// Reads the next value into a field.
#[inline(never)]
pub fn read_into<'de, T: Deserialize<'de>, A: MapAccess<'de>>(
    field: &mut T,
    map: &mut A,
) -> Result<(), A::Error> {
    map.next_value().map(|value| *field = value)
}

/// Passes over the next value.
pub fn pass_over<'de, A: MapAccess<'de>>(map: &mut A) -> Result<(), A::Error> {
    map.next_value::<IgnoredAny>().map(drop)
}

/// Writes a document, of which it is given every field in the order of their names. The first error is kept for the end.
pub struct CompactWriter<S: Serializer> {
    fields: Result<S::SerializeStruct, S::Error>,
    names: slice::Iter<'static, &'static str>,
    /// A bit for each field that is still to come, the lowest for the next: whether it is written.
    set: u128,
}

impl<S: Serializer> CompactWriter<S> {
    /// Begins the struct; fields that hold their default will be left out.
    #[inline]
    pub fn new<const N: usize>(
        serializer: S,
        name: &'static str,
        names: &'static [&'static str],
        values: &[&dyn AnyField; N],
    ) -> Self {
        const { assert!(N <= 128, "a document has at most 128 fields") };
        let set = fields_to_write(values);
        Self {
            fields: serializer.serialize_struct(name, set.count_ones() as usize),
            names: names.iter(),
            set,
        }
    }

    /// Writes the next field.
    #[inline(never)]
    pub fn field<T: Serialize>(&mut self, value: &T) {
        let (Ok(fields), Some(name)) = (&mut self.fields, self.names.next()) else { return };
        let written =
            if self.set & 1 == 1 { fields.serialize_field(name, value) } else { fields.skip_field(name) };
        self.set >>= 1;
        if let Err(error) = written {
            self.fields = Err(error);
        }
    }

    /// Ends the struct, or returns the first error.
    pub fn end(self) -> Result<S::Ok, S::Error> {
        self.fields?.end()
    }
}

/// Returns a bit for each value, the lowest for the first: whether it differs from its default.
#[inline(never)]
fn fields_to_write(values: &[&dyn AnyField]) -> u128 {
    values.iter().rev().fold(0, |set, value| set << 1 | u128::from(!value.is_default()))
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
