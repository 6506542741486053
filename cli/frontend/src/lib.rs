//! The base of all commands: their [`Context`], output, general flags, formats, job files and monitors.
//!
//! Limits: prints only through [`Ui`]; reads the environment only through [`Environment`]. It knows a cluster through `api` alone.
#![forbid(unsafe_code)]

pub mod agent_host;
mod context;
pub mod contexts;
mod environment;
mod error;
mod error_kind;
pub mod follow;
pub mod format;
mod global;
mod hints;
mod http_address;
pub mod job_file;
pub mod logs;
pub mod session;
mod span;
pub mod subcommands;
mod ui;

pub use context::{Context, shown_certificate};
pub use environment::Environment;
pub use error::{CommandError, CommandResult, Exit};
pub use error_kind::ErrorKind;
pub use global::GlobalArgs;
pub use hints::{Hints, shell_quote};
pub use span::span;
pub use ui::{Captured, OutputMode, Ui};

/// Name of the program in help and hints.
pub const PROGRAM: &str = "nomadctl";
/// Marks a command that has no JSON output, such as one that runs another program: `#[group(id = WITHOUT_JSON)]`.
pub const WITHOUT_JSON: &str = "without_json";
