//! The allocations on its node that have to end before a new one starts.
//!
//! A plan gives away the room of what it stops or evicts, and that of what is lost. Which placement got which part is not recorded,
//! so it is worked out here: for ports, cores and devices by who has them, and for CPU and memory by adding up.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use model::{Alloc, AllocId, ClientStatus, NodeId};
use state::State;
use state::columns::Room;

use super::{has_ended, is_presumed};

/// The allocations of one node, which are read only if a new one may have to wait.
pub(super) struct Neighbours<'a> {
    state: &'a State,
    node: NodeId,
    overlap: OnceCell<Overlap<'a>>,
}

/// What is stopping on a node, and what cannot start beside it.
#[derive(Default)]
struct Overlap<'a> {
    stopping: Vec<&'a Alloc>,
    /// Those of them that made room for another allocation.
    evicted: BTreeSet<AllocId>,
    /// New allocations for which the end of their own predecessors and victims does not free enough.
    short_of_room: BTreeSet<AllocId>,
}

impl<'a> Neighbours<'a> {
    pub(super) fn new(state: &'a State, node: NodeId, may_be_stopping: bool) -> Self {
        let overlap = if may_be_stopping { OnceCell::new() } else { OnceCell::from(Overlap::default()) };
        Self { state, node, overlap }
    }

    /// Returns the evicted or stopped allocations that still occupy the room of `alloc`.
    pub(super) fn in_the_way_of(&self, alloc: &Alloc) -> Vec<AllocId> {
        if alloc.client != ClientStatus::Pending {
            return Vec::new();
        }

        let overlap = self.overlap.get_or_init(|| Overlap::read(self.state, self.node));
        let is_short = overlap.short_of_room.contains(&alloc.id);
        let others = overlap.stopping.iter().filter(|other| {
            other.create_index < alloc.create_index
                && (other.assigned.collides_with(&alloc.assigned)
                    || is_earlier_member(other, alloc)
                    || (is_short && overlap.may_have_lent(other, alloc)))
        });
        let victims = self.state.victims_of(alloc, others.map(|other| other.id));
        victims.into_iter().filter(|victim| !has_ended(victim)).map(|victim| victim.id).collect()
    }
}

impl<'a> Overlap<'a> {
    fn read(state: &'a State, node: NodeId) -> Self {
        let there: Vec<&Alloc> = state.allocs_on_node(node).map(AsRef::as_ref).collect();
        let evicted =
            there.iter().flat_map(|alloc| &alloc.rare).flat_map(|rare| &rare.preempted).copied().collect();
        let live = || there.iter().copied().filter(|alloc| !has_ended(alloc));
        let stopping: Vec<_> = live().filter(|alloc| alloc.desired.is_terminal()).collect();
        let Some(node) = state.node(node).filter(|_| !stopping.is_empty()) else { return Self::default() };

        let (mut new, started): (Vec<_>, Vec<_>) =
            live().partition(|alloc| alloc.client == ClientStatus::Pending);
        new.retain(|alloc| !alloc.desired.is_terminal());
        new.sort_unstable_by_key(|alloc| (alloc.create_index, alloc.index, alloc.id));
        let has = cpu_and_memory([Room::of_node(node)]);
        let mut used = cpu_and_memory(started.into_iter().map(Room::of_alloc));
        let mut short_of_room = BTreeSet::new();
        for alloc in new {
            let (wanted, freed) = (cpu_and_memory([Room::of_alloc(alloc)]), freed_for(state, alloc));
            for resource in 0..used.len() {
                let growth = wanted[resource] - freed[resource];
                if used[resource] + growth > has[resource] {
                    short_of_room.insert(alloc.id);
                }
                // What it frees beyond its own need is not free before it starts.
                used[resource] += growth.max(0);
            }
        }
        Self { stopping, evicted, short_of_room }
    }

    /// Whether the scheduler may have counted on the room of a stopping allocation when it placed `alloc`.
    fn may_have_lent(&self, stopping: &Alloc, alloc: &Alloc) -> bool {
        self.evicted.contains(&stopping.id) || is_presumed(stopping) || stopping.job_key() == alloc.job_key()
    }
}

/// Returns what is freed by the predecessor and the victims that an allocation waits for in any case.
fn freed_for(state: &State, alloc: &Alloc) -> [i64; 2] {
    let awaited = state.victims_of(alloc, state.lineage(alloc.previous).map(|previous| previous.id));
    let running = awaited.into_iter().filter(|other| {
        other.desired.is_terminal() && !has_ended(other) && other.client != ClientStatus::Pending
    });
    cpu_and_memory(running.map(|other| Room::of_alloc(other)))
}

fn cpu_and_memory(rooms: impl IntoIterator<Item = Room>) -> [i64; 2] {
    let add = |[cpu, memory]: [i64; 2], room: Room| {
        [cpu + i64::from(room.cpu_mhz), memory + i64::from(room.memory_mb)]
    };
    rooms.into_iter().fold([0, 0], add)
}

/// A member of a gang may have the room of any earlier member.
fn is_earlier_member(other: &Alloc, alloc: &Alloc) -> bool {
    alloc.gang().is_some_and(|gang| gang.contains(&other.group)) && other.job_key() == alloc.job_key()
}
