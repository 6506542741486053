//! The base of all commands: their [`Context`], output, general flags, formats, job files and monitors.
//!
//! Limits: prints only through [`Ui`]; reads the environment only through [`Environment`]. It knows a cluster through `api` alone.
#![forbid(unsafe_code)]

mod context;
mod environment;
mod error;
pub mod follow;
pub mod format;
mod global;
pub mod job_file;
pub mod session;
mod span;
pub mod subcommands;
mod ui;

pub use context::{Context, shown_certificate};
pub use environment::Environment;
pub use error::{CommandError, CommandResult, ErrorKind, Exit};
pub use global::GlobalArgs;
pub use span::span;
pub use ui::{Captured, Ui};

/// Name of the program in help and hints.
pub const PROGRAM: &str = "nomadctl";
