//! Canaries: allocations of a new version that run beside the old ones until somebody promotes them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, AllocId, ClientStatus, DeploymentGroup, StopReason};

use super::outcome::{GroupOutcome, Stop};
use super::scope::Scope;
use super::taint::{Class, classify};

/// Stops canaries that are of no use any more and returns those that stand; what was stopped leaves `allocs`.
pub(super) fn clean_up(
    scope: &Scope<'_>,
    outcome: &mut GroupOutcome,
    state: &DeploymentGroup,
    allocs: &mut Vec<Arc<Alloc>>,
) -> BTreeSet<AllocId> {
    let unwanted = unwanted(scope, outcome);
    for alloc in take(allocs, |alloc| unwanted.contains(&alloc.id)) {
        outcome.desired.stop += 1;
        outcome.stops.push(Stop::new(alloc, StopReason::NotNeeded));
    }
    if scope.deployment.is_none() {
        return BTreeSet::new();
    }
    let placed: BTreeSet<AllocId> = state.placed_canaries.iter().copied().collect();
    let mut standing = BTreeSet::new();
    let mut gone = BTreeSet::new();
    for alloc in allocs.iter().filter(|alloc| placed.contains(&alloc.id)) {
        match classify(scope.snapshot, alloc, scope.now) {
            // It has ended with its client, as when a dev cluster stops, and nothing would reschedule it.
            Class::Untainted if alloc.client == ClientStatus::Complete => {}
            // One whose client is away is replaced as such, if at all.
            Class::Untainted | Class::Disconnecting | Class::Reconnecting => {
                standing.insert(alloc.id);
            }
            // It stands for its instance now, and is replaced like any other.
            Class::Migrate | Class::Lost if state.promoted => {}
            Class::Migrate => {
                gone.insert(alloc.id);
                outcome.stops.push(Stop::new(Arc::clone(alloc), StopReason::Migrating));
            }
            Class::Lost => {
                gone.insert(alloc.id);
                outcome.stops.push(Stop::lost(Arc::clone(alloc)));
            }
            Class::Ignore => {}
        }
    }
    allocs.retain(|alloc| !gone.contains(&alloc.id));
    standing
}

/// Stops failed allocations whose instance has been healthy in a newer version, as after a promotion while they waited for room.
/// Their replacements would bring back outdated data.
pub(super) fn stop_superseded(outcome: &mut GroupOutcome, allocs: &mut Vec<Arc<Alloc>>) {
    let was_healthy = |alloc: &Alloc| alloc.health.is_some_and(|health| health.healthy == Some(true));
    let stands =
        |alloc: &Alloc| !alloc.is_canary() && alloc.next.is_none() && alloc.client != ClientStatus::Complete;
    let mut newest = BTreeMap::new();
    for alloc in allocs.iter().filter(|alloc| was_healthy(alloc) && stands(alloc)) {
        let submitted = newest.entry(alloc.index).or_default();
        *submitted = alloc.job.job_modify_index.max(*submitted);
    }

    let is_superseded = |alloc: &Alloc| {
        alloc.client == ClientStatus::Failed
            && alloc.next.is_none()
            && newest.get(&alloc.index).is_some_and(|submitted| alloc.job.job_modify_index < *submitted)
    };
    for alloc in take(allocs, is_superseded) {
        outcome.stop_counted(Stop::new(alloc, StopReason::NotNeeded));
    }
}

/// Canaries that nobody promoted, of the old deployment and of one that failed.
fn unwanted(scope: &Scope<'_>, outcome: &GroupOutcome) -> BTreeSet<AllocId> {
    let failed = scope.deployment.as_ref().filter(|_| scope.failed());
    let deployments = scope.old_deployment.iter().chain(failed);
    let groups = deployments.filter_map(|deployment| deployment.groups.get(&outcome.group));
    groups.filter(|group| !group.promoted).flat_map(|group| group.placed_canaries.iter().copied()).collect()
}

/// Takes the allocations out that match.
pub(super) fn take(allocs: &mut Vec<Arc<Alloc>>, matches: impl Fn(&Alloc) -> bool) -> Vec<Arc<Alloc>> {
    let (taken, left) = std::mem::take(allocs).into_iter().partition(|alloc| matches(alloc));
    *allocs = left;
    taken
}
