//! Allocations that a rollback replaces out of turn, because another instance of their job needs the room beside its disk.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, NodeId, QueueRole};
use state::availability::Condition;

use crate::newcomers::Newcomer;
use crate::reconcile::{Followups, GangStart, GroupOutcome, Scope};
use crate::way_back::{WayBack, is_restored};

/// Stops the allocations without whose room an instance that is placed now would lose its disk.
pub(super) fn make_way(
    scope: &Scope<'_>,
    newcomers: &[Newcomer],
    outcomes: &mut [GroupOutcome],
    followups: &mut Followups<'_>,
) {
    if scope.batch || scope.eval.role == Some(QueueRole::Yield) {
        return;
    }
    if !scope.paused() && !scope.failed() {
        for_returns(scope, newcomers, outcomes, followups);
    }
    for Newcomer { alloc, blocked } in newcomers {
        if blocked.iter().any(|older| outcomes.iter().any(|outcome| outcome.replaces(older))) {
            replace_at_once(scope, outcomes, alloc);
        }
    }
}

fn for_returns(
    scope: &Scope<'_>,
    newcomers: &[Newcomer],
    outcomes: &mut [GroupOutcome],
    followups: &mut Followups<'_>,
) {
    let Scope { snapshot, job, .. } = *scope;
    let updated = outcomes.iter().flat_map(|outcome| &outcome.destructive).map(|(_, alloc)| alloc);
    let members = outcomes.iter().flat_map(|outcome| &outcome.gang).flat_map(|start| &start.members);
    let placed = outcomes.iter().flat_map(|outcome| &outcome.place).chain(members.map(|(_, place)| place));
    let placed = placed.filter(|place| place.job.version == job.version).flat_map(|place| &place.previous);
    let way_back = |last: &Arc<Alloc>| {
        let has_to_leave = |node| newcomers.iter().any(|one| one.alloc.id == last.id && last.node == node);
        WayBack::of_rollback(snapshot, job, last)
            .filter(|way| !has_to_leave(way.node.id))
            .map(|way| (Arc::clone(last), way))
    };
    let mut open: Vec<_> = updated.chain(placed).filter_map(way_back).collect();

    let steps: Vec<usize> = outcomes.iter().map(replaced).collect();
    let mut by_node = BTreeMap::<NodeId, Vec<WayBack<'_>>>::new();
    while let Some((last, way)) = open.pop() {
        let others = by_node.entry(way.node.id).or_default();
        if others.iter().any(|other| other.is_of(&last)) {
            continue;
        }
        let in_the_way = way.in_the_way(snapshot, others);
        if let Some(alloc) = in_the_way.iter().find(|alloc| awaits_client(scope, outcomes, alloc)) {
            outcomes.iter_mut().for_each(|outcome| outcome.postpone(&last));
            followups.wait_for(snapshot, scope.now, &format!("{} to make way", alloc.name()));
            continue;
        }
        for alloc in in_the_way {
            replace_at_once(scope, outcomes, alloc);
            // It may have to go back itself.
            open.extend(way_back(alloc));
        }
        others.push(way);
    }

    for (outcome, step) in outcomes.iter_mut().zip(steps) {
        shorten_step(scope, outcome, replaced(outcome).saturating_sub(step));
    }
    for start in outcomes.iter_mut().flat_map(|outcome| &mut outcome.gang).filter(|_| !job.stable) {
        let mut groups = start.members.iter().map(|(group, place)| &place.job.task_groups[*group]);
        start.goes_first = groups.any(|group| group.has_fixed_disk() && is_restored(snapshot, job, group));
    }
}

/// Counts the instances of a group that a plan replaces one by one.
const fn replaced(outcome: &GroupOutcome) -> usize {
    outcome.destructive.len() + outcome.place.len()
}

/// Has working instances leave their turns to the `extra` ones that are replaced out of turn.
fn shorten_step(scope: &Scope<'_>, outcome: &mut GroupOutcome, extra: usize) {
    let works =
        |(_, alloc): &mut (u32, Arc<Alloc>)| Condition::of(scope.snapshot, scope.now, alloc).is_serving();
    let postponed = outcome.destructive.extract_if(.., works).take(extra).count() as u64;
    outcome.desired.destructive_update = outcome.desired.destructive_update.saturating_sub(postponed);
    outcome.desired.ignore += postponed;
}

/// Whether the replacement of an allocation, or of its gang, has to wait for a silent client.
fn awaits_client(scope: &Scope<'_>, outcomes: &[GroupOutcome], alloc: &Alloc) -> bool {
    match scope.job.gang_of(&alloc.group) {
        Some(gang) => {
            outcomes.iter().any(|outcome| {
                *outcome.group == *gang.groups[0].name && outcome.gang.is_none() && outcome.wait.is_some()
            }) && !outcomes.iter().flat_map(|outcome| &outcome.stops).any(|stop| stop.alloc.id == alloc.id)
        }
        None => WayBack::find(scope.snapshot, scope.job, alloc).is_some_and(|way| way.is_awaited()),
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
