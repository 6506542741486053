//! The command line of nomadctl.
//!
//! Purpose: find the command that the arguments name, run it, and end with the exit code that scripts expect ([`run`]); help and
//! the manual; the commands that need `model` or a server's code (`local`). The others are in the crate `commands`, and all stand on
//! `frontend`.
//!
//! Limits: decides nothing about the cluster; runs no agent ([`commands::Agents`] does).
#![forbid(unsafe_code)]

mod command_tree;
mod go_flags;
mod help;
mod job_language;
mod local;
mod manual;
mod run;

pub use run::{Invocation, NOMAD, run};

/// Version of the program, without a `v`.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");
