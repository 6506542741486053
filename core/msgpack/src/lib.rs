//! MessagePack for the log, snapshots, the client's state and the messages between agents.
//!
//! The bytes are those of `rmp-serde`, with which the tests compare. That crate prepares every type for every kind of value,
//! which would be a tenth of the program. The reader here goes by the kind that a type asks for, and a crate reuses what the
//! crates below it compiled.
//!
//! Limits: reads from a slice; values nest at most [`MAX_DEPTH`] deep; no extension types. It knows no type of ours.
#![forbid(unsafe_code)]

mod access;
mod deserializer;
mod error;
mod serializer;
#[cfg(test)]
mod tests;
mod token;

pub use deserializer::{Deserializer, MAX_DEPTH};
pub use error::Error;
pub use serializer::{EncodeError, write, write_compact};

/// Returns the bytes that [`write()`] appends.
///
/// # Errors
/// When the value has no MessagePack form.
pub fn to_vec<T: serde::Serialize + ?Sized>(value: &T) -> Result<Vec<u8>, EncodeError> {
    let mut bytes = Vec::with_capacity(128);
    write(&mut bytes, value).map(|()| bytes)
}

/// Reads the value at the start of `bytes`.
///
/// # Errors
/// When the bytes end early, are no MessagePack, or hold another type.
#[inline(never)]
pub fn from_slice<'de, T: serde::Deserialize<'de>>(bytes: &'de [u8]) -> Result<T, Error> {
    T::deserialize(&mut Deserializer::new(bytes))
}
