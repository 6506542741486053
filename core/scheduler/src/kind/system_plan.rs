//! The plan of a system or sysbatch job: every node alone.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{
    Alloc, AllocState, ClientStatus, Deployment, DeploymentId, DeploymentStatus, Eval, EvalTrigger,
    InPlaceUpdate, Job, Name, NodeId, Outcome, PlacementRare, StopReason, TaskGroup, Timestamp, Update,
    needs_replacement,
};
use state::Snapshot;
use state::availability::{Availability, HealthBlock};

use super::generic::{self, FOLLOWUP_SALT};
use super::give_way::give_way_on_nodes;
use super::stay::Stay;
use super::system_blocked::finish;
use super::system_diff::{Slot, SystemClass, SystemScope, Vacancy};
use super::system_health::{count_missing_canaries, count_unproven};
use super::system_surplus::Surplus;
use super::system_survey::Survey;
use super::system_version::stable_fallback;
use crate::cluster::Cluster;
use crate::feasible::DistinctProperty;
use crate::options::Options;
use crate::place::{Placer, Rejection, Request};
use crate::plan_builder::{Extras, PlanBuilder};
use crate::reconcile::{Deployments, Followups, Stop, follow_lost_after, is_given_up, present_lost_after};

/// Runs the whole scheduler for a system or sysbatch job.
pub(super) fn run(snapshot: &Snapshot, eval: &Eval, options: &Options<'_>, sysbatch: bool) -> Outcome {
    let Some(job) = generic::job_to_run(snapshot, eval).filter(|job| !job.stop).cloned() else {
        return generic::run(snapshot, eval, options, sysbatch);
    };
    let mut builder = PlanBuilder::new(snapshot, eval, Some(&job));
    let mut followups = Followups::new(eval, FOLLOWUP_SALT | u128::from(snapshot.index));
    let follows_client = sysbatch
        && matches!(
            eval.trigger,
            EvalTrigger::NodeUpdate | EvalTrigger::Reconnect | EvalTrigger::MaxDisconnectTimeout
        );
    let scope = SystemScope { snapshot, job: &job, now: options.now, sysbatch, held: false, follows_client };
    let Survey { usable, allocs, settled } = Survey::of(snapshot, &job);
    for group in &job.task_groups {
        builder.desired_of(&Name::from(group.name.as_str())).ignore +=
            settled * u64::try_from(group.count).unwrap_or(0);
    }
    builder.lose_stopping(&allocs, |alloc| is_given_up(snapshot, alloc));
    follow_lost_after(snapshot, &job, options.now, &mut followups);
    let diff = scope.diff(&eval.job, allocs, &usable);
    let deployments =
        if sysbatch { Deployments::default() } else { Deployments::of(snapshot, eval, Some(&job)) };
    let submitted = deployments.of_submission(eval);
    // A deployment counts the feasible nodes, and a job that runs nowhere says why.
    let needs_nodes = !usable.is_empty() || settled == 0 || deployments.current.is_some();
    let cluster =
        if needs_nodes { Cluster::new(snapshot, &job) } else { Cluster::without_nodes(snapshot, &job) };
    let mut placer = Placer::new(snapshot, cluster, &job, eval, options.seed);
    if let Some(plans) = options.in_flight {
        placer.reserve(plans);
    }
    placer.respect_holds(&job, options.now);
    let mut writer = SystemWriter {
        snapshot,
        job: &job,
        now: options.now,
        builder: &mut builder,
        placer: &mut placer,
        followups: &mut followups,
        deployments,
        deployment: DeploymentId::NONE,
        missing_canaries: BTreeMap::new(),
        surplus: Surplus::default(),
        underway: BTreeSet::new(),
        blocked: Vec::new(),
    };
    let mut updates = writer.settle_known(diff.known);
    if !sysbatch {
        // A version that replaces nothing is rolled out as well, or it could not be reverted.
        let waiting = snapshot.held_groups(&eval.job).into_iter().flat_map(|held| &held.waiting);
        for group in diff.missing.iter().map(|((_, group, _), _)| group).chain(waiting) {
            updates.entry(Name::clone(group)).or_default();
        }
    }
    let has_failed =
        |(_, ended): &Vacancy| ended.as_ref().is_some_and(|alloc| alloc.client == ClientStatus::Failed);
    let (failed, missing) = diff.missing.into_iter().partition(has_failed);
    writer.update(updates, failed);
    writer.place(missing);
    if needs_nodes {
        writer.report_nowhere();
    }
    let blocked = std::mem::take(&mut writer.blocked);
    let mut outcome = finish(builder, followups, &placer, &blocked, options);
    outcome.eval.deployment = submitted.unwrap_or(outcome.eval.deployment);
    outcome
}

