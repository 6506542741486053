//! Files of allocations as streams.
//!
//! Purpose: a file, or the rotated files of a log, from any place on and as they grow ([`stream`]); what kind of text
//! a file is ([`media_type`]).
//! Limits: one piece is read when the last one was taken, so a slow client costs one buffer; every read happens where
//! it blocks nobody.

mod find;
mod follow;
mod frame;
mod media_type;
mod position;
#[cfg(test)]
mod tests;

pub(crate) use find::find;
pub(crate) use follow::{Follow, Source, stream};
pub(crate) use frame::FileFrame;
pub(crate) use media_type::{harmless, media_type};
pub(crate) use position::Position;
