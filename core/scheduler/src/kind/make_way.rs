//! Allocations that a rollback replaces out of turn, because another instance of their job needs the room beside its disk.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, NodeId, QueueRole};

use crate::newcomers::Newcomer;
use crate::reconcile::{GangStart, GroupOutcome, Scope};
use crate::way_back::WayBack;

/// Stops the allocations without whose room an instance that is placed now would lose its disk.
pub(super) fn make_way(scope: &Scope<'_>, newcomers: &[Newcomer], outcomes: &mut [GroupOutcome]) {
    if scope.batch || scope.eval.role == Some(QueueRole::Yield) {
        return;
    }
    if !scope.paused() && !scope.failed() {
        for_returns(scope, newcomers, outcomes);
    }
    for Newcomer { alloc, blocked } in newcomers {
        if blocked.iter().any(|older| outcomes.iter().any(|outcome| outcome.replaces(older))) {
            replace_at_once(scope, outcomes, alloc);
        }
    }
}

fn for_returns(scope: &Scope<'_>, newcomers: &[Newcomer], outcomes: &mut [GroupOutcome]) {
    let Scope { snapshot, job, .. } = *scope;
    let updated = outcomes.iter().flat_map(|outcome| &outcome.destructive).map(|(_, alloc)| alloc);
    let members = outcomes.iter().flat_map(|outcome| &outcome.gang).flat_map(|start| &start.members);
    let placed = outcomes.iter().flat_map(|outcome| &outcome.place).chain(members.map(|(_, place)| place));
    let placed = placed.filter(|place| place.job.version == job.version).flat_map(|place| &place.previous);
    let way_back = |last: &Arc<Alloc>| {
        let has_to_leave = |node| newcomers.iter().any(|one| one.alloc.id == last.id && last.node == node);
        WayBack::of_rollback(snapshot, job, last).filter(|way| !has_to_leave(way.node.id))
    };
    let mut open: Vec<_> = updated.chain(placed).filter_map(way_back).collect();

    let mut by_node = BTreeMap::<NodeId, Vec<WayBack<'_>>>::new();
    while let Some(way) = open.pop() {
        let others = by_node.entry(way.node.id).or_default();
        if others.iter().any(|other| other.is_of(way.holder)) {
            continue;
        }
        for alloc in way.in_the_way(snapshot, others) {
            replace_at_once(scope, outcomes, alloc);
            // It may have to go back itself.
            open.extend(way_back(alloc));
        }
        others.push(way);
    }
}

/// Stops an allocation, or its whole gang, whether or not the replacement finds a node.
fn replace_at_once(scope: &Scope<'_>, outcomes: &mut [GroupOutcome], alloc: &Arc<Alloc>) {
    if scope.snapshot.held_groups(&scope.eval.job).is_some_and(|held| held.contains(&alloc.group)) {
        return;
    }
    let is_in_gang = scope.job.gang_of(&alloc.group).is_some();
    for outcome in outcomes {
        let has_it =
            |start: &&mut Box<GangStart>| start.replaced.iter().any(|stop| stop.alloc.id == alloc.id);
        if let Some(start) = outcome.gang.as_mut().filter(has_it) {
            outcome.stops.append(&mut start.replaced);
        } else if !is_in_gang && outcome.group == alloc.group {
            outcome.replace_at_once(alloc, scope.job);
        }
    }
}
