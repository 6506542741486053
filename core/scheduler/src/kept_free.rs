//! Held room as a claim on its node.
//!
//! A hold names all that its job will take on a node. The part of that which is free, and which the awaited work will not return,
//! counts as in use for the jobs behind it. So they get only what the holder can do without.

use std::sync::Arc;

use model::{
    Alloc, AllocId, Assigned, AssignedDevice, AssignedPort, AssignedTask, Exclusive, GroupAsk, HeldRoom,
    Name, Share,
};
use state::State;
use state::tables::is_tied_to_node;

use crate::lazy_use::LazyUse;
use crate::usage::{Amounts, Claim, NodeUse, stand_ins};

/// The kind of hold that a claim stands for, as the job that it binds sees it.
#[derive(Debug, Clone)]
pub(crate) enum Binding {
    /// Another job is ahead in the queue.
    Queue,
    /// The data of another job is there.
    Data,
    /// The same, but the job could evict that one, and so may take the room as a last resort.
    YieldingData,
    /// The instance of this allocation of its own will start there again.
    Own(Arc<Alloc>),
}

/// The part of a hold's room that is free.
#[derive(Debug, Clone)]
pub(crate) struct KeptFree {
    pub(crate) binding: Binding,
    /// Whether the holder counts on room that an eviction would take. One that only keeps free room for its data does not.
    pub(crate) counts_on_victims: bool,
    ask: GroupAsk,
    assigned: Assigned,
}

impl KeptFree {
    /// Compares held room with its node as the state has it, whatever a plan stops there.
    pub(crate) fn of(state: &State, room: &HeldRoom, binding: Binding) -> Option<Self> {
        let has = Amounts::of_node(state.node(room.node)?);
        let mut lazy = LazyUse::of(state, room.node, false);
        let used = lazy.without_holders(state);
        let free = has.minus(used.amounts);
        let [cpu_mhz, memory_mb, disk_mb, mbits] = state.beyond_awaited(room);
        let ask = GroupAsk {
            cpu_mhz: cpu_mhz.min(free.cpu_mhz),
            cores: 0,
            memory_mb: memory_mb.min(free.memory_mb),
            disk_mb: disk_mb.min(free.disk_mb),
            mbits: mbits.min(free.mbits),
        };

        let devices = room.devices.iter().map(|(id, share)| (id, used.device_left(id).min(*share)));
        let assigned = assigned(
            room.ports.iter().filter(|port| used.port_free(&port.host_ip, port.value)),
            room.cores.iter().copied().filter(|core| used.core_free(*core)),
            devices,
        );

        let is_short = Amounts { cpu_mhz, memory_mb, disk_mb, mbits }.minus(free) != Amounts::default();
        let keeps_data = |alloc: &Alloc| {
            !alloc.desired.is_terminal()
                && !alloc.job.kind().is_batch()
                && alloc.task_group().is_some_and(is_tied_to_node)
        };
        let mut awaited = room.awaited.iter().filter_map(|id| state.alloc(*id));
        let counts_on_victims = matches!(binding, Binding::Queue)
            || is_short
            || awaited.any(|alloc| !alloc.client_terminal() && !keeps_data(alloc));
        Some(Self { binding, counts_on_victims, ask, assigned })
    }

    pub(crate) const fn guards_data(&self) -> bool {
        !matches!(self.binding, Binding::Queue)
    }

    pub(crate) const fn yields(&self) -> bool {
        matches!(self.binding, Binding::YieldingData)
    }

    pub(crate) fn claim(&self) -> Claim<'_> {
        // The kinds are passed separately, and a claim is given back by its id.
        let id = match &self.binding {
            Binding::Queue => stand_ins::QUEUE,
            Binding::Data => stand_ins::DATA,
            Binding::YieldingData => stand_ins::YIELDING_DATA,
            Binding::Own(alloc) => AllocId::derive(&[alloc.id.0]),
        };
        Claim { id, ask: self.ask, group: None, assigned: &self.assigned, index: 0 }
    }
}

pub(crate) fn has_hardware(room: &HeldRoom) -> bool {
    !(room.ports.is_empty() && room.cores.is_empty() && room.devices.is_empty())
}

/// Returns held room without the ports, cores and devices that are `taken`, as by another hold. Two claims on them would close the node.
pub(crate) fn beside(room: &HeldRoom, taken: &NodeUse) -> HeldRoom {
    let mut room = room.clone();
    room.ports.retain(|port| taken.port_free(&port.host_ip, port.value));
    room.cores.retain(|core| taken.core_free(*core));
    room.devices.iter_mut().for_each(|(id, share)| *share = taken.device_left(id).min(*share));
    room
}

/// Returns all ports, cores and devices of held room.
pub(crate) fn held_hardware(room: &HeldRoom) -> Assigned {
    assigned(
        room.ports.iter(),
        room.cores.iter().copied(),
        room.devices.iter().map(|(id, share)| (id, *share)),
    )
}

fn assigned<'r>(
    ports: impl Iterator<Item = &'r AssignedPort>,
    cores: impl Iterator<Item = u16>,
    devices: impl Iterator<Item = (&'r Name, Share)>,
) -> Assigned {
    let devices = devices.filter(|(_, share)| *share > Share::ZERO).map(|(id, share)| {
        let (vendor, device_type, name) = Default::default();
        AssignedDevice { vendor, device_type, name, ids: vec![Name::clone(id)], share: Some(share) }
    });
    let task = AssignedTask {
        task: Name::default(),
        cores: cores.collect(),
        cpu_shares: 0,
        devices: devices.collect(),
    };
    let has_hardware = !task.cores.is_empty() || !task.devices.is_empty();
    Assigned {
        ports: ports.cloned().collect(),
        exclusive: has_hardware.then(|| Box::new(Exclusive { tasks: vec![task] })),
        memory_max: false,
    }
}
