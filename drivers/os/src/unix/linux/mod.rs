//! The Linux back end.

pub(super) mod net;
pub(super) mod table;

use std::fs::{self, File};
use std::io;
use std::os::fd::BorrowedFd;
use std::path::PathBuf;

use rustix::fs::{Advice, Mode, OFlags, fadvise};
use rustix::process::{
    DumpableBehavior, Signal, getpid, set_child_subreaper, set_dumpable_behavior,
    set_parent_process_death_signal,
};

use crate::host::Survey;

/// Returns a path of the running program, which holds also when an upgrade has replaced its file.
#[must_use]
pub fn own_program() -> PathBuf {
    PathBuf::from("/proc/self/exe")
}

/// Looks at the first argument without allocating, which rules out `std::env::args`.
#[must_use]
pub fn has_first_argument(candidates: &[&str]) -> bool {
    // Room for the longest path of the program, and for a subcommand.
    let mut buffer = [0_u8; 4_096 + 64];
    let length = rustix::fs::open(c"/proc/self/cmdline", OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty())
        .and_then(|file| rustix::io::read(file, &mut buffer))
        .unwrap_or(0);
    let first = buffer[..length].split(|byte| *byte == 0).nth(1);
    candidates.iter().any(|candidate| first == Some(candidate.as_bytes()))
}

/// Adds to the nice value of the calling thread. Where that is refused, its work is done all the same.
pub fn lower_thread_priority(steps: i32) {
    let _ = rustix::process::nice(steps);
}

/// Makes orphaned descendants children of this process instead of init.
pub fn adopt_orphans() -> io::Result<()> {
    Ok(set_child_subreaper(Some(getpid()))?)
}

/// Keeps this process's memory from core dumps, and from other processes of its user.
pub fn keep_memory_private() -> io::Result<()> {
    // A core size of 0 would not stop a collector behind a pipe.
    Ok(set_dumpable_behavior(DumpableBehavior::NotDumpable)?)
}

/// Drops a file's clean pages from the cache, if the kernel takes that advice.
pub fn forget_cached(file: &File) {
    let _ = fadvise(file, 0, None, Advice::DontNeed);
}

/// Makes all that has been written to the file system of `file` survive a power failure.
pub fn sync_file_system(file: BorrowedFd<'_>) -> io::Result<()> {
    Ok(rustix::fs::syncfs(file)?)
}

/// Returns none: the kernel's own files say more.
#[must_use]
pub const fn survey() -> Option<Survey> {
    None
}

pub(super) fn signal_at_parent_death(signal: Signal) -> io::Result<()> {
    Ok(set_parent_process_death_signal(Some(signal))?)
}

/// Returns the memory that already counts against the limit on data.
pub(super) fn data_bytes() -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let amount = status.lines().find_map(|line| line.strip_prefix("VmData:"))?;
    let kibibytes: u64 = amount.split_whitespace().next()?.parse().ok()?;
    Some(kibibytes << 10)
}
