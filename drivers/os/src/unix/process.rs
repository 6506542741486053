//! This process, and the table of all.

use std::fs::File;
use std::process::ExitCode;

use rustix::process::{Resource, getrlimit};
use rustix::stdio::{stderr, stdout};

pub use super::backend::table::{descendants, usage_below};
pub use super::backend::{adopt_orphans, has_first_argument, lower_thread_priority, own_program};
use super::fs::identity;

/// The name under which helpers appear.
pub(super) const NAME: &str = "nomadctl";

/// The resource usage of one process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProcessUsage {
    /// Its pid.
    pub pid: i32,
    /// CPU in user mode since its start, in nanoseconds.
    pub user_ns: u64,
    /// CPU in the kernel since its start, in nanoseconds.
    pub system_ns: u64,
    /// Resident memory in bytes.
    pub rss: u64,
}

/// Runs the program on a stack of the usual 8 MiB, which the main thread has.
pub fn run_main(main: fn() -> i32) -> ExitCode {
    // The system carries the low eight bits.
    ExitCode::from(main().to_le_bytes()[0])
}

/// Returns the most files that may be open, if there is a limit.
#[must_use]
pub fn open_file_limit() -> Option<u64> {
    getrlimit(Resource::Nofile).current
}

/// Whether standard error is the stream that systemd names. A process that only inherited the variable has another.
#[must_use]
pub fn logs_to_journal() -> bool {
    let [_, errors] = output_identities();
    std::env::var("JOURNAL_STREAM")
        .ok()
        .zip(errors)
        .is_some_and(|(named, (device, inode))| named == format!("{device}:{inode}"))
}

/// Returns the [`identity`] of standard output and of standard error.
#[must_use]
pub fn output_identities() -> [Option<(u64, u64)>; 2] {
    [stdout(), stderr()]
        .map(|stream| Some(identity(&File::from(stream.try_clone_to_owned().ok()?).metadata().ok()?)))
}
