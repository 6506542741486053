//! The visitor of enums.

use std::fmt;
use std::marker::PhantomData;

use serde::Deserializer;
use serde::de::{EnumAccess, VariantAccess, Visitor};

use crate::FromFields;
use crate::names::VariantName;
use crate::structs::ShapeVisitor;

/// An enum that is read variant by variant. The derive implements it.
pub trait Enum: Sized {
    /// Stored name of the enum.
    const NAME: &'static str;
    /// What errors call it: `enum Command`.
    const EXPECTING: &'static str;
    /// Stored names of its variants.
    const VARIANTS: &'static [&'static str];

    /// Builds the variant at position `variant` of its content.
    ///
    /// # Errors
    /// The content has another form or type.
    fn from_variant<'de, A: VariantAccess<'de>>(variant: usize, content: A) -> Result<Self, A::Error>;
}

/// Reads an enum.
///
/// # Errors
/// The variant is unknown, or its content has another form or type.
pub fn read_enum<'de, T: Enum, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
    deserializer.deserialize_enum(T::NAME, T::VARIANTS, EnumVisitor(PhantomData))
}

/// Returns `value` if the variant has no content.
///
/// # Errors
/// It has some.
pub fn unit_variant<'de, T, A: VariantAccess<'de>>(content: A, value: T) -> Result<T, A::Error> {
    content.unit_variant()?;
    Ok(value)
}

/// Reads the variant whose named fields are those of `T::SHAPES[shape]`.
///
/// # Errors
/// The content lacks a field, or has a value of another type.
#[inline(never)]
pub fn struct_variant<'de, T: FromFields, A: VariantAccess<'de>>(
    content: A,
    shape: usize,
) -> Result<T, A::Error> {
    content.struct_variant(T::SHAPES[shape].fields, ShapeVisitor(shape, PhantomData))
}

/// Reads the variant whose tuple is `T::SHAPES[shape]`.
///
/// # Errors
/// The content is too short, or has a value of another type.
#[inline(never)]
pub fn tuple_variant<'de, T: FromFields, A: VariantAccess<'de>>(
    content: A,
    shape: usize,
) -> Result<T, A::Error> {
    content.tuple_variant(T::SHAPES[shape].fields.len(), ShapeVisitor(shape, PhantomData))
}

struct EnumVisitor<T>(PhantomData<T>);

impl<'de, T: Enum> Visitor<'de> for EnumVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(T::EXPECTING)
    }

    fn visit_enum<A: EnumAccess<'de>>(self, input: A) -> Result<T, A::Error> {
        let (variant, content) = input.variant_seed(VariantName(T::VARIANTS))?;
        T::from_variant(variant, content)
    }
}
