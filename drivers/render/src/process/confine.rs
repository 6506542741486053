//! The resource limits that the child sets on itself, and the signals that enforce them. None needs privileges.

use std::os::unix::process::ExitStatusExt as _;
use std::process::ExitStatus;
use std::{fs, io};

use rustix::process::{Signal, set_parent_process_death_signal};
use rustix::time::{ClockId, clock_gettime};
use sandbox::own_limits::{self, Resource};

use crate::limits::{Limit, MAX_CPU_SECONDS, MAX_MEMORY, MAX_STACK};

/// Limits what this process may use from now on, and keeps it from opening files and sockets.
pub(super) fn confine() -> io::Result<()> {
    own_limits::make_expendable()?;
    set_parent_process_death_signal(Some(Signal::KILL))?;

    // A hard limit on time would kill without saying why.
    let seconds_used = clock_gettime(ClockId::ProcessCPUTime).tv_sec.unsigned_abs();
    own_limits::set_soft(Resource::Cpu, seconds_used + MAX_CPU_SECONDS)?;
    own_limits::set_soft(Resource::Data, data_bytes().unwrap_or(0) + MAX_MEMORY)?;
    own_limits::set_stack(MAX_STACK)?;
    own_limits::set_soft(Resource::Nofile, 0)
}

/// Returns the limit that ended a confined process, if one did.
pub(super) fn exceeded_limit(status: ExitStatus) -> Option<Limit> {
    match Signal::from_named_raw(status.signal()?)? {
        // Rust aborts when an allocation fails.
        Signal::ABORT => Some(Limit::Memory),
        Signal::SEGV => Some(Limit::Stack),
        Signal::XCPU => Some(Limit::Time),
        _ => None,
    }
}

/// Returns the memory that already counts against [`Resource::Data`].
fn data_bytes() -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let amount = status.lines().find_map(|line| line.strip_prefix("VmData:"))?;
    let kibibytes: u64 = amount.split_whitespace().next()?.parse().ok()?;
    Some(kibibytes << 10)
}
