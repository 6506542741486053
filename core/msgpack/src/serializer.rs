//! The serializer: writes the bytes that `rmp-serde` writes.
//!
//! That crate compiles everything within a list or map a second time, for lists of unknown length, and checks every write
//! for an error. Limits: appends to a vector only; no extension types.

use std::fmt::Display;

use serde::ser::{self, Serialize};

/// Appends a value, with the names of its fields.
///
/// # Errors
/// When the value has no MessagePack form.
pub fn write<T: Serialize + ?Sized>(out: &mut Vec<u8>, value: &T) -> Result<(), EncodeError> {
    append(out, value, true)
}

/// Appends a value, with its fields in order and without their names.
///
/// # Errors
/// When the value has no MessagePack form.
pub fn write_compact<T: Serialize + ?Sized>(out: &mut Vec<u8>, value: &T) -> Result<(), EncodeError> {
    append(out, value, false)
}

#[inline(never)]
fn append<T: Serialize + ?Sized>(out: &mut Vec<u8>, value: &T, named: bool) -> Written {
    let mut encoder = Encoder { out: std::mem::take(out), named };
    let written = encoder.value(value);
    *out = encoder.out;
    written
}

/// The reason that a value gives for not being written. It is small, so that results stay in registers.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct EncodeError(Box<str>);

impl ser::Error for EncodeError {
    #[cold]
    fn custom<T: Display>(message: T) -> Self {
        Self(message.to_string().into())
    }
}

type Written = Result<(), EncodeError>;

/// The markers of a kind of value that has a length.
struct Markers {
    /// Lengths below this are added to `short`.
    short_below: usize,
    short: u8,
    /// Before a length of one byte; lists and maps have no such form.
    byte: Option<u8>,
    /// Before a length of two bytes; the next marker stands before one of four.
    wide: u8,
}

const TEXT: Markers = Markers { short_below: 32, short: 0xa0, byte: Some(0xd9), wide: 0xda };
const BYTES: Markers = Markers { short_below: 0, short: 0, byte: Some(0xc4), wide: 0xc5 };
const LIST: Markers = Markers { short_below: 16, short: 0x90, byte: None, wide: 0xdc };
const MAP: Markers = Markers { short_below: 16, short: 0x80, byte: None, wide: 0xde };

// Methods are kept out of line: they are called for every field of every type.
struct Encoder {
    out: Vec<u8>,
    named: bool,
}

impl Encoder {
    #[inline(never)]
    fn value<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        value.serialize(self)
    }

    #[inline(never)]
    fn marker(&mut self, marker: u8) {
        self.out.push(marker);
    }

    fn marked<const N: usize>(&mut self, marker: u8, bytes: [u8; N]) {
        self.out.push(marker);
        self.out.extend_from_slice(&bytes);
    }

    /// Whatever is too long for four bytes is also too long for an entry or a frame, and refused there.
    #[inline(never)]
    fn head(&mut self, markers: &Markers, length: usize) {
        let [a, b, c, d] = u32::try_from(length).unwrap_or(u32::MAX).to_be_bytes();
        match (length, markers.byte) {
            _ if length < markers.short_below => self.out.push(markers.short | d),
            (..=0xff, Some(marker)) => self.marked(marker, [d]),
            (..=0xffff, _) => self.marked(markers.wide, [c, d]),
            _ => self.marked(markers.wide + 1, [a, b, c, d]),
        }
    }

    #[inline(never)]
    fn bytes(&mut self, markers: &Markers, bytes: &[u8]) {
        self.head(markers, bytes.len());
        self.out.extend_from_slice(bytes);
    }

    #[inline(never)]
    fn unsigned(&mut self, value: u64) {
        let all @ [_, _, _, _, a, b, c, d] = value.to_be_bytes();
        match value {
            0..=0x7f => self.out.push(d),
            0x80..=0xff => self.marked(0xcc, [d]),
            0x100..=0xffff => self.marked(0xcd, [c, d]),
            0x1_0000..=0xffff_ffff => self.marked(0xce, [a, b, c, d]),
            _ => self.marked(0xcf, all),
        }
    }

    #[inline(never)]
    fn signed(&mut self, value: i64) {
        let all @ [_, _, _, _, a, b, c, d] = value.to_be_bytes();
        match value {
            0.. => self.unsigned(value.unsigned_abs()),
            -0x20..=-1 => self.out.push(d),
            -0x80..=-0x21 => self.marked(0xd0, [d]),
            -0x8000..=-0x81 => self.marked(0xd1, [c, d]),
            -0x8000_0000..=-0x8001 => self.marked(0xd2, [a, b, c, d]),
            _ => self.marked(0xd3, all),
        }
    }

    /// Begins a variant with content: a map of one entry.
    #[inline(never)]
    fn variant(&mut self, name: &str) {
        self.head(&MAP, 1);
        self.bytes(&TEXT, name.as_bytes());
    }

    #[inline(never)]
    fn field_name(&mut self, name: &str) {
        if self.named {
            self.bytes(&TEXT, name.as_bytes());
        }
    }

    #[inline(never)]
    fn items(&mut self, markers: &'static Markers, length: Option<usize>) -> Items<'_> {
        if let Some(length) = length {
            self.head(markers, length);
        }
        let headless = length.is_none().then_some((self.out.len(), markers));
        Items { encoder: self, count: 0, headless }
    }
}

