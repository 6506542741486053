//! Turning the outcomes of a service or batch job's groups into stops, updates and placements.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{
    Alloc, AllocMetric, ClientStatus, DeploymentId, DesiredStatus, InPlaceUpdate, Job, JobKind, NodeId,
    Obstacle, PlacementRare, RescheduleTracker, StopReason, TaskGroup,
};
use state::reschedule::next_tracker;
use state::{Snapshot, State};

use super::coming_growth::{Growth, SparedRoom};
use super::give_way::{gang_gives_way, group_gives_way};
use crate::gang::{GangRequest, Member};
use crate::place::{Placed, Placer, Request};
use crate::plan_builder::{Extras, PlanBuilder};
use crate::reconcile::{GangStart, GroupOutcome, PendingPlacement, Stop, departed};
use crate::way_back::Homes;

/// The failures after which a group is given up whose instances have volumes of their own, so that one does not speak for the next.
const MAX_FAILURES: usize = 256;
/// Most tries in which updates count on each other to release CSI volumes.
const MAX_JOINT_TRIES: usize = 3;

/// Writes the outcomes of all groups into the plan.
pub(super) struct Writer<'w, 'a> {
    pub(super) snapshot: &'w Snapshot,
    pub(super) job: &'w Arc<Job>,
    pub(super) deployment: DeploymentId,
    pub(super) now: model::Timestamp,
    /// Whether nothing is placed, because the job has to join the queue first.
    pub(super) yields: bool,
    pub(super) placer: &'w mut Placer<'a>,
    pub(super) builder: &'w mut PlanBuilder<'a>,
    /// The placements that found no node, by job version and position of the group. An older version may fit where its canary does not.
    pub(super) failures: BTreeMap<(u64, usize), usize>,
    pub(super) spared: SparedRoom,
}

/// The placements of a group that still need a node.
#[derive(Clone)]
pub(super) struct Unplaced<'o> {
    /// Those whose predecessors go on if they find none.
    pub(super) updates: Vec<PendingPlacement>,
    pub(super) others: Vec<&'o PendingPlacement>,
}

/// The plan as it was before a try.
#[derive(Clone)]
pub(super) struct Saved<'a> {
    placer: Placer<'a>,
    pub(super) builder: PlanBuilder<'a>,
    failures: BTreeMap<(u64, usize), usize>,
}

