//! Limits that a process puts on itself: resource limits and its score for the OOM killer.
//!
//! No limit is set above the inherited hard one: that needs a privilege, and would defeat what the operator has set.
//! Nothing here allocates, so it may run between fork and exec.
//! Limits: the POSIX back end bounds no memory, since macOS counts hundreds of gigabytes of address space against that limit.

use std::io;

use rustix::fs::{Mode, OFlags, open};
use rustix::path::DecInt;
pub use rustix::process::Resource;
use rustix::process::{Rlimit, getrlimit, setrlimit};

pub use super::backend::keep_memory_private;

const MAX_OOM_SCORE: i32 = 1_000;

/// Sets the soft limit of a resource, and leaves the hard limit as it is.
///
/// # Errors
/// As `setrlimit`.
pub fn set_soft(resource: Resource, value: u64) -> io::Result<()> {
    let maximum = getrlimit(resource).maximum;
    set(resource, Rlimit { current: Some(clamp(resource, value)), maximum })
}

/// Sets both limits of a resource, so that neither this process nor its children can raise them again.
///
/// # Errors
/// As `setrlimit`.
pub fn set_hard(resource: Resource, value: u64) -> io::Result<()> {
    let limit = Some(clamp(resource, value));
    set(resource, Rlimit { current: limit, maximum: limit })
}

/// Limits the main thread's stack, so that overflowing it ends the process with `SIGSEGV`, or `SIGBUS` on macOS.
///
/// # Errors
/// As `setrlimit`.
pub fn set_stack(bytes: u64) -> io::Result<()> {
    // Rust's handler would abort instead, just as a failed allocation does.
    for fault in [libc::SIGSEGV, libc::SIGBUS] {
        // SAFETY: sets the default action of a valid signal number.
        unsafe { libc::signal(fault, libc::SIG_DFL) };
    }
    set_soft(Resource::Stack, bytes)
}

/// Sets `oom_score_adj`, from -1000 (never killed) to 1000 (killed first), where there is an OOM killer.
///
/// # Errors
/// When `/proc` is read-only, or lowering the score needs a privilege.
pub fn set_oom_score(score: i32) -> io::Result<()> {
    if !crate::IS_LINUX {
        return Ok(());
    }
    let file = open(c"/proc/self/oom_score_adj", OFlags::WRONLY | OFlags::CLOEXEC, Mode::empty())?;
    rustix::io::write(file, DecInt::new(score.clamp(-MAX_OOM_SCORE, MAX_OOM_SCORE)).as_bytes())?;
    Ok(())
}

/// Prepares a helper that is expected to die at its limits: the OOM killer takes it before the agent or a task, and it
/// leaves no core dump, which could hold secrets.
///
/// # Errors
/// As `prctl`.
pub fn make_expendable() -> io::Result<()> {
    // `/proc` may be read-only. This comes first, since the file belongs to root once the process is not dumpable.
    let _ = set_oom_score(MAX_OOM_SCORE);
    keep_memory_private()
}

fn set(resource: Resource, limit: Rlimit) -> io::Result<()> {
    if resource == Resource::Data && !crate::IS_LINUX {
        return Ok(());
    }
    Ok(setrlimit(resource, limit)?)
}

fn clamp(resource: Resource, value: u64) -> u64 {
    getrlimit(resource).maximum.map_or(value, |hard| value.min(hard))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_limit_rises_above_the_hard_one() {
        // The kernel does not enforce this one, so other tests are not affected.
        let resource = Resource::Locks;
        let limits = |soft, hard| Rlimit { current: Some(soft), maximum: Some(hard) };

        set_hard(resource, 100).unwrap();
        for set in [set_soft, set_hard] {
            set_soft(resource, 50).unwrap();
            assert_eq!(getrlimit(resource), limits(50, 100));

            set(resource, 200).unwrap();
            assert_eq!(getrlimit(resource), limits(100, 100));
        }
    }
}
