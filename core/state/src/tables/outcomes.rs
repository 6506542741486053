//! Outcomes of batch jobs. A periodic or parameterized job keeps those of its last children, which garbage collection takes away.

use model::{ClientStatus, Job, JobKey, Name, Timestamp};
use serde::{Deserialize, Serialize};

use crate::State;

/// The outcomes that are kept of a job's children.
const KEPT: usize = 10;
/// The longest reason of a failure, in bytes.
const MAX_REASON: usize = 300;

/// The way in which a batch job has ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// All its work is done.
    Succeeded,
    /// Some of it is not, for this reason.
    Failed(Name),
    /// Somebody has stopped it.
    Stopped,
}

/// The end of a periodic or parameterized job's child.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChildOutcome {
    /// The child's id.
    pub id: Name,
    /// Index that created the child.
    pub create_index: u64,
    /// The time of its end.
    pub time: Timestamp,
    /// The way in which it ended.
    pub outcome: Outcome,
}

/// The outcomes of a job's children. They are shown and decide nothing, so older servers may lack them.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ChildOutcomes {
    /// Those of the newest children, newest first.
    pub recent: Vec<ChildOutcome>,
    /// The last failure, which may be older.
    pub last_failure: Option<ChildOutcome>,
    /// The number of children that have ended.
    pub ended: u64,
    /// The number of those that have failed.
    pub failed: u64,
}

impl ChildOutcomes {
    /// Adds an outcome. That of a recent child that was retried replaces its earlier one.
    pub(crate) fn add(&mut self, child: ChildOutcome) {
        let has_failed = |child: &ChildOutcome| matches!(child.outcome, Outcome::Failed(_));
        if let Some(at) = self.recent.iter().position(|earlier| earlier.id == child.id) {
            let earlier = self.recent.remove(at);
            self.ended = self.ended.saturating_sub(1);
            self.failed = self.failed.saturating_sub(has_failed(&earlier).into());
            self.last_failure.take_if(|failure| failure.id == child.id);
        }

        self.ended += 1;
        if has_failed(&child) {
            self.failed += 1;
            self.last_failure = Some(child.clone());
        }
        self.recent
            .insert(self.recent.partition_point(|newer| newer.create_index > child.create_index), child);
        self.recent.truncate(KEPT);
    }
}

impl State {
    /// The outcomes of a job's children, if one has ended.
    #[must_use]
    pub fn child_outcomes(&self, key: &JobKey) -> Option<&ChildOutcomes> {
        self.job_record(key)?.children.as_deref()
    }

    /// Says how a batch job that is dead has ended.
    #[must_use]
    pub fn outcome_of(&self, key: &JobKey, job: &Job) -> Outcome {
        let is_current = |other: &Job| (other.create_index, other.version) == (job.create_index, job.version);
        let mut last_attempts =
            self.allocs_of_job(key).filter(|alloc| alloc.next.is_none() && is_current(&alloc.job));
        let failure = last_attempts.find_map(|alloc| match alloc.client {
            ClientStatus::Failed => {
                Some(alloc.trouble().unwrap_or_else(|| alloc.client_description.to_string()))
            }
            ClientStatus::Lost => Some(format!("client {} was lost", alloc.node_name)),
            _ if alloc.desired.is_terminal() && !alloc.ran_successfully() => Some(alloc.reason.text()),
            _ if *alloc.client_description == *model::TaskEventKind::EXPIRED => {
                Some(alloc.client_description.to_string())
            }
            ClientStatus::Pending
            | ClientStatus::Running
            | ClientStatus::Complete
            | ClientStatus::Unknown => None,
        });

        match failure {
            _ if job.stop => Outcome::Stopped,
            Some(reason) => Outcome::Failed(reason[..reason.floor_char_boundary(MAX_REASON)].into()),
            None if self.held_groups(key).is_some_and(|held| !held.failed.is_empty()) => {
                Outcome::Failed("a dependency has failed".into())
            }
            None => Outcome::Succeeded,
        }
    }
}
