//! Answers.
//!
//! Purpose: JSON and other bodies with the headers that clients read.
//! Limits: bodies are whole, except streams; only whole ones are compressed.

mod compress;
mod pretty;
mod render;
mod reply;
mod shared;

pub use reply::{ContactMeta, Meta, Reply, ReplyBody};

pub(crate) use compress::Compressed;
pub(crate) use render::{ResponseFormat, render, render_error};
pub(crate) use shared::{Asker, SharedAnswers};
