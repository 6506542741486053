//! Scheduling of service and batch jobs: reconcile every group, then place what is missing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, DeploymentId, Eval, Job, Name, Outcome, QueueRole, TaskGroup};
use state::Snapshot;

use super::coming_growth::{Growth, SparedRoom};
use super::hold::{hold_homes, hold_through_delays, next_hold};
use super::make_way::make_way;
use super::quota_hold::next_quota_hold;
use super::resize::{crowded_by_old_version, defer_added_instances};
use super::small_steps::advise_larger_steps;
use super::stay::Stay;
use super::writer::Writer;
use crate::cluster::Cluster;
use crate::held_room::BindingHolds;
use crate::options::Options;
use crate::place::{Placer, RuledOut};
use crate::plan_builder::PlanBuilder;
use crate::reconcile::{
    Deployments, Followups, GroupOutcome, Scope, UnclaimedDisks, accept_late_results, await_own_stops,
    await_silent_nodes, follow_lost_after, follow_new_rules, follow_own_stops, is_given_up, is_joining,
    reconcile_gang, reconcile_group, reconcile_held, reconcile_held_gang, record_shortenings, settle,
};

/// Tells the ids of follow-up evaluations from other derived ids.
pub(super) const FOLLOWUP_SALT: u128 = 0x666f_6c6c_6f77_7570 << 64;

/// Runs the whole scheduler for a service or batch job.
pub(super) fn run(snapshot: &Snapshot, eval: &Eval, options: &Options<'_>, batch: bool) -> Outcome {
    let plan = |spared: &BindingHolds, crowded: &BTreeSet<Name>| {
        plan(snapshot, eval, options, batch, spared, crowded)
    };
    let mut outcome = plan(&BindingHolds::default(), &BTreeSet::new());
    let Some(job) = snapshot.job(&eval.job) else { return outcome };

    let crowded = crowded_by_old_version(snapshot, job, &outcome);
    if !crowded.is_empty() {
        outcome = plan(&BindingHolds::default(), &crowded);
    }

    // Held room is the last choice even for a job that may take it, unless its data is there.
    let passed = BindingHolds::passed_by(snapshot, job, eval.priority, options.now);
    let placements = || outcome.plan.placements.iter().flat_map(|run| &run.placements);
    let may_return_to_data = || {
        job.task_groups.iter().any(TaskGroup::is_stateful)
            && snapshot.allocs_of_job(&eval.job).next().is_some()
    };
    if passed.is_empty()
        || placements().all(|placement| passed.on(placement.node).next().is_none())
        || may_return_to_data()
    {
        return outcome;
    }
    let elsewhere = plan(&passed, &crowded);
    if elsewhere.eval.queued == outcome.eval.queued && elsewhere.plan.preemptions.is_empty() {
        elsewhere
    } else {
        outcome
    }
}

/// Returns the job of an evaluation. A parent of jobs that has never had allocations counts as none, since the evaluation is about what
/// a purged job of that name has left. A dry run, whose evaluation is not stored, does plan for it.
pub(super) fn job_to_run<'a>(snapshot: &'a Snapshot, eval: &Eval) -> Option<&'a Arc<Job>> {
    let has_run =
        |job: &Job| snapshot.allocs_of_job(&eval.job).any(|alloc| alloc.job.create_index == job.create_index);
    snapshot.job(&eval.job).filter(|job| !job.is_parent() || snapshot.eval(eval.id).is_none() || has_run(job))
}

/// Makes one plan, which also respects the holds in `spared`.
fn plan(
    snapshot: &Snapshot,
    eval: &Eval,
    options: &Options<'_>,
    batch: bool,
    spared: &BindingHolds,
    crowded: &BTreeSet<Name>,
) -> Outcome {
    let stored = job_to_run(snapshot, eval).cloned();
    let gone = stored.is_none();
    let job = stored.unwrap_or_else(|| Arc::new(Job { stop: true, ..Job::default() }));
    let mut builder = PlanBuilder::new(snapshot, eval, (!gone).then_some(&*job));
    let mut followups = Followups::new(eval, FOLLOWUP_SALT | u128::from(snapshot.index));
    let allocs = settle_stopped(snapshot, &job, &mut builder);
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
        crowded,
        deployment: deployments.current.clone(),
        old_deployment: deployments.old.clone(),
    };
    let (mut outcomes, ruled_out) = reconcile(&scope, allocs, &mut followups);
    let created = settle(&mut deployments, eval, &job, &mut outcomes, options.now);
    let active = created.as_ref().or_else(|| deployments.active());
    let (deployment, growth) = (active.map(|active| active.id), Growth::of(&scope, active));
    make_way(&scope, growth.newcomers(), &mut outcomes, &mut followups);
    let submitted = deployments.of_submission(eval);
    builder.plan.deployment = created;
    builder.plan.deployment_updates = deployments.updates;

    let mut placer = new_placer(snapshot, &job, eval, options, &outcomes);
    placer.know_ruled_out(ruled_out);
    if !job.stop {
        placer.respect_holds_and(spared, &job, options.now);
        placer.respect_own_instances(&job);
    }
    let mut writer = Writer {
        snapshot,
        job: &job,
        deployment: deployment.unwrap_or(DeploymentId::NONE),
        now: options.now,
        yields: eval.role == Some(QueueRole::Yield),
        placer: &mut placer,
        builder: &mut builder,
        failures: BTreeMap::new(),
        spared: SparedRoom::default(),
    };
    writer.write(&outcomes, &growth);
    advise_larger_steps(&scope, &outcomes, &mut builder);
    growth.hold(&mut placer, &job, &builder.plan);
    hold_homes(&scope, &builder.plan, placer.awaited_homes(), &mut followups);

    follow_own_stops(&scope, &mut builder.plan.stops, &mut followups);
    record_shortenings(&scope, &mut builder.plan.updates, &mut followups);
    builder.hold = next_hold(&scope, &builder, &outcomes);
    builder.quota_hold = next_quota_hold(&scope, &builder, &outcomes);
    hold_through_delays(&scope, &outcomes, &mut followups);
    let mut outcome = builder.finish(followups, placer.feasibility(), options.annotate);
    outcome.eval.deployment = deployment.or(submitted).unwrap_or(eval.deployment);
    outcome
}

