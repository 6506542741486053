//! The health of a system job's deployment, counted by group.

use std::collections::BTreeMap;

use model::{Alloc, ClientStatus, Deployment, DeploymentId, Name};
use state::State;

/// Counts the allocations of a deployment that take a place of `max_parallel`: those that are not healthy yet, and those
/// that failed on the way.
pub(super) fn count_unproven(state: &State, deployment: DeploymentId) -> BTreeMap<Name, usize> {
    let mut counts = BTreeMap::new();
    for alloc in state.allocs_of_deployment(deployment) {
        if alloc.failed_before_healthy() || (!alloc.is_terminal() && !is_healthy(alloc)) {
            *counts.entry(alloc.group.clone()).or_default() += 1;
        }
    }
    counts
}

/// Counts the healthy live allocations of a deployment; none where an older one runs on a node that may only be silent for a
/// moment.
pub(super) fn count_healthy(state: &State, deployment: &Deployment) -> BTreeMap<Name, Option<u32>> {
    let mut counts: BTreeMap<Name, Option<u32>> = BTreeMap::new();
    for alloc in state.allocs_of_job(&deployment.job).filter(|alloc| !alloc.is_terminal()) {
        let count = counts.entry(alloc.group.clone()).or_insert(Some(0));
        if alloc.deployment == deployment.id {
            *count = count.map(|count| count + u32::from(is_healthy(alloc)));
        } else if alloc.client != ClientStatus::Unknown {
            *count = None;
        }
    }
    counts
}

fn is_healthy(alloc: &Alloc) -> bool {
    alloc.health.and_then(|health| health.healthy) == Some(true)
}
