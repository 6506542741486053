//! Tokens of MessagePack: a scalar, or the head of a list or map. Nothing here is generic over the type that is read.

use rmp::Marker;
use serde::de::{Error as _, Expected, Unexpected};

use crate::error::{Error, Problem};

#[derive(Clone, Copy, Debug)]
pub(crate) enum Token<'de> {
    Nil,
    Bool(bool),
    Unsigned(u64),
    Signed(i64),
    Float(f64),
    /// Not yet checked to be UTF-8.
    Text(&'de [u8]),
    Bytes(&'de [u8]),
    /// The number of items that follow.
    List(u32),
    /// The number of pairs that follow.
    Map(u32),
}

impl Token<'_> {
    /// Returns the error for a token that is not what a type asked for.
    #[cold]
    pub(crate) fn instead_of(self, expected: &dyn Expected) -> Error {
        let found = match self {
            Token::Nil => Unexpected::Unit,
            Token::Bool(value) => Unexpected::Bool(value),
            Token::Unsigned(value) => Unexpected::Unsigned(value),
            Token::Signed(value) => Unexpected::Signed(value),
            Token::Float(value) => Unexpected::Float(value),
            // The content may be a secret.
            Token::Text(_) => Unexpected::Other("text"),
            Token::Bytes(_) => Unexpected::Other("bytes"),
            Token::List(_) => Unexpected::Seq,
            Token::Map(_) => Unexpected::Map,
        };
        Error::invalid_type(found, expected)
    }
}

/// The bytes that are still to be read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tokens<'de>(pub(crate) &'de [u8]);

impl<'de> Tokens<'de> {
    /// Reads the next token.
    #[inline(never)]
    pub(crate) fn read(&mut self) -> Result<Token<'de>, Error> {
        let [first] = self.array()?;
        Ok(match Marker::from_u8(first) {
            Marker::Null => Token::Nil,
            Marker::False => Token::Bool(false),
            Marker::True => Token::Bool(true),
            Marker::FixPos(value) => Token::Unsigned(value.into()),
            Marker::U8 => Token::Unsigned(self.number::<1>()?.into()),
            Marker::U16 => Token::Unsigned(self.number::<2>()?.into()),
            Marker::U32 => Token::Unsigned(self.number::<4>()?.into()),
            Marker::U64 => Token::Unsigned(u64::from_be_bytes(self.array()?)),
            Marker::FixNeg(value) => Token::Signed(value.into()),
            Marker::I8 => Token::Signed(i8::from_be_bytes(self.array()?).into()),
            Marker::I16 => Token::Signed(i16::from_be_bytes(self.array()?).into()),
            Marker::I32 => Token::Signed(i32::from_be_bytes(self.array()?).into()),
            Marker::I64 => Token::Signed(i64::from_be_bytes(self.array()?)),
            Marker::F32 => Token::Float(f32::from_be_bytes(self.array()?).into()),
            Marker::F64 => Token::Float(f64::from_be_bytes(self.array()?)),
            Marker::FixStr(length) => Token::Text(self.slice(length.into())?),
            Marker::Str8 => Token::Text(self.counted::<1>()?),
            Marker::Str16 => Token::Text(self.counted::<2>()?),
            Marker::Str32 => Token::Text(self.counted::<4>()?),
            Marker::Bin8 => Token::Bytes(self.counted::<1>()?),
            Marker::Bin16 => Token::Bytes(self.counted::<2>()?),
            Marker::Bin32 => Token::Bytes(self.counted::<4>()?),
            Marker::FixArray(length) => Token::List(length.into()),
            Marker::Array16 => Token::List(self.number::<2>()?),
            Marker::Array32 => Token::List(self.number::<4>()?),
            Marker::FixMap(length) => Token::Map(length.into()),
            Marker::Map16 => Token::Map(self.number::<2>()?),
            Marker::Map32 => Token::Map(self.number::<4>()?),
            _ => return Err(Problem::Marker(first).into()),
        })
    }

    /// Reads a nil if one is next, and tells whether it did.
    #[inline]
    pub(crate) fn take_nil(&mut self) -> bool {
        match self.0 {
            [first, rest @ ..] if *first == Marker::Null.to_u8() => {
                self.0 = rest;
                true
            }
            _ => false,
        }
    }

    /// Passes over one whole value, without recursion.
    pub(crate) fn skip(&mut self) -> Result<(), Error> {
        let mut left = 1_u64;
        while left > 0 {
            let inner = match self.read()? {
                Token::List(length) => u64::from(length),
                Token::Map(length) => 2 * u64::from(length),
                _ => 0,
            };
            left = (left - 1).saturating_add(inner);
        }
        Ok(())
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], Error> {
        let (head, rest) = self.0.split_first_chunk().ok_or(Problem::Truncated)?;
        self.0 = rest;
        Ok(*head)
    }

    /// Reads an unsigned number of `N` bytes, at most four.
    fn number<const N: usize>(&mut self) -> Result<u32, Error> {
        Ok(self.array::<N>()?.into_iter().fold(0, |number, byte| number << 8 | u32::from(byte)))
    }

    fn slice(&mut self, length: u32) -> Result<&'de [u8], Error> {
        let (head, rest) = self.0.split_at_checked(length as usize).ok_or(Problem::Truncated)?;
        self.0 = rest;
        Ok(head)
    }

    /// Reads a length of `N` bytes, and then so many bytes.
    fn counted<const N: usize>(&mut self) -> Result<&'de [u8], Error> {
        let length = self.number::<N>()?;
        self.slice(length)
    }
}