/// Returns a placer that counts the room of plans in flight as taken.
fn new_placer<'a>(
    snapshot: &'a Snapshot,
    job: &Arc<Job>,
    eval: &'a Eval,
    options: &Options<'_>,
    outcomes: &[GroupOutcome],
) -> Placer<'a> {
    let needs_nodes = outcomes.iter().any(GroupOutcome::places);
    let cluster =
        if needs_nodes { Cluster::new(snapshot, job) } else { Cluster::without_nodes(snapshot, job) };
    let mut placer = Placer::new(snapshot, cluster, job, eval, options.seed);
    if let Some(plans) = options.in_flight {
        placer.reserve(plans);
    }
    placer
}

/// Returns the job's allocations, and plans what has become of stopped ones: their node is gone, or their work was done after all.
fn settle_stopped(snapshot: &Snapshot, job: &Job, builder: &mut PlanBuilder<'_>) -> Vec<Arc<Alloc>> {
    let mut allocs: Vec<Arc<Alloc>> = snapshot.allocs_of_job(&builder.plan.job).cloned().collect();
    if job.kind().is_batch() {
        builder.plan.stops.extend(accept_late_results(snapshot, job, &mut allocs));
    }
    builder.lose_stopping(&allocs, |alloc| is_given_up(snapshot, alloc));
    allocs
}

/// Reconciles every group of the job, and groups that only its allocations have. Outcomes are in the order of the job's groups.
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
    let mut of_gangs = BTreeMap::new();
    let mut outcomes = Vec::with_capacity(names.len());
    for (at, name) in names.into_iter().enumerate() {
        let is_held = held.is_some_and(|held| held.contains(&name));
        let joins = scope.deployment.as_ref().is_some_and(|current| is_joining(current, scope.job, &name));
        let scope = if joins && !is_held { &before_deployment } else { scope };
        let mut can_stay = |alloc: &Alloc, group: &TaskGroup| stay.can_stay(alloc, group);

        let version =
            if is_held { scope.snapshot.serving_version(&scope.eval.job, &name) } else { Some(scope.job) };
        if let Some(version) = version.filter(|job| !job.stop && !of_gangs.contains_key(&name))
            && let Some(gang) = version.gang_of(&name).filter(|gang| gang.size() > 0)
        {
            let allocs = gang.groups.iter().filter_map(|group| by_group.remove(group.name.as_str()));
            let allocs: Vec<_> = allocs.flatten().collect();
            let of_gang = if is_held {
                reconcile_held_gang(scope, version, gang, &allocs, followups)
            } else {
                reconcile_gang(scope, gang, &allocs, followups, &mut can_stay)
            };
            of_gangs.extend(of_gang.into_iter().map(|outcome| (outcome.group.clone(), outcome)));
        }

        let allocs = by_group.remove(&name).unwrap_or_default();
        outcomes.push(match of_gangs.remove(&name) {
            Some(outcome) => outcome,
            None if is_held => reconcile_held(scope, name, allocs, followups),
            None => {
                let group = scope.job.task_groups.get(at);
                let disks = UnclaimedDisks::find(scope, group, &allocs);
                let mut outcome = reconcile_group(scope, name, group, allocs, followups, &mut can_stay);
                disks.assign(scope, &mut outcome);
                outcome
            }
        });
    }
    // A gang of an earlier version may have groups of which nothing else is left.
    outcomes.extend(of_gangs.into_values());

    follow_lost_after(scope.snapshot, scope.job, scope.now, followups);
    await_own_stops(scope, &mut outcomes);
    for outcome in &mut outcomes {
        follow_new_rules(scope, outcome, followups);
        await_silent_nodes(scope, outcome);
        defer_added_instances(scope, outcome);
    }
    if let Some(cause) = outcomes.iter().find_map(|outcome| outcome.wait.as_ref()) {
        followups.wait_for(scope.snapshot, scope.now, cause);
    }
    (outcomes, stay.into_ruled_out())
}
