//! Errors of starting or reaching an executor.

use std::io;
use std::path::PathBuf;

use crate::protocol::{HAS_ENDED, ProtocolError};
use crate::start::StartFailure;
use crate::state_file::StateError;

/// Failure to start a task.
#[derive(Debug, thiserror::Error)]
pub enum LaunchError {
    /// The state directory could not be made.
    #[error("cannot create state directory {path}", path = path.display())]
    StateDir {
        /// The directory.
        path: PathBuf,
        /// The system's answer.
        source: io::Error,
    },
    /// The leftovers of an earlier executor could not be killed.
    #[error("cannot end the earlier executor of this task")]
    Earlier(#[source] LinkError),
    /// The executor's own program could not be started.
    #[error("cannot start executor {program}", program = program.display())]
    Executor {
        /// The program.
        program: PathBuf,
        /// The system's answer.
        source: io::Error,
    },
    /// The executor ended or went silent before it reported.
    #[error("the executor did not report a start")]
    NoReport(#[source] ProtocolError),
    /// The executor could not start the task.
    #[error(transparent)]
    Task(#[from] StartFailure),
    /// The task runs, but the executor is gone again.
    #[error("the executor vanished after the start")]
    Vanished(#[source] LinkError),
}

/// Failure to reach a running executor.
#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    /// Its state file cannot be used.
    #[error(transparent)]
    State(#[from] StateError),
    /// It has ended: read the outcome.
    #[error("the executor has ended")]
    Ended,
    /// The connection failed.
    #[error("cannot reach the executor")]
    Protocol(#[from] ProtocolError),
    /// It answered, but will not.
    #[error("the executor refused: {0}")]
    Refused(String),
    /// Processes of the task have outlived SIGKILL, as they do while they wait for a dead disk.
    #[error("{0} of the task's processes cannot be killed")]
    Survivors(usize),
    /// A system call on the executor's process failed.
    #[error("cannot watch the executor")]
    Process(#[source] io::Error),
}

impl LinkError {
    /// Converts an executor's refusal into an error.
    pub(super) fn refused(reason: String) -> Self {
        if reason == HAS_ENDED { Self::Ended } else { Self::Refused(reason) }
    }
}
