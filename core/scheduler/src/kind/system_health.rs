//! The health of a system job's deployment, counted by group, as it is once the plan so far has been applied.

use std::collections::{BTreeMap, BTreeSet};

use model::{Alloc, AllocId, ClientStatus, Deployment, DeploymentId, Name, Plan};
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

/// Returns a test for the live allocations that a plan does not stop. No evaluation follows a stop, so its own has to go on.
fn survives(plan: &Plan) -> impl Fn(&Alloc) -> bool {
    let stopped: BTreeSet<AllocId> = plan.stops.iter().map(|stop| stop.id).collect();
    move |alloc: &Alloc| !alloc.is_terminal() && !stopped.contains(&alloc.id)
}

fn is_healthy(alloc: &Alloc) -> bool {
    alloc.health.and_then(|health| health.healthy) == Some(true)
}
