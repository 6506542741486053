//! Updates of several groups that need each other's room, as when two groups swap their ports.

use std::collections::BTreeSet;
use std::mem::replace;
use std::sync::Arc;

use model::{AllocId, StopReason, TaskGroup};

use super::writer::{Unplaced, Writer, request};
use crate::reconcile::{GroupOutcome, PendingPlacement, Stop};

impl Writer<'_, '_> {
    /// Replaces allocations one by one. If that leaves some as they are or evicts other work, all are replaced at once if that goes better.
    pub(super) fn replace_or_swap(&mut self, outcomes: &[GroupOutcome], unplaced: &[Unplaced<'_>]) {
        if self.yields || unplaced.iter().filter(|group| !group.updates.is_empty()).count() < 2 {
            return self.replace_jointly(outcomes, unplaced);
        }

        let (placer, builder, failures) = (self.placer.clone(), self.builder.clone(), self.failures.clone());
        let evicted_before = builder.plan.preemptions.len();
        self.replace_jointly(outcomes, unplaced);
        let is_complete = self.has_stopped_all(unplaced);
        if is_complete && self.builder.plan.preemptions.len() == evicted_before {
            return;
        }

        let one_by_one = (
            replace(self.placer, placer),
            replace(self.builder, builder),
            replace(&mut self.failures, failures),
        );
        let is_better = self.swap(outcomes, unplaced)
            && (!is_complete || self.builder.plan.preemptions.len() == evicted_before);
        if !is_better {
            (*self.placer, *self.builder, self.failures) = one_by_one;
        }
    }

    fn has_stopped_all(&self, unplaced: &[Unplaced<'_>]) -> bool {
        let stopped: BTreeSet<AllocId> = self.builder.plan.stops.iter().map(|stop| stop.id).collect();
        let mut replaced = unplaced.iter().flat_map(|group| &group.updates).flat_map(|place| &place.previous);
        replaced.all(|alloc| stopped.contains(&alloc.id))
    }

    /// Stops all predecessors before it places anything. Returns whether every instance has found a node, and none has left its data.
    fn swap(&mut self, outcomes: &[GroupOutcome], unplaced: &[Unplaced<'_>]) -> bool {
        for previous in unplaced.iter().flat_map(|group| &group.updates).flat_map(|place| &place.previous) {
            self.placer.stop(previous);
            self.builder.stop(&Stop::new(Arc::clone(previous), StopReason::Updating));
        }
        // A part of it could put an instance beside one that was to leave.
        self.builder.plan.all_at_once = true;

        let has_home =
            |outcome: &GroupOutcome| self.job.group(&outcome.group).is_some_and(TaskGroup::may_have_home);
        let (with_home, others): (Vec<_>, Vec<_>) = outcomes
            .iter()
            .zip(unplaced)
            .flat_map(|(outcome, group)| group.updates.iter().map(move |place| (outcome, place)))
            .partition(|(outcome, _)| has_home(outcome));
        with_home.into_iter().all(|(outcome, place)| self.stay(outcome, place))
            && others.into_iter().all(|(outcome, place)| self.place_one(outcome, place, &mut Vec::new()))
    }

    /// Places an instance on the node with its data, or else on that of its predecessor.
    fn stay(&mut self, outcome: &GroupOutcome, place: &PendingPlacement) -> bool {
        let Some(at) = place.job.group_position(&outcome.group) else { return false };
        let mut request = request(self.snapshot, &place.job, at, place);
        request.preferred = request.preferred.or(place.previous.as_ref().map(|previous| previous.node));
        let Some(placed) = self.placer.place_at_home(&place.job, at, &mut request) else { return false };
        self.record(outcome, place, placed);
        true
    }
}
