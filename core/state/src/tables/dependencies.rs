//! Groups that `depends_on` holds back, and the index of jobs by the jobs that they name.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{DependencyCycleError, Job, JobKey, Name};
use serde::{Deserialize, Serialize};

use crate::State;

/// The groups of a job's current version that may not be placed.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct HeldGroups {
    /// The index at which they began to wait.
    pub since_index: u64,
    /// Whether any group has been released, which ends the wait for the blocks of the job itself.
    pub job_started: bool,
    /// Groups that wait for their dependencies.
    pub waiting: BTreeSet<Name>,
    /// Batch groups whose dependency failed for good, with the reason.
    pub failed: BTreeMap<Name, Name>,
    /// The earlier job version that a group goes on running meanwhile. Until the first group is released, this includes
    /// groups that the current version no longer has.
    pub serving: BTreeMap<Name, u64>,
}

impl HeldGroups {
    /// Whether the current version does not apply to a group yet.
    #[must_use]
    pub fn contains(&self, group: &str) -> bool {
        self.waiting.contains(group) || self.failed.contains_key(group) || self.serving.contains_key(group)
    }
}

impl State {
    /// Returns the held groups of a job, if it has any.
    #[must_use]
    pub fn held_groups(&self, key: &JobKey) -> Option<&HeldGroups> {
        self.job_record(key)?.held.as_ref()
    }

    /// Whether a group of the job waits for a dependency.
    #[must_use]
    pub fn awaits_dependencies(&self, key: &JobKey) -> bool {
        self.held_groups(key).is_some_and(|held| !held.waiting.is_empty())
    }

    /// Returns every job with a group that waits for a dependency, by namespace and id.
    pub fn jobs_awaiting_dependencies(&self) -> impl Iterator<Item = &JobKey> {
        self.job_records.keys().filter(|key| self.awaits_dependencies(key))
    }

    /// Returns the earlier version of a job that a held group goes on running.
    #[must_use]
    pub fn serving_version(&self, key: &JobKey, group: &str) -> Option<&Arc<Job>> {
        self.job_version(key, *self.held_groups(key)?.serving.get(group)?)
    }

    /// Returns the other jobs whose current version names this one, which need not exist.
    pub fn dependents<'a>(&'a self, key: &'a JobKey) -> impl Iterator<Item = &'a JobKey> {
        let first = (key.clone(), JobKey::new("", ""));
        let pairs = self.job_dependents.range(first..).take_while(move |(target, _)| target == key);
        pairs.map(|(_, dependent)| dependent)
    }

    /// Checks that storing a job would close no cycle through other jobs. Stopped jobs wait for nothing.
    ///
    /// # Errors
    /// The cycle.
    pub fn check_dependency_cycles(&self, job: &Job) -> Result<(), DependencyCycleError> {
        // A job that nobody names is on no cycle, so extending a long chain does not walk it.
        if job.stop || !job.has_dependencies() || self.dependents(&job.key()).next().is_none() {
            return Ok(());
        }

        job.check_dependency_cycles(|id| {
            let other = self.job(&JobKey::new(job.namespace.as_str(), id))?;
            (!other.stop).then_some(&**other)
        })
    }

    /// Updates the index of dependents for a job that is stored, replaced or removed.
    pub(super) fn index_dependencies(&mut self, key: &JobKey, old: Option<&Job>, new: Option<&Job>) {
        let pair = |target: &str| (JobKey::new(Name::clone(&key.namespace), target), key.clone());
        for target in old.into_iter().flat_map(named_jobs) {
            self.job_dependents.remove(&pair(target));
        }
        for target in new.into_iter().flat_map(named_jobs) {
            self.job_dependents.insert(pair(target));
        }
    }
}

fn named_jobs(job: &Job) -> impl Iterator<Item = &str> {
    job.dependencies().map(|dependency| dependency.job_id(job)).filter(|id| *id != job.id)
}
