//! The room that a job holds on a node for several reasons at once, such as a crash and the revert that may follow it.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, HeldRoom, Hold, Job, NodeId};
use state::State;
use state::tables::{ActiveHold, HoldPurpose, is_interrupted};

use crate::usage::{Amounts, Claim};

/// Held room that no other hold of its job has too.
#[derive(Debug, Clone)]
pub struct JointHold<'a> {
    /// The job that it is for.
    pub job: &'a Job,
    /// The room.
    pub hold: Arc<Hold>,
    /// Whether it is for instances whose data is on its nodes.
    pub guards_data: bool,
}

/// Joins the holds of each job so that no room counts twice. Where its data is guarded, that includes the room for the restart of its gang.
#[must_use]
pub fn join_holds<'a>(state: &State, mut holds: Vec<ActiveHold<'a>>) -> Vec<JointHold<'a>> {
    let as_it_is = |held: ActiveHold<'a>| JointHold {
        job: held.job,
        hold: Arc::clone(held.hold),
        guards_data: held.guards_data(),
    };
    let mut joint: Vec<_> = holds.extract_if(.., |held| held.is_queued()).map(as_it_is).collect();
    holds.sort_by_key(|held| (&held.job.namespace, &held.job.id));
    for of_job in holds.chunk_by(|one, next| one.job.is_version_of(next.job)) {
        if let [only] = of_job {
            joint.push(as_it_is(*only));
            continue;
        }

        let (job, mut guarded) = (of_job[0].job, guarded_rooms(state, of_job));
        for restart in of_job.iter().filter(|held| !held.guards_data()) {
            let (shared, nodes): (Vec<_>, Vec<_>) =
                restart.hold.nodes.iter().cloned().partition(|room| guarded.contains_key(&room.node));
            shared.into_iter().for_each(|room| include(state, &mut guarded, room));
            joint.push(JointHold {
                job,
                hold: Arc::new(Hold { nodes, ..**restart.hold }),
                guards_data: false,
            });
        }
        let hold = Arc::new(Hold { nodes: guarded.into_values().collect(), ..Hold::default() });
        joint.push(JointHold { job, hold, guards_data: true });
    }
    joint.retain(|held| !held.hold.nodes.is_empty());
    joint
}

fn guarded_rooms(state: &State, of_job: &[ActiveHold<'_>]) -> BTreeMap<NodeId, HeldRoom> {
    let mut rooms = BTreeMap::new();
    for held in of_job {
        if let HoldPurpose::Interrupted(alloc) = held.purpose
            && let Some(group) = alloc.task_group()
        {
            let room = rooms.entry(alloc.node).or_insert_with(|| HeldRoom::empty(alloc.node));
            room.add(group, &alloc.assigned);
            room.awaited.push(alloc.id);
        }
    }
    // One may have started with what another had, and ended too.
    for room in rooms.values_mut() {
        room.cores.sort_unstable();
        room.cores.dedup();
        room.ports.sort_by(|one, other| (one.value, &one.host_ip).cmp(&(other.value, &other.host_ip)));
        room.ports.dedup_by(|one, other| (one.value, &one.host_ip) == (other.value, &other.host_ip));
    }

    let polls = of_job.iter().filter(|held| matches!(held.purpose, HoldPurpose::Data(_)));
    for room in polls.flat_map(|held| &held.hold.nodes) {
        include(state, &mut rooms, room.clone());
    }
    rooms
}

/// Widens the room that is known on a node so that it includes another.
pub(crate) fn include(state: &State, rooms: &mut BTreeMap<NodeId, HeldRoom>, room: HeldRoom) {
    let either = match rooms.remove(&room.node) {
        Some(known) => widen(state, room, known),
        None => room,
    };
    rooms.insert(either.node, either);
}

/// Returns the least room that includes each of two on the same node.
fn widen(state: &State, mut one: HeldRoom, other: HeldRoom) -> HeldRoom {
    // For either, what only the other awaits stays as it is.
    let beside = |own: &HeldRoom, other: &HeldRoom| {
        let staying = other.awaited.iter().filter(|id| !own.awaited.contains(id));
        let staying = staying.filter_map(|id| state.alloc(*id));
        amounts_of(own).plus(total(staying.filter(|alloc| !alloc.client_terminal() || is_interrupted(alloc))))
    };
    let amounts = beside(&one, &other).most(beside(&other, &one));
    set_amounts(&mut one, amounts);

    one.allocs = one.allocs.max(other.allocs);
    for (id, share) in other.devices {
        let held = one.devices.entry(id).or_default();
        *held = share.max(*held);
    }
    add_missing(&mut one.cores, other.cores);
    add_missing(&mut one.ports, other.ports);
    add_missing(&mut one.awaited, other.awaited);
    one.awaited.sort_unstable();
    one
}

fn add_missing<T: PartialEq>(list: &mut Vec<T>, mut further: Vec<T>) {
    further.retain(|item| !list.contains(item));
    list.append(&mut further);
}

pub(crate) fn total<'a>(allocs: impl Iterator<Item = &'a Arc<Alloc>>) -> Amounts {
    allocs.fold(Amounts::default(), |sum, alloc| sum.plus(Claim::of(alloc).amounts()))
}

pub(crate) const fn amounts_of(room: &HeldRoom) -> Amounts {
    Amounts { cpu_mhz: room.cpu_mhz, memory_mb: room.memory_mb, disk_mb: room.disk_mb, mbits: room.mbits }
}

pub(crate) const fn set_amounts(
    room: &mut HeldRoom,
    Amounts { cpu_mhz, memory_mb, disk_mb, mbits }: Amounts,
) {
    (room.cpu_mhz, room.memory_mb, room.disk_mb, room.mbits) = (cpu_mhz, memory_mb, disk_mb, mbits);
}
