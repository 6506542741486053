//! The state file: the truth about one task's processes, for agents that come later.
//!
//! One file for the whole life of a task, since to make or delete a file costs more than all that is written to it. It is
//! filled up with zeros, which readers of every release skip: how a task ended is to be recorded on a disk that is full
//! by then, too. Not synced, because after a crash of the host its processes are gone too, and the boot id says so.

use std::fs;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use sandbox::cgroup::{Group, GroupName, Hierarchies};
use serde::{Deserialize, Serialize};

use crate::envelope::{self, EnvelopeError};

const FILE: &str = "state";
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

impl State {
    /// Returns the task's control group, if it has one.
    pub(crate) fn open_cgroup(&self) -> Option<Group> {
        let name = GroupName::new(self.cgroup.as_deref()?).ok()?;
        Group::open(&Hierarchies::recent().ok()?, &name).ok()
    }
}

/// A phase in the life of a task. Each begins with the fields of the one before, and is the last field of a [`State`]:
/// that is what lets the file be changed while others read it.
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
    match files::retry_read(|| sandbox::open_files::with_reserve(|| fs::read(&path))) {
        Ok(bytes) => envelope::decode(&bytes).map_err(|source| StateError::Envelope { path, source }),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(StateError::Missing(path)),
        Err(source) => Err(StateError::Io { path, source }),
    }
}

/// Puts a state into `state_dir` by rename, so that a reader finds all of it or nothing.
///
/// # Errors
/// When the file cannot be written.
pub(crate) fn create(state_dir: &Path, state: &State) -> Result<(), StateError> {
    let path = state_dir.join(FILE);
    let mut bytes = encode(&path, state)?;
    bytes.resize(bytes.len().max(ROOM), 0);
    files::write_atomic_unsynced(&path, bytes, 0o600).map_err(|source| StateError::Io { path, source })
}

/// Records the next phase of the state in `state_dir`; in a new file if the present one is gone or cannot be changed.
///
/// # Errors
/// As [`create`].
pub(crate) fn advance(state_dir: &Path, state: &State) -> Result<(), StateError> {
    let path = state_dir.join(FILE);
    change(&path, &encode(&path, state)?).or_else(|_| create(state_dir, state))
}

fn encode(path: &Path, state: &State) -> Result<Vec<u8>, StateError> {
    envelope::encode(state).map_err(|source| StateError::Envelope { path: path.to_path_buf(), source })
}

fn change(path: &Path, new: &[u8]) -> io::Result<()> {
    let file = fs::File::options().read(true).write(true).open(path)?;
    let mut old = vec![0; new.len()];
    file.read_exact_at(&mut old, 0)?;
    for (at, bytes) in writes(&old, new).into_iter().flatten() {
        file.write_all_at(bytes, at as u64)?;
    }
    Ok(())
}

/// Returns the writes that turn a state into its next, in order and with their offsets; none for the same state.
///
/// The first byte that differs is the number of the phase, and goes last. Until then a reader, or whoever comes after a
/// crash, finds the old state, and skips the new fields behind it.
fn writes<'a>(old: &[u8], new: &'a [u8]) -> Option<[(usize, &'a [u8]); 2]> {
    let phase = old.iter().zip(new).position(|(old, new)| old != new)?;
    let fields = phase + 1;
    Some([(fields, &new[fields..]), (phase, &new[phase..fields])])
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt as _;

    use super::*;

    /// The states of one task, in order.
    fn life() -> [State; 3] {
        let (task, started_ns) = (ProcessId { pid: 4_000, start_ticks: 900 }, u64::MAX);
        let exit = TaskExit { code: 3, finished_ns: u64::MAX, ..TaskExit::default() };
        let phases =
            [Phase::Starting, Phase::Running { task, started_ns }, Phase::Ended { task, started_ns, exit }];
        phases.map(|phase| State {
            boot_id: "b".to_owned(),
            executor: ProcessId { pid: 1, start_ticks: 9 },
            cgroup: Some("nomad/x".to_owned()),
            phase,
        })
    }

    #[test]
    fn every_phase_takes_the_file_and_the_room_of_the_first() {
        let dir = tempfile::tempdir().expect("directory");
        assert!(matches!(read(dir.path()), Err(StateError::Missing(_))));
        let file = || fs::metadata(dir.path().join(FILE)).map(|file| (file.ino(), file.len())).expect("file");
        create(dir.path(), &life()[0]).expect("create");
        let first = file();
        for state in life() {
            advance(dir.path(), &state).expect("advance");
            assert_eq!((read(dir.path()).expect("read"), file()), (state, first));
        }
        assert_eq!(fs::read_dir(dir.path()).expect("list").count(), 1);
    }

    #[test]
    fn a_state_is_the_old_one_until_the_last_byte_of_the_next_is_written() {
        let states = life();
        for (old, new) in states.iter().zip(&states[1..]) {
            let mut file = envelope::encode(old).expect("encode");
            file.resize(ROOM, 0);
            let next = envelope::encode(new).expect("encode");
            for (start, bytes) in writes(&file, &next).expect("writes") {
                for (at, byte) in (start..).zip(bytes) {
                    assert_eq!(&envelope::decode::<State>(&file).expect("whole"), old);
                    file[at] = *byte;
                }
            }
            assert_eq!(&envelope::decode::<State>(&file).expect("whole"), new);
        }
    }

    #[test]
    fn a_file_that_was_emptied_or_removed_is_made_anew() {
        let dir = tempfile::tempdir().expect("directory");
        let [_, running, ended] = life();
        advance(dir.path(), &running).expect("advance");
        assert_eq!(read(dir.path()).expect("read"), running);
        fs::write(dir.path().join(FILE), b"").expect("truncate");
        assert!(matches!(read(dir.path()), Err(StateError::Envelope { .. })));
        advance(dir.path(), &ended).expect("advance");
        assert_eq!(read(dir.path()).expect("read"), ended);
    }
}
