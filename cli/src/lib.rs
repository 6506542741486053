//! The command line of nomadctl.
//!
//! Purpose: read arguments, ask an agent, show the answer, and end with the exit code that scripts expect
//! ([`run`]). Rendering is separate from asking: `format` and the `show` functions beside the commands take answers
//! and return text.
//!
//! Limits: decides nothing about the cluster; prints only through [`Ui`]; reads the environment only through
//! [`Environment`].
#![forbid(unsafe_code)]

mod command_tree;
mod commands;
mod context;
mod environment;
mod error;
mod follow;
pub mod format;
mod global;
mod go_flags;
mod help;
mod huge_pages;
mod idle;
mod job_file;
mod manual;
mod memory_hooks;
mod run;
mod session;
mod ui;

pub use commands::show;
pub use environment::Environment;
pub use error::{CommandError, CommandResult, ErrorKind, Exit};
pub use idle::program_mappings;
pub use memory_hooks::MemoryHooks;
pub use run::{Invocation, NOMAD, run};
pub use ui::{Captured, Ui};

/// Name of the program in help and hints.
pub const PROGRAM: &str = "nomadctl";
/// Version of the program, without a `v`.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");
