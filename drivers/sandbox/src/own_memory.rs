//! The memory of this process's cgroup, as the kernel counts it against the limit: with sockets and their buffers.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;

use crate::cgroup::Hierarchies;

/// Version 1 shows the lack of a limit as a number near the largest.
const UNLIMITED: u64 = 1 << 60;

/// The open files of the group, which stay readable without root.
#[derive(Debug)]
pub struct OwnMemory {
    limit: u64,
    usage: File,
    stat: File,
}

impl OwnMemory {
    /// Returns `None` unless the group has a limit, and only this process in it.
    #[must_use]
    pub fn open() -> Option<Self> {
        let (host, groups) = (Hierarchies::detect().ok()?, fs::read_to_string("/proc/self/cgroup").ok()?);
        let path_of = |controller: &str| {
            let mut lines = groups.lines().filter_map(|line| line.split_once(':')?.1.split_once(':'));
            lines.find(|(names, _)| names.split(',').any(|name| name == controller)).map(|(_, path)| path)
        };
        let (dir, limit, usage) = match path_of("memory") {
            Some(path) => {
                (host.directory(Some("memory"), path)?, "memory.limit_in_bytes", "memory.usage_in_bytes")
            }
            None => (host.directory(None, path_of("")?)?, "memory.max", "memory.current"),
        };

        let number = |name| fs::read_to_string(dir.join(name)).ok()?.trim().parse::<u64>().ok();
        number("cgroup.procs").filter(|only| *only == u64::from(std::process::id()))?;
        Some(Self {
            limit: number(limit).filter(|limit| *limit < UNLIMITED)?,
            usage: File::open(dir.join(usage)).ok()?,
            stat: File::open(dir.join("memory.stat")).ok()?,
        })
    }

    /// Returns the bytes at which the kernel ends the process.
    #[must_use]
    pub const fn limit(&self) -> u64 {
        self.limit
    }

    /// Returns the bytes in use.
    #[must_use]
    pub fn used(&self) -> Option<u64> {
        read(&self.usage, &mut [0; 32])?.trim().parse().ok()
    }

    /// Returns how many of them cache files, and can be reclaimed. It costs more than [`Self::used`].
    #[must_use]
    pub fn cached(&self) -> Option<u64> {
        let mut start = [0; 128];
        let mut lines = read(&self.stat, &mut start)?.lines();
        lines
            .find_map(|line| line.strip_prefix("file ").or_else(|| line.strip_prefix("cache ")))?
            .parse()
            .ok()
    }
}

/// Has the C library's allocator return its free pages. By itself, glibc's returns only those at the end of the heap.
pub fn release_free() {
    #[cfg(target_env = "gnu")]
    // SAFETY: it may be called at any time, and touches only memory that is free.
    unsafe {
        libc::malloc_trim(0);
    }
}

fn read<'a>(file: &File, buffer: &'a mut [u8]) -> Option<&'a str> {
    let length = file.read_at(buffer, 0).ok()?;
    str::from_utf8(&buffer[..length]).ok()
}
