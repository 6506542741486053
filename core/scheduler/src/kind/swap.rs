//! Updates of several groups that need each other's room, as when two groups swap their ports.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{AllocId, AllocMetric, StopReason, TaskGroup};

use super::writer::{Saved, Unplaced, Writer, request};
use crate::reconcile::{GroupOutcome, PendingPlacement, Stop};

/// Most tries of a swap. Each leaves out the instances that did not fit in the last.
const MAX_TRIES: usize = 4;

/// The position of a group, and an index in it.
type Instance = (usize, u32);

impl Writer<'_, '_> {
    /// Replaces allocations one by one. If that leaves some as they are or evicts other work, as many as fit are replaced at once if that goes better.
    pub(super) fn replace_or_swap(&mut self, outcomes: &[GroupOutcome], unplaced: &[Unplaced<'_>]) {
        if self.yields || unplaced.iter().filter(|group| !group.updates.is_empty()).count() < 2 {
            return self.replace_jointly(outcomes, unplaced);
        }

        let before = self.save();
        self.replace_jointly(outcomes, unplaced);
        let evicts_nothing =
            |writer: &Self| writer.builder.plan.preemptions.len() == before.builder.plan.preemptions.len();
        let (replaced, was_harmless) = (self.count_replaced(unplaced), evicts_nothing(self));
        if was_harmless && replaced == count_updates(unplaced) {
            return;
        }

        let one_by_one = self.save();
        let (mut rest, mut left_out) = (unplaced.to_vec(), BTreeSet::new());
        for _ in 0..MAX_TRIES {
            self.restore(before.clone());
            let failed = self.swap(outcomes, &rest);
            if failed.is_empty() {
                let swapped = count_updates(&rest);
                let is_better =
                    swapped > replaced || (swapped == replaced && !was_harmless && evicts_nothing(self));
                if is_better && self.queue_left_out(outcomes, &left_out, &one_by_one) {
                    return;
                }
                break;
            }
            left_out.extend(failed);
            for (at, group) in rest.iter_mut().enumerate() {
                group.updates.retain(|place| !left_out.contains(&(at, place.index)));
            }
        }
        self.restore(one_by_one);
    }

    /// Queues the instances that a swap leaves out, unless a later step of a deployment gets to them. Returns false if one would have
    /// fitted without the swap.
    fn queue_left_out(
        &mut self,
        outcomes: &[GroupOutcome],
        left_out: &BTreeSet<Instance>,
        one_by_one: &Saved<'_>,
    ) -> bool {
        !self.deployment.is_none()
            || left_out.iter().all(|(group, _)| {
                let name = &outcomes[*group].group;
                let Some(metric) = one_by_one.builder.failed.get(name) else { return false };
                self.builder
                    .fail(name, Some(Box::new(AllocMetric { coalesced_failures: 0, ..metric.clone() })));
                true
            })
    }

    fn count_replaced(&self, unplaced: &[Unplaced<'_>]) -> usize {
        let stopped: BTreeSet<AllocId> = self.builder.plan.stops.iter().map(|stop| stop.id).collect();
        let previous = unplaced.iter().flat_map(|group| &group.updates).flat_map(|place| &place.previous);
        previous.filter(|alloc| stopped.contains(&alloc.id)).count()
    }

    /// Stops all predecessors before it places anything. Returns the instances that find no node, or would have to leave their data.
    fn swap(&mut self, outcomes: &[GroupOutcome], unplaced: &[Unplaced<'_>]) -> Vec<Instance> {
        for previous in unplaced.iter().flat_map(|group| &group.updates).flat_map(|place| &place.previous) {
            self.placer.stop_for_all(previous);
            self.builder.stop(&Stop::new(Arc::clone(previous), StopReason::Updating));
        }
        // A part of it could put an instance beside one that was to leave.
        self.builder.plan.all_at_once = true;

        let job = self.job;
        let has_home = |group: usize| job.group(&outcomes[group].group).is_some_and(TaskGroup::may_have_home);
        let groups = unplaced.iter().enumerate();
        let mut updates: Vec<_> =
            groups.flat_map(|(at, group)| group.updates.iter().map(move |place| (at, place))).collect();
        updates.sort_by_key(|(group, _)| !has_home(*group));
        let failed = updates.into_iter().filter_map(|(group, place)| {
            let outcome = &outcomes[group];
            let is_placed = if has_home(group) {
                self.stay(outcome, place)
            } else {
                self.place_one(outcome, place, &mut Vec::new())
            };
            (!is_placed).then_some((group, place.index))
        });
        failed.collect()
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

fn count_updates(unplaced: &[Unplaced<'_>]) -> usize {
    unplaced.iter().map(|group| group.updates.len()).sum()
}
