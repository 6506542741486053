//! The part of a plan that comes first: instances return to the nodes that have their data, or wait for room there.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, AllocId, NodeId, StopReason, TaskGroup};

use super::writer::{Unplaced, Writer, request};
use crate::gang::{
    GangFailure, GangPlacement, GangRequest, Member, place_gang, wait_for_ending_work, wait_for_homes,
};
use crate::place::Placer;
use crate::reconcile::{GroupOutcome, PendingPlacement, Stop};
use crate::way_back::WayBack;

/// Most tries in which instances count on the room of allocations that are replaced with them.
const MAX_TRIES: usize = 3;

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
        if self.yields || !self.job.group(&outcome.group).is_some_and(TaskGroup::may_have_home) {
            return unplaced;
        }

        let mut waiting = BTreeSet::new();
        let mut attempt = |writer: &mut Self, place: &PendingPlacement| {
            let is_placed = writer.place_at_home(outcome, place);
            if !is_placed && writer.wait_for_home(outcome, place) {
                waiting.insert(place.index);
            }
            is_placed
        };
        unplaced.updates.retain(|place| !self.update(place, |writer| attempt(writer, place)));
        unplaced.others.retain(|place| {
            let leaving = place.previous.as_deref().filter(|_| place.stop_previous);
            !self.in_room_of(leaving, place.index, |writer| attempt(writer, place))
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
    /// Returns what is left to place; `None`, with the plan as it was, if that helps nobody.
    pub(super) fn replace_around_disks<'o>(
        &mut self,
        outcomes: &[GroupOutcome],
        unplaced: &[Unplaced<'o>],
    ) -> Option<Vec<Unplaced<'o>>> {
        let replaced =
            || unplaced.iter().flat_map(|group| &group.updates).filter_map(|place| place.previous.as_deref());
        let (snapshot, job) = (self.snapshot, self.job);
        let home = |alloc: &Alloc| WayBack::find(snapshot, job, alloc).map_or(alloc.node, |way| way.node.id);
        let mut homes: BTreeSet<NodeId> = replaced().filter(|alloc| has_disk(alloc)).map(home).collect();
        for _ in 0..MAX_TRIES {
            let leaving: Vec<&Alloc> = replaced()
                .filter(|alloc| homes.contains(&alloc.node) || homes.contains(&home(alloc)))
                .collect();
            if self.yields || leaving.len() == homes.len() {
                break;
            }
            let before = self.save();
            let mut rest = unplaced.to_vec();
            if self.return_in_room_of(&leaving, outcomes, &mut rest) {
                self.replace_or_swap(outcomes, &rest);
                // One that finds no replacement goes on, and keeps the room and quota that were given away.
                let stopped: BTreeSet<AllocId> = self.builder.plan.stops.iter().map(|stop| stop.id).collect();
                let staying = leaving.iter().filter(|alloc| !stopped.contains(&alloc.id));
                let blocked: BTreeSet<NodeId> = staying.flat_map(|alloc| [alloc.node, home(alloc)]).collect();
                if blocked.is_empty() {
                    return Some(rest);
                }
                homes = &homes - &blocked;
            } else {
                homes.clear();
            }
            self.restore(before);
        }
        None
    }

    /// Updates instances at home as if all of `leaving` had stopped, and takes them out of `unplaced`. Returns whether any fitted.
    fn return_in_room_of(
        &mut self,
        leaving: &[&Alloc],
        outcomes: &[GroupOutcome],
        unplaced: &mut [Unplaced<'_>],
    ) -> bool {
        let mut waiting: BTreeSet<AllocId> = leaving.iter().map(|alloc| alloc.id).collect();
        leaving.iter().for_each(|alloc| self.placer.stop(alloc));
        for (outcome, group) in outcomes.iter().zip(unplaced) {
            group.updates.retain(|place| {
                let Some(previous) = place.previous.as_ref().filter(|alloc| has_disk(alloc)) else {
                    return true;
                };
                let has_returned = waiting.contains(&previous.id) && self.place_at_home(outcome, place);
                if has_returned {
                    self.builder.stop(&Stop::new(Arc::clone(previous), StopReason::Updating));
                    waiting.remove(&previous.id);
                }
                !has_returned
            });
        }
        leaving
            .iter()
            .filter(|alloc| waiting.contains(&alloc.id))
            .for_each(|alloc| self.placer.unstop(alloc));
        waiting.len() < leaving.len()
    }

    /// Places a gang unless a member has to wait for the node with its disk; the room of all members is kept then. One without
    /// data leaves the other groups the room beside their disks if it can.
    pub(super) fn place_gang_or_wait(
        &mut self,
        gang: &GangRequest<'_>,
    ) -> Result<GangPlacement, GangFailure> {
        let is_member = |alloc: &Alloc| {
            gang.members
                .iter()
                .any(|member| member.request.takes_over(&gang.job.task_groups[member.group])(alloc))
        };
        let has_room = |tried: &Result<GangPlacement, _>| {
            tried.as_ref().ok().is_none_or(|(placed, _)| !placed.is_empty())
        };
        let attempt = |placer: &mut Placer<'_>| {
            placer.in_own_room(is_member, |placer| place_or_wait(placer, gang), has_room)
        };

        let has_no_home = gang.members.iter().all(|member| member.request.preferred.is_none());
        if has_no_home && !self.spared.by_node.is_empty() {
            let before = self.placer.clone();
            let tried = self.placer.beside_growth(&self.spared.by_node, attempt);
            if tried.as_ref().is_ok_and(|(placed, _)| placed.len() == gang.members.len()) {
                return tried;
            }
            *self.placer = before;
        }
        attempt(self.placer)
    }

    pub(super) fn place_at_home(&mut self, outcome: &GroupOutcome, place: &PendingPlacement) -> bool {
        let Some(at) = place.job.group_position(&outcome.group) else { return false };
        let mut request = request(self.snapshot, &place.job, at, place);
        let Some(placed) = self.placer.place_at_home(&place.job, at, &mut request) else { return false };
        self.record(outcome, place, placed);
        true
    }
}

fn place_or_wait(placer: &mut Placer<'_>, gang: &GangRequest<'_>) -> Result<GangPlacement, GangFailure> {
    if let Some(failure) = wait_for_homes(placer, gang) {
        gang.members.iter().for_each(|member| placer.keep_home(gang.job, member.group, &member.request));
        return Err(failure);
    }
    if let Some(failure) = wait_for_ending_work(placer, gang) {
        return Err(failure);
    }
    let (placed, failure) =
        placer.firmly_first(|placer| place_gang(placer, gang), |(placed, _)| !placed.is_empty());
    // Those beyond the required number join later.
    for Member { group, request } in gang.members.iter().skip(placed.len()).filter(|_| !placed.is_empty()) {
        if placer.awaits_home(gang.job, *group, request).is_some() {
            placer.keep_home(gang.job, *group, request);
        }
    }
    Ok((placed, failure))
}

fn has_disk(alloc: &Alloc) -> bool {
    alloc.task_group().is_some_and(TaskGroup::has_fixed_disk)
}
