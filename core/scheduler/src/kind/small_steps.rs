//! Rollouts whose groups trade resources at a full quota: the whole version fits, but no step within `max_parallel` does.
//!
//! Going on would exceed the quota, exceed `max_parallel`, or stop an instance whose replacement cannot start. The job's author has
//! to choose, so the old version keeps running and the failure names the choice.

use std::sync::Arc;

use model::{Alloc, LimitKind, QuotaUse};
use state::tables::counts_for_quota;

use crate::growth::is_replaced;
use crate::kept_quota::kept_for_others;
use crate::plan_builder::PlanBuilder;
use crate::reconcile::{GroupOutcome, Scope};

const ADVICE: &str = "the whole version fits, but no step does: raise max_parallel or the quota";

/// Adds that choice to the failures of such a rollout.
pub(super) fn advise_larger_steps(
    scope: &Scope<'_>,
    outcomes: &[GroupOutcome],
    builder: &mut PlanBuilder<'_>,
) {
    let lacks_quota = |outcome: &&GroupOutcome| {
        let failure = builder.failed.get(&outcome.group).map(|metric| &metric.pass);
        !outcome.destructive.is_empty()
            && failure.is_some_and(|pass| {
                matches!(pass.limit, LimitKind::Quota | LimitKind::HeldQuota)
                    && !pass.quota_exhausted.is_empty()
            })
    };
    let stalled: Vec<_> = outcomes.iter().filter(lacks_quota).collect();
    let is_idle = builder.plan.placements.is_empty() && builder.plan.stops.is_empty();
    if scope.batch || stalled.len() < 2 || !is_idle || !fits_as_a_whole(scope) {
        return;
    }

    let counted = || scope.snapshot.allocs_of_job(&scope.eval.job).filter(|alloc| counts_for_quota(alloc));
    let is_changing =
        |alloc: &Alloc| alloc.desired.is_terminal() || (scope.is_current(alloc) && alloc.verdict().is_none());
    let in_this_step: usize = outcomes.iter().map(|outcome| outcome.destructive.len()).sum();
    let has_later_steps = counted().filter(|alloc| is_replaced(scope.job, alloc)).count() > in_this_step;
    if !has_later_steps || counted().any(|alloc| is_changing(alloc)) {
        return;
    }

    for outcome in stalled {
        let failure = builder.failed.get_mut(&outcome.group);
        if let Some(limit) =
            failure.and_then(|metric| Arc::make_mut(&mut metric.pass).quota_exhausted.first_mut())
        {
            *limit = format!("{limit}; {ADVICE}").into();
        }
    }
}

fn fits_as_a_whole(scope: &Scope<'_>) -> bool {
    let state = scope.snapshot;
    state.quota_of(&scope.job.namespace).is_some_and(|quota| {
        let mut of_others =
            state.quota_use(&quota.spec.name).without(&state.service_quota_use(&scope.eval.job));
        of_others.add(&kept_for_others(state, &scope.eval.job));
        quota.exceeded(&of_others, &QuotaUse::of_job(scope.job)).is_empty()
    })
}
