//! Sources of fields: a map with their names, or a list in their order.
//!
//! Methods that are compiled for each type of field are never inlined, so that all structs share them.

use std::marker::PhantomData;

use serde::de::{Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use crate::Shape;
use crate::names::FieldName;

/// The fields of one struct or variant, as the input has them.
pub trait Fields<'de> {
    /// The error of the format.
    type Error: Error;

    /// Returns the position of the next field in the [`Shape`], passing over unknown ones.
    ///
    /// # Errors
    /// The input is damaged.
    fn next_field(&mut self) -> Result<Option<usize>, Self::Error>;

    /// Reads the value of that field.
    ///
    /// # Errors
    /// The value has another type, or the field came before.
    fn read<T: Deserialize<'de>>(&mut self, slot: &mut Option<T>) -> Result<(), Self::Error>;

    /// Returns the value of the field at position `at`, which has no default.
    ///
    /// # Errors
    /// It did not come. Only a map may leave out an `Option`.
    fn required<T: Deserialize<'de>>(&self, slot: Option<T>, at: usize) -> Result<T, Self::Error>;
}

/// Fields by name.
pub(crate) struct Named<A> {
    map: A,
    names: &'static [&'static str],
    /// The position behind that of the last field.
    next: usize,
}

impl<A> Named<A> {
    pub(crate) fn new(map: A, shape: &Shape) -> Self {
        Self { map, names: shape.fields, next: 0 }
    }
}

impl<'de, A: MapAccess<'de>> Fields<'de> for Named<A> {
    type Error = A::Error;

    #[inline(never)]
    fn next_field(&mut self) -> Result<Option<usize>, A::Error> {
        while let Some(key) = self.map.next_key_seed(FieldName { names: self.names, expected: self.next })? {
            if let Some(at) = key {
                self.next = at + 1;
                return Ok(key);
            }
            self.map.next_value::<IgnoredAny>()?;
        }
        Ok(None)
    }

    #[inline(never)]
    fn read<T: Deserialize<'de>>(&mut self, slot: &mut Option<T>) -> Result<(), A::Error> {
        if slot.is_some() {
            return Err(Error::duplicate_field(self.names[self.next - 1]));
        }
        *slot = Some(self.map.next_value()?);
        Ok(())
    }

    fn required<T: Deserialize<'de>>(&self, slot: Option<T>, at: usize) -> Result<T, A::Error> {
        match slot {
            Some(value) => Ok(value),
            None => missing(self.names[at]),
        }
    }
}

#[cold]
#[inline(never)]
fn missing<'de, T: Deserialize<'de>, E: Error>(name: &'static str) -> Result<T, E> {
    T::deserialize(Missing(name, PhantomData))
}

/// The value of a field that a map does not have: `None` for an `Option`, an error for every other type.
struct Missing<E>(&'static str, PhantomData<E>);

impl<'de, E: Error> Deserializer<'de> for Missing<E> {
    type Error = E;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, E> {
        Err(E::missing_field(self.0))
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, E> {
        visitor.visit_none()
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit unit_struct newtype_struct
        seq tuple tuple_struct map struct enum identifier ignored_any
    }
}

/// Fields by position.
pub(crate) struct Listed<A> {
    list: A,
    shape: &'static Shape,
    next: usize,
}

impl<A> Listed<A> {
    pub(crate) fn new(list: A, shape: &'static Shape) -> Self {
        Self { list, shape, next: 0 }
    }
}

impl<'de, A: SeqAccess<'de>> Fields<'de> for Listed<A> {
    type Error = A::Error;

    fn next_field(&mut self) -> Result<Option<usize>, A::Error> {
        Ok((self.next < self.shape.fields.len()).then_some(self.next))
    }

    #[inline(never)]
    fn read<T: Deserialize<'de>>(&mut self, slot: &mut Option<T>) -> Result<(), A::Error> {
        *slot = self.list.next_element()?;
        self.next = if slot.is_some() { self.next + 1 } else { self.shape.fields.len() };
        Ok(())
    }

    fn required<T: Deserialize<'de>>(&self, slot: Option<T>, at: usize) -> Result<T, A::Error> {
        match slot {
            Some(value) => Ok(value),
            None => Err(too_short(self.shape, at)),
        }
    }
}

#[cold]
#[inline(never)]
fn too_short<E: Error>(shape: &Shape, length: usize) -> E {
    let count = shape.fields.len();
    let plural = if count == 1 { "" } else { "s" };
    E::invalid_length(length, &format!("{} with {count} element{plural}", shape.expecting).as_str())
}
