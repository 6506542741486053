//! The command line of nomadctl.
//!
//! Finds the command that the arguments name, runs it, and ends with the exit code that scripts expect ([`run`]). Help, the manual
//! and the commands that run agents (`local`) are here too. The others are in the crate `commands`, and all stand on `frontend`.
#![deny(unsafe_code)]

mod allocator;
mod command_tree;
mod completion;
mod go_flags;
mod help;
mod json_flags;
mod local;
mod manual;
mod run;

pub use allocator::Allocator;
pub use command_tree::command_paths;
pub use local::platform::run_helper;
pub use run::{Invocation, NOMAD, run};

/// Version of the program, without a `v`.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");
