//! The first try for work that follows from an ended allocation: its replacement, or the next step of its pipeline.
//!
//! That work reaches the queue a commit or two after the room became free. Until then, plans of less important jobs give way on
//! that node and in that quota. Limits: a plan does so for [`MAX_WAIT`] at most, and to [`MAX_DEPENDENTS`] jobs for each allocation.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use model::{Alloc, ClientStatus, EvalStatus, JobKey, Name, Nanos, NodeId, Plan, Timestamp};
use state::State;

use crate::dependencies::DependencyWatcher;
use crate::eval_broker::{EvalBroker, Progress};
use crate::queue::Judgement;

const MAX_WAIT: Nanos = Nanos::from_secs(2);
const MAX_DEPENDENTS: usize = 16;

/// A place in which an allocation leaves room when it ends.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Freed {
    Node(NodeId),
    Quota(Name),
}

impl Freed {
    fn quota_of(state: &State, job: &JobKey) -> Option<Self> {
        state.quota_of(&job.namespace).map(|quota| Self::Quota(Name::from(quota.spec.name.as_str())))
    }
}

#[derive(Debug, Default)]
pub(super) struct Successors {
    /// The jobs that may want the room which has just become free in each place, with the index of that; oldest first.
    by_freed: BTreeMap<Freed, VecDeque<(u64, JobKey)>>,
    /// One for each of those, in the same order.
    deadlines: VecDeque<(Timestamp, Freed)>,
}

impl Successors {
    /// Takes note of an allocation that its client has reported on.
    pub(super) fn note(&mut self, state: &State, now: Timestamp, alloc: &Alloc) {
        if !alloc.client_terminal() || !state.config.queue().holds {
            return;
        }
        let key = alloc.job_key();
        let goes_on = alloc.client == ClientStatus::Failed || state.awaits_dependencies(&key);
        let dependents =
            state.dependents(&key).take(MAX_DEPENDENTS).filter(|job| state.awaits_dependencies(job));
        for job in dependents.chain(goes_on.then_some(&key)) {
            for freed in Freed::quota_of(state, &key).into_iter().chain([Freed::Node(alloc.node)]) {
                self.by_freed.entry(freed.clone()).or_default().push_back((alloc.modify_index, job.clone()));
                self.deadlines.push_back((now + MAX_WAIT, freed));
            }
        }
    }

    /// Decides whether a plan gives way.
    pub(super) fn judge(
        &self,
        state: &State,
        broker: &EvalBroker,
        watcher: &DependencyWatcher,
        plan: &Plan,
    ) -> Judgement {
        let against = |job: &JobKey| {
            let due = state
                .open_evals_of_job(job)
                .filter(|eval| eval.status == EvalStatus::Pending && eval.wait_until.is_never());
            // One that waits for a worker may need that of this plan.
            let judgements = due.map(|eval| match broker.progress(eval.id) {
                Some(Progress::Ready) => Judgement::SendBack,
                _ => Judgement::Wait,
            });
            judgements.max().or_else(|| watcher.may_release(job).then_some(Judgement::Wait))
        };
        let placements = plan.placements.iter().flat_map(|run| &run.placements);
        let taken: BTreeSet<_> = placements
            .map(|placement| Freed::Node(placement.node))
            .chain(Freed::quota_of(state, &plan.job))
            .filter(|freed| self.by_freed.contains_key(freed))
            .collect();
        let seen = taken
            .iter()
            .flat_map(|freed| &self.by_freed[freed])
            .filter(|(index, _)| *index <= plan.snapshot_index);
        let jobs: BTreeSet<_> = seen.map(|(_, job)| job).collect();
        jobs.into_iter()
            .filter(|key| {
                **key != plan.job && state.job(key).is_some_and(|job| job.priority > plan.priority.into())
            })
            .find_map(against)
            .unwrap_or(Judgement::Go)
    }

    pub(super) fn expire(&mut self, now: Timestamp) {
        while let Some((_, freed)) = self.deadlines.pop_front_if(|(deadline, _)| *deadline <= now) {
            let jobs = self.by_freed.entry(freed.clone()).or_default();
            jobs.pop_front();
            if jobs.is_empty() {
                self.by_freed.remove(&freed);
            }
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines.front().map(|(deadline, _)| *deadline)
    }
}
