//! The resource limits that the child sets on itself, and the signals that enforce them. None needs privileges.

use std::os::unix::process::ExitStatusExt as _;
use std::process::ExitStatus;
use std::{fs, io};

use rustix::process::{
    DumpableBehavior, Resource, Rlimit, Signal, getrlimit, set_dumpable_behavior,
    set_parent_process_death_signal, setrlimit,
};
use rustix::time::{ClockId, clock_gettime};

use crate::limits::{Limit, MAX_CPU_SECONDS, MAX_MEMORY, MAX_STACK};

/// Limits what this process may use from now on, and keeps it from opening files and sockets.
pub(super) fn confine() -> io::Result<()> {
    // If memory runs out, this process should go before the agent or a task. `/proc` may be read-only.
    let _ = fs::write("/proc/self/oom_score_adj", "1000");
    set_parent_process_death_signal(Some(Signal::KILL))?;
    // A core dump would hold the task's secrets.
    set_dumpable_behavior(DumpableBehavior::NotDumpable)?;

    let seconds_used = clock_gettime(ClockId::ProcessCPUTime).tv_sec.unsigned_abs();
    limit(Resource::Cpu, seconds_used + MAX_CPU_SECONDS)?;
    limit(Resource::Data, data_bytes().unwrap_or(0) + MAX_MEMORY)?;
    limit(Resource::Stack, MAX_STACK)?;
    limit(Resource::Nofile, 0)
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

/// Sets a soft limit, at most to the inherited hard one. A hard limit on time would kill without saying why.
fn limit(resource: Resource, value: u64) -> io::Result<()> {
    let maximum = getrlimit(resource).maximum;
    let current = Some(value.min(maximum.unwrap_or(u64::MAX)));
    Ok(setrlimit(resource, Rlimit { current, maximum })?)
}

/// Returns the memory that already counts against [`Resource::Data`].
fn data_bytes() -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let amount = status.lines().find_map(|line| line.strip_prefix("VmData:"))?;
    let kibibytes: u64 = amount.split_whitespace().next()?.parse().ok()?;
    Some(kibibytes << 10)
}
