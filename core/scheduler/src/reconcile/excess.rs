//! Selection of the allocations to stop when there are too many.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, AllocId, ClientStatus, StopReason};
use state::availability::{is_down, is_working};

use super::canary::take;
use super::doubles;
use super::names::Names;
use super::outcome::{GroupOutcome, Stop};
use super::reschedule::is_held_back;
use super::scope::Scope;

/// The allocations of a group that could stop.
pub(super) struct Excess<'a> {
    pub(super) untainted: &'a mut Vec<Arc<Alloc>>,
    pub(super) away: &'a mut Vec<Arc<Alloc>>,
    pub(super) migrate: &'a mut Vec<Arc<Alloc>>,
    pub(super) canaries: &'a BTreeSet<AllocId>,
    /// Canaries run and are not promoted: they are not counted.
    pub(super) canarying: bool,
    /// How many are rescheduled at once, and so hold a place in the count.
    pub(super) rescheduled: usize,
    pub(super) count: usize,
    /// Each number has data of its own, so the highest ones stop even if others are moving.
    pub(super) is_stateful: bool,
}

impl Excess<'_> {
    /// Stops what is too much: namesakes of promoted canaries, other doubles, migrating ones, then the highest numbers.
    /// Returns the doubles that the count needs.
    pub(super) fn stop(
        self,
        scope: &Scope<'_>,
        outcome: &mut GroupOutcome,
        names: &mut Names,
    ) -> BTreeSet<AllocId> {
        let mut stop = |allocs: Vec<Arc<Alloc>>| {
            outcome.desired.stop += allocs.len() as u64;
            outcome.stops.extend(allocs.into_iter().map(|alloc| Stop::new(alloc, StopReason::NotNeeded)));
        };
        if !self.canarying && !self.canaries.is_empty() {
            // Also when there are not too many, as others may be lost: two would go on under one name.
            let runs = |alloc: &Alloc| alloc.client != ClientStatus::Unknown;
            let promoted = |alloc: &Alloc| self.canaries.contains(&alloc.id);
            let names_of = self.untainted.iter().filter(|alloc| promoted(alloc) && runs(alloc));
            let doubled: BTreeSet<u32> = names_of.map(|alloc| alloc.index).collect();
            for allocs in [&mut *self.untainted, &mut *self.away] {
                stop(take(allocs, |alloc| doubled.contains(&alloc.index) && !promoted(alloc)));
            }
        }
        let may_go = |alloc: &Alloc| !(self.canarying && self.canaries.contains(&alloc.id));
        let counted = |alloc: &Alloc| alloc.client != ClientStatus::Unknown && may_go(alloc);
        let mut known = self.untainted.iter().filter(|alloc| counted(alloc)).count() + self.migrate.len();
        let all = self.untainted.iter().chain(self.migrate.iter());
        let mut doubles = doubles::find(scope, names, all.filter(|alloc| may_go(alloc)));
        if !doubles.is_empty() {
            for allocs in [&mut *self.migrate, &mut *self.untainted] {
                let spare = (known + self.rescheduled).saturating_sub(self.count);
                let taken = take_some(allocs, spare, |alloc| doubles.contains(&alloc.id));
                known -= taken.len();
                for alloc in &taken {
                    doubles.remove(&alloc.id);
                }
                stop(taken);
            }
        }
        let mut left = known.saturating_sub(self.count);
        if left == 0 {
            return doubles;
        }
        if !self.migrate.is_empty() && !self.is_stateful {
            let mut migrating = Names::new(0, self.migrate.iter().map(|alloc| alloc.index));
            let highest = migrating.highest(left);
            let taken = take_some(self.migrate, left, |alloc| highest.contains(&alloc.index));
            left -= taken.len();
            taken.iter().for_each(|alloc| names.release(alloc.index));
            stop(taken);
        }
        let highest = names.highest(left);
        let mut taken =
            take_some(self.untainted, left, |alloc| may_go(alloc) && highest.contains(&alloc.index));
        left -= taken.len();
        taken.extend(take_some(self.untainted, left, may_go));
        if !self.is_stateful && !scope.batch {
            let staying = self.untainted.iter_mut().filter(|alloc| counted(alloc)).collect();
            keep_working(scope, staying, &mut taken, names);
        }
        stop(taken);
        doubles
    }
}

/// Swaps instances that are down for working ones: those that a failed rollout never repairs, or else one if none that stays is up.
/// Nothing less is worth a gap in the numbers, by which tasks may divide their work.
fn keep_working(
    scope: &Scope<'_>,
    staying: Vec<&mut Arc<Alloc>>,
    stopping: &mut [Arc<Alloc>],
    names: &mut Names,
) {
    let stays_down = |alloc: &Alloc| scope.inherits_failure() && is_held_back(scope, alloc);
    let (mut down, up): (Vec<_>, Vec<_>) =
        staying.into_iter().partition(|alloc| is_down(scope.snapshot, scope.now, alloc));
    down.sort_by_key(|alloc| Reverse((stays_down(alloc), alloc.index)));
    let swaps = down.iter().filter(|alloc| stays_down(alloc)).count().max(usize::from(up.is_empty()));
    if swaps == 0 {
        return;
    }

    let mut working: Vec<_> =
        stopping.iter_mut().filter(|alloc| is_working(scope.snapshot, scope.now, alloc)).collect();
    working.sort_by_key(|alloc| alloc.index);
    for (working, down) in working.into_iter().zip(down).take(swaps) {
        names.release(down.index);
        names.take(working.index);
        std::mem::swap(working, down);
    }
}

/// Takes at most so many of the allocations that match, those with the highest numbers first.
fn take_some(
    allocs: &mut Vec<Arc<Alloc>>,
    wanted: usize,
    matches: impl Fn(&Alloc) -> bool,
) -> Vec<Arc<Alloc>> {
    let mut found: Vec<(u32, AllocId)> =
        allocs.iter().filter(|alloc| matches(alloc)).map(|alloc| (alloc.index, alloc.id)).collect();
    found.sort_unstable();
    let chosen: BTreeSet<AllocId> = found.into_iter().rev().take(wanted).map(|entry| entry.1).collect();
    take(allocs, |alloc| chosen.contains(&alloc.id))
}
