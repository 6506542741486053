//! Concurrency limit of a parameterized job: how many of its dispatched children run at a time.
//!
//! A child holds a slot while it has a live allocation. The others wait as they would for a quota.

use model::{JobKey, JobStatus, Name, Plan};
use state::State;
use std::collections::BTreeSet;

/// The slots of one parameterized job.
#[derive(Debug, Clone)]
pub struct DispatchLimit {
    parent: JobKey,
    limit: usize,
    taken: usize,
}

impl DispatchLimit {
    /// The limit that the current version of a parameterized job sets, if any.
    #[must_use]
    pub fn of(state: &State, parent: &JobKey) -> Option<Self> {
        let limit = state.job(parent).filter(|job| job.is_parameterized())?.max_concurrent()?;
        let taken = state.job_summary(parent)?.children.running as usize;
        Some(Self { parent: parent.clone(), limit, taken })
    }

    /// The limit that a job has to pass before it starts; `None` if it has a slot or needs none.
    #[must_use]
    pub fn awaited_by(state: &State, child: &JobKey) -> Option<Self> {
        let job =
            state.job(child).filter(|job| job.dispatched && job.status != JobStatus::Running.as_str())?;
        Self::of(state, &JobKey::new(child.namespace.clone(), job.parent_id.as_str()))
    }

    /// Also counts the siblings of `child` that uncommitted plans start.
    pub(crate) fn expect(&mut self, state: &State, child: &JobKey, plans: &[Plan]) {
        let placing = plans.iter().filter(|plan| !plan.placements.is_empty()).map(|plan| &plan.job);
        let is_sibling = |job: &&JobKey| {
            *job != child && Self::awaited_by(state, job).is_some_and(|other| other.parent == self.parent)
        };
        self.taken += placing.filter(is_sibling).collect::<BTreeSet<_>>().len();
    }

    /// Whether every slot is taken.
    #[must_use]
    pub const fn is_reached(&self) -> bool {
        self.taken >= self.limit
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
