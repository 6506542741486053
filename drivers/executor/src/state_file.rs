//! The state file: the truth about one task's processes, for agents that come later.
//!
//! Replaced by rename, so that a reader sees the old or the new state; not synced, because after a crash of the host
//! its processes are gone too, and the boot id says so.

use std::fs;
use std::io::{self, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};

use rustix::fs::{CWD, RenameFlags, renameat_with};
use serde::{Deserialize, Serialize};

use crate::envelope::{self, EnvelopeError};

const FILE: &str = "state";
const TEMPORARY: &str = "state.new";
/// More than any state takes.
const ROOM: usize = 4_096;

/// A process of this boot: a pid, and when it started, so that a reused pid is not mistaken for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessId {
    /// The pid.
    pub pid: i32,
    /// Start in clock ticks since boot.
    pub start_ticks: u64,
}

/// The state of an executor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    /// The boot of the host that the pids belong to.
    pub boot_id: String,
    /// The executor itself.
    pub executor: ProcessId,
    /// The task's own cgroup, if it has one.
    pub cgroup: Option<String>,
    /// The task's current phase.
    pub phase: Phase,
}

/// A phase in the life of a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Phase {
    /// Not started yet, or the executor died on the way.
    Starting,
    /// It runs.
    Running {
        /// The task's first process, leader of its own session.
        task: ProcessId,
        /// Start, in nanoseconds since the epoch.
        started_ns: u64,
    },
    /// It has ended.
    Ended {
        /// The task's first process.
        task: ProcessId,
        /// Start, in nanoseconds since the epoch.
        started_ns: u64,
        /// Its exit status.
        exit: TaskExit,
    },
}

/// The exit status of a task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskExit {
    /// Its exit code; 0 when a signal killed it.
    pub code: i32,
    /// The signal that killed it; 0 otherwise.
    pub signal: i32,
    /// Whether the kernel killed a process of the task for lack of memory.
    pub oom_killed: bool,
    /// End, in nanoseconds since the epoch.
    pub finished_ns: u64,
    /// Bytes of output that could not be written to the log files.
    pub output_lost: u64,
}

/// Failure to read or write a state file.
#[derive(Debug, thiserror::Error)]
pub enum StateError {
    /// There is none: no executor ever got that far.
    #[error("no executor state in {0}")]
    Missing(PathBuf),
    /// It cannot be read or written.
    #[error("cannot access executor state {path}", path = path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The system's answer.
        source: io::Error,
    },
    /// Its content cannot be understood.
    #[error("executor state {path} is unreadable", path = path.display())]
    Envelope {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: EnvelopeError,
    },
}

/// Reads the state in `state_dir`.
///
/// # Errors
/// [`StateError::Missing`] when there is none.
pub(crate) fn read(state_dir: &Path) -> Result<State, StateError> {
    let path = state_dir.join(FILE);
    match fs::read(&path) {
        Ok(bytes) => envelope::decode(&bytes).map_err(|source| StateError::Envelope { path, source }),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(StateError::Missing(path)),
        Err(source) => Err(StateError::Io { path, source }),
    }
}

/// Replaces the state in `state_dir`, by what was kept for it if there is any.
///
/// # Errors
/// When the file cannot be written.
pub(crate) fn write(state_dir: &Path, state: &State) -> Result<(), StateError> {
    let path = state_dir.join(FILE);
    let bytes =
        envelope::encode(state).map_err(|source| StateError::Envelope { path: path.clone(), source })?;
    let temporary = state_dir.join(TEMPORARY);
    overwrite(&temporary, &bytes)
        .and_then(|()| replace(&temporary, &path))
        .map_err(|source| StateError::Io { path, source })
}

/// Puts a file in the place of another in one step. By an exchange where possible: ext4 answers a rename over a file by
/// writing the new one to disk at once, which nobody needs here.
fn replace(new: &Path, old: &Path) -> io::Result<()> {
    if renameat_with(CWD, new, CWD, old, RenameFlags::EXCHANGE).is_err() {
        return fs::rename(new, old);
    }
    // A reader may have the old state open, so it is never written over. The new one is in place either way.
    let _ = fs::remove_file(new);
    Ok(())
}

/// Keeps room for the next state: how a task ended is to be recorded on a disk that is full by then, too.
pub(crate) fn keep_room(state_dir: &Path) {
    // Without it the next state needs a disk with room, as this one did.
    let _ = overwrite(&state_dir.join(TEMPORARY), &[0; ROOM]);
}

/// Writes a file where it is: what it has of the disk stays its own until it is cut to its length.
fn overwrite(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut file = fs::OpenOptions::new().create(true).truncate(false).write(true).open(path)?;
    file.write_all(bytes)?;
    // A new file has its length already, and to cut it costs as much as to write it.
    let length = bytes.len() as u64;
    if file.seek(SeekFrom::End(0))? > length { file.set_len(length) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_state_is_replaced_as_a_whole() {
        let dir = tempfile::tempdir().expect("directory");
        assert!(matches!(read(dir.path()), Err(StateError::Missing(_))));
        let process = |pid| ProcessId { pid, start_ticks: 9 };
        let mut state = State {
            boot_id: "b".to_owned(),
            executor: process(1),
            cgroup: Some("nomad/x".to_owned()),
            phase: Phase::Starting,
        };
        write(dir.path(), &state).expect("write");
        assert_eq!(read(dir.path()).expect("read"), state);
        let exit = TaskExit { code: 3, ..TaskExit::default() };
        state.phase = Phase::Ended { task: process(2), started_ns: 5, exit };
        write(dir.path(), &state).expect("write");
        assert_eq!(read(dir.path()).expect("read"), state);
        fs::write(dir.path().join(FILE), b"").expect("truncate");
        assert!(matches!(read(dir.path()), Err(StateError::Envelope { .. })));
    }

    #[test]
    fn a_reader_keeps_the_state_that_it_opened() {
        let dir = tempfile::tempdir().expect("directory");
        let executor = ProcessId { pid: 1, start_ticks: 9 };
        let first = State { boot_id: "a".to_owned(), executor, cgroup: None, phase: Phase::Starting };
        write(dir.path(), &first).expect("write");
        let mut reader = fs::File::open(dir.path().join(FILE)).expect("file");
        write(dir.path(), &State { boot_id: "b".to_owned(), ..first.clone() }).expect("write");
        keep_room(dir.path());
        let mut bytes = Vec::new();
        io::Read::read_to_end(&mut reader, &mut bytes).expect("read");
        assert_eq!(envelope::decode::<State>(&bytes).expect("whole"), first);
    }

    #[test]
    fn a_state_takes_the_room_that_was_kept_for_it() {
        use std::os::unix::fs::MetadataExt as _;

        let dir = tempfile::tempdir().expect("directory");
        keep_room(dir.path());
        let kept = fs::metadata(dir.path().join(TEMPORARY)).expect("file").ino();
        let executor = ProcessId { pid: 1, start_ticks: 9 };
        let state = State { boot_id: "b".to_owned(), executor, cgroup: None, phase: Phase::Starting };
        write(dir.path(), &state).expect("write");
        assert_eq!(read(dir.path()).expect("whole"), state);
        assert_eq!(fs::metadata(dir.path().join(FILE)).expect("file").ino(), kept);
    }
}
