//! Turning the outcomes of a service or batch job's groups into stops, updates and placements.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{
    Alloc, AllocMetric, ClientStatus, DeploymentId, InPlaceUpdate, Job, NodeId, Obstacle, PlacementRare,
    StopReason,
};
use state::{Snapshot, State};

use crate::gang::{GangRequest, Member, place_gang};
use crate::place::{Placed, Placer, Request};
use crate::plan_builder::{Extras, PlanBuilder};
use crate::reconcile::{GangStart, GroupOutcome, PendingPlacement, Stop, next_tracker};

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
    /// Job versions and positions of the groups that found no node. An older version may fit where its canary does not.
    pub(super) unplaceable: BTreeSet<(u64, usize)>,
}

impl Writer<'_, '_> {
    /// Writes outcomes that are in the order of the job's groups.
    pub(super) fn write(&mut self, outcomes: &[GroupOutcome]) {
        outcomes.iter().for_each(|outcome| self.stop_and_update(outcome));
        for (group, outcome) in outcomes.iter().enumerate() {
            self.replace(outcome);
            if outcome.place.is_empty() {
                self.placer.close(self.job, group);
            }
        }
        for (group, outcome) in outcomes.iter().enumerate() {
            self.place(outcome);
            if let Some(start) = &outcome.gang {
                self.start_gang(start);
            }
            self.placer.close(self.job, group);
        }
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

    /// Replaces allocations one by one; one whose replacement finds no node goes on.
    fn replace(&mut self, outcome: &GroupOutcome) {
        self.placer.expect(outcome.destructive.len() + outcome.place.len());
        for (index, alloc) in &outcome.destructive {
            self.placer.stop(alloc);
            let place = PendingPlacement {
                index: *index,
                previous: Some(Arc::clone(alloc)),
                reschedule: false,
                stop_previous: false,
                lost: false,
                canary: false,
                job: Arc::clone(self.job),
            };
            if self.place_one(outcome, &place, &mut Vec::new()) {
                self.builder.stop(&Stop::new(Arc::clone(alloc), StopReason::Updating));
            } else {
                self.placer.unstop(alloc);
            }
        }
    }

    fn place(&mut self, outcome: &GroupOutcome) {
        self.placer.expect(outcome.place.len());
        let mut surplus = outcome.surplus.clone();
        for place in &outcome.place {
            let placed = self.place_one(outcome, place, &mut surplus);
            let Some(previous) = &place.previous else { continue };
            if placed && place.stop_previous {
                let over = previous.client_terminal();
                let reason = if over { StopReason::None } else { StopReason::Rescheduled };
                self.builder.stop(&Stop::new(Arc::clone(previous), reason));
            } else if !placed && place.reschedule {
                self.builder.reschedule_failed(previous);
            }
        }
    }

    /// Places one allocation; after a first failure the others of the group are only counted. A canary that finds no
    /// room may take that of the `surplus`.
    fn place_one(
        &mut self,
        outcome: &GroupOutcome,
        place: &PendingPlacement,
        surplus: &mut Vec<Arc<Alloc>>,
    ) -> bool {
        let group = &*outcome.group;
        let at = place.job.group_position(group);
        let Some(at) = at.filter(|at| !self.unplaceable.contains(&(place.job.version, *at))) else {
            self.builder.fail(group, None);
            return false;
        };
        let mut request = request(self.snapshot, &place.job, at, place);
        let mut result = if self.yields {
            Err(Box::new(self.placer.untried(&place.job, at, Obstacle::Queue)))
        } else {
            self.placer.place(&place.job, at, &mut request)
        };
        if result.is_err() && place.canary && !surplus.is_empty() && !self.yields {
            result = self.place_instead_of(&std::mem::take(surplus), at, &mut request);
        }

        match result {
            Ok(placed) => {
                let extras = Extras { index: place.index, canary: place.canary, rare: self.rare(place) };
                self.builder.place(&place.job, group, self.deployment_of(&place.job), placed, extras);
                true
            }
            Err(metric) => {
                self.unplaceable.insert((place.job.version, at));
                self.builder.fail(group, Some(metric));
                false
            }
        }
    }

    /// Places the required members of a gang and as many more as fit, or none.
    fn start_gang(&mut self, start: &GangStart) {
        let job = start.job();
        let gang = gang_request(self.snapshot, start);
        let (placed, mut failure) = if self.yields {
            (
                Vec::new(),
                Some((0, Box::new(self.placer.untried(job, gang.members[0].group, Obstacle::Queue)))),
            )
        } else {
            place_gang(self.placer, &gang)
        };

        if !placed.is_empty() {
            self.builder.plan.all_at_once = true;
            start.replaced.iter().for_each(|stop| self.builder.stop(stop));
        }

        let reschedule = start.failed.as_ref().map(|failed| next_tracker(failed, self.now));
        let unplaced = &start.members[placed.len()..];
        for (member, placed) in placed {
            let (group, place) = &start.members[member];
            let rare = PlacementRare { reschedule: reschedule.clone(), ..self.rare(place) };
            let extras = Extras { index: place.index, canary: false, rare };
            self.builder.place(job, &job.task_groups[*group].name, self.deployment_of(job), placed, extras);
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
        let Some(previous) = &place.previous else { return PlacementRare::default() };
        let reschedule = place.reschedule.then(|| next_tracker(previous, self.now));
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
fn request(snapshot: &State, job: &Job, group: usize, place: &PendingPlacement) -> Request {
    let mut request = Request { index: place.index, ..Request::default() };
    let Some(previous) = &place.previous else { return request };
    let disk = job.task_groups[group].ephemeral_disk.as_ref();
    let volumes = &job.task_groups[group].volumes;
    if disk.is_some_and(|disk| disk.migrate) || volumes.values().any(|volume| volume.sticky) {
        request.preferred = Some(previous.node);
    } else if disk.is_some_and(|disk| disk.sticky) {
        // The disk cannot move, so it is where the group last ran.
        request.preferred = snapshot.lineage(previous.id).last().map(|alloc| alloc.node);
    }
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
