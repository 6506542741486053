//! Blocks to drafts: `reader.rs` and its parts read one block, `declared.rs` asks them for the keys that the model
//! declares, and `irregular.rs` does the rest.
//!
//! Whatever nobody asks the reader for is reported as unknown. Limits: checks types, names and counts; whether values
//! make sense together is the model's validation.

mod constraint;
mod declared;
mod dynamic;
mod field;
mod file;
mod free_form;
mod instance;
mod irregular;
mod reader;
mod string_map;
mod sugar;
mod task;
mod unknown;

pub(crate) use file::{FileBlocks, split_file};
pub(crate) use instance::{BlockRef, Decoder, Instance};
