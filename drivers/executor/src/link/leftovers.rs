//! Ending what an executor or its task may have left, by what the state file says.

use std::fs;
use std::io;
use std::path::Path;
use std::time::Duration;

use sandbox::cgroup::CgroupError;
use sandbox::descendants;
use sandbox::pidfd;

use super::attach::process_of;
use super::{Executor, LinkError};
use crate::state_file::{self, Phase, State, StateError};

/// The time to wait for killed processes to exit.
const KILL: Duration = Duration::from_secs(5);

/// Kills the executor, its task and its group if any of them still lives, and removes the state directory.
///
/// For a task that is to be forgotten; one that is gone already is fine.
///
/// # Errors
/// When a process survives, or the directory cannot be removed. The state stays for another attempt.
pub fn destroy(state_dir: &Path) -> Result<(), LinkError> {
    match state_file::read(state_dir) {
        Ok(state) => end(state_dir, state)?,
        // Nothing was started, or nothing can be known about it.
        Err(StateError::Missing(_) | StateError::Envelope { .. }) => {}
        Err(error) => return Err(error.into()),
    }
    match fs::remove_dir_all(state_dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(LinkError::Process(error)),
        _ => Ok(()),
    }
}

/// The result of a sweep of state directories.
#[derive(Debug, Default)]
pub struct SweepReport {
    /// Names of the directories that are gone now.
    pub removed: Vec<String>,
    /// Directories that could not be removed, with the reason.
    pub failed: Vec<(String, LinkError)>,
}

/// Destroys every state directory below `state_root` that `keep` does not want: tasks of an agent that has forgotten
/// them. A root that is not there has none.
///
/// # Errors
/// When the root cannot be listed.
pub fn sweep(state_root: &Path, keep: impl Fn(&str) -> bool) -> io::Result<SweepReport> {
    let mut report = SweepReport::default();
    let entries = match fs::read_dir(state_root) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(report),
        entries => entries?,
    };
    for entry in entries {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.file_type()?.is_dir() && !keep(&name) {
            match destroy(&entry.path()) {
                Ok(()) => report.removed.push(name),
                Err(error) => report.failed.push((name, error)),
            }
        }
    }
    Ok(report)
}

/// Has a living executor kill its task, since only it can find what left the group and the session; then kills what
/// of the state is left.
fn end(state_dir: &Path, state: State) -> Result<(), LinkError> {
    if let Ok(executor) = Executor::open(state_dir, &state) {
        let _ = executor.stop(rustix::process::Signal::KILL.as_raw(), Duration::ZERO);
        let _ = executor.wait_ended(KILL);
        let _ = executor.outcome();
    }
    let state = state_file::read(state_dir).unwrap_or(state);
    kill(state_dir, &state)
}

/// Kills whatever of this state still lives. One that has ended is at most a group that could not be removed.
pub(super) fn kill(state_dir: &Path, state: &State) -> Result<(), LinkError> {
    if pidfd::boot_id().map_err(LinkError::Process)? != state.boot_id {
        return Ok(());
    }
    // First the executor, so that it does not start or record anything meanwhile.
    match process_of(state_dir, state) {
        Ok(executor) => {
            let _ = executor.signal(rustix::process::Signal::KILL.as_raw());
            let _ = executor.wait_ended(KILL);
            let _ = executor.reap();
        }
        // The search below would find no survivors, whether there are any or not.
        Err(error) if sandbox::open_files::is_exhausted(&error) => return Err(LinkError::Process(error)),
        Err(_) => {}
    }
    let mut survivors = 0;
    if let Phase::Running { task, .. } = state.phase {
        survivors = descendants::kill_session(task.pid, task.start_ticks, KILL);
    }
    // An empty group that cannot be removed is left to a sweep.
    if let Some(Err(CgroupError::StillPopulated { left, .. })) =
        state.open_cgroup().map(|group| group.destroy(KILL))
    {
        survivors = survivors.max(left);
    }
    if survivors == 0 { Ok(()) } else { Err(LinkError::Survivors(survivors)) }
}
