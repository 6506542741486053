//! Errors of drivers.

use crate::config::ConfigErrors;
use crate::{HandleError, TaskId};

/// Failure to start a task.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The `config` block is wrong: no retry helps.
    #[error("invalid driver config")]
    Config(#[from] ConfigErrors),
    /// It will not work on this host with this job.
    #[error("{0}")]
    Fatal(String),
    /// It may work later or elsewhere.
    #[error("{0}")]
    Recoverable(String),
}

impl StartError {
    /// Returns whether the restart policy should try again.
    #[must_use]
    pub fn is_recoverable(&self) -> bool {
        matches!(self, Self::Recoverable(_))
    }
}

/// Failure to take over a task of an earlier agent.
#[derive(Debug, thiserror::Error)]
pub enum RecoverError {
    /// The handle is not one of this driver.
    #[error(transparent)]
    Handle(#[from] HandleError),
    /// The task is gone and nobody knows how it ended; nothing of it runs any more.
    #[error("task {id} is lost: {reason}")]
    Lost {
        /// The id of the task.
        id: TaskId,
        /// A description of the problem.
        reason: String,
    },
}

/// Failure of an operation on a task.
#[derive(Debug, thiserror::Error)]
pub enum TaskError {
    /// The driver does not hold it.
    #[error("task {0} not found")]
    NotFound(TaskId),
    /// It has ended.
    #[error("task {0} is not running")]
    NotRunning(TaskId),
    /// Its host has ended it, so its exit code says nothing about its work.
    #[error("Interrupted: {0}")]
    Interrupted(&'static str),
    /// The driver cannot do it.
    #[error("task {id}: {reason}")]
    Failed {
        /// The id of the task.
        id: TaskId,
        /// The cause of the failure.
        reason: String,
    },
}
