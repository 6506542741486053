//! The quota that services have had and will need again: for failed instances, for those with data or in gangs that are down,
//! for the next steps of a rollout, or if `auto_revert` restores a larger version.
//!
//! It follows from the state alone, since the entry that frees it also wakes the jobs that wait. It expires like a hold.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, ClientStatus, Job, JobKey, Name, Quota, QuotaUse, TaskGroup, Timestamp};
use state::State;
use state::reschedule::ended_at;
use state::tables::counts_for_quota;

use crate::growth::{holders, is_larger};
use crate::quota::KeptQuota;
use crate::reconcile::{current_revert_target, fallback_version};

/// Returns what is kept of the quotas for which `is_meant` holds, in its [order](KeptQuota::order).
pub fn kept_quota(state: &State, is_meant: impl Fn(&str) -> bool) -> Vec<KeptQuota> {
    if !state.quotas().any(|quota| is_meant(&quota.spec.name)) {
        return Vec::new();
    }

    let jobs: BTreeSet<_> = state.unsettled_services().collect();
    let of_jobs = jobs.into_iter().filter_map(|key| {
        let quota = state.quota_of(&key.namespace).filter(|quota| is_meant(&quota.spec.name))?;
        Some(kept_for(state, state.job(key).filter(|job| !job.stop)?, quota))
    });
    of_jobs.flatten().filter(|kept| kept.amounts != QuotaUse::default()).collect()
}

fn kept_for(state: &State, job: &Job, quota: &Quota) -> Vec<KeptQuota> {
    let kept = |instance, amounts, will_grow| KeptQuota {
        quota: Name::from(quota.spec.name.as_str()),
        job: job.key(),
        instance,
        amounts,
        will_grow,
    };
    let used = state.service_quota_use(&job.key());

    // What the quota could not take even if the job had it to itself is of no use. A gang needs all its members.
    let (mut taken, mut all, mut crowded_gangs) = (used.clone(), Vec::new(), BTreeSet::new());
    for last in returning(state, job) {
        let amounts = last.task_group().map_or_default(|group| beyond_use(last, group));
        if quota.exceeded(&taken, &amounts).is_empty() {
            taken.add(&amounts);
            let will_grow = is_larger(job, last)
                && (awaits_repair(state, job, last) || fallback_version(state, job, last).is_none());
            all.push(kept(Some((Name::clone(&last.group), last.index)), amounts, will_grow));
        } else if let Some(gang) = job.gang_of(&last.group) {
            crowded_gangs.extend(gang.groups.iter().map(|group| group.name.as_str()));
        }
    }
    all.retain(|kept| kept.instance.as_ref().is_none_or(|(group, _)| !crowded_gangs.contains(&**group)));

    let mut amounts = lacking_for_reschedules(state, job, quota, &taken);
    if let Some(mut for_rollout) = lacking_for_rollout(state, job, &used) {
        all.iter().for_each(|restart| for_rollout.remove(&restart.amounts));
        for_rollout.add(&amounts.without(&for_rollout));
        if quota.exceeded(&taken, &for_rollout).is_empty() {
            amounts = for_rollout;
        }
    }
    all.push(kept(None, amounts, false));
    all.sort_by(|one, other| one.order().cmp(&other.order()));
    all
}

/// Whether an instance outside a gang failed before any later version came. That may be the repair, so it has the first claim.
fn awaits_repair(state: &State, job: &Job, last: &Alloc) -> bool {
    let next = state.job_versions(&job.key()).find(|later| later.version > last.job.version);
    last.client == ClientStatus::Failed
        && job.gang_of(&last.group).is_none()
        && next.is_some_and(|next| ended_at(last) <= Timestamp(next.submit_time.unwrap_or(0)))
}

fn is_recent(state: &State, time: Timestamp) -> bool {
    state.now.since(time) < state.config.queue().hold_limit
}

