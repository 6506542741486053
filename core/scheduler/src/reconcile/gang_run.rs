//! The last run of a gang: its members, and whether a failure or a lost node has ended it.
//!
//! The peers of a member on a lost node usually fail before the servers miss that node. So a failure counts only if no member of
//! its run turns out to be lost.

use std::sync::Arc;

use model::{Alloc, AllocId, ClientStatus, DesiredStatus, GangGroups, Job};
use state::State;
use state::reschedule::{ended_at, will_be_rescheduled};

use super::taint::{Taint, taint};

pub(crate) struct GangRun<'a> {
    state: &'a State,
    /// Those of all its runs.
    allocs: Vec<&'a Arc<Alloc>>,
    /// The index at which the last one began; none if all its members were stopped.
    began: Option<u64>,
}

impl<'a> GangRun<'a> {
    pub(crate) fn of(state: &'a State, job: &Job, gang: GangGroups<'_>) -> Self {
        let key = job.key();
        let allocs: Vec<_> = state
            .allocs_of_job(&key)
            .filter(|alloc| gang.contains(&alloc.group))
            .filter(|alloc| !alloc.is_terminal() || alloc.job.create_index == job.create_index)
            .collect();
        let wanted = allocs.iter().filter(|alloc| alloc.desired == DesiredStatus::Run);
        Self { state, began: wanted.map(|alloc| alloc.create_index).min(), allocs }
    }

    /// Returns all that took part, also those that were stopped since.
    pub(crate) fn members(&self) -> impl Iterator<Item = &'a Arc<Alloc>> {
        self.allocs
            .iter()
            .copied()
            .filter(|alloc| self.began.is_some_and(|began| alloc.create_index >= began))
    }

    /// Returns the member whose failure ended the run. Its earlier attempts lack those that a lost node explains.
    pub(super) fn first_failure(&self) -> Option<Arc<Alloc>> {
        if self.members().any(|alloc| is_lost(self.state, alloc)) {
            return None;
        }
        let failed = self
            .members()
            .filter(|alloc| alloc.desired == DesiredStatus::Run && alloc.client == ClientStatus::Failed);
        let mut first = Alloc::clone(failed.min_by_key(|alloc| (ended_at(alloc), alloc.id))?);
        if let Some(tracker) = first.rare.as_mut().and_then(|rare| rare.reschedule.as_mut()) {
            tracker.events.retain(|event| !self.had_lost_peer(event.previous_alloc));
        }
        Some(Arc::new(first))
    }

    /// Whether a member has yet to end, and so could turn out to be lost.
    pub(super) fn is_open(&self) -> bool {
        self.members().any(|alloc| !alloc.client_terminal())
    }

    /// Returns the member after whose failure the gang will not start again.
    pub(crate) fn final_failure(&self) -> Option<AllocId> {
        self.first_failure()
            .filter(|alloc| !will_be_rescheduled(alloc) && !self.is_open())
            .map(|alloc| alloc.id)
    }

    /// Returns the evicted members if the run of `version` was over anyway: each had reached its time limit, and the rest had finished.
    pub(crate) fn expired_before_eviction(&self, version: u64) -> Vec<&'a Arc<Alloc>> {
        let mut expired = Vec::new();
        for &alloc in self.allocs.iter().filter(|alloc| alloc.next.is_none()) {
            if alloc.desired == DesiredStatus::Run {
                if alloc.client != ClientStatus::Complete {
                    return Vec::new();
                }
            } else if alloc.job.version == version {
                if !alloc.expired_before_eviction() {
                    return Vec::new();
                }
                expired.push(alloc);
            }
        }
        expired
    }

    fn had_lost_peer(&self, member: AllocId) -> bool {
        let placed_at = self.state.alloc(member).map(|member| member.create_index);
        self.allocs.iter().any(|alloc| Some(alloc.create_index) == placed_at && is_lost(self.state, alloc))
    }
}

/// Whether a member has gone with its node.
pub(super) fn is_lost(state: &State, alloc: &Alloc) -> bool {
    let is_out_of_reach = || matches!(taint(state, alloc), Taint::Gone | Taint::Down | Taint::Disconnected);
    alloc.client == ClientStatus::Lost || (!alloc.client_terminal() && is_out_of_reach())
}
