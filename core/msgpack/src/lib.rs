//! MessagePack for the log, snapshots, the client's state and the messages between agents: `rmp-serde` with our options.
//!
//! Limits: lists and maps nest at most [`MAX_DEPTH`] deep. `rmp-serde` does not count enums, so a decoded type must not
//! contain itself through newtype variants alone. It also passes on the length that the input claims as `size_hint`, so a
//! visitor must cap what it reserves, as those of serde do.
//!
//! Must never do: know a type of ours.
#![forbid(unsafe_code)]

#[cfg(test)]
mod tests;

use rmp_serde::decode::{Deserializer, ReadRefReader, ReadSlice};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub use rmp_serde::decode::Error;
pub use rmp_serde::encode::Error as EncodeError;

/// Deepest nesting of lists and maps: enough for a message around the 128 levels that `serde_json` parses, and little
/// enough for a stack of 2 MiB in an unoptimised build.
pub const MAX_DEPTH: usize = 160;

/// Appends a value, with the names of its fields.
///
/// # Errors
/// When the value has no MessagePack form.
pub fn write<T: Serialize + ?Sized>(out: &mut Vec<u8>, value: &T) -> Result<(), EncodeError> {
    rmp_serde::encode::write_named(out, value)
}

/// Appends a value, with its fields in order and without their names.
///
/// # Errors
/// When the value has no MessagePack form.
pub fn write_compact<T: Serialize + ?Sized>(out: &mut Vec<u8>, value: &T) -> Result<(), EncodeError> {
    rmp_serde::encode::write(out, value)
}

/// Returns the bytes that [`write()`] appends.
///
/// # Errors
/// When the value has no MessagePack form.
pub fn to_vec<T: Serialize + ?Sized>(value: &T) -> Result<Vec<u8>, EncodeError> {
    let mut bytes = Vec::with_capacity(128);
    write(&mut bytes, value).map(|()| bytes)
}

/// Reads the value at the start of `bytes`.
///
/// # Errors
/// When the bytes end early, are not valid MessagePack, or hold another type.
pub fn from_slice<'de, T: Deserialize<'de>>(bytes: &'de [u8]) -> Result<T, Error> {
    Reader::new(bytes).read()
}

/// Reads the value at the start of `rest`, and advances `rest` past it.
///
/// Strings are copied through a buffer. [`Reader`] is faster, but cannot tell its position.
///
/// # Errors
/// As [`from_slice`].
pub fn take<T: DeserializeOwned>(rest: &mut &[u8]) -> Result<T, Error> {
    T::deserialize(&mut with_depth_limit(Deserializer::new(rest)))
}

/// A zero-copy reader of values that follow each other in a slice.
#[derive(Debug)]
pub struct Reader<'de>(Deserializer<ReadRefReader<'de, [u8]>>);

impl<'de> Reader<'de> {
    /// Starts at the beginning of `bytes`.
    #[must_use]
    pub fn new(bytes: &'de [u8]) -> Self {
        Self(with_depth_limit(Deserializer::from_read_ref(bytes)))
    }

    /// Reads the next value.
    ///
    /// # Errors
    /// As [`from_slice`]. The reader must not be used after an error.
    pub fn read<T: Deserialize<'de>>(&mut self) -> Result<T, Error> {
        T::deserialize(&mut self.0)
    }

    /// Returns whether anything follows the last value that was read.
    #[must_use]
    pub fn has_trailing_bytes(mut self) -> bool {
        // Every byte is a marker, so reading one fails only at the end.
        !matches!(self.read::<u8>(), Err(Error::InvalidMarkerRead(_)))
    }
}

fn with_depth_limit<'de, R: ReadSlice<'de>>(mut deserializer: Deserializer<R>) -> Deserializer<R> {
    // The argument is the first depth that is refused.
    deserializer.set_max_depth(MAX_DEPTH + 1);
    deserializer
}
