//! The soft limit of open files (`RLIMIT_NOFILE`): as high as allowed for the agent, as it was for tasks.
//!
//! Purpose: an agent holds three descriptors for each task, and the usual limit is 1,024. That is low for the sake of
//! programs that use `select`, and a task may be one.
//! Limits: the hard limit is never changed.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::sync::OnceLock;

use rustix::process::{Resource, Rlimit, getrlimit};

use crate::own_limits;

/// The most that macOS grants where the hard limit is infinite, which it cannot be on Linux.
pub(crate) const OPEN_MAX: u16 = 10_240;

static ORIGINAL: OnceLock<u64> = OnceLock::new();

/// Raises the limit of this process to its hard limit. Where the system refuses, it stays as it is.
pub fn raise() {
    if let Rlimit { current: Some(soft), maximum } = getrlimit(Resource::Nofile)
        && let hard = maximum.unwrap_or(OPEN_MAX.into())
        && soft < hard
        && set(hard).is_ok()
    {
        ORIGINAL.get_or_init(|| soft);
    }
}

/// Returns the limit that this process was started with, if it was raised.
#[must_use]
pub fn original() -> Option<u64> {
    ORIGINAL.get().copied()
}

/// Sets the limit of this process, at most to its hard limit.
///
/// # Errors
/// As `setrlimit`.
pub fn set(soft: u64) -> io::Result<()> {
    own_limits::set_soft(Resource::Nofile, soft)
}

/// Has a command start with the limit that this process was started with.
pub fn restore_in(command: &mut Command) {
    let Some(soft) = original() else { return };
    // SAFETY: between fork and exec the closure only makes system calls; it allocates nothing and takes no lock.
    unsafe { command.pre_exec(move || set(soft)) };
}
