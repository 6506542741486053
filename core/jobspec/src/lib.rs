//! Job files: HCL2 and JSON text in, draft job and located diagnostics out.
//!
//! `hcl2` reads the text and computes its expressions; `decode` walks the blocks and fills the model's drafts. The way back is
//! `write`, which makes the text of a job. The types of `hcl2` that callers need are exported here as well.
//!
//! Must never do: I/O, read a clock or the environment, draw random numbers. Files are reached through
//! [`FileAccess`] only, and randomness comes as a seed. [`Limits`] bound what a hostile text can cost.

#![forbid(unsafe_code)]
#![warn(clippy::wildcard_enum_match_arm)]
#![warn(missing_docs)]

mod decode;
mod example;
mod ignored;
mod parse;
mod write;

pub use example::{ExampleKind, example};
pub use hcl2::diagnostic::{Diagnostic, Diagnostics, RenderStyle, Severity, Stage};
pub use hcl2::format::format_text;
pub use hcl2::functions::{FileAccess, FileAccessError};
pub use hcl2::limits::Limits;
pub use hcl2::source::{Format, Position, Source, SourceMap};
pub use hcl2::span::{FileId, Span};
pub use hcl2::variables::{Inputs, SuppliedVariables};
pub use parse::{Parsed, parse, parse_text};
pub use write::{WriteError, shorten, write_job};