/// A list or map that is being written.
struct Items<'a> {
    encoder: &'a mut Encoder,
    count: usize,
    /// Its start offset and markers, if its length was unknown at the start.
    headless: Option<(usize, &'static Markers)>,
}

impl Items<'_> {
    #[inline(never)]
    fn close(self) {
        let Some((start, markers)) = self.headless else { return };
        let end = self.encoder.out.len();
        self.encoder.head(markers, self.count);
        self.encoder.out[start..].rotate_left(end - start);
    }
}

/// The length of an iterator that knows it.
fn exact_length((least, most): (usize, Option<usize>)) -> Option<usize> {
    most.filter(|&most| most == least)
}

/// Methods for values that have no parts and cannot fail.
macro_rules! scalars {
    ($($method:ident($encoder:ident, $value:ident: $type:ty) => $write:expr;)*) => {
        $(fn $method(self, $value: $type) -> Written {
            let $encoder = self;
            $write;
            Ok(())
        })*
    };
}

impl<'a> ser::Serializer for &'a mut Encoder {
    type Ok = ();
    type Error = EncodeError;
    type SerializeSeq = Items<'a>;
    type SerializeMap = Items<'a>;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    fn is_human_readable(&self) -> bool {
        false
    }

    scalars! {
        serialize_bool(to, value: bool) => to.marker(0xc2 + u8::from(value));
        serialize_i8(to, value: i8) => to.signed(value.into());
        serialize_i16(to, value: i16) => to.signed(value.into());
        serialize_i32(to, value: i32) => to.signed(value.into());
        serialize_i64(to, value: i64) => to.signed(value);
        serialize_i128(to, value: i128) => to.bytes(&BYTES, &value.to_be_bytes());
        serialize_u8(to, value: u8) => to.unsigned(value.into());
        serialize_u16(to, value: u16) => to.unsigned(value.into());
        serialize_u32(to, value: u32) => to.unsigned(value.into());
        serialize_u64(to, value: u64) => to.unsigned(value);
        serialize_u128(to, value: u128) => to.bytes(&BYTES, &value.to_be_bytes());
        serialize_f32(to, value: f32) => to.marked(0xca, value.to_be_bytes());
        serialize_f64(to, value: f64) => to.marked(0xcb, value.to_be_bytes());
        serialize_char(to, value: char) => to.bytes(&TEXT, value.encode_utf8(&mut [0; 4]).as_bytes());
        serialize_str(to, value: &str) => to.bytes(&TEXT, value.as_bytes());
        serialize_bytes(to, value: &[u8]) => to.bytes(&BYTES, value);
        serialize_unit_struct(to, _name: &'static str) => to.head(&LIST, 0);
    }

    fn serialize_unit(self) -> Written {
        self.marker(0xc0);
        Ok(())
    }

    fn serialize_none(self) -> Written {
        self.serialize_unit()
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Written {
        self.value(value)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Written {
        self.value(value)
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, variant: &'static str) -> Written {
        self.serialize_str(variant)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Written {
        self.variant(variant);
        self.value(value)
    }

    fn serialize_seq(self, length: Option<usize>) -> Result<Items<'a>, EncodeError> {
        Ok(self.items(&LIST, length))
    }

    fn serialize_map(self, length: Option<usize>) -> Result<Items<'a>, EncodeError> {
        Ok(self.items(&MAP, length))
    }

    /// A plain loop: that of serde is compiled to twice as much for each type of item.
    fn collect_seq<I>(self, all: I) -> Written
    where
        I: IntoIterator,
        I::Item: Serialize,
    {
        let all = all.into_iter();
        let mut items = self.items(&LIST, exact_length(all.size_hint()));
        for item in all {
            items.count += 1;
            items.encoder.value(&item)?;
        }
        items.close();
        Ok(())
    }

    fn serialize_tuple(self, length: usize) -> Result<Self, EncodeError> {
        self.head(&LIST, length);
        Ok(self)
    }

    fn serialize_tuple_struct(self, _: &'static str, length: usize) -> Result<Self, EncodeError> {
        self.serialize_tuple(length)
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        length: usize,
    ) -> Result<Self, EncodeError> {
        self.variant(variant);
        self.serialize_tuple(length)
    }

    fn serialize_struct(self, _: &'static str, length: usize) -> Result<Self, EncodeError> {
        let markers = if self.named { &MAP } else { &LIST };
        self.head(markers, length);
        Ok(self)
    }

    fn serialize_struct_variant(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
        length: usize,
    ) -> Result<Self, EncodeError> {
        self.variant(variant);
        self.serialize_struct(name, length)
    }
}

impl ser::SerializeSeq for Items<'_> {
    type Ok = ();
    type Error = EncodeError;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        self.count += 1;
        self.encoder.value(value)
    }

    fn end(self) -> Written {
        self.close();
        Ok(())
    }
}

