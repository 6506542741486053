//! The quota that instances with data have had and will need again: after a crash, or if `auto_revert` restores a larger version.
//!
//! It is kept for as long as their room is, and follows from the holds on that.

use std::collections::BTreeMap;

use model::{Alloc, JobKey, Name, QuotaUse, TaskGroup};
use state::State;
use state::tables::{ActiveHold, HoldPurpose};

use crate::growth::data_holders;
use crate::held_room::usable_holds;
use crate::quota::KeptQuota;
use crate::reconcile::current_revert_target;

/// Returns what is kept of the quotas for which `is_meant` holds, once for each instance.
pub fn kept_quota(state: &State, is_meant: impl Fn(&str) -> bool) -> Vec<KeptQuota> {
    if !state.quotas().any(|quota| is_meant(&quota.spec.name)) {
        return Vec::new();
    }

    let mut by_instance = BTreeMap::<(JobKey, Name, u32), KeptQuota>::new();
    for held in usable_holds(state).filter(ActiveHold::guards_data) {
        let quota = state.quota_of(&held.job.namespace).map(|quota| quota.spec.name.as_str());
        let Some(quota) = quota.filter(|quota| is_meant(quota)) else { continue };
        let mut keep = |last: &Alloc, needed: &TaskGroup, is_down: bool| {
            let (job, group, index) = (held.job.key(), Name::clone(&last.group), last.index);
            let kept = by_instance.entry((job.clone(), group.clone(), index)).or_insert_with(|| KeptQuota {
                quota: Name::from(quota),
                job,
                group,
                index,
                amounts: QuotaUse::default(),
                is_down: false,
            });
            let mut further = beyond_use(last, needed);
            further.remove(&kept.amounts);
            kept.amounts.add(&further);
            kept.is_down |= is_down;
        };

        if let HoldPurpose::Interrupted(last) = held.purpose {
            last.task_group().into_iter().for_each(|group| keep(last, group, true));
        } else if let Some(stable) = current_revert_target(state, held.job) {
            for last in data_holders(state, stable) {
                stable.group(&last.group).into_iter().for_each(|group| keep(&last, group, false));
            }
        }
    }
    by_instance.into_values().filter(|kept| kept.amounts != QuotaUse::default()).collect()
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
