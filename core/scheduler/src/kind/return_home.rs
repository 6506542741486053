//! The part of a plan that comes first: instances return to the nodes that have their data, or wait for room there.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, NodeId, StopReason, TaskGroup};

use super::writer::{Unplaced, Writer, request};
use crate::place::{Placer, has_fixed_disk};
use crate::plan_builder::PlanBuilder;
use crate::reconcile::{GroupOutcome, PendingPlacement, Stop};

impl Writer<'_, '_> {
    /// Places the instances that fit where their data is, before others take that room. Returns those that neither do nor wait to.
    pub(super) fn return_home<'o>(&mut self, outcome: &'o GroupOutcome) -> Unplaced<'o> {
        let update = |(index, alloc): &(u32, Arc<Alloc>)| PendingPlacement {
            index: *index,
            previous: Some(Arc::clone(alloc)),
            reschedule: false,
            stop_previous: false,
            lost: false,
            inherited: Vec::new(),
            canary: false,
            job: Arc::clone(self.job),
        };
        let mut unplaced = Unplaced {
            updates: outcome.destructive.iter().map(update).collect(),
            others: outcome.place.iter().collect(),
        };
        if self.yields || !self.job.group(&outcome.group).is_some_and(TaskGroup::is_stateful) {
            return unplaced;
        }

        let mut waiting = Vec::new();
        let mut attempt = |writer: &mut Self, place: &PendingPlacement| {
            let is_placed = writer.place_at_home(outcome, place);
            if !is_placed && writer.wait_for_home(outcome, place) {
                waiting.push(place.index);
            }
            is_placed
        };
        unplaced.updates.retain(|place| !self.update(place, |writer| attempt(writer, place)));
        unplaced.others.retain(|place| {
            let leaving = place.previous.as_deref().filter(|_| place.stop_previous);
            !self.in_room_of(leaving, |writer| attempt(writer, place))
        });

        let waits = |place: &PendingPlacement| !place.canary && waiting.contains(&place.index);
        unplaced.updates.retain(|place| !waits(place));
        for place in unplaced.others.extract_if(.., |place| waits(place)).filter(|place| place.reschedule) {
            place.previous.iter().for_each(|previous| self.builder.reschedule_failed(previous));
        }
        unplaced
    }

    /// Queues an instance if its node is about to have room, and returns whether it did. That is no failure of its group.
    fn wait_for_home(&mut self, outcome: &GroupOutcome, place: &PendingPlacement) -> bool {
        let Some(at) = place.job.group_position(&outcome.group).filter(|_| !place.canary) else {
            return false;
        };
        let request = request(self.snapshot, &place.job, at, place);
        let Some(metric) = self.placer.wait_for_home(&place.job, at, &request) else { return false };
        self.placer.keep_home(&place.job, at, &request);
        self.builder.fail(&outcome.group, Some(metric));
        true
    }

    /// Makes all replacements such that instances return to their disks in the room of the other allocations that are replaced.
    /// Returns what is left to place; `None`, with the plan as it was, if that helps nobody or one of those allocations has to stay.
    pub(super) fn replace_around_disks<'o>(
        &mut self,
        outcomes: &[GroupOutcome],
        unplaced: &[Unplaced<'o>],
    ) -> Option<Vec<Unplaced<'o>>> {
        let replaced =
            || unplaced.iter().flat_map(|group| &group.updates).filter_map(|place| place.previous.as_ref());
        let homes: BTreeSet<NodeId> = replaced()
            .filter(|alloc| alloc.task_group().is_some_and(has_fixed_disk))
            .map(|alloc| alloc.node)
            .collect();
        let leaving: Vec<_> = replaced().filter(|alloc| homes.contains(&alloc.node)).collect();
        if self.yields || leaving.len() == homes.len() {
            return None;
        }

        let before = (Placer::clone(self.placer), PlanBuilder::clone(self.builder), self.failures.clone());
        let (mut rest, mut returned) = (unplaced.to_vec(), Vec::new());
        leaving.iter().for_each(|alloc| self.placer.stop(alloc));
        for (outcome, group) in outcomes.iter().zip(&mut rest) {
            let at_home = group.updates.extract_if(.., |place| {
                let has_disk = |alloc: &Arc<Alloc>| alloc.task_group().is_some_and(has_fixed_disk);
                place.previous.as_ref().is_some_and(has_disk) && self.place_at_home(outcome, place)
            });
            returned.extend(at_home.filter_map(|place| place.previous));
        }
        for alloc in leaving {
            if returned.iter().any(|other| other.id == alloc.id) {
                self.builder.stop(&Stop::new(Arc::clone(alloc), StopReason::Updating));
            } else {
                self.placer.unstop(alloc);
            }
        }

        self.replace_jointly(outcomes, &rest);
        if !returned.is_empty() && returned.iter().all(|alloc| self.placer.fits_on(alloc.node)) {
            return Some(rest);
        }
        (*self.placer, *self.builder, self.failures) = before;
        None
    }

    fn place_at_home(&mut self, outcome: &GroupOutcome, place: &PendingPlacement) -> bool {
        let Some(at) = place.job.group_position(&outcome.group) else { return false };
        let mut request = request(self.snapshot, &place.job, at, place);
        let Some(placed) = self.placer.place_at_home(&place.job, at, &mut request) else { return false };
        self.record(outcome, place, placed);
        true
    }
}
