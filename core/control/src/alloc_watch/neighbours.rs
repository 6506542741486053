//! The allocations on its node that have to end before a new one starts.
//!
//! A plan gives away the room of what it stops or evicts, and that of what is lost. Which placement got which part is not recorded,
//! so it is worked out here: for ports, cores and devices by who has them, and for CPU and memory by handing them out.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use model::{Alloc, AllocId, ClientStatus, NodeId};
use state::State;
use state::columns::Room;

use super::{has_ended, is_presumed};

/// The allocations of one node, which are read only if a new one may have to wait.
pub(super) struct Neighbours<'a> {
    state: &'a State,
    node: NodeId,
    /// For each new allocation, the stopping ones whose room it has.
    lenders: OnceCell<BTreeMap<AllocId, Vec<AllocId>>>,
}

impl<'a> Neighbours<'a> {
    pub(super) fn new(state: &'a State, node: NodeId, may_be_stopping: bool) -> Self {
        let lenders = if may_be_stopping { OnceCell::new() } else { OnceCell::from(BTreeMap::new()) };
        Self { state, node, lenders }
    }

    /// Returns the evicted or stopped allocations that still occupy the room of `alloc`.
    pub(super) fn in_the_way_of(&self, alloc: &Alloc) -> Vec<AllocId> {
        if alloc.client != ClientStatus::Pending {
            return Vec::new();
        }

        let lenders = self.lenders.get_or_init(|| find_lenders(self.state, self.node));
        let victims = self.state.victims_of(alloc, lenders.get(&alloc.id).into_iter().flatten().copied());
        victims.into_iter().filter(|victim| !has_ended(victim)).map(|victim| victim.id).collect()
    }
}

/// CPU in MHz and memory in MB.
#[derive(Clone, Copy)]
struct Size([i32; 2]);

impl Size {
    const fn of(room: Room) -> Self {
        Self([room.cpu_mhz, room.memory_mb])
    }

    fn fits_in(self, other: Self) -> bool {
        self.0.iter().zip(other.0).all(|(own, other)| *own <= other)
    }

    /// Covers as much of `needed` as possible, and returns whether that was anything.
    fn give(&mut self, needed: &mut Self) -> bool {
        let mut has_given = false;
        for (left, needed) in self.0.iter_mut().zip(&mut needed.0) {
            let given = (*left).min(*needed).max(0);
            (*left, *needed) = (*left - given, *needed - given);
            has_given |= given > 0;
        }
        has_given
    }
}

/// An allocation that is stopping.
struct Lender<'a> {
    alloc: &'a Alloc,
    /// Whether any job may have been given its room, and not only its own.
    is_given_up: bool,
    /// What no new allocation has taken yet.
    left: Size,
}

impl Lender<'_> {
    /// Whether the scheduler may have counted on its room when it placed `new`.
    fn may_lend_to(&self, new: &Alloc) -> bool {
        self.alloc.create_index < new.create_index && (self.is_given_up || is_of_one_job(self.alloc, new))
    }

    /// Whether `new` has its ports or hardware. A member of a gang may have the room of any earlier member.
    fn collides_with(&self, new: &Alloc) -> bool {
        let is_member = new.gang().is_some_and(|gang| gang.contains(&self.alloc.group));
        self.alloc.assigned.overlaps(&new.assigned) || (is_member && is_of_one_job(self.alloc, new))
    }
}

/// Returns for each new allocation of a node the stopping ones whose room it has.
fn find_lenders(state: &State, node: NodeId) -> BTreeMap<AllocId, Vec<AllocId>> {
    let Some(mut free) = state.node(node).map(|node| Size::of(Room::of_node(node))) else {
        return BTreeMap::new();
    };
    let all = || state.allocs_on_node(node).map(AsRef::as_ref);
    let evicted: BTreeSet<_> = all().flat_map(|alloc| &alloc.rare).flat_map(|rare| &rare.preempted).collect();

    let (mut lenders, mut new) = (BTreeMap::new(), Vec::new());
    for alloc in all().filter(|alloc| !has_ended(alloc)) {
        let mut size = Size::of(Room::of_alloc(alloc));
        if alloc.desired.is_terminal() {
            let is_given_up = evicted.contains(&alloc.id) || is_presumed(alloc);
            lenders.insert(alloc.id, Lender { alloc, is_given_up, left: size });
        } else if alloc.client == ClientStatus::Pending {
            new.push((alloc, size));
            continue;
        }
        free.give(&mut size);
    }
    new.sort_unstable_by_key(|(alloc, _)| (alloc.create_index, alloc.index, alloc.id));

    // Each takes first from its own predecessor and victims, which it waits for in any case.
    for (alloc, needed) in &mut new {
        for own in state.victims_of(alloc, state.lineage(alloc.previous).map(|previous| previous.id)) {
            if let Some(lender) = lenders.get_mut(&own.id) {
                lender.left.give(needed);
            }
        }
    }
    let borrow = |(alloc, mut needed): (&Alloc, Size)| {
        let mut awaited = Vec::new();
        for lender in lenders.values_mut().filter(|lender| lender.may_lend_to(alloc)) {
            let collides = lender.collides_with(alloc);
            let has_lent = (collides || !needed.fits_in(free)) && lender.left.give(&mut needed);
            if collides || has_lent {
                awaited.push(lender.alloc.id);
            }
        }
        free.give(&mut needed);
        (alloc.id, awaited)
    };
    new.into_iter().map(borrow).collect()
}

fn is_of_one_job(one: &Alloc, other: &Alloc) -> bool {
    (&one.job.namespace, &one.job.id) == (&other.job.namespace, &other.job.id)
}
