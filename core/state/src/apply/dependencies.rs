//! Holding and releasing the groups that have `depends_on` blocks.
//!
//! ```text
//!   new version ──▶ waiting ── all conditions are met ──▶ released, for the rest of that version
//!                    │   ▲
//!  batch: one cannot │   │ the job is submitted again
//!             be met ▼   │
//!                    failed
//! ```
//!
//! Limits: the leader judges the conditions; the state only records its decisions.

use std::collections::{BTreeMap, BTreeSet};

use model::{DesiredStatus, Eval, Job, JobKey, Name};
use serde::{Deserialize, Serialize};

use super::is_same_specification;
use crate::State;
use crate::tables::HeldGroups;
use crate::txn::Txn;

/// The leader's decision about waiting groups of one job.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DependencyResolution {
    /// The wait that it ends, by [`HeldGroups::since_index`]. It does not apply to a later one.
    pub since_index: u64,
    /// Groups whose conditions are met.
    pub released: Vec<Name>,
    /// Groups that fail, with the reason.
    pub failed: Vec<(Name, Name)>,
    /// The evaluation that follows, which also names the job.
    pub eval: Eval,
}

impl Txn<'_> {
    /// Holds the dependent groups of a version that was just stored.
    pub(super) fn hold_new_version(&mut self, key: &JobKey, job: &Job, previous: Option<&Job>) {
        if job.stop || job.is_parent() || !job.has_dependencies() {
            return self.release_all_groups(key);
        }

        let previous = previous.filter(|previous| !previous.stop);
        let was_held = |name: &str| self.state.held_groups(key).is_some_and(|held| held.contains(name));
        // Scaling a service does not start it again, whereas every version of a batch job runs anew.
        let is_batch = job.kind().is_batch();
        let scaled = previous.filter(|previous| !is_batch && differs_only_in_counts(job, previous));
        let has_started = |name: &str| {
            scaled.and_then(|job| job.group(name)).is_some_and(|group| group.count > 0) && !was_held(name)
        };

        // A batch step with a count of 0 is skipped, but keeps its place in the order.
        let groups = || job.task_groups.iter().filter(|group| is_batch || group.count > 0);
        let waiting: BTreeSet<Name> = groups()
            .filter(|group| job.is_dependent(&group.name) && !has_started(&group.name))
            .map(|group| Name::from(group.name.as_str()))
            .collect();

        let all_wait = waiting.len() == groups().count();
        let mut serving =
            previous.map(|previous| self.state.versions_in_service(key, previous)).unwrap_or_default();
        serving.retain(|name, _| waiting.contains(name) || (all_wait && job.group(name).is_none()));

        self.store_held(
            key,
            HeldGroups {
                since_index: self.index(),
                job_started: !all_wait,
                waiting,
                failed: BTreeMap::new(),
                serving,
            },
        );
    }

    /// Has failed groups wait again, when their job is submitted unchanged.
    pub(super) fn retry_failed_groups(&mut self, key: &JobKey) {
        let Some(mut held) = self.state.held_groups(key).filter(|held| !held.failed.is_empty()).cloned()
        else {
            return;
        };
        held.waiting.extend(std::mem::take(&mut held.failed).into_keys());
        held.since_index = self.index();
        self.store_held(key, held);
    }

    pub(super) fn resolve_dependencies(&mut self, resolution: &DependencyResolution) {
        let key = &resolution.eval.job;
        let held = self.state.held_groups(key).filter(|held| held.since_index == resolution.since_index);
        let Some(mut held) = held.cloned() else { return };

        for (group, reason) in &resolution.failed {
            if held.waiting.remove(group) {
                held.failed.insert(Name::clone(group), Name::clone(reason));
            }
        }
        held.release(&resolution.released);
        self.store_held(key, held);
        self.store_eval(resolution.eval.clone());
    }

    /// Releases groups whatever their dependencies do.
    pub(super) fn release_groups(&mut self, key: &JobKey, groups: &[Name]) {
        if let Some(mut held) = self.state.held_groups(key).cloned() {
            held.release(groups);
            self.store_held(key, held);
        }
    }

    pub(super) fn release_all_groups(&mut self, key: &JobKey) {
        self.store_held(key, HeldGroups::default());
    }

    /// Stores the held groups of a job, and sums them up in its status description.
    fn store_held(&mut self, key: &JobKey, held: HeldGroups) {
        let held = (!held.waiting.is_empty() || !held.failed.is_empty()).then_some(held);
        if held.as_ref() == self.state.held_groups(key) {
            return;
        }
        let Some(job) = self.state.job(key) else { return };

        let status_description = held.as_ref().map(HeldGroups::describe).unwrap_or_default();
        let job = Job { status_description, modify_index: self.index(), ..Job::clone(job) };
        self.replace_version(key, job);
        self.state.change_record(key, |record| record.held = held);
        self.touch(key);
    }
}

impl HeldGroups {
    fn release(&mut self, groups: &[Name]) {
        if groups.is_empty() {
            return;
        }

        self.job_started = true;
        for group in groups {
            self.waiting.remove(group);
        }
        self.serving.retain(|group, _| self.waiting.contains(group) || self.failed.contains_key(group));
    }

    fn describe(&self) -> String {
        match self.failed.first_key_value() {
            Some((group, reason)) => format!("Group {group:?} failed: {reason}"),
            None => "Waiting for dependencies".to_owned(),
        }
    }
}

impl State {
    /// Returns the version that each group runs when `previous` is superseded. Canaries are not in service.
    fn versions_in_service(&self, key: &JobKey, previous: &Job) -> BTreeMap<Name, u64> {
        let held = self.held_groups(key);
        let is_released = |name: &str| {
            previous.group(name).is_some_and(|group| group.count > 0)
                && !held.is_some_and(|held| held.contains(name))
        };

        let mut versions = held.map(|held| held.serving.clone()).unwrap_or_default();
        for alloc in self.allocs_of_job(key).filter(|alloc| alloc.job.create_index == previous.create_index) {
            let is_wanted = alloc.desired == DesiredStatus::Run || alloc.job.version == previous.version;
            if is_wanted && !alloc.is_canary() && is_released(&alloc.group) {
                let newest = versions.entry(Name::clone(&alloc.group)).or_default();
                *newest = alloc.job.version.max(*newest);
            }
        }
        versions
    }
}

fn differs_only_in_counts(job: &Job, previous: &Job) -> bool {
    let mut job = job.clone();
    for group in &mut job.task_groups {
        group.count = previous.group(&group.name).map_or(group.count, |group| group.count);
    }
    is_same_specification(&job, previous)
}
