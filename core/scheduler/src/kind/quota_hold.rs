//! The hold on a quota, which keeps a large job from being passed for ever by smaller ones of its team.
//!
//! Limits: working one out takes a look at the nodes and at the work of the quota's namespaces, so only the first job that waits does.

use std::ops::Bound;
use std::sync::Arc;

use model::{Alloc, EvalStatus, JobKey, JobKind, LimitKind, Quota, QuotaHold, QuotaUse, Timestamp};
use state::State;
use state::tables::counts_for_quota;

use super::hold::wanted;
use crate::backfill::latest_end;
use crate::cluster::Cluster;
use crate::hold_plan::{UNKNOWN, plan_hold};
use crate::kept_quota::kept_for_others;
use crate::place::Placer;
use crate::plan_builder::PlanBuilder;
use crate::quota::holds_ahead;
use crate::reconcile::{GroupOutcome, Scope};

/// Returns the hold that the job has on its quota once the plan is committed.
pub(super) fn next_quota_hold(
    scope: &Scope<'_>,
    builder: &PlanBuilder<'_>,
    outcomes: &[GroupOutcome],
) -> Option<Arc<QuotaHold>> {
    let Scope { snapshot, eval, job, now, .. } = *scope;
    let quota = snapshot.quota_of(&job.namespace).filter(|quota| quota.limit().is_some())?;
    let mut limits = builder.failed.values().filter(|metric| !metric.pass.quota_exhausted.is_empty());
    let lacks_quota = limits.any(|metric| metric.pass.limit != LimitKind::Concurrency);
    // Without its quota, a job that has a hold on nodes would lose that too.
    let holds_nodes = builder.hold.as_ref().is_some_and(|hold| !hold.nodes.is_empty());
    // A service that is up passes the holds of others, but needs its own if it lacks quota for an instance.
    if !(lacks_quota || holds_nodes) || !snapshot.config.queue().holds || job.kind() == JobKind::System {
        return None;
    }

    let limit = snapshot.config.queue().hold_limit;
    let blocked = snapshot.open_evals_of_job(&eval.job).filter(|eval| eval.status == EvalStatus::Blocked);
    let earlier = blocked
        .filter_map(|eval| eval.quota_hold.as_ref())
        .find(|hold| hold.job_modify_index == job.job_modify_index && now < hold.renewable(limit))
        .filter(|_| builder.plan.placements.is_empty());
    match earlier {
        Some(hold) if hold.wanted.is_none() || now >= hold.expires(limit) => {
            return Some(Arc::new(QuotaHold { wanted: None, latest_start: None, ..QuotaHold::clone(hold) }));
        }
        None if holds_ahead(snapshot, job, eval.priority).next().is_some() => return None,
        Some(_) | None => {}
    }

    let mut placer = Placer::new(snapshot, Cluster::new(snapshot, job), job, eval, 0);
    placer.set_preemption(false);
    placer.ignore_quota();
    let mut used = snapshot.quota_use(&quota.spec.name);
    used.add(&kept_for_others(snapshot, &eval.job));
    let unplaced: usize = builder.failed.values().map(|metric| metric.coalesced_failures as usize + 1).sum();
    let (amounts, start) = wanted(scope, builder, outcomes).find_map(|request| {
        let mut amounts = QuotaUse::default();
        for member in request.members.iter().take(request.required.min(unplaced)) {
            amounts.add(&QuotaUse::of(&request.job.task_groups[member.group]));
        }
        let running = request.replaced.iter().filter(|alloc| !scope.batch && !alloc.is_terminal());
        running.filter_map(|alloc| alloc.task_group()).for_each(|group| amounts.remove(&QuotaUse::of(group)));
        let start = latest_start(snapshot, quota, used.clone(), &amounts, now, earlier.is_some())?;
        // The quota is of no use to work that no node will take.
        plan_hold(&mut placer.clone(), &request, builder.hold.as_deref()).map(|_| (amounts, start))
    })?;
    Some(Arc::new(QuotaHold {
        since: earlier.map_or(now, |hold| hold.since),
        job_modify_index: job.job_modify_index,
        latest_start: Some(start).filter(|start| *start != UNKNOWN && *start > now),
        wanted: Some(amounts),
    }))
}

/// Returns the time by which enough batch work has ended for some amounts to fit a quota; none if they never would.
/// A quota that `is_held` already stays so while an update doubles instances of a service.
fn latest_start(
    state: &State,
    quota: &Quota,
    mut used: QuotaUse,
    wanted: &QuotaUse,
    now: Timestamp,
    is_held: bool,
) -> Option<Timestamp> {
    let fits = |used: &QuotaUse| quota.exceeded(used, wanted).is_empty();
    if fits(&used) {
        return Some(now);
    }

    let mut work: Vec<_> = work_of(state, &quota.spec.name)
        .filter(|alloc| alloc.job.kind().is_batch() || (is_held && is_transient(state, alloc)))
        .filter_map(|alloc| Some((latest_end(state, alloc).unwrap_or(UNKNOWN), alloc.task_group()?)))
        .collect();
    work.sort_by_key(|(end, _)| *end);
    work.into_iter().find_map(|(end, group)| {
        used.remove(&QuotaUse::of(group));
        fits(&used).then_some(end)
    })
}

/// Whether a service will give back the quota of an allocation: it is stopping, or a canary that either ends or replaces another.
fn is_transient(state: &State, alloc: &Alloc) -> bool {
    let is_deploying =
        || state.deployment(alloc.deployment).is_some_and(|deployment| deployment.status.is_active());
    alloc.desired.is_terminal() || (alloc.is_canary() && is_deploying())
}

fn work_of<'s>(state: &'s State, quota: &'s str) -> impl Iterator<Item = &'s Arc<Alloc>> {
    let jobs = state.namespaces_of_quota(quota).flat_map(|namespace| {
        let from_first = (Bound::Included(JobKey::new(namespace, "")), Bound::Unbounded);
        state.jobs_in(from_first).take_while(move |job| job.namespace == namespace)
    });
    jobs.flat_map(|job| state.allocs_of_job(&job.key())).filter(|alloc| counts_for_quota(alloc))
}
