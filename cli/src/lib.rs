//! The command line of nomadctl.
//!
//! Purpose: find the command that the arguments name, run it, and end with the exit code that scripts expect ([`run`]); help and
//! the manual; the commands that hold a part of the agent (`local`). The others are in the crate `commands`, and all stand on
//! `frontend`.
//!
//! Limits: decides nothing about the cluster.
#![forbid(unsafe_code)]

mod command_tree;
mod go_flags;
mod help;
mod huge_pages;
mod idle;
mod job_language;
mod local;
mod manual;
mod memory_hooks;
mod run;

pub use frontend::Ui;
pub use idle::program_mappings;
pub use memory_hooks::MemoryHooks;
pub use run::{Invocation, NOMAD, run};

/// Version of the program, without a `v`.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");
