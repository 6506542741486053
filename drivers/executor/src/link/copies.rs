//! State directories that are copies: an executor listens and records its task's end only in the original.
//!
//! Limits: living executors are found through `/proc`, and those that have ended or are not recorded only where the file system dates the
//! creation of a directory.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use sandbox::pidfd;

use super::Executor;
use crate::state_file::{self, Phase, State};

/// The file that accepts the copies in a root that are older than its last modification.
const CONSENT: &str = "accept-copy";

/// The sign that a root of state directories is not the one that tasks were started in.
#[derive(Debug, thiserror::Error)]
pub enum CopyError {
    /// A task still runs, out of the agent's reach.
    #[error(
        "a task still runs under process {pid} with its state in {}, which {} has replaced; put the original back, or end the task",
        .original.display(), .root.display()
    )]
    InUse {
        /// Its executor.
        pid: i32,
        /// The executor's directory, as the kernel names it now.
        original: PathBuf,
        /// The root that lacks it.
        root: PathBuf,
    },
    /// Tasks may have ended since the copy was made.
    #[error(
        "this state_dir is a copy that shows tasks as running, so their results and last writes may be only in the original; \
         put the original back, or have those tasks start again with 'touch {}'",
        .consent.display()
    )]
    Outdated {
        /// The file by which an operator accepts the copy.
        consent: PathBuf,
    },
}

/// Checks that `state_root` holds the original state of every task that was started from it since the host's boot.
/// Tasks from before `since` that it does not know are those of an earlier owner of its path.
///
/// # Errors
/// It is a copy or a backup, or the state of a running task was deleted.
pub fn check_originals(state_root: &Path, since: SystemTime) -> Result<(), CopyError> {
    if let Some((pid, original)) =
        processes().find_map(|pid| Some((pid, other_state_dir(pid, state_root, since)?)))
    {
        return Err(CopyError::InUse { pid, original, root: state_root.to_path_buf() });
    }

    let dirs = fs::read_dir(state_root).into_iter().flatten().flatten().map(|entry| entry.path());
    let states: Vec<(PathBuf, State)> =
        dirs.filter_map(|dir| state_of_this_boot(&dir).map(|state| (dir, state))).collect();
    let consent = state_root.join(CONSENT);
    let accepted = consent.metadata().and_then(|file| file.modified()).unwrap_or(UNIX_EPOCH);
    let is_outdated =
        states.iter().any(|(dir, state)| is_newer_than_task(dir, state) && is_created_after(dir, accepted))
            && states.iter().all(|(dir, state)| Executor::open(dir, state).is_err());
    if is_outdated { Err(CopyError::Outdated { consent }) } else { Ok(()) }
}

fn processes() -> impl Iterator<Item = i32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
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
        || state_of_this_boot(&expected).is_some_and(|state| state.executor.pid == pid);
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

fn state_of_this_boot(dir: &Path) -> Option<State> {
    state_file::read(dir).ok().filter(|state| pidfd::boot_id().is_ok_and(|boot| boot == state.boot_id))
}

/// Whether a directory shows its task as running, and was made after the task's start.
fn is_newer_than_task(dir: &Path, state: &State) -> bool {
    let Phase::Running { started_ns, .. } = state.phase else { return false };
    is_created_after(dir, UNIX_EPOCH + Duration::from_nanos(started_ns))
}

fn is_created_after(dir: &Path, time: SystemTime) -> bool {
    dir.metadata().and_then(|found| found.created()).is_ok_and(|created| time < created)
}