impl ser::SerializeMap for Items<'_> {
    type Ok = ();
    type Error = EncodeError;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Written {
        self.count += 1;
        self.encoder.value(key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        self.encoder.value(value)
    }

    fn end(self) -> Written {
        self.close();
        Ok(())
    }
}

/// Tuples and structs, whose length is written before their fields.
macro_rules! fields {
    ($($kind:ident::$method:ident($($name:ident)?);)*) => {
        $(impl ser::$kind for &mut Encoder {
            type Ok = ();
            type Error = EncodeError;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: &'static str,)? value: &T) -> Written {
                $(self.field_name($name);)?
                self.value(value)
            }

            fn end(self) -> Written {
                Ok(())
            }
        })*
    };
}

fields! {
    SerializeTuple::serialize_element();
    SerializeTupleStruct::serialize_field();
    SerializeTupleVariant::serialize_field();
    SerializeStruct::serialize_field(name);
    SerializeStructVariant::serialize_field(name);
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Serializer;

    use super::*;

    #[track_caller]
    fn assert_same<T: Serialize>(value: &T) {
        let (mut named, mut compact) = (vec![7], vec![7]);
        write(&mut named, value).unwrap();
        write_compact(&mut compact, value).unwrap();
        assert_eq!(named, [vec![7], rmp_serde::to_vec_named(value).unwrap()].concat());
        assert_eq!(compact, [vec![7], rmp_serde::to_vec(value).unwrap()].concat());
    }

    /// A list and a map that do not know their length.
    struct Filtered(u32, bool);

    impl Serialize for Filtered {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            let odd = (0..self.0).filter(|number| number % 2 == 1);
            if self.1 {
                serializer.collect_map(odd.map(|number| (number, Filtered(number, false))))
            } else {
                serializer.collect_seq(odd)
            }
        }
    }

    struct Blob(Vec<u8>);

    impl Serialize for Blob {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.serialize_bytes(&self.0)
        }
    }

    #[derive(serde::Serialize)]
    struct Nothing;

    #[derive(serde::Serialize)]
    struct Pair(f32, f64);

    #[derive(serde::Serialize)]
    enum Shape {
        Unit,
        Newtype(Nothing),
        Tuple(char, Pair),
        Struct { yes: bool, no: bool, none: Option<u8>, wide: (u128, i128) },
    }

    #[test]
    fn the_bytes_are_those_that_earlier_releases_wrote() {
        for edge in (0..63).map(|bits| 1_i64 << bits) {
            assert_same(&[edge - 1, edge, -edge, -edge - 1]);
        }
        assert_same(&(u64::MAX, i64::MIN));
        for length in [0, 15, 16, 31, 32, 255, 256, 65_535, 65_536] {
            assert_same(&("x".repeat(length), Blob(vec![1; length]), vec![(); length]));
        }
        for length in [0, 15, 16, 256_u32] {
            assert_same(&(0..length).map(|key| (key, ())).collect::<BTreeMap<_, _>>());
        }
        assert_same(&[Filtered(1, false), Filtered(6, true), Filtered(40, true)]);
        assert_same(&[
            Shape::Unit,
            Shape::Newtype(Nothing),
            Shape::Tuple('é', Pair(0.5, -0.1)),
            Shape::Struct { yes: true, no: false, none: None, wide: (7, -7) },
        ]);
    }
}
