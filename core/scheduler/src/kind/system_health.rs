//! The health of a system job's deployment, counted by group, as it is once the plan so far has been applied.

use std::collections::{BTreeMap, BTreeSet};

use model::{Alloc, AllocId, ClientStatus, Deployment, DeploymentId, DeploymentStatus, Name, Plan};
use state::State;

/// Counts the allocations of a deployment that take a place of `max_parallel`: those that are not healthy yet, and those
/// that failed on the way.
pub(super) fn count_unproven(state: &State, plan: &Plan, deployment: DeploymentId) -> BTreeMap<Name, usize> {
    let stays = survives(plan);
    let mut counts = BTreeMap::new();
    for alloc in state.allocs_of_deployment(deployment) {
        if alloc.failed_before_healthy() || (stays(alloc) && !is_healthy(alloc)) {
            *counts.entry(alloc.group.clone()).or_default() += 1;
        }
    }
    counts
}

/// Counts the healthy live allocations of a deployment; none where an older one runs on a node that may only be silent for a
/// moment.
pub(super) fn count_healthy(
    state: &State,
    plan: &Plan,
    deployment: &Deployment,
) -> BTreeMap<Name, Option<u32>> {
    let stays = survives(plan);
    let mut counts: BTreeMap<Name, Option<u32>> = BTreeMap::new();
    for alloc in state.allocs_of_job(&deployment.job).filter(|alloc| stays(alloc)) {
        let count = counts.entry(alloc.group.clone()).or_insert(Some(0));
        if alloc.deployment == deployment.id {
            *count = count.map(|count| count + u32::from(is_healthy(alloc)));
        } else if alloc.client != ClientStatus::Unknown {
            *count = None;
        }
    }
    counts
}

/// Counts the canaries that each group lacks while it awaits promotion. One that failed on the way fails the deployment instead.
pub(super) fn count_missing_canaries(
    state: &State,
    plan: &Plan,
    deployment: &Deployment,
) -> BTreeMap<Name, usize> {
    let stays = survives(plan);
    let unpromoted =
        deployment.groups.iter().filter(|(_, group)| group.desired_canaries > 0 && !group.promoted);
    unpromoted
        .map(|(name, group)| {
            let placed = group.placed_canaries.iter().filter_map(|id| state.alloc(*id));
            let standing = placed.filter(|alloc| stays(alloc) || alloc.failed_before_healthy()).count();
            let wanted =
                if deployment.status == DeploymentStatus::Running { group.desired_canaries } else { 0 };
            (Name::clone(name), (wanted as usize).saturating_sub(standing))
        })
        .collect()
}

/// Returns a test for the live allocations that a plan does not stop. No evaluation follows a stop, so its own has to go on.
pub(super) fn survives(plan: &Plan) -> impl Fn(&Alloc) -> bool {
    let stopped: BTreeSet<AllocId> = plan.stops.iter().map(|stop| stop.id).collect();
    move |alloc: &Alloc| !alloc.is_terminal() && !stopped.contains(&alloc.id)
}

fn is_healthy(alloc: &Alloc) -> bool {
    alloc.health.and_then(|health| health.healthy) == Some(true)
}
