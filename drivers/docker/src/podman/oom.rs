//! Out-of-memory kills that Podman does not report.
//!
//! With some versions of conmon, such as Debian 12's, `OOMKilled` is never set, and the container's cgroup is removed
//! before it could be read. The kernel's log still names that cgroup.
//!
//! Limits: the agent must be allowed to read the log, and the kernel omits the line when kills come in bursts.

use std::fs::File;
use std::io::{BufRead, BufReader};

use rustix::fs::{Mode, OFlags, open};

const MAX_RECORDS: usize = 200_000;

/// Whether the kernel has logged killing a process of the container for lack of memory. Blocks briefly.
pub(super) fn is_logged(container: &str) -> bool {
    let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let Ok(log) = open("/dev/kmsg", flags, Mode::empty()) else { return false };
    let mut records = BufReader::new(File::from(log)).lines().map_while(Result::ok).take(MAX_RECORDS);
    records
        .any(|record| record.split_once(",task_memcg=").is_some_and(|(_, victim)| victim.contains(container)))
}
