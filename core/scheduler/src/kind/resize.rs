//! New versions that change the size of a group's instances.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, AllocMetric, Deployment, Job, JobKind, Name, NodeId, Outcome, TaskGroup};
use state::State;

use crate::assign::{has_room, take_room};
use crate::growth::needs_less;
use crate::lazy_use::LazyUse;
use crate::reconcile::{GroupOutcome, PendingPlacement, Scope};
use crate::usage::Claim;

/// Returns the groups of a service for which `outcome` finds no room at all, but would once their running instances are updated.
pub(super) fn crowded_by_old_version(state: &State, job: &Job, outcome: &Outcome) -> BTreeSet<Name> {
    let is_crowded = |name: &Name, metric: &AllocMetric| {
        let Some(group) = job.group(name) else { return false };
        let larger = larger_instances(state, job, group);
        // An instance with data would start without it in the room of another. One that the version adds has none.
        if group.is_stateful() && !is_complete(state, job, &larger) {
            return false;
        }
        let mut by_node = BTreeMap::<NodeId, Vec<&Alloc>>::new();
        for alloc in larger {
            by_node.entry(alloc.node).or_default().push(alloc);
        }
        let is_over_quota = !metric.pass.quota_exhausted.is_empty();
        let is_full = metric.pass.nodes_exhausted > 0;
        by_node.iter().any(|(node, old)| is_over_quota || (is_full && makes_room(state, *node, old, group)))
    };
    let failed = outcome.eval.failed.iter().filter(|_| job.kind() == JobKind::Service);
    failed
        .filter(|(name, _)| outcome.plan.placements.iter().all(|run| run.group != **name))
        .filter(|(name, metric)| is_crowded(name, metric))
        .map(|(name, _)| Name::clone(name))
        .collect()
}

/// Whether all instances are live that a group has in the versions of some of its allocations.
fn is_complete(state: &State, job: &Job, old: &[&Alloc]) -> bool {
    let Some(first) = old.first() else { return false };
    let count = old.iter().filter_map(|alloc| alloc.task_group()).map(|group| group.count).max().unwrap_or(0);
    let key = job.key();
    let live = state.allocs_of_job(&key).filter(|alloc| !alloc.is_terminal() && alloc.group == first.group);
    let indexes: BTreeSet<_> = live.map(|alloc| i64::from(alloc.index)).collect();
    (0..count).all(|index| indexes.contains(&index))
}

/// Returns the live allocations of a group that ask for more of some resource than its present version.
fn larger_instances<'a>(state: &'a State, job: &Job, group: &TaskGroup) -> Vec<&'a Alloc> {
    let key = job.key();
    let outdated = state.allocs_of_job(&key).filter(|alloc| {
        !alloc.is_terminal() && alloc.job.version != job.version && *alloc.group == *group.name
    });
    outdated
        .filter(|alloc| alloc.task_group().is_some_and(|old| needs_less(group, old)))
        .map(AsRef::as_ref)
        .collect()
}

/// Whether a node that has no room for another instance has it once the `old` ones there are updated.
fn makes_room(state: &State, node: NodeId, old: &[&Alloc], group: &TaskGroup) -> bool {
    let Some(node) = state.node(node).filter(|node| node.is_ready()) else { return false };
    let mut used = LazyUse::of(state, node.id, false).all(state).clone();
    let added = u32::try_from(group.count - 1).unwrap_or(0);
    if has_room(node, &mut used, group, added) {
        return false;
    }

    old.iter().for_each(|alloc| used.remove(&Claim::of(alloc)));
    old.iter().map(|alloc| alloc.index).chain([added]).all(|index| take_room(node, &mut used, group, index))
}

/// Has the instances that a shrinking group adds wait until the first that it has replaced is healthy. Until then they would take the
/// room that a revert needs.
pub(super) fn defer_added_instances(scope: &Scope<'_>, outcome: &mut GroupOutcome) {
    let Some(group) = scope.job.group(&outcome.group).filter(|group| group.rolling_update().is_some()) else {
        return;
    };
    let is_added = |place: &PendingPlacement| place.previous.is_none() && !place.canary;
    let counts = scope.deployment.as_ref().and_then(|deployment| deployment.groups.get(&outcome.group));
    let is_first_step = counts.is_none_or(|counts| counts.healthy == 0);
    if scope.batch || !is_first_step || !outcome.place.iter().any(is_added) {
        return;
    }

    let has_replaced = |deployment: &Arc<Deployment>| {
        let mut own =
            scope.snapshot.allocs_of_job(&scope.eval.job).filter(|alloc| alloc.deployment == deployment.id);
        own.any(|alloc| {
            let old = scope.snapshot.alloc(alloc.previous).and_then(|previous| previous.task_group());
            !alloc.is_terminal()
                && alloc.group == outcome.group
                && old.is_some_and(|old| needs_less(group, old))
        })
    };
    let active = scope.deployment.as_ref().filter(|deployment| deployment.status.is_active());
    let begins = scope.crowded.contains(&outcome.group) && !outcome.destructive.is_empty();
    if begins || active.is_some_and(has_replaced) {
        outcome.deferred = outcome.place.extract_if(.., |place| is_added(place)).count();
    }
}