/// A group with the allocations to replace and those to update where they run.
pub(super) type GroupUpdates = (Name, Vec<Arc<Alloc>>, Vec<Arc<Alloc>>);

/// Writes a system job's plan.
pub(super) struct SystemWriter<'w, 'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) job: &'w Arc<Job>,
    pub(super) now: Timestamp,
    pub(super) builder: &'w mut PlanBuilder<'a>,
    pub(super) placer: &'w mut Placer<'a>,
    followups: &'w mut Followups<'a>,
    pub(super) deployments: Deployments,
    pub(super) deployment: DeploymentId,
    /// For each group that awaits promotion.
    missing_canaries: BTreeMap<Name, usize>,
    surplus: Surplus<'a>,
    /// Groups that the plan places or updates somewhere, or that wait for their turn or for room.
    underway: BTreeSet<Name>,
    /// Nodes that wait for room.
    blocked: Vec<NodeId>,
}

impl SystemWriter<'_, '_> {
    /// Stops and marks what does not stay; returns what has to be updated, by group.
    fn settle_known(&mut self, known: Vec<(Arc<Alloc>, SystemClass)>) -> BTreeMap<Name, Vec<Arc<Alloc>>> {
        let mut updates: BTreeMap<Name, Vec<Arc<Alloc>>> = BTreeMap::new();
        for (alloc, class) in known {
            let desired = self.builder.desired_of(&alloc.group);
            let stop = match class {
                SystemClass::Ignore => {
                    desired.ignore += 1;
                    continue;
                }
                SystemClass::Update => {
                    updates.entry(alloc.group.clone()).or_default().push(alloc);
                    continue;
                }
                SystemClass::Disconnect | SystemClass::Reconnect => {
                    self.mark(&alloc, class == SystemClass::Disconnect);
                    continue;
                }
                SystemClass::Stop => {
                    desired.stop += 1;
                    Stop::new(alloc, StopReason::NotNeeded)
                }
                SystemClass::Migrate => {
                    desired.migrate += 1;
                    Stop::new(alloc, StopReason::Tainted)
                }
                SystemClass::Lost => {
                    desired.stop += 1;
                    Stop::lost(alloc)
                }
            };
            self.builder.stop(&stop);
            self.placer.stop_for(&stop.alloc, stop.reason);
        }
        updates
    }

    /// Records that a client went away, with an evaluation that gives it up in time, or that it came back.
    fn mark(&mut self, alloc: &Alloc, away: bool) {
        let desired = self.builder.desired_of(&alloc.group);
        let (status, followup) = if away {
            desired.disconnect += 1;
            let due = present_lost_after(self.snapshot, alloc).map(|span| self.now + span);
            let followup = due.map_or(model::EvalId::NONE, |due| self.followups.disconnect(&[due])[0]);
            (ClientStatus::Unknown, followup)
        } else {
            desired.reconnect += 1;
            (alloc.client, model::EvalId::NONE)
        };
        self.builder.update(InPlaceUpdate {
            id: alloc.id,
            job_version: None,
            deployment: DeploymentId::NONE,
            client: away.then_some(status),
            state: Some(AllocState { status, time: self.now }),
            followup,
            reason: if away { StopReason::Unknown } else { StopReason::None },
        });
    }

    /// Updates allocations where they run, and replaces the others as fast as the group allows.
    fn update(&mut self, mut updates: BTreeMap<Name, Vec<Arc<Alloc>>>, failed: Vec<Vacancy>) {
        self.surplus = Surplus::new(self.snapshot, self.now, self.job, &self.builder.plan, &updates);
        if !self.is_halted() {
            updates.values_mut().for_each(|allocs| self.stop_redundant(allocs));
        }
        let mut stay = Stay::new(self.snapshot, self.job);
        let job = Arc::clone(self.job);
        let mut sorted = Vec::new();
        for (name, allocs) in updates {
            let Some(group) = job.group(&name) else { continue };
            let (replaced, in_place): (Vec<_>, Vec<_>) = allocs.into_iter().partition(|alloc| {
                needs_replacement(&alloc.job, &job, &name) || !stay.can_stay(alloc, group)
            });
            sorted.push((name, replaced, in_place));
        }
        self.open_deployment(&sorted);
        if let Some(rollout) = self.rollout() {
            self.missing_canaries = count_missing_canaries(self.snapshot, &self.builder.plan, rollout);
        }
        let mut unproven = count_unproven(self.snapshot, &self.builder.plan, self.deployment);
        self.retry(failed, &mut unproven);
        let replaces = sorted.iter().any(|(_, replaced, _)| !replaced.is_empty());
        let mut groups = if replaces {
            Availability::of_job(HealthBlock::Update, self.snapshot, self.now, &job)
        } else {
            BTreeMap::new()
        };
        for (name, replaced, in_place) in sorted {
            self.builder.desired_of(&name).in_place_update += in_place.len() as u64;
            for alloc in &in_place {
                self.builder.update_in_place(alloc, self.job.version, self.deployment);
                self.surplus.note_updated(alloc);
            }
            self.underway.extend((!in_place.is_empty()).then(|| name.clone()));
            let availability = groups.remove(&name).unwrap_or_default();
            self.replace(&name, replaced, unproven.get(&name).copied().unwrap_or(0), availability);
        }
        if !self.is_halted() && self.surplus.awaits_health() {
            self.followups.wait_for(self.snapshot, self.now, "the new version to become healthy");
        }
    }

