//! Scheduling of service and batch jobs: reconcile every group, then place what is missing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{
    Alloc, AllocMetric, ClientStatus, DeploymentId, Eval, InPlaceUpdate, Job, Name, NodeId, Outcome,
    PlacementRare, StopReason,
};
use state::Snapshot;

use super::stay::Stay;
use crate::cluster::Cluster;
use crate::options::Options;
use crate::place::{Placed, Placer, Request, RuledOut};
use crate::plan_builder::{Extras, PlanBuilder};
use crate::reconcile::{
    Deployments, Followups, GroupOutcome, PendingPlacement, Scope, Stop, Taint, UnclaimedDisks, is_joining,
    next_tracker, reconcile_group, reconcile_held, settle, taint,
};

/// Tells the ids of follow-up evaluations from other derived ids.
pub(super) const FOLLOWUP_SALT: u128 = 0x666f_6c6c_6f77_7570 << 64;

/// Runs the whole scheduler for a service or batch job.
pub(super) fn run(snapshot: &Snapshot, eval: &Eval, options: &Options<'_>, batch: bool) -> Outcome {
    let stored = snapshot.job(&eval.job).cloned();
    let gone = stored.is_none();
    let job = stored.unwrap_or_else(|| Arc::new(Job { stop: true, ..Job::default() }));
    let mut builder = PlanBuilder::new(snapshot, eval, (!gone).then_some(&*job));
    let mut followups = Followups::new(eval, FOLLOWUP_SALT | u128::from(snapshot.index));
    let allocs: Vec<Arc<Alloc>> = snapshot.allocs_of_job(&eval.job).cloned().collect();
    builder.lose_stopping(&allocs, |alloc| matches!(taint(snapshot, alloc), Taint::Gone | Taint::Down));
    let mut deployments = if batch {
        Deployments::default()
    } else {
        Deployments::of(snapshot, eval, (!gone).then_some(&*job))
    };
    let scope = Scope {
        snapshot,
        job: &job,
        eval,
        now: options.now,
        batch,
        held: false,
        deployment: deployments.current.clone(),
        old_deployment: deployments.old.clone(),
    };
    let (mut outcomes, ruled_out) = reconcile(&scope, allocs, &mut followups);
    let created = settle(&mut deployments, eval, &job, &mut outcomes, options.now);
    let active = deployments.current.as_ref().filter(|deployment| deployment.status.is_active());
    let deployment = created.as_ref().map(|created| created.id).or(active.map(|active| active.id));
    builder.plan.deployment = created;
    builder.plan.deployment_updates = deployments.updates;

    let cluster = Cluster::new(snapshot, &job);
    let mut placer = Placer::new(snapshot, cluster, &job, eval, options.seed);
    placer.know_ruled_out(ruled_out);
    if let Some(plans) = options.in_flight {
        placer.reserve(plans);
    }
    let mut writer = Writer {
        snapshot,
        job: &job,
        deployment: deployment.unwrap_or(DeploymentId::NONE),
        now: options.now,
        placer: &mut placer,
        builder: &mut builder,
        unplaceable: BTreeSet::new(),
    };
    outcomes.iter().for_each(|outcome| writer.stop_and_update(outcome));
    // Outcomes are in the order of the job's groups.
    for (group, outcome) in outcomes.iter().enumerate() {
        writer.replace(outcome);
        if outcome.place.is_empty() {
            writer.placer.close(&job, group);
        }
    }
    for (group, outcome) in outcomes.iter().enumerate() {
        writer.place(outcome);
        writer.placer.close(&job, group);
    }
    let mut outcome = builder.finish(followups, placer.feasibility(), options.annotate);
    outcome.eval.deployment = deployment.unwrap_or(eval.deployment);
    outcome
}

/// Reconciles every group of the job, and groups that only its allocations have.
fn reconcile(
    scope: &Scope<'_>,
    allocs: Vec<Arc<Alloc>>,
    followups: &mut Followups<'_>,
) -> (Vec<GroupOutcome>, RuledOut) {
    let mut by_group: BTreeMap<Name, Vec<Arc<Alloc>>> = BTreeMap::new();
    for alloc in allocs {
        by_group.entry(alloc.group.clone()).or_default().push(alloc);
    }
    let mut stay = Stay::new(scope.snapshot, scope.job);
    let mut names: Vec<Name> =
        scope.job.task_groups.iter().map(|group| Name::from(group.name.as_str())).collect();
    let known: BTreeSet<Name> = names.iter().cloned().collect();
    names.extend(by_group.keys().filter(|name| !known.contains(*name)).cloned());
    let held = scope.snapshot.held_groups(&scope.eval.job);
    let before_deployment = Scope { deployment: None, ..scope.clone() };
    let mut outcomes = Vec::with_capacity(names.len());
    for (at, name) in names.into_iter().enumerate() {
        let group = scope.job.task_groups.get(at);
        let allocs = by_group.remove(&name).unwrap_or_default();
        if held.is_some_and(|held| held.contains(&name)) {
            outcomes.push(reconcile_held(scope, name, allocs, followups));
            continue;
        }

        let joins = scope.deployment.as_ref().is_some_and(|current| is_joining(current, scope.job, &name));
        let scope = if joins { &before_deployment } else { scope };
        let disks = UnclaimedDisks::find(scope, group, &allocs);
        let mut outcome = reconcile_group(scope, name, group, allocs, followups, &mut |alloc, group| {
            stay.can_stay(alloc, group)
        });
        disks.assign(&mut outcome.place);
        outcomes.push(outcome);
    }
    (outcomes, stay.into_ruled_out())
}

/// Writes the outcomes of all groups into the plan.
struct Writer<'w, 'a> {
    snapshot: &'w Snapshot,
    job: &'w Arc<Job>,
    deployment: DeploymentId,
    now: model::Timestamp,
    placer: &'w mut Placer<'a>,
    builder: &'w mut PlanBuilder<'a>,
    /// Job versions and positions of the groups that found no node. An older version may fit where its canary does not.
    unplaceable: BTreeSet<(u64, usize)>,
}

impl Writer<'_, '_> {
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
            self.builder.update(InPlaceUpdate {
                id: alloc.id,
                job_version: Some(self.job.version),
                deployment: self.deployment,
                client: None,
                state: None,
                followup: model::EvalId::NONE,
                reason: StopReason::None,
            });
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
        let mut result = self.placer.place(&place.job, at, &mut request);
        if result.is_err() && place.canary && !surplus.is_empty() {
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
        let own = deployments
            .filter(|one| one.job_version == job.version && one.job_create_index == job.create_index);
        own.max_by_key(|one| one.create_index).map_or(DeploymentId::NONE, |one| one.id)
    }

    fn rare(&self, place: &PendingPlacement) -> PlacementRare {
        let Some(previous) = &place.previous else { return PlacementRare::default() };
        let reschedule = place.reschedule.then(|| next_tracker(previous, self.now));
        PlacementRare { previous: previous.id, reschedule, preempted: Vec::new() }
    }
}

/// Builds the request for a placement, with the nodes to prefer and to avoid.
fn request(snapshot: &Snapshot, job: &Job, group: usize, place: &PendingPlacement) -> Request {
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
