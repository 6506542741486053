//! The POSIX back end.

pub(super) mod net;
pub(super) mod table;

use std::fs::File;
use std::os::fd::BorrowedFd;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::Duration;
use std::{io, thread};

use parking_lot::Mutex;
use rustix::process::{Resource, Signal, getpid, getppid, kill_process};
use sysinfo::System;

use crate::host::{Survey, SurveyedCore};

const PARENT_POLL: Duration = Duration::from_millis(100);

/// Returns the path that the running program was started from. An upgrade may have put another one there.
#[must_use]
pub fn own_program() -> PathBuf {
    static PATH: LazyLock<PathBuf> = LazyLock::new(|| {
        // The standard library would ask `/proc`.
        #[cfg(target_os = "linux")]
        let path = PathBuf::from(&*rustix::param::linux_execfn().to_string_lossy());
        #[cfg(not(target_os = "linux"))]
        let path = std::env::current_exe().unwrap_or_default();
        std::path::absolute(&path).unwrap_or(path)
    });
    PATH.clone()
}

/// Always false: the arguments cannot be read without allocating.
#[must_use]
pub const fn has_first_argument(_candidates: &[&str]) -> bool {
    false
}

/// Does nothing: the nice value is that of the whole process.
pub const fn lower_thread_priority(_steps: i32) {}

/// Does nothing: orphans go to init, and only their process group leads to them.
pub const fn adopt_orphans() -> io::Result<()> {
    Ok(())
}

/// Keeps this process's memory from core dumps.
pub fn keep_memory_private() -> io::Result<()> {
    crate::own_limits::set_hard(Resource::Core, 0)
}

/// Does nothing: the cache takes no advice.
pub const fn forget_cached(_file: &File) {}

/// Syncs all file systems, for lack of a call for one.
pub fn sync_file_system(_file: BorrowedFd<'_>) -> io::Result<()> {
    rustix::fs::sync();
    Ok(())
}

/// Reads the host's processors and memory.
#[must_use]
pub fn survey() -> Option<Survey> {
    static SYSTEM: LazyLock<Option<Mutex<System>>> = LazyLock::new(|| System::new().ok().map(Mutex::new));
    let mut system = SYSTEM.as_ref()?.lock();
    system.refresh_cpu_all();
    system.refresh_memory();

    let cores = system
        .cpus()
        .iter()
        .map(|core| SurveyedCore { mhz: core.frequency(), busy_percent: core.usage().into() });
    Some(Survey {
        system: if cfg!(target_os = "macos") { "darwin".to_owned() } else { System::distribution_id() },
        version: System::os_version().unwrap_or_default(),
        model: system.cpus().first()?.brand().to_owned(),
        cores: cores.collect(),
        total_memory: system.total_memory(),
        available_memory: system.available_memory(),
        free_memory: system.free_memory(),
        uptime_s: System::uptime().unwrap_or(0),
    })
}

pub(super) fn signal_at_parent_death(signal: Signal) -> io::Result<()> {
    let parent = getppid();
    let watch = move || {
        while getppid() == parent {
            thread::sleep(PARENT_POLL);
        }
        kill_process(getpid(), signal)
    };
    thread::Builder::new().spawn(watch).map(drop)
}

pub(super) const fn data_bytes() -> Option<u64> {
    None
}