impl<'a> Writer<'_, 'a> {
    pub(super) fn save(&self) -> Saved<'a> {
        Saved { placer: self.placer.clone(), builder: self.builder.clone(), failures: self.failures.clone() }
    }

    pub(super) fn restore(&mut self, saved: Saved<'a>) {
        (*self.placer, *self.builder, self.failures) = (saved.placer, saved.builder, saved.failures);
    }

    /// Writes outcomes that are in the order of the job's groups.
    pub(super) fn write(&mut self, outcomes: &[GroupOutcome], growth: &Growth) {
        growth.announce_revert(self.placer);
        outcomes.iter().for_each(|outcome| self.stop_and_update(outcome));
        let stopping: Vec<_> =
            outcomes.iter().flat_map(|outcome| self.stopping_predecessors(outcome)).collect();
        stopping.iter().for_each(|alloc| self.placer.stop(alloc));
        let unplaced: Vec<_> = outcomes.iter().map(|outcome| self.return_home(outcome)).collect();
        let gangs = outcomes.iter().filter_map(|outcome| outcome.gang.as_deref());
        gangs.filter(|start| start.goes_first).for_each(|start| self.start_gang(start));
        self.spared = growth.spared_room(self.job, &self.builder.plan);
        let unplaced = self.replace_around_disks(outcomes, &unplaced).unwrap_or_else(|| {
            self.replace_or_swap(outcomes, &unplaced);
            unplaced
        });
        for (group, outcome) in outcomes.iter().enumerate() {
            let mut others = unplaced[group].others.clone();
            others.retain(|place| !self.return_until_later_steps(outcomes, outcome, place));
            self.place(outcome, &others);
            (0..outcome.deferred).for_each(|_| self.builder.fail(&outcome.group, None));
            if let Some(start) = outcome.gang.as_ref().filter(|start| !start.goes_first) {
                self.start_gang(start);
            }
            self.placer.close(self.job, group);
        }
        self.stop_again(stopping);
    }

    /// Stops and updates come first: they make room.
    fn stop_and_update(&mut self, outcome: &GroupOutcome) {
        *self.builder.desired_of(&outcome.group) = outcome.desired;
        for stop in &outcome.stops {
            self.builder.stop(stop);
            self.placer.stop_for(&stop.alloc, stop.reason);
        }
        for note in &outcome.notes {
            self.builder.update(InPlaceUpdate {
                id: note.alloc.id,
                job_version: None,
                deployment: DeploymentId::NONE,
                client: note.client,
                state: note.state,
                followup: note.followup,
                reason: note.reason,
            });
        }
        for alloc in &outcome.in_place {
            self.builder.update_in_place(alloc, self.job.version, self.deployment);
        }
    }

    /// Returns the predecessors of stateful instances that an earlier plan has stopped. Their room counts as free: the instances wait
    /// for them to end anyway, and would otherwise find their own nodes full.
    fn stopping_predecessors(&self, outcome: &GroupOutcome) -> Vec<Arc<Alloc>> {
        let members = outcome.gang.iter().flat_map(|start| &start.members).map(|(_, place)| place);
        let placed = outcome.place.iter().chain(members).filter_map(|place| place.previous.as_ref());
        placed
            .chain(outcome.destructive.iter().map(|(_, alloc)| alloc))
            .filter(|previous| previous.task_group().is_some_and(TaskGroup::is_stateful))
            .flat_map(|previous| self.snapshot.lineage(previous.id))
            .filter(|alloc| alloc.desired == DesiredStatus::Stop && !alloc.client_terminal())
            .cloned()
            .collect()
    }

    /// Repeats the stops on whose room the plan may count, for the plan applier. A plan without placements must not: that would
    /// wake its own blocked evaluation.
    fn stop_again(&mut self, stopping: Vec<Arc<Alloc>>) {
        if stopping.is_empty() {
            return;
        }
        let placements = self.builder.plan.placements.iter().flat_map(|run| &run.placements);
        let used: BTreeSet<NodeId> = placements.map(|placement| placement.node).collect();
        for alloc in stopping.into_iter().filter(|alloc| used.contains(&alloc.node)) {
            self.builder.stop(&Stop::new(alloc, StopReason::None));
        }
    }

    /// Replaces allocations as if all had released their CSI volumes, so that those which share one can change their node or access
    /// mode together. One that is not replaced keeps its volumes and could lock the others out, so the try is then taken back.
    pub(super) fn replace_jointly(&mut self, outcomes: &[GroupOutcome], unplaced: &[Unplaced<'_>]) {
        let mut leaving: Vec<&Alloc> = unplaced
            .iter()
            .flat_map(|group| &group.updates)
            .filter_map(|place| place.previous.as_deref())
            .filter(|alloc| alloc.task_group().is_some_and(|group| group.csi_volumes().next().is_some()))
            .collect();
        for _ in 0..MAX_JOINT_TRIES {
            let expected = leaving.len();
            if expected == 0 {
                break;
            }
            let before = self.save();
            for alloc in &leaving {
                self.placer.unmount(alloc);
            }
            self.replace(outcomes, unplaced);
            leaving.retain(|alloc| self.placer.cluster().unmounting.contains(&alloc.id));
            if leaving.len() == expected {
                return;
            }
            self.restore(before);
        }
        self.replace(outcomes, unplaced);
    }

    /// Replaces allocations one by one.
    fn replace(&mut self, outcomes: &[GroupOutcome], unplaced: &[Unplaced<'_>]) {
        for (group, outcome) in outcomes.iter().enumerate() {
            let updates = &unplaced[group].updates;
            self.placer.expect(updates.len() + outcome.place.len());
            for place in updates {
                self.update(place, |writer| {
                    !writer.wait_for_later_steps(outcomes, place)
                        && (writer.place_one(outcome, place, &mut Vec::new())
                            || group_gives_way(writer.job, writer.builder.failed.get(&outcome.group)))
                });
            }
            if outcome.place.is_empty() {
                self.placer.close(self.job, group);
            }
        }
    }

    /// Stops a predecessor if `attempt` succeeds in its room, and returns whether it did.
    pub(super) fn update(
        &mut self,
        place: &PendingPlacement,
        attempt: impl FnOnce(&mut Self) -> bool,
    ) -> bool {
        let has_succeeded = self.in_room_of(place.previous.as_deref(), place.index, attempt);
        if let Some(previous) = place.previous.as_ref().filter(|_| has_succeeded) {
            self.builder.stop(&Stop::new(Arc::clone(previous), StopReason::Updating));
        }
        has_succeeded
    }

    /// Frees the room of an allocation for an attempt to place the instance `heir`, and gives it back if that fails.
    pub(super) fn in_room_of(
        &mut self,
        leaving: Option<&Alloc>,
        heir: u32,
        attempt: impl FnOnce(&mut Self) -> bool,
    ) -> bool {
        let Some(alloc) = leaving else { return attempt(self) };
        self.placer.stop(alloc);
        self.placer.renumber(alloc, alloc.index, heir);
        let is_placed = attempt(self);
        if !is_placed {
            self.placer.renumber(alloc, heir, alloc.index);
            self.placer.unstop(alloc);
        }
        is_placed
    }

    fn place(&mut self, outcome: &GroupOutcome, placements: &[&PendingPlacement]) {
        self.placer.expect(placements.len());
        let mut surplus = outcome.surplus.clone();
        // An instance whose move found no room at first has no predecessor.
        let (snapshot, job) = (self.snapshot, self.job);
        let departed = LazyCell::new(|| departed(snapshot, job, &outcome.group));
        let may_fall_back = job.kind() == JobKind::Service && job.version > 0;
        for place in placements {
            if self.place_one(outcome, place, &mut surplus) {
                continue;
            }
            let last = || place.previous.as_ref().or_else(|| departed.get(&place.index).copied());
            let has_returned =
                may_fall_back && last().is_some_and(|last| self.return_until_it_fits(outcome, place, last));
            if let Some(previous) = place.previous.as_ref().filter(|_| place.reschedule && !has_returned) {
                self.builder.reschedule_failed(previous);
            }
        }
    }

    /// Adds an allocation that has found a node to the plan.
    pub(super) fn record(&mut self, outcome: &GroupOutcome, place: &PendingPlacement, placed: Placed) {
        let extras = Extras { index: place.index, canary: place.canary, rare: self.rare(place) };
        self.builder.place(&place.job, &outcome.group, self.deployment_of(&place.job), placed, extras);
        if let Some(previous) = place.previous.as_ref().filter(|_| place.stop_previous) {
            let reason = if previous.client_terminal() { StopReason::None } else { StopReason::Rescheduled };
            self.builder.stop(&Stop::new(Arc::clone(previous), reason));
        }
    }

    pub(super) fn has_given_up(&self, job: &Job, group: usize) -> bool {
        self.failures.get(&(job.version, group)).is_some_and(|failures| {
            *failures >= MAX_FAILURES || self.yields || !self.placer.per_alloc(job, group)
        })
    }

    /// Places one allocation; once the group is given up, its others are only counted. A canary that finds no
    /// room may take that of the `surplus`.
    pub(super) fn place_one(
        &mut self,
        outcome: &GroupOutcome,
        place: &PendingPlacement,
        surplus: &mut Vec<Arc<Alloc>>,
    ) -> bool {
        let group = &*outcome.group;
        let at = place.job.group_position(group);
        let Some(at) = at.filter(|at| !self.has_given_up(&place.job, *at)) else {
            self.builder.fail(group, None);
            return false;
        };
        let mut request = request(self.snapshot, &place.job, at, place);
        if !self.yields
            && !place.canary
            && let Some(metric) = self.placer.wait_for_ending_work(&place.job, at, &mut request)
        {
            self.builder.fail(group, Some(metric));
            return false;
        }

        request.penalty.extend(outcome.reserved.union(&self.spared.avoided));
        let mut result = if self.yields {
            Err(Box::new(self.placer.untried(&place.job, at, Obstacle::Queue)))
        } else if let Some(placed) =
            self.placer.place_beside_growth(&self.spared.by_node, &place.job, at, &mut request)
        {
            Ok(placed)
        } else {
            self.placer.place(&place.job, at, &mut request)
        };
        if result.is_err() && place.canary && !surplus.is_empty() && !self.yields {
            result = self.place_instead_of(&std::mem::take(surplus), at, &mut request);
        }

        match result {
            Ok(placed) => {
                self.record(outcome, place, placed);
                true
            }
            Err(metric) => {
                *self.failures.entry((place.job.version, at)).or_default() += 1;
                self.builder.fail(group, Some(metric));
                false
            }
        }
    }

    /// Places the required members of a gang and as many more as fit, or none.
    fn start_gang(&mut self, start: &GangStart) {
        let job = start.job();
        let gang = gang_request(self.snapshot, start);
        let tried = if self.yields {
            Err((0, Box::new(self.placer.untried(job, gang.members[0].group, Obstacle::Queue))))
        } else {
            self.place_gang_or_wait(&gang)
        };
        let has_failed = tried.as_ref().is_ok_and(|(placed, _)| placed.is_empty());
        let (placed, mut failure) = tried.unwrap_or_else(|wait| (Vec::new(), Some(wait)));

        if has_failed && gang_gives_way(self.placer, &gang) {
            for stop in &start.replaced {
                self.builder.stop(stop);
                self.placer.stop(&stop.alloc);
            }
        }

        let unplaced = &start.members[placed.len()..];

        match start.fallback.as_ref().filter(|_| has_failed) {
            Some(fallback) => {
                let (placed, _) =
                    self.place_gang_or_wait(&gang_request(self.snapshot, fallback)).unwrap_or_default();
                // An evaluation that waits for a quota would sleep through the room that the old version needs.
                if placed.is_empty()
                    && failure.as_ref().is_some_and(|(_, metric)| !metric.pass.quota_exhausted.is_empty())
                {
                    return self.start_gang(fallback);
                }
                self.record_gang(fallback, placed);
            }
            None => self.record_gang(start, placed),
        }

        // The group that did not fit has the counts of the nodes; the others only wait with it.
        for of_group in unplaced.chunk_by(|one, next| one.0 == next.0) {
            let group = of_group[0].0;
            let own =
                failure.take_if(|(member, _)| start.members[*member].0 == group).map(|(_, metric)| metric);
            let mut metric =
                Some(own.unwrap_or_else(|| Box::new(self.placer.untried(job, group, Obstacle::RestOfGang))));
            for _ in of_group {
                self.builder.fail(&job.task_groups[group].name, metric.take());
            }
        }
    }

    fn record_gang(&mut self, start: &GangStart, placed: Vec<(usize, Placed)>) {
        let job = start.job();
        if !placed.is_empty() {
            self.builder.plan.all_at_once = true;
            start.replaced.iter().for_each(|stop| self.builder.stop(stop));
        }

        let reschedule = start.failed.as_ref().map(|failed| next_tracker(failed, self.now));
        for (member, placed) in placed {
            let (group, place) = &start.members[member];
            let mut rare = self.rare(place);
            rare.reschedule = reschedule.clone().or(rare.reschedule);
            let extras = Extras { index: place.index, canary: false, rare };
            self.builder.place(job, &job.task_groups[*group].name, self.deployment_of(job), placed, extras);
        }
    }

    /// Tries a placement again without the `surplus`, which is stopped only if that helps.
    fn place_instead_of(
        &mut self,
        surplus: &[Arc<Alloc>],
        group: usize,
        request: &mut Request,
    ) -> Result<Placed, Box<AllocMetric>> {
        for alloc in surplus {
            self.placer.stop_for(alloc, StopReason::NotNeeded);
        }
        let result = self.placer.place(self.job, group, request);

        // Their share of a quota becomes free only when they have ended.
        let helps = result.as_ref().err().is_none_or(|metric| !metric.pass.quota_exhausted.is_empty());
        for alloc in surplus {
            if helps {
                self.builder.stop(&Stop::new(Arc::clone(alloc), StopReason::NotNeeded));
                let desired = self.builder.desired_of(&alloc.group);
                desired.stop += 1;
                desired.ignore = desired.ignore.saturating_sub(1);
            } else {
                self.placer.unstop_surplus(alloc);
            }
        }
        result
    }

    /// The deployment that an allocation counts for: beside canaries, one of an earlier version counts for that one's.
    fn deployment_of(&self, job: &Job) -> DeploymentId {
        if job.version == self.job.version {
            return self.deployment;
        }
        let deployments = self.snapshot.deployments_of_job(&self.builder.plan.job);
        let own = deployments.filter(|deployment| {
            deployment.job_version == job.version && deployment.job_create_index == job.create_index
        });
        own.max_by_key(|deployment| deployment.create_index)
            .map_or(DeploymentId::NONE, |deployment| deployment.id)
    }

    fn rare(&self, place: &PendingPlacement) -> PlacementRare {
        let inherited = (!place.inherited.is_empty())
            .then(|| RescheduleTracker { events: place.inherited.clone(), last_failed: false });
        let Some(previous) = &place.previous else {
            return PlacementRare { reschedule: inherited, ..PlacementRare::default() };
        };
        let reschedule = place.reschedule.then(|| next_tracker(previous, self.now)).or(inherited);
        PlacementRare { previous: previous.id, reschedule, preempted: Vec::new() }
    }
}

/// Builds the request for the members of a gang.
pub(super) fn gang_request<'a>(snapshot: &State, start: &'a GangStart) -> GangRequest<'a> {
    let job = start.job();
    let member = |(group, place): &(usize, PendingPlacement)| Member {
        group: *group,
        request: request(snapshot, job, *group, place),
    };
    GangRequest {
        job,
        members: start.members.iter().map(member).collect(),
        required: start.required,
        replaced: start.replaced.iter().map(|stop| &*stop.alloc).collect(),
        beside: start.beside,
    }
}

/// Builds the request for a placement, with the nodes to prefer and to avoid.
pub(super) fn request(snapshot: &State, job: &Job, group: usize, place: &PendingPlacement) -> Request {
    let previous = place.previous.as_deref();
    let Homes { preferred, second_choice } =
        Homes::of(snapshot, job, &job.task_groups[group], place.index, previous);
    let disk = preferred.filter(|_| !place.canary && job.task_groups[group].has_fixed_disk());
    let mut request = Request {
        index: place.index,
        is_canary: place.canary,
        preferred,
        second_choice,
        disk,
        ..Request::default()
    };
    let Some(previous) = &place.previous else { return request };
    let mut penalty: BTreeSet<NodeId> = BTreeSet::new();
    if previous.client == ClientStatus::Failed {
        penalty.insert(previous.node);
    }
    penalty.extend(
        previous.reschedule().iter().flat_map(|tracker| &tracker.events).map(|event| event.previous_node),
    );
    request.penalty = penalty;
    request
}
