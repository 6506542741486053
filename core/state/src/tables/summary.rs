//! Summaries of jobs: how many allocations, or children, are in which state. Kept by `apply`, never counted.

use std::sync::Arc;

use model::{ChildrenSummary, JobKey};
use serde::{Deserialize, Serialize};

use super::GroupCounts;
use crate::{State, Table};

/// The counts of a job's allocations by state.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct JobSummary {
    /// The counts of each group.
    pub groups: GroupCounts,
    /// Children of a parent job.
    pub children: ChildrenSummary,
    /// Index that created it.
    pub create_index: u64,
    /// Index that last changed it.
    pub modify_index: u64,
}

impl State {
    /// The summary of a job.
    #[must_use]
    pub fn job_summary(&self, key: &JobKey) -> Option<&Arc<JobSummary>> {
        self.job_summaries.get(key)
    }

    /// Stores a summary. Indexes on the record are the caller's.
    pub(crate) fn put_summary(&mut self, key: JobKey, summary: JobSummary) {
        let summary = Arc::new(summary);
        if let Some(known) = self.job_summaries.get_mut(&key) {
            // Inserting would replace the key, whose texts the table shares with others.
            *known = summary;
        } else {
            self.job_summaries.insert(key, summary);
        }
        self.indexes.set(Table::JobSummaries, self.index);
    }
}
