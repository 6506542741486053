//! Concurrency limit of a parameterized job: how many of its dispatched children run at a time.
//!
//! A child holds a slot from its first allocation until it ends. The others wait as they would for a quota.

use model::{JobKey, JobStatus, Name, Plan};
use state::State;
use std::collections::BTreeSet;

/// The slots of one parameterized job.
#[derive(Debug, Clone)]
pub struct DispatchLimit {
    parent: JobKey,
    limit: usize,
    running: usize,
    /// The children that have a slot although they do not run.
    reserved: BTreeSet<JobKey>,
}

impl DispatchLimit {
    /// The limit that the current version of a parameterized job sets, if any. Only running children count.
    #[must_use]
    pub fn of(state: &State, parent: &JobKey) -> Option<Self> {
        let limit = state.job(parent).filter(|job| job.is_parameterized())?.max_concurrent()?;
        let running = state.job_summary(parent)?.children.running as usize;
        Some(Self { parent: parent.clone(), limit, running, reserved: BTreeSet::new() })
    }

    /// The limit that a job has to pass before it starts; `None` if it runs or needs no slot.
    #[must_use]
    pub fn awaited_by(state: &State, child: &JobKey) -> Option<Self> {
        let job =
            state.job(child).filter(|job| job.dispatched && job.status != JobStatus::Running.as_str())?;
        let mut limit = Self::of(state, &JobKey::new(child.namespace.clone(), job.parent_id.as_str()))?;
        let interrupted: BTreeSet<JobKey> = state.interrupted_children(&limit.parent).cloned().collect();
        // They do not count against each other: under a lowered limit, none of them could go on.
        if !interrupted.contains(child) {
            limit.reserved = interrupted;
        }
        Some(limit)
    }

    /// Also counts the siblings of `child` that uncommitted plans start.
    pub(crate) fn expect(&mut self, state: &State, child: &JobKey, plans: &[Plan]) {
        let placing = plans.iter().filter(|plan| !plan.placements.is_empty()).map(|plan| &plan.job);
        let is_sibling = |job: &&JobKey| {
            *job != child && Self::awaited_by(state, job).is_some_and(|other| other.parent == self.parent)
        };
        self.reserved.extend(placing.filter(is_sibling).cloned());
    }

    /// Whether every slot is taken.
    #[must_use]
    pub fn is_reached(&self) -> bool {
        self.running + self.reserved.len() >= self.limit
    }

    /// Returns the name that blocked evaluations wait on in place of a quota. No quota can have such a name.
    #[must_use]
    pub fn name(&self) -> Name {
        Name::from(format!("max_concurrent of {}", self.parent))
    }

    /// Returns the text that placement metrics show when the limit is reached.
    pub(crate) fn reason(&self) -> Name {
        Name::from(format!("max_concurrent = {}", self.limit))
    }
}
