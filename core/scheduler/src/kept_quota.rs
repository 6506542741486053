//! The quota that instances with data have had and will need again: while they are down, or if `auto_revert` restores a larger version.
//!
//! It follows from the state alone, since the entry that frees it also wakes the jobs that wait. It expires like a hold.

use std::collections::BTreeSet;

use model::{Alloc, Job, Name, QuotaUse, TaskGroup, Timestamp};
use state::State;
use state::tables::counts_for_quota;

use crate::growth::{holders, is_larger};
use crate::quota::KeptQuota;
use crate::reconcile::current_revert_target;

/// Returns what is kept of the quotas for which `is_meant` holds, in the order of the jobs.
pub fn kept_quota(state: &State, is_meant: impl Fn(&str) -> bool) -> Vec<KeptQuota> {
    if !state.quotas().any(|quota| is_meant(&quota.spec.name)) {
        return Vec::new();
    }

    let jobs: BTreeSet<_> = state.unsettled_services().collect();
    let of_jobs = jobs.into_iter().filter_map(|key| {
        let quota = state.quota_of(&key.namespace).filter(|quota| is_meant(&quota.spec.name))?;
        Some(kept_for(state, state.job(key).filter(|job| !job.stop)?, &quota.spec.name))
    });
    of_jobs.flatten().filter(|kept| kept.amounts != QuotaUse::default()).collect()
}

fn kept_for(state: &State, job: &Job, quota: &str) -> Vec<KeptQuota> {
    let is_recent = |time: Timestamp| state.now.since(time) < state.config.queue().hold_limit;
    let kept = |instance, amounts, will_grow| KeptQuota {
        quota: Name::from(quota),
        job: job.key(),
        instance,
        amounts,
        will_grow,
    };
    let down = state.down_instances(job).into_iter().filter(|last| is_recent(last.modify_time));
    let mut all: Vec<_> = down
        .map(|last| {
            let amounts = last.task_group().map_or_default(|group| beyond_use(last, group));
            kept(Some((Name::clone(&last.group), last.index)), amounts, is_larger(job, last))
        })
        .collect();

    let is_over = state
        .latest_deployment(&job.key())
        .is_none_or(|latest| latest.job_version == job.version && !latest.status.is_active());
    if !is_over
        && is_recent(Timestamp(job.submit_time.unwrap_or(0)))
        && let Some(stable) = current_revert_target(state, job)
    {
        let mut amounts = for_revert(state, stable);
        all.iter().for_each(|restart| amounts.remove(&restart.amounts));
        all.push(kept(None, amounts, false));
    }
    all
}

/// Returns what the instances with data lack for the version `stable`, less what the rest of their job would give back.
fn for_revert(state: &State, stable: &Job) -> QuotaUse {
    let mut of_instances = QuotaUse::default();
    for last in holders(state, stable, TaskGroup::may_have_home) {
        of_instances.add(&stable.group(&last.group).map_or_default(|group| beyond_use(&last, group)));
    }

    let mut of_job = QuotaUse::default();
    for group in stable.task_groups.iter() {
        let ask = QuotaUse::of(group);
        (0..group.count).for_each(|_| of_job.add(&ask));
    }
    let key = stable.key();
    let counted = state.allocs_of_job(&key).filter(|alloc| counts_for_quota(alloc));
    counted.filter_map(|alloc| alloc.task_group()).for_each(|group| of_job.remove(&QuotaUse::of(group)));

    let mut returned = of_instances.clone();
    returned.remove(&of_job);
    of_instances.remove(&returned);
    of_instances
}

/// Returns what is kept of the quota of a namespace.
pub(crate) fn kept_for_namespace(state: &State, namespace: &str) -> Vec<KeptQuota> {
    state.quota_of(namespace).map_or_default(|quota| kept_quota(state, |name| name == quota.spec.name))
}

/// Returns what an instance of a group needs beyond what its last allocation counts.
fn beyond_use(last: &Alloc, needed: &TaskGroup) -> QuotaUse {
    let mut amounts = QuotaUse::of(needed);
    if let Some(group) = last.task_group().filter(|_| counts_for_quota(last)) {
        amounts.remove(&QuotaUse::of(group));
    }
    amounts
}
