//! The quota that a plan is held to.

use std::collections::BTreeSet;

use model::{AllocId, Plan};
use state::State;

use crate::kept_quota::kept_for_namespace;
use crate::quota::QuotaLedger;

/// Returns what is left after the plans `in_flight`, with the bequests of the `stopped` allocations.
pub(super) fn quota_for<'a>(
    state: &'a State,
    plan: &Plan,
    in_flight: &[Plan],
    stopped: &BTreeSet<AllocId>,
) -> QuotaLedger<'a> {
    let mut quota = QuotaLedger::of(state, &plan.job);
    quota.expect(&plan.job, in_flight);
    if let Some(job) = state.job(&plan.job) {
        quota.respect_holds(job, plan.priority, state.now);
        quota.respect_kept(job, kept_for_namespace(state, &job.namespace));
        quota.pool_own();
    }

    stopped.iter().filter_map(|id| state.alloc(*id)).for_each(|alloc| quota.stop(alloc));
    for placement in plan.placements.iter().flat_map(|run| &run.placements) {
        let previous = placement.rare.as_ref().map(|rare| rare.previous).filter(|id| stopped.contains(id));
        if let Some(previous) = previous.and_then(|id| state.alloc(id)) {
            quota.renumber(previous, previous.index, placement.index);
        }
    }
    quota
}
