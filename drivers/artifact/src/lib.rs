//! Fetches the artifacts of a task: from HTTP, git, S3 or local files, with their checksums checked and their archives
//! unpacked.
//!
//! ```text
//!  agent                                          child: `nomadctl artifact`
//!  [`fetch`]: makes a staging directory ────────▶ becomes an unprivileged user, sees only that directory
//!                                                 downloads, checks, unpacks, within its budgets
//!  takes over what is there, as plain files ◀──── says how it went
//! ```
//!
//! Whatever comes from outside is only touched by the child. The agent then moves what it finds to the task's directory:
//! plain files, directories, and links that stay inside; never as the child's user, never with setuid bits.
//!
//! Must never do: read anything of the host for a job (the child cannot), leave a process behind when the agent dies
//! (the child ends with its standard input), run in the agent's own process.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod child;
mod confine;
mod error;
#[cfg(test)]
mod escapes;
mod fetch;
mod getter;
mod groups;
mod install;
mod progress;
mod request;
mod source;
mod unpack;

use std::ffi::OsString;

pub use getter::{Artifact, ArtifactError, Getter, Owner, Target, fetch};
pub use groups::{GROUPS, tenant_group};
pub use progress::Transfer;
pub use request::{Limits, Mode};

/// Name of the subcommand, as the first argument of the binary.
pub const SUBCOMMAND: &str = "artifact";

/// Returns whether these arguments (with the program's name first) ask for the child that fetches.
pub fn is_getter(mut args: impl Iterator<Item = OsString>) -> bool {
    args.nth(1).is_some_and(|first| first == SUBCOMMAND)
}

/// Runs the child to its end and returns the exit code of the process: 0 when something was fetched, 1 otherwise.
///
/// Call it first in `main`, while the process has one thread: it gives up its rights for good.
#[must_use]
pub fn main() -> i32 {
    child::run()
}