    /// Whether the rollout is paused, has failed or awaits promotion.
    fn is_halted(&self) -> bool {
        self.rollout().is_some_and(|rollout| {
            rollout.status != DeploymentStatus::Running || rollout.requires_promotion()
        })
    }

    /// Stops the outdated allocations that a `distinct_property` leaves no place for.
    fn stop_redundant(&mut self, outdated: &mut Vec<Arc<Alloc>>) {
        for alloc in outdated.extract_if(.., |alloc| self.surplus.take_if_redundant(alloc)) {
            self.placer.stop_for(&alloc, StopReason::NotNeeded);
            self.builder.desired_of(&alloc.group).stop += 1;
            self.builder.stop(&Stop::new(alloc, StopReason::NotNeeded));
        }
    }

    /// Replaces failed allocations, and counts the replacements as unproven: a new version is tried first where the job is
    /// down already. What failed in the active deployment stays as it is, and fails that deployment.
    fn retry(&mut self, failed: Vec<Vacancy>, unproven: &mut BTreeMap<Name, usize>) {
        let active = self.deployment;
        let fails_deployment =
            |alloc: &Alloc| !active.is_none() && alloc.deployment == active && alloc.failed_before_healthy();

        for (slot, ended) in failed {
            if !ended.as_deref().is_some_and(fails_deployment) && self.place_one(&slot, ended.as_ref()) {
                self.builder.desired_of(&slot.1).place += 1;
                *unproven.entry(slot.1).or_default() += 1;
            }
        }
    }

    fn replace(
        &mut self,
        name: &Name,
        mut allocs: Vec<Arc<Alloc>>,
        unproven: usize,
        mut availability: Availability<'_>,
    ) {
        let (limit, canary) = self.limit(name, allocs.len(), unproven);
        let update = self.update_of(name).filter(|_| !self.has_rolled_out());
        let max_parallel =
            update.and_then(|update| usize::try_from(update.max_parallel).ok()).unwrap_or(usize::MAX);
        allocs.sort_by_cached_key(|alloc| availability.condition(alloc.id));

        // Neither an instance in doubt nor a full node may keep the new version from the others.
        let (mut updated, mut outdated) = (0, Vec::new());
        for alloc in &allocs {
            if updated == limit || !availability.allows(alloc.id, max_parallel) {
                continue;
            }
            if self.replace_one(alloc) {
                availability.stop(alloc.id);
                updated += 1;
            } else {
                outdated.push(alloc);
            }
        }
        give_way_on_nodes(self.placer, self.builder, self.job, &outdated);

        let tried = updated + outdated.len();
        self.underway.extend((tried < allocs.len()).then(|| name.clone()));
        let now = tried.min(limit);
        if updated < limit
            && tried < allocs.len()
            && let Some(cause) = availability.wait()
        {
            self.followups.wait_for(self.snapshot, self.now, &cause.to_string());
        }

        let desired = self.builder.desired_of(name);
        // A replacement counts twice: as an update and as the placement that it leads to.
        let twice = self.job.kind() == model::JobKind::System;
        if canary {
            // Canaries are wanted everywhere at first; those beyond their number wait.
            desired.destructive_update += allocs.len() as u64;
            desired.place += allocs.len() as u64;
            desired.canary += now as u64;
            let waiting = u32::try_from(allocs.len() - tried).unwrap_or(u32::MAX);
            *self.builder.queued.entry(name.clone()).or_default() += waiting;
        } else {
            desired.destructive_update += now as u64;
            desired.place += if twice { now as u64 } else { 0 };
            desired.ignore += (allocs.len() - now) as u64;
        }
    }