/// Returns the last allocations of the instances that went down recently, and whose sticky volumes some node still has.
fn returning<'a>(state: &'a State, job: &Job) -> Vec<&'a Arc<Alloc>> {
    let volumes = LazyCell::new(|| {
        let own = state.volumes().filter(|volume| volume.namespace == job.namespace);
        own.map(|volume| volume.name.as_str()).collect::<BTreeSet<_>>()
    });
    let has_volumes = |last: &Alloc| {
        let mut requests = job.group(&last.group).into_iter().flat_map(TaskGroup::sticky_volumes);
        requests.all(|request| volumes.contains(&*request.source_of(last.index)))
    };
    let mut down = state.down_instances(job);
    down.retain(|last| is_recent(state, last.modify_time) && has_volumes(last));
    down
}

/// Returns what a service's other failed instances had, as far as the quota has room for them beside what it has `taken`.
fn lacking_for_reschedules(state: &State, job: &Job, quota: &Quota, taken: &QuotaUse) -> QuotaUse {
    let mut total = taken.clone();
    let failed = state.failed_instances(job).filter(|last| is_recent(state, last.modify_time));
    for amounts in failed.filter_map(|last| last.task_group()).map(QuotaUse::of) {
        if quota.exceeded(&total, &amounts).is_empty() {
            total.add(&amounts);
        }
    }
    total.without(taken)
}

/// Returns what a service needs beyond its use to finish its rollout or to revert it; none if no rollout is under way.
fn lacking_for_rollout(state: &State, job: &Job, used: &QuotaUse) -> Option<QuotaUse> {
    let key = job.key();
    let is_over = state
        .latest_deployment(&key)
        .is_none_or(|latest| latest.job_version == job.version && !latest.status.is_active());
    if job.stable || is_over || !is_recent(state, Timestamp(job.submit_time.unwrap_or(0))) {
        return None;
    }
    let stable = state.last_stable(&key, job.version)?;
    if state.job_versions(&key).any(|since| since.stop && since.version >= stable.version) {
        return None;
    }

    let for_stable = QuotaUse::of_job(stable).without(used);
    let mut amounts = QuotaUse::of_job(job).without(used).least(&for_stable);
    let has_shrunk = amounts != for_stable && stable.task_groups.iter().any(TaskGroup::may_have_home);
    if has_shrunk && current_revert_target(state, job).is_some() {
        // The rest of the job would give back what it has beyond the stable version.
        let for_revert = lacking_beside_data(state, stable).least(&for_stable);
        amounts.add(&for_revert.without(&amounts));
    }
    Some(amounts)
}

/// Returns what the instances with data lack for the version `stable`.
fn lacking_beside_data(state: &State, stable: &Job) -> QuotaUse {
    let mut sum = QuotaUse::default();
    for last in holders(state, stable, TaskGroup::may_have_home) {
        sum.add(&stable.group(&last.group).map_or_default(|group| beyond_use(&last, group)));
    }
    sum
}

/// Returns what is kept of the quota of a namespace.
pub(crate) fn kept_for_namespace(state: &State, namespace: &str) -> Vec<KeptQuota> {
    state.quota_of(namespace).map_or_default(|quota| kept_quota(state, |name| name == quota.spec.name))
}

/// Returns the sum of what is kept of a job's quota for other jobs.
pub(crate) fn kept_for_others(state: &State, job: &JobKey) -> QuotaUse {
    let mut sum = QuotaUse::default();
    let kept = kept_for_namespace(state, &job.namespace);
    kept.iter().filter(|kept| kept.job != *job).for_each(|kept| sum.add(&kept.amounts));
    sum
}

/// Returns what an instance of a group needs beyond what its last allocation counts.
fn beyond_use(last: &Alloc, needed: &TaskGroup) -> QuotaUse {
    let mut amounts = QuotaUse::of(needed);
    if let Some(group) = last.task_group().filter(|_| counts_for_quota(last)) {
        amounts.remove(&QuotaUse::of(group));
    }
    amounts
}
