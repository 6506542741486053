//! The last rolling restart of a job.

use std::sync::Arc;

use model::{AllocId, JobKey, Name, Timestamp};
use serde::{Deserialize, Serialize};

use crate::State;

/// A restart of a job's allocations in place, a batch at a time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RollingRestart {
    /// Its status.
    pub status: RestartStatus,
    /// The reason why it waits, has failed or was cancelled.
    pub description: Name,
    /// The allocations, in their order.
    pub allocs: Arc<[AllocId]>,
    /// The position of the first one that has not had its turn.
    pub next: usize,
    /// Those that are restarting.
    pub current: Vec<AllocId>,
    /// The number of those that are healthy again.
    pub restarted: usize,
    /// The number of allocations that restart at a time.
    pub batch_size: usize,
    /// The time of its start.
    pub create_time: Timestamp,
    /// Index of its start.
    pub create_index: u64,
    /// Index of its last change.
    pub modify_index: u64,
    /// Whether the leader hands out the turns. Those of a restart that began beside servers of 0.3 follow each other by themselves.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub paced: bool,
}

impl RollingRestart {
    /// The allocations whose turn is over.
    #[must_use]
    pub fn done(&self) -> &[AllocId] {
        self.allocs.get(..self.next.saturating_sub(self.current.len())).unwrap_or_default()
    }

    /// The allocations that have not had their turn.
    #[must_use]
    pub fn remaining(&self) -> &[AllocId] {
        self.allocs.get(self.next..).unwrap_or_default()
    }

    /// Whether it is for the leader to say how it goes on.
    #[must_use]
    pub fn awaits_step(&self) -> bool {
        self.paced && self.status == RestartStatus::Running && self.current.is_empty()
    }
}

/// The status of a [`RollingRestart`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum RestartStatus {
    /// It goes on.
    Running,
    /// Every allocation that still ran at its turn is healthy again.
    Successful,
    /// One was not; the remaining ones were left alone.
    Failed,
    /// Somebody has ended it, or stopped the job.
    Cancelled,
}

impl RestartStatus {
    /// The word in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Successful => "successful",
            Self::Failed => "failed",
            Self::Cancelled => "cancelled",
        }
    }
}

impl State {
    /// The last rolling restart of a job.
    #[must_use]
    pub fn rolling_restart(&self, key: &JobKey) -> Option<&RollingRestart> {
        self.job_record(key)?.restart.as_deref()
    }

    /// The rolling restart of a job that is in progress.
    #[must_use]
    pub fn running_restart(&self, key: &JobKey) -> Option<&RollingRestart> {
        self.rolling_restart(key).filter(|restart| restart.status == RestartStatus::Running)
    }
}
