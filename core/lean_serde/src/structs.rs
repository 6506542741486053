//! The visitor of structs, and of variants with several fields.

use std::fmt;
use std::marker::PhantomData;

use serde::Deserializer;
use serde::de::{MapAccess, SeqAccess, Visitor};

use crate::Fields;
use crate::fields::{Listed, Named};

/// The table of one struct, or of one variant with fields.
#[derive(Debug)]
pub struct Shape {
    /// What errors call it: `struct Node`.
    pub expecting: &'static str,
    /// Stored names of its fields; those of a tuple are its positions.
    pub fields: &'static [&'static str],
}

/// A type that is built of fields. The derive implements it.
pub trait FromFields: Sized {
    /// One shape for a struct; for an enum, one for each variant that has named fields or is a tuple.
    const SHAPES: &'static [Shape];

    /// Builds the value whose fields are those of `SHAPES[shape]`.
    ///
    /// # Errors
    /// Those of `fields`.
    fn from_fields<'de, F: Fields<'de>>(shape: usize, fields: F) -> Result<Self, F::Error>;
}

/// Reads the struct that is called `name`.
///
/// # Errors
/// The input is neither a map nor a list, lacks a field, or has a value of another type.
pub fn read_struct<'de, T: FromFields, D: Deserializer<'de>>(
    name: &'static str,
    deserializer: D,
) -> Result<T, D::Error> {
    deserializer.deserialize_struct(name, T::SHAPES[0].fields, ShapeVisitor(0, PhantomData))
}

/// Visits the fields of the shape at this position.
pub(crate) struct ShapeVisitor<T>(pub(crate) usize, pub(crate) PhantomData<T>);

impl<'de, T: FromFields> Visitor<'de> for ShapeVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(T::SHAPES[self.0].expecting)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<T, A::Error> {
        T::from_fields(self.0, Named::new(map, &T::SHAPES[self.0]))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<T, A::Error> {
        T::from_fields(self.0, Listed::new(list, &T::SHAPES[self.0]))
    }
}
