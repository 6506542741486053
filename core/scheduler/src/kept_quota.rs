//! The quota that instances with data have had and will need again: after a crash, or if `auto_revert` restores a larger version.
//!
//! It is kept for as long as their room is, and follows from the holds on that.

use std::collections::BTreeMap;

use model::{Alloc, Job, JobKey, Name, QuotaUse, TaskGroup};
use state::State;
use state::tables::{ActiveHold, HoldPurpose};

use crate::growth::{data_holders, is_larger};
use crate::held_room::usable_holds;
use crate::quota::KeptQuota;
use crate::reconcile::current_revert_target;

/// Returns what is kept of the quotas for which `is_meant` holds.
pub fn kept_quota(state: &State, is_meant: impl Fn(&str) -> bool) -> Vec<KeptQuota> {
    if !state.quotas().any(|quota| is_meant(&quota.spec.name)) {
        return Vec::new();
    }

    let mut by_job = BTreeMap::<JobKey, Vec<ActiveHold<'_>>>::new();
    for held in usable_holds(state).filter(ActiveHold::guards_data) {
        by_job.entry(held.job.key()).or_default().push(held);
    }
    let mut all = Vec::new();
    for (job, holds) in by_job {
        let Some(quota) = state.quota_of(&job.namespace).filter(|quota| is_meant(&quota.spec.name)) else {
            continue;
        };
        let quota = Name::from(quota.spec.name.as_str());
        let mut keep = |instance, amounts, will_grow| {
            all.push(KeptQuota { quota: quota.clone(), job: job.clone(), instance, amounts, will_grow })
        };

        let (mut for_restarts, mut stable) = (QuotaUse::default(), None);
        for held in holds {
            if let HoldPurpose::Interrupted(last) = held.purpose {
                let amounts = last.task_group().map_or_default(|group| beyond_use(last, group));
                for_restarts.add(&amounts);
                keep(Some((Name::clone(&last.group), last.index)), amounts, is_larger(held.job, last));
            } else {
                stable = current_revert_target(state, held.job);
            }
        }
        if let Some(stable) = stable {
            let mut amounts = for_revert(state, stable);
            amounts.remove(&for_restarts);
            keep(None, amounts, false);
        }
    }
    all.retain(|kept| kept.amounts != QuotaUse::default());
    all
}

/// Returns what the instances with data lack for the version `stable`, less what the rest of their job would give back.
fn for_revert(state: &State, stable: &Job) -> QuotaUse {
    let mut of_instances = QuotaUse::default();
    for last in data_holders(state, stable) {
        of_instances.add(&stable.group(&last.group).map_or_default(|group| beyond_use(&last, group)));
    }

    let mut of_job = QuotaUse::default();
    for group in stable.task_groups.iter() {
        let ask = QuotaUse::of(group);
        (0..group.count).for_each(|_| of_job.add(&ask));
    }
    let key = stable.key();
    let counted = state.allocs_of_job(&key).filter(|alloc| !alloc.client_terminal());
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
    if let Some(group) = last.task_group().filter(|_| !last.client_terminal()) {
        amounts.remove(&QuotaUse::of(group));
    }
    amounts
}
