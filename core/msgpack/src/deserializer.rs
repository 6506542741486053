//! The deserializer: hands a visitor the one kind of value that it asked for.
//!
//! Methods that are compiled for many types are never inlined. That keeps them small, and makes the compiler share them
//! between crates.

use serde::de::{self, Expected, Visitor};

use crate::access::{Items, Variant};
use crate::error::{Error, Problem};
use crate::token::{Token, Tokens};

/// Deepest nesting of lists, maps and variants.
pub const MAX_DEPTH: u16 = 1024;

/// Reads values that follow each other in a slice. After an error its position means nothing.
#[derive(Debug)]
pub struct Deserializer<'de> {
    pub(crate) tokens: Tokens<'de>,
    /// Items of the innermost list, or pairs of the innermost map, that are still to be read.
    pub(crate) left: u32,
    depth: u16,
}

impl<'de> Deserializer<'de> {
    /// Starts at the beginning of `bytes`.
    #[must_use]
    pub fn new(bytes: &'de [u8]) -> Self {
        Self { tokens: Tokens(bytes), left: 0, depth: 0 }
    }

    /// Returns the bytes behind the last value that was read.
    #[must_use]
    pub fn rest(&self) -> &'de [u8] {
        self.tokens.0
    }

    fn enter(&mut self) -> Result<(), Error> {
        self.depth += 1;
        if self.depth > MAX_DEPTH { Err(Problem::TooDeep.into()) } else { Ok(()) }
    }

    /// Begins a list or map of `length` items. Returns what is left of the one around it, for [`Self::close`].
    fn open(&mut self, length: u32) -> Result<u32, Error> {
        self.enter()?;
        Ok(std::mem::replace(&mut self.left, length))
    }

    fn open_list(&mut self, expected: &dyn Expected) -> Result<u32, Error> {
        match self.tokens.read()? {
            Token::List(length) => self.open(length),
            other => Err(other.instead_of(expected)),
        }
    }

    fn open_map(&mut self, expected: &dyn Expected) -> Result<u32, Error> {
        match self.tokens.read()? {
            Token::Map(length) => self.open(length),
            other => Err(other.instead_of(expected)),
        }
    }

    /// Begins the fields of a struct, and also tells whether they have names.
    fn open_struct(&mut self, expected: &dyn Expected) -> Result<(u32, bool), Error> {
        match self.tokens.read()? {
            Token::Map(length) => Ok((self.open(length)?, true)),
            Token::List(length) => Ok((self.open(length)?, false)),
            other => Err(other.instead_of(expected)),
        }
    }

    /// Ends a list or map of which a visitor made `result`, and goes on with the `outer` items.
    #[inline]
    fn close<T>(&mut self, outer: u32, result: Result<T, Error>) -> Result<T, Error> {
        let left = self.left;
        self.left = outer;
        self.depth -= 1;
        if left > 0 && result.is_ok() { Err(excess(left)) } else { result }
    }

    fn text(&mut self, expected: &dyn Expected) -> Result<&'de str, Error> {
        utf8(self.bytes(expected)?)
    }

    fn bytes(&mut self, expected: &dyn Expected) -> Result<&'de [u8], Error> {
        match self.tokens.read()? {
            Token::Text(bytes) | Token::Bytes(bytes) => Ok(bytes),
            other => Err(other.instead_of(expected)),
        }
    }

    /// Reads a number of 128 bits, which is written as 16 bytes.
    fn wide(&mut self, expected: &dyn Expected) -> Result<i128, Error> {
        match self.tokens.read()? {
            Token::Unsigned(value) => Ok(value.into()),
            Token::Signed(value) => Ok(value.into()),
            token @ Token::Bytes(bytes) => {
                bytes.try_into().map(i128::from_be_bytes).map_err(|_| token.instead_of(expected))
            }
            other => Err(other.instead_of(expected)),
        }
    }

    /// Tells whether a variant with content is next, and reads its head; one without is only a name.
    fn variant_has_content(&mut self, expected: &dyn Expected) -> Result<bool, Error> {
        let mut ahead = self.tokens;
        match ahead.read()? {
            Token::Map(1) => {
                self.tokens = ahead;
                Ok(true)
            }
            Token::Text(_) => Ok(false),
            other => Err(other.instead_of(expected)),
        }
    }
}

#[cold]
fn excess(left: u32) -> Error {
    Problem::Excess(left).into()
}

fn utf8(bytes: &[u8]) -> Result<&str, Error> {
    str::from_utf8(bytes).map_err(|_| Problem::Text.into())
}

impl<'de> de::Deserializer<'de> for &mut Deserializer<'de> {
    type Error = Error;

    fn is_human_readable(&self) -> bool {
        false
    }

    #[inline(never)]
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.tokens.read()? {
            Token::Nil => visitor.visit_unit(),
            Token::Bool(value) => visitor.visit_bool(value),
            Token::Unsigned(value) => visitor.visit_u64(value),
            Token::Signed(value) => visitor.visit_i64(value),
            Token::Float(value) => visitor.visit_f64(value),
            Token::Text(bytes) => visitor.visit_borrowed_str(utf8(bytes)?),
            Token::Bytes(bytes) => visitor.visit_borrowed_bytes(bytes),
            token @ (Token::List(length) | Token::Map(length)) => {
                let outer = self.open(length)?;
                let items = Items { reader: self };
                let is_map = matches!(token, Token::Map(_));
                let result = if is_map { visitor.visit_map(items) } else { visitor.visit_seq(items) };
                self.close(outer, result)
            }
        }
    }

    // Only a handful of types ask for these.
    serde::forward_to_deserialize_any! { bool u8 u16 u32 u64 i8 i16 i32 i64 f32 f64 char unit bytes byte_buf }

    fn deserialize_i128<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let value = self.wide(&visitor)?;
        visitor.visit_i128(value)
    }

    fn deserialize_u128<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let value = self.wide(&visitor)?;
        visitor.visit_u128(value.cast_unsigned())
    }

    #[inline(never)]
    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let text = self.text(&visitor)?;
        visitor.visit_borrowed_str(text)
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_str(visitor)
    }

    /// Names of fields and variants are compared as bytes, which spares checking that they are text.
    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let name = self.bytes(&visitor)?;
        visitor.visit_borrowed_bytes(name)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.tokens.take_nil() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        match self.tokens.read()? {
            Token::Nil | Token::List(0) => visitor.visit_unit(),
            other => Err(other.instead_of(&visitor)),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    #[inline(never)]
    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let outer = self.open_list(&visitor)?;
        let result = visitor.visit_seq(Items { reader: self });
        self.close(outer, result)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &str,
        _: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_seq(visitor)
    }

    #[inline(never)]
    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let outer = self.open_map(&visitor)?;
        let result = visitor.visit_map(Items { reader: self });
        self.close(outer, result)
    }

    #[inline(never)]
    fn deserialize_struct<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        let (outer, named) = self.open_struct(&visitor)?;
        let items = Items { reader: self };
        let result = if named { visitor.visit_map(items) } else { visitor.visit_seq(items) };
        self.close(outer, result)
    }

    #[inline(never)]
    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        let has_content = self.variant_has_content(&visitor)?;
        self.enter()?;
        let result = visitor.visit_enum(Variant { reader: self, has_content });
        self.depth -= 1;
        result
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.tokens.skip()?;
        visitor.visit_unit()
    }
}
