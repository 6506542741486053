//! State directories that are copies: an executor listens and records its task's end only in the original.
//!
//! Limits: living executors are found through `/proc`, and those that have ended or are not recorded only where the file system dates the
//! creation of a directory.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use sandbox::{pidfd, proc_stat};

use super::Executor;
use crate::state_file::{self, Phase, State};

/// A task that still runs, out of the reach of an agent whose root of state directories is not the one that it was started in.
#[derive(Debug, thiserror::Error)]
#[error(
    "a task still runs under process {pid} with its state in {}, which {} has replaced; put the original back, or end the task",
    .original.display(), .root.display()
)]
pub struct OriginalInUse {
    /// Its executor.
    pub pid: i32,
    /// The executor's directory, as the kernel names it now.
    pub original: PathBuf,
    /// The root that lacks it.
    pub root: PathBuf,
}

/// The boots of the host whose tasks a check covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Boots {
    /// Only this one.
    Current,
    /// Earlier ones too.
    All,
}

/// Checks that `state_root` holds the original state of every running task that was started from it.
/// Tasks from before `since` that it does not know are those of an earlier owner of its path.
///
/// # Errors
/// It is a copy or a backup, or the state of a running task was deleted.
pub fn check_originals(state_root: &Path, since: SystemTime) -> Result<(), OriginalInUse> {
    match proc_stat::pids().find_map(|pid| Some((pid, other_state_dir(pid, state_root, since)?))) {
        Some((pid, original)) => Err(OriginalInUse { pid, original, root: state_root.to_path_buf() }),
        None => Ok(()),
    }
}

/// Whether `state_root` is a copy, made after `accepted`, that shows tasks as running. They may have ended in the original since.
#[must_use]
pub fn may_be_outdated(state_root: &Path, accepted: SystemTime, boots: Boots) -> bool {
    let dirs = fs::read_dir(state_root).into_iter().flatten().flatten().map(|entry| entry.path());
    let states: Vec<(PathBuf, State)> = dirs
        .filter_map(|dir| state_file::read(&dir).ok().map(|state| (dir, state)))
        .filter(|(_, state)| boots == Boots::All || is_of_this_boot(state))
        .collect();
    states.iter().any(|(dir, state)| is_newer_than_task(dir, state) && is_created_after(dir, accepted))
        && states.iter().all(|(dir, state)| Executor::open(dir, state).is_err())
}

/// Returns the working directory of a process if that is an executor of `state_root` whose state is elsewhere.
fn other_state_dir(pid: i32, state_root: &Path, since: SystemTime) -> Option<PathBuf> {
    let process = PathBuf::from(format!("/proc/{pid}"));
    let cwd = process.join("cwd");
    // This comes first, since the arguments of a process that hangs cannot be read.
    let current = fs::read_link(&cwd).ok()?;
    if current.parent()?.file_name() != state_root.file_name() {
        return None;
    }

    let first = first_state_dir(&process)?;
    let expected = state_root.join(first.file_name()?);
    // The path may mean another directory in its mount namespace.
    let first_parent = process.join("root").join(first.parent()?.parent()?.strip_prefix("/").ok()?);
    let belongs_here = (is_same(&first_parent, state_root.parent()?) && is_created_after(&cwd, since))
        || state_file::read(&expected)
            .is_ok_and(|state| is_of_this_boot(&state) && state.executor.pid == pid);
    let is_elsewhere = !is_same(&cwd, &expected);
    // It may have ended meanwhile.
    (belongs_here && is_elsewhere && fs::read_link(&cwd).is_ok()).then_some(current)
}

/// Returns the state directory that a process was started with; none unless it is an executor.
fn first_state_dir(process: &Path) -> Option<PathBuf> {
    let line = fs::read(process.join("cmdline")).ok()?;
    let args = || line.split(|byte| *byte == 0).map(|arg| OsString::from(OsStr::from_bytes(arg)));
    args().nth(2).filter(|_| crate::is_executor(args())).map(PathBuf::from)
}

fn is_same(first: &Path, second: &Path) -> bool {
    let identity = |path: &Path| path.metadata().ok().map(|found| os::fs::identity(&found));
    identity(first).is_some_and(|first| Some(first) == identity(second))
}

fn is_of_this_boot(state: &State) -> bool {
    pidfd::boot_id().is_ok_and(|boot| boot == state.boot_id)
}

/// Whether a directory shows its task as running, and was made after the task's start.
fn is_newer_than_task(dir: &Path, state: &State) -> bool {
    let Phase::Running { started_ns, .. } = state.phase else { return false };
    is_created_after(dir, UNIX_EPOCH + Duration::from_nanos(started_ns))
}

fn is_created_after(dir: &Path, time: SystemTime) -> bool {
    dir.metadata().and_then(|found| found.created()).is_ok_and(|created| time < created)
}