    /// Stops an allocation only if its node takes the replacement, and returns whether it does.
    fn replace_one(&mut self, alloc: &Arc<Alloc>) -> bool {
        let overlooked = self.surplus.overlook_for(alloc);
        overlooked.iter().for_each(|other| self.placer.stop_for(other, StopReason::NotNeeded));
        self.placer.stop(alloc);
        let is_placed = self.place_one(&(alloc.node, alloc.group.clone(), alloc.index), Some(alloc));
        overlooked.iter().for_each(|other| self.placer.unstop_surplus(other));
        if is_placed {
            self.surplus.note_updated(alloc);
            self.builder.stop(&Stop::new(Arc::clone(alloc), StopReason::Updating));
        } else {
            self.placer.unstop(alloc);
        }
        is_placed
    }

    pub(super) fn update_of(&self, group: &str) -> Option<&Update> {
        self.job.group(group).and_then(TaskGroup::rolling_update)
    }

    /// Returns the number of `replaced` that may be replaced now, and whether they are canaries.
    fn limit(&self, group: &Name, replaced: usize, unproven: usize) -> (usize, bool) {
        let Some(update) = self.update_of(group).filter(|_| !self.has_rolled_out()) else {
            return (replaced, false);
        };
        let max_parallel = usize::try_from(update.max_parallel).unwrap_or(0);
        let Some(deployment) = self.rollout() else { return (max_parallel, false) };
        if matches!(deployment.status, DeploymentStatus::Paused | DeploymentStatus::Failed) {
            return (0, false);
        }
        let free = max_parallel.saturating_sub(unproven);
        self.missing_canaries.get(group).map_or((free, false), |missing| (free.min(*missing), true))
    }

    /// Returns the deployment of this version, unless it has succeeded.
    fn rollout(&self) -> Option<&Deployment> {
        self.builder.plan.deployment.as_ref().or(self.deployments.current.as_deref())
    }

    fn place(&mut self, missing: Vec<Vacancy>) {
        for (slot, ended) in missing {
            if self.place_one(&slot, ended.as_ref()) {
                self.builder.desired_of(&slot.1).place += 1;
            }
        }
    }

    /// Places one name on its node. A node that filters remove is no failure.
    fn place_one(&mut self, slot: &Slot, previous: Option<&Arc<Alloc>>) -> bool {
        let (node, group, index) = slot;
        let serving = self.snapshot.serving_version(&self.builder.plan.job, group);
        let canary =
            serving.is_none() && self.missing_canaries.get(group).is_some_and(|missing| *missing > 0);
        let (snapshot, rollout) = (self.snapshot, self.rollout().filter(|_| !canary));
        let (job, deployment) = match serving.or_else(|| stable_fallback(snapshot, self.job, rollout?, slot))
        {
            Some(earlier) => (earlier, DeploymentId::NONE),
            None => (self.job, self.deployment),
        };
        let Some(at) = job.group_position(group) else { return false };
        let mut request = Request { index: *index, ..Request::default() };
        let result = self.placer.place_on(job, at, &mut request, *node);
        if !matches!(result, Err(Rejection::Filtered)) {
            self.underway.insert(group.clone());
        }
        match result {
            Ok(placed) => {
                let previous = previous.map_or(model::AllocId::NONE, |alloc| alloc.id);
                let rare = PlacementRare { previous, ..PlacementRare::default() };
                let extras = Extras { index: *index, canary, rare };
                self.builder.place(job, group, deployment, placed, extras);
                if let Some(missing) = self.missing_canaries.get_mut(group) {
                    *missing -= usize::from(canary);
                }
                true
            }
            Err(Rejection::Filtered) => false,
            Err(Rejection::Exhausted(metric)) => {
                self.builder.fail(group, Some(metric));
                self.blocked.push(*node);
                false
            }
        }
    }

    /// Whether a group with a `distinct_property` has the current version nowhere. Otherwise it only fills its own limit.
    fn is_shut_out(&self, group: &TaskGroup) -> bool {
        let key = &self.builder.plan.job;
        let is_current = |alloc: &Alloc| {
            *alloc.group == *group.name && alloc.job.job_modify_index == self.job.job_modify_index
        };
        !DistinctProperty::of(self.job, group).is_empty()
            && !self.underway.contains(group.name.as_str())
            && self.snapshot.held_groups(key).is_none()
            && !self.snapshot.allocs_of_job(key).any(|alloc| is_current(alloc))
    }

    /// Reports groups that filters keep off every node.
    fn report_nowhere(&mut self) {
        let job = Arc::clone(self.job);
        for (at, group) in job.task_groups.iter().enumerate().filter(|entry| entry.1.count > 0) {
            let (pass, cluster) = self.placer.pass(&job, at, 0);
            let nowhere = cluster.len() > 0 && pass.tally().filtered() as usize == cluster.len();
            if nowhere && (pass.feasibility().reasons.iter().all(Option::is_some) || self.is_shut_out(group))
            {
                let metric = self.placer.failure(&job, at, 0);
                self.builder.failed.insert(group.name.as_str().into(), metric);
            }
        }
    }
}
