//! A helper process that works on untrusted input, within limits that it sets on itself. None needs privileges.

use std::io;
use std::os::fd::{AsFd as _, OwnedFd};
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

use rustix::process::Signal;
use rustix::time::{ClockId, clock_gettime};

use super::backend;
use super::own_limits::{self, Resource};
use super::process::NAME;
use crate::{HelperLimit, HelperLimits};

/// The connection between a helper and its parent.
pub type Channel = std::os::unix::net::UnixStream;

/// Starts a helper without an environment. Reads and writes of the channel fail after `timeout`.
pub fn spawn(program: &Path, subcommand: &str, timeout: Duration) -> io::Result<(Child, Channel)> {
    let (channel, of_child) = Channel::pair()?;
    channel.set_read_timeout(Some(timeout))?;
    channel.set_write_timeout(Some(timeout))?;
    let child = Command::new(program)
        .arg0(NAME)
        .arg(subcommand)
        .env_clear()
        // A signal from the agent's terminal must not fail a task.
        .process_group(0)
        .stdin(OwnedFd::from(of_child))
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;
    Ok((child, channel))
}

/// Returns a helper's end of the channel.
pub fn parent() -> io::Result<Channel> {
    io::stdin().as_fd().try_clone_to_owned().map(Channel::from)
}

/// Limits what this process may use from now on, and keeps it from opening files and sockets.
pub fn confine(limits: HelperLimits) -> io::Result<()> {
    own_limits::make_expendable()?;
    backend::signal_at_parent_death(Signal::KILL)?;

    // A hard limit on time would kill without saying why.
    let seconds_used = clock_gettime(ClockId::ProcessCPUTime).tv_sec.unsigned_abs();
    own_limits::set_soft(Resource::Cpu, seconds_used + limits.cpu_seconds)?;
    own_limits::set_soft(Resource::Data, backend::data_bytes().unwrap_or(0) + limits.memory)?;
    own_limits::set_stack(limits.stack)?;
    own_limits::set_soft(Resource::Nofile, 0)
}

/// Returns the limit that ended a confined process, if one did.
#[must_use]
pub fn exceeded_limit(status: ExitStatus) -> Option<HelperLimit> {
    match Signal::from_named_raw(status.signal()?)? {
        // Rust aborts when an allocation fails.
        Signal::ABORT => Some(HelperLimit::Memory),
        Signal::BUS if cfg!(target_os = "macos") => Some(HelperLimit::Stack),
        Signal::SEGV => Some(HelperLimit::Stack),
        Signal::XCPU => Some(HelperLimit::Time),
        _ => None,
    }
}
