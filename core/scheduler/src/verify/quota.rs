//! The quota that a plan is held to.

use std::collections::BTreeSet;

use model::{AllocId, Placement, Plan, TaskGroup};
use state::State;

use crate::kept_quota::kept_for_namespace;
use crate::place::Request;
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

    for alloc in stopped.iter().filter_map(|id| state.alloc(*id)) {
        quota.stop(alloc);
        // Groups that swap their resources are planned as a whole.
        if plan.all_at_once {
            quota.end(alloc);
        }
    }
    for placement in plan.placements.iter().flat_map(|run| &run.placements).filter(|_| !plan.all_at_once) {
        let previous = placement.rare.as_ref().map(|rare| rare.previous).filter(|id| stopped.contains(id));
        if let Some(previous) = previous.and_then(|id| state.alloc(id)) {
            quota.renumber(previous, previous.index, placement.index);
        }
    }
    quota
}

/// Returns the instance whose quota a placement gets.
pub(super) fn heir_of(group: &TaskGroup, placement: &Placement) -> Option<u32> {
    Request { index: placement.index, is_canary: placement.canary, ..Request::default() }.heir_of(group)
}
