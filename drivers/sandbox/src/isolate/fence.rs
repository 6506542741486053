//! Keeps a task in the host's PID namespace out of other processes' files and memory, such as `/proc/PID/root`.
//!
//! Linux denies such access from a Landlock domain to every process outside of it, so the task gets a domain that restricts
//! nothing else. Limits: it takes Linux 5.19 with Landlock. Listing and signalling processes stay possible.

use std::io;
use std::os::fd::{AsRawFd as _, RawFd};

use rustix::fs::{Mode, OFlags};

use super::plan::{Rights, Share};

const SYS_PTRACE: u32 = 19;
const SYS_ADMIN: u32 = 21;
const ACCESS_FS_REFER: u64 = 1 << 13;
const RULE_PATH_BENEATH: u32 = 1;

/// The kernel's `landlock_path_beneath_attr`.
#[repr(C, packed)]
struct PathBeneath {
    allowed_access: u64,
    parent_fd: RawFd,
}

/// Whether a task sees other processes, and the operator has not allowed it to inspect them or to mount.
pub(super) fn is_needed(pid: Share, rights: Rights) -> bool {
    pid == Share::Host && !rights.most.has(SYS_PTRACE) && !rights.most.has(SYS_ADMIN)
}

/// Enters a new domain. This uses bare system calls, because a forked child must not allocate.
pub(super) fn enter() -> io::Result<()> {
    let handled = ACCESS_FS_REFER;
    // SAFETY: the kernel reads the first field of a `landlock_ruleset_attr`, whose size is given.
    let created = unsafe {
        libc::syscall(libc::SYS_landlock_create_ruleset, &raw const handled, size_of::<u64>(), 0_u32)
    };
    // The descriptor closes when the program runs.
    let ruleset = match outcome(created) {
        Err(error)
            if matches!(
                error.raw_os_error(),
                Some(libc::ENOSYS | libc::EOPNOTSUPP | libc::EINVAL | libc::EPERM)
            ) =>
        {
            return Ok(());
        }
        created => created?,
    };

    let root = rustix::fs::open(c"/", OFlags::PATH | OFlags::CLOEXEC, Mode::empty())?;
    let rule = PathBeneath { allowed_access: handled, parent_fd: root.as_raw_fd() };
    // SAFETY: the rule has the layout of its kind, and outlives the call.
    outcome(unsafe {
        libc::syscall(libc::SYS_landlock_add_rule, ruleset, RULE_PATH_BENEATH, &raw const rule, 0_u32)
    })?;
    // SAFETY: the call takes numbers only.
    outcome(unsafe { libc::syscall(libc::SYS_landlock_restrict_self, ruleset, 0_u32) }).map(drop)
}

fn outcome(result: libc::c_long) -> io::Result<libc::c_long> {
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(result) }
}
