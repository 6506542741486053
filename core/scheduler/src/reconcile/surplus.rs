//! Deferred scale-down: a version that lowers the count stops nothing until its canaries are promoted.

use std::sync::Arc;

use model::{Alloc, ClientStatus, DeploymentGroup, TaskGroup, needs_replacement};

use super::kinds::Kinds;
use super::rollout::rolled_back_with_disk;
use super::scope::Scope;

/// Returns the count of the version that still serves, if it is higher than the new one and canaries come first.
pub(super) fn serving_count(
    scope: &Scope<'_>,
    group: &TaskGroup,
    state: &DeploymentGroup,
    kinds: &Kinds,
    can_stay: &mut dyn FnMut(&Alloc, &TaskGroup) -> bool,
) -> Option<usize> {
    let has_canaries = group.rolling_update().is_some_and(|update| update.canary > 0);
    let is_scaled_in = scope.inherits_failure() && group.count < i64::from(state.desired_total);
    if scope.batch || !has_canaries || state.promoted || is_scaled_in {
        return None;
    }

    let (current, older): (Vec<_>, Vec<_>) = kinds.all().partition(|alloc| scope.is_current(alloc));
    let serving = older.iter().max_by_key(|alloc| alloc.job.job_modify_index)?.task_group()?;
    if serving.count <= group.count {
        return None;
    }

    // Without a replacement among those that remain, this is plain scaling.
    let is_rolled_back = rolled_back_with_disk(scope, group);
    let mut remaining =
        older.iter().filter(|alloc| i64::from(alloc.index) < group.count && !is_rolled_back(alloc));
    let mut is_replaced = |alloc: &Alloc| {
        needs_replacement(&alloc.job, scope.job, &group.name)
            || (!alloc.client_terminal() && !can_stay(alloc, group))
    };
    let is_new = scope.deployment.is_none() && current.is_empty();
    // Those that are rescheduled, lost or moving call for no canaries: they come back with the new version.
    let mut staying = kinds.untainted.iter().filter(|alloc| !is_rolled_back(alloc));
    let awaits_canaries = state.desired_canaries > 0
        || (is_new && remaining.any(|alloc| is_replaced(alloc)) && staying.any(|alloc| is_replaced(alloc)));

    usize::try_from(serving.count).ok().filter(|_| awaits_canaries)
}

/// Returns the running allocations beyond `count`, given the outdated ones in the order of their indexes.
pub(super) fn beyond(count: usize, outdated: &[Arc<Alloc>]) -> Vec<Arc<Alloc>> {
    outdated.iter().filter(|alloc| alloc.client == ClientStatus::Running).skip(count).cloned().collect()
}
