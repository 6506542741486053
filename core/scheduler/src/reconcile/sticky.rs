//! Rules for groups whose instances have data of their own: each new allocation has to find its instance's.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, TaskGroup};
use state::storage::unclaimed_disks;

use super::outcome::{GroupOutcome, PendingPlacement};
use super::scope::Scope;
use super::taint::{Taint, taint};

/// The allocations of a group whose disks nobody has taken over, by index. None if the group's disks are not sticky.
pub(crate) struct UnclaimedDisks(Option<BTreeMap<u32, Arc<Alloc>>>);

impl UnclaimedDisks {
    pub(crate) fn find(scope: &Scope<'_>, group: Option<&TaskGroup>, allocs: &[Arc<Alloc>]) -> Self {
        Self(group.and_then(TaskGroup::sticky_disk).map(|_| {
            let holders = unclaimed_disks(scope.job, allocs.iter());
            holders.into_iter().map(|alloc| (alloc.index, Arc::clone(alloc))).collect()
        }))
    }

    /// Makes each of them, or what the outcome itself stops, the predecessor of the new placement with its index.
    pub(crate) fn assign(self, outcome: &mut GroupOutcome) {
        let Some(mut holders) = self.0 else { return };
        let stopped = outcome.stops.iter().map(|stop| &stop.alloc).filter(|alloc| !alloc.is_canary());
        holders.extend(stopped.map(|alloc| (alloc.index, Arc::clone(alloc))));

        for previous in outcome.place.iter().filter_map(|place| place.previous.as_ref()) {
            if holders.get(&previous.index).is_some_and(|holder| holder.id == previous.id) {
                holders.remove(&previous.index);
            }
        }
        for place in outcome.place.iter_mut().filter(|place| place.previous.is_none() && !place.canary) {
            place.previous = holders.remove(&place.index);
        }
    }
}

/// Postpones replacements whose disks are on a client that has just fallen silent, as when its agent restarts. Anywhere else they
/// would start empty. The wait ends with the node's grace.
pub(crate) fn await_silent_nodes(scope: &Scope<'_>, outcome: &mut GroupOutcome) {
    let mut awaited = None;
    let mut waits = |previous: &Arc<Alloc>| {
        let holder = previous.sticky_disk().and_then(|_| scope.snapshot.lineage(previous.id).last());
        let silent = holder.filter(|holder| taint(scope.snapshot, holder) == Taint::Awaited);
        awaited = awaited.or(silent);
        silent.is_some()
    };

    outcome.destructive.retain(|(_, alloc)| !waits(alloc));
    let mut is_postponed = |place: &PendingPlacement| place.previous.as_ref().is_some_and(&mut waits);
    outcome.place.retain(|place| !is_postponed(place));
    outcome.gang.take_if(|start| start.members.iter().any(|(_, place)| is_postponed(place)));

    if let Some(holder) = awaited {
        outcome.wait = Some(format!("client {}, which has the disk of {}", holder.node_name, holder.name()));
    }
}
