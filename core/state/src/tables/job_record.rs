//! Records of a job beside its specification: launches and their outcomes, scaling events, held groups, the rosters of gangs and
//! the last rolling restart.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::document::Any;
use model::{EvalId, JobKey, Name, Roster, Timestamp};
use serde::{Deserialize, Serialize};

use super::{ChildOutcomes, HeldGroups, RollingRestart};
use crate::{State, Table};

/// Scaling events that are kept of a group; the oldest go first.
pub const KEPT_SCALING_EVENTS: usize = 20;

/// The data that the servers keep about a job besides its specification.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct JobRecord {
    /// The last slot of its schedule that was launched, or skipped because the launch before was not over.
    pub last_launch: Timestamp,
    /// Slots that were launched before their time, while a clock was wrong. Sorted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub launched_early: Vec<Timestamp>,
    /// Scaling events by group, newest first.
    pub scaling: BTreeMap<Name, Vec<ScalingEvent>>,
    /// Index that last added a scaling event.
    pub scaling_index: u64,
    /// The groups that `depends_on` holds back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub held: Option<HeldGroups>,
    /// The members of each gang, by the name of its first group.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub rosters: BTreeMap<Name, Arc<Roster>>,
    /// The outcomes of its children.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub children: Option<Box<ChildOutcomes>>,
    /// Its last rolling restart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart: Option<Box<RollingRestart>>,
}

/// A change of a group's count, or a remark of an autoscaler about it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ScalingEvent {
    /// The time at which it was recorded.
    pub time: Timestamp,
    /// The new count; none for a remark.
    pub count: Option<i64>,
    /// The count before.
    pub previous_count: i64,
    /// The caller's message.
    pub message: String,
    /// Whether the caller reports a failure.
    pub error: bool,
    /// The caller's metadata.
    pub meta: Option<Any>,
    /// The evaluation that followed.
    pub eval: Option<EvalId>,
    /// Index that recorded it.
    pub create_index: u64,
}

impl State {
    /// Returns the record of a job, if it has one.
    #[must_use]
    pub fn job_record(&self, key: &JobKey) -> Option<&Arc<JobRecord>> {
        self.job_records.get(key)
    }

    /// The last slot of a periodic job that was launched or skipped; never if none was.
    #[must_use]
    pub fn last_launch(&self, key: &JobKey) -> Timestamp {
        self.job_record(key).map_or(Timestamp::NEVER, |record| record.last_launch)
    }

    /// The child that was dispatched with an idempotency token.
    #[must_use]
    pub fn dispatched_with(&self, parent: &JobKey, token: &str) -> Option<&JobKey> {
        self.dispatch_tokens.get(parent)?.get(token)
    }

    pub(crate) fn change_record(&mut self, key: &JobKey, change: impl FnOnce(&mut JobRecord)) {
        let mut record = self.job_records.get(key).map(|record| JobRecord::clone(record)).unwrap_or_default();
        change(&mut record);
        self.job_records.insert(key.clone(), Arc::new(record));
        self.indexes.set(Table::Jobs, self.index);
    }
}
