//! MessagePack for the log, snapshots, the client's state and the messages between agents.
//!
//! `rmp-serde` writes it. Its reader prepares every type for every kind of value, which would be a tenth of the program. The
//! one here goes by the kind that a type asks for, and a crate reuses what the crates below it compiled.
//!
//! Limits: reads from a slice; values nest at most [`MAX_DEPTH`] deep; no extension types. It knows no type of ours.

mod access;
mod deserializer;
mod error;
#[cfg(test)]
mod tests;
mod token;

pub use deserializer::{Deserializer, MAX_DEPTH};
pub use error::Error;
pub use rmp_serde::encode::Error as EncodeError;

/// Appends a value, with the names of its fields.
///
/// # Errors
/// When the value has no MessagePack form.
#[inline(never)]
pub fn write<T: serde::Serialize + ?Sized>(out: &mut Vec<u8>, value: &T) -> Result<(), EncodeError> {
    rmp_serde::encode::write_named(out, value)
}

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
