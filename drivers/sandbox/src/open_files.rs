//! The soft limit of open files (`RLIMIT_NOFILE`): as high as allowed for the agent, as it was for tasks.
//!
//! Purpose: an agent holds three descriptors for each task, and the usual limit is 1,024. That is low for the sake of
//! programs that use `select`, and a task may be one.
//! Limits: the hard limit is never changed.

use std::error::Error;
use std::fs::File;
use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::sync::OnceLock;

use parking_lot::Mutex;
use rustix::process::{Resource, Rlimit, getrlimit};

use crate::own_limits;

/// The most that macOS grants where the hard limit is infinite, which it cannot be on Linux.
pub(crate) const OPEN_MAX: u16 = 10_240;

static ORIGINAL: OnceLock<u64> = OnceLock::new();

/// Size of the reserve. A request to an executor takes two descriptors, and other threads may take some meanwhile.
const RESERVED: usize = 8;

static RESERVE: OnceLock<Mutex<Vec<File>>> = OnceLock::new();

/// Raises the limit of this process to its hard limit, unless the system refuses, and sets descriptors aside for
/// [`with_reserve`].
pub fn raise() {
    RESERVE.get_or_init(|| Mutex::new(placeholders(RESERVED).collect()));
    if let Rlimit { current: Some(soft), maximum } = getrlimit(Resource::Nofile)
        && let hard = maximum.unwrap_or(OPEN_MAX.into())
        && soft < hard
        && set(hard).is_ok()
    {
        ORIGINAL.get_or_init(|| soft);
    }
}

fn placeholders(count: usize) -> impl Iterator<Item = File> {
    (0..count).map_while(|_| File::open("/dev/null").ok())
}

/// Whether an error comes from a lack of descriptors, and so says nothing about what was to be opened.
#[must_use]
pub fn is_exhausted(error: &(dyn Error + 'static)) -> bool {
    let code = error.downcast_ref::<io::Error>().and_then(io::Error::raw_os_error);
    matches!(code, Some(libc::EMFILE | libc::ENFILE)) || error.source().is_some_and(is_exhausted)
}

/// Whether a descriptor is in the upper half of the limit. The lowest free number is given out, so half were in use.
#[must_use]
pub fn is_scarce(descriptor: std::os::fd::RawFd) -> bool {
    getrlimit(Resource::Nofile).current.is_some_and(|limit| u64::from(descriptor.unsigned_abs()) >= limit / 2)
}

/// Runs an operation, and once more with the reserve if descriptors have run out: ending a task frees some, but
/// takes one first. The operation must close what it opens, and must not call this function.
///
/// # Errors
/// Those of the operation.
pub fn with_reserve<T, E: Error + 'static>(operation: impl Fn() -> Result<T, E>) -> Result<T, E> {
    let mut result = operation();
    let Some(reserve) = RESERVE.get() else { return result };
    if result.as_ref().is_err_and(|error| is_exhausted(error)) {
        let mut files = reserve.lock();
        files.clear();
        result = operation();
    }
    if let Some(mut files) = reserve.try_lock() {
        let missing = RESERVED - files.len();
        files.extend(placeholders(missing));
    }
    result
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
