//! The first try for work that follows from an ended allocation: its replacement, or the next step of its pipeline.
//!
//! That work reaches the queue a commit or two after the room became free. Until then, plans of less important jobs give way on
//! that node. Limits: a plan does so for [`MAX_WAIT`] at most, and to [`MAX_DEPENDENTS`] jobs for each allocation.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use model::{Alloc, ClientStatus, EvalStatus, JobKey, Nanos, NodeId, Plan, Timestamp};
use state::State;

use crate::dependencies::DependencyWatcher;
use crate::eval_broker::{EvalBroker, Progress};
use crate::queue::Judgement;

const MAX_WAIT: Nanos = Nanos::from_secs(2);
const MAX_DEPENDENTS: usize = 16;

#[derive(Debug, Default)]
pub(super) struct Successors {
    /// The jobs that may want the room which has just become free on each node, with the index of that; oldest first.
    by_node: BTreeMap<NodeId, VecDeque<(u64, JobKey)>>,
    /// One for each of those, in the same order.
    deadlines: VecDeque<(Timestamp, NodeId)>,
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
            self.by_node.entry(alloc.node).or_default().push_back((alloc.modify_index, job.clone()));
            self.deadlines.push_back((now + MAX_WAIT, alloc.node));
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
        let nodes: BTreeSet<_> = placements
            .map(|placement| placement.node)
            .filter(|node| self.by_node.contains_key(node))
            .collect();
        let seen = nodes
            .iter()
            .flat_map(|node| &self.by_node[node])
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
        while let Some((_, node)) = self.deadlines.pop_front_if(|(deadline, _)| *deadline <= now) {
            let jobs = self.by_node.entry(node).or_default();
            jobs.pop_front();
            if jobs.is_empty() {
                self.by_node.remove(&node);
            }
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines.front().map(|(deadline, _)| *deadline)
    }
}
