//! The first version of HCL, and its JSON form: what agent configurations and ACL policies are written in.
//!
//! Purpose: text into keys with values, each with its line. What keys mean is the reader's business. [`decode`] makes text
//! of the bytes that any editor saves.
//! Limits: no expressions; nesting is bounded by [`MAX_DEPTH`]. Must never do: read a file.
#![forbid(unsafe_code)]

mod decode;
mod json;
mod text;
mod tree;

pub use decode::{NotText, decode};
pub use tree::{Item, Value};

/// Deepest nesting of blocks, objects and lists.
pub const MAX_DEPTH: usize = 16;

/// The text is no HCL and no JSON.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {problem}")]
pub struct SyntaxError {
    /// Line, from 1.
    pub line: usize,
    /// A description of the expected input.
    pub problem: String,
}

/// Reads a text; one that begins with `{` is JSON.
///
/// # Errors
/// [`SyntaxError`] names the line.
pub fn parse(text: &str) -> Result<Vec<Item>, SyntaxError> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    if text.trim_start().starts_with('{') { json::parse(text) } else { text::parse(text) }
}
