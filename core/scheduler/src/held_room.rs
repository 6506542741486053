//! The holds that bind a job, as claims on nodes.
//!
//! A hold names all that its job will take on a node. The part of that which is free, and which the awaited work will not return,
//! counts as in use for the jobs behind it. So they get only what the holder can do without.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{
    Alloc, AllocId, Assigned, AssignedDevice, AssignedPort, AssignedTask, Exclusive, GroupAsk, HeldRoom,
    Hold, Job, JobKind, Name, Nanos, NodeId, PlacementRun, Plan, Precedence, Share, StopReason, TaskGroup,
    Timestamp,
};
use state::State;
use state::tables::ActiveHold;

use crate::backfill::longest_stay;
use crate::feasible::{GroupFilter, in_scope};
use crate::fits::amounts_fit;
use crate::lazy_use::LazyUse;
use crate::usage::{Amounts, Claim};
use crate::victims::may_evict;

/// The feature level from which on servers respect the holds on quotas, and those that guard data while holds are off.
pub const FURTHER_HOLDS: u8 = 3;

/// The holder of what is kept free. No allocation has this id.
const HOLDER: AllocId = AllocId(u128::MAX);
/// The same for holds that guard data. They are passed separately, and a claim is given back by its id.
const GUARD: AllocId = AllocId(u128::MAX - 1);
/// The same for those among them that yield.
const YIELDING_GUARD: AllocId = AllocId(u128::MAX - 4);

/// The holds that a job has to respect.
#[derive(Debug, Clone, Default)]
pub(crate) struct BindingHolds {
    of_queue: Vec<Arc<Hold>>,
    /// Those of instances that wait for the node with their data.
    of_data: Vec<Arc<Hold>>,
    /// The nodes on which those do not bind a plan, since it returns an instance to its own data there.
    homes: BTreeSet<NodeId>,
}

impl BindingHolds {
    /// Finds the holds of jobs that are ahead, except those that the job can backfill.
    pub(crate) fn of(state: &State, job: &Job, priority: u8, now: Timestamp) -> Self {
        Self::ahead_or_behind(state, job, priority, now, true)
    }

    /// Finds the holds that the job may pass, but whose jobs it would delay.
    pub(crate) fn passed_by(state: &State, job: &Job, priority: u8, now: Timestamp) -> Self {
        Self::ahead_or_behind(state, job, priority, now, false)
    }

    fn ahead_or_behind(state: &State, job: &Job, priority: u8, now: Timestamp, is_ahead: bool) -> Self {
        let mut holds = holds_of_others(state, job, priority, is_ahead);
        if !holds.is_empty() {
            let stay = longest_stay(state, job);
            holds.retain(|held| !held.hold.allows_backfill(now, stay));
        }

        let mut found = Self::default();
        for held in holds {
            let list = if held.guards_data { &mut found.of_data } else { &mut found.of_queue };
            list.push(Arc::clone(held.hold));
        }
        found
    }

    /// Finds the holds that a plan has to respect. The replacement of a service's instance passes those of the queue.
    pub(crate) fn of_plan(state: &State, plan: &Plan) -> Self {
        let Some(job) = state.job(&plan.job) else { return Self::default() };
        let mut holds = Self::of(state, job, plan.priority, state.now);
        if holds.is_empty() {
            return holds;
        }

        let instances = Instances::of(state, job);
        let replaces = |run: &PlacementRun| {
            run.placements.iter().any(|placement| instances.contains(&run.group, placement.index))
        };
        if plan.placements.iter().any(replaces) {
            holds.of_queue.clear();
        }
        holds
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.of_queue.is_empty() && self.of_data.is_empty()
    }

    /// Returns the room on all nodes, each with whether it guards data.
    pub(crate) fn rooms(&self) -> impl Iterator<Item = (&HeldRoom, bool)> {
        let of_queue = self.of_queue.iter().flat_map(|hold| &hold.nodes).map(|room| (room, false));
        of_queue.chain(self.of_data.iter().flat_map(|hold| &hold.nodes).map(|room| (room, true)))
    }

    /// Like [`Self::rooms`], for one node.
    pub(crate) fn on(&self, node: NodeId) -> impl Iterator<Item = (&HeldRoom, bool)> {
        let of_queue = self.of_queue.iter().map(|hold| (hold, false));
        let of_data =
            self.of_data.iter().filter(move |_| !self.passes_data_on(node)).map(|hold| (hold, true));
        of_queue.chain(of_data).filter_map(move |(hold, guards_data)| Some((hold.on(node)?, guards_data)))
    }

    /// Returns the nodes on which room is held for instances whose data is there.
    pub(crate) fn guarded_nodes(&self) -> BTreeSet<NodeId> {
        self.of_data.iter().flat_map(|hold| &hold.nodes).map(|room| room.node).collect()
    }

    /// Lets a plan pass the holds that guard data on a node.
    pub(crate) fn pass_data_on(&mut self, node: NodeId) {
        self.homes.insert(node);
    }

    /// Whether a plan passes the holds that guard data on a node. No other placement may be moved there.
    pub(crate) fn passes_data_on(&self, node: NodeId) -> bool {
        self.homes.contains(&node)
    }
}

/// Returns the holds of the jobs that are ahead of `job`, or of those behind it.
fn holds_of_others<'a>(state: &'a State, job: &Job, priority: u8, is_ahead: bool) -> Vec<ActiveHold<'a>> {
    if job.kind() == JobKind::System || state.holds().next().is_none() {
        return Vec::new();
    }

    let own = Precedence::of(job, priority);
    let is_own = |holder: &Job| holder.id == job.id && holder.namespace == job.namespace;
    let sticky = state.config.queue().fair_share && !state.holds().any(|held| is_own(held.job));
    let holds = state.holds().filter(|held| {
        !is_own(held.job)
            && held.precedence.binds(&own, sticky) == is_ahead
            && !makes_way_for(state, job, held)
            && !yields_to(state, job, held)
    });
    holds.collect()
}

/// Whether a hold guards the data of an instance that `job` could evict if it ran. The job may take that room as a last resort.
fn yields_to(state: &State, job: &Job, held: &ActiveHold<'_>) -> bool {
    held.guards_data && may_evict(&state.config, job.kind(), job.priority, held.job.priority)
}

/// Returns the free room of the holds that yield to a job. No plan is refused for taking it.
pub(crate) fn yielding_room(state: &State, job: &Job) -> Vec<(NodeId, KeptFree)> {
    let holds = state.holds().filter(|held| job.kind() != JobKind::System && yields_to(state, job, held));
    let rooms = holds.flat_map(|held| &held.hold.nodes);
    rooms
        .filter_map(|room| Some((room.node, KeptFree { yields: true, ..KeptFree::of(state, room, true)? })))
        .collect()
}

/// Returns the held nodes on which a job that backfills would end too late if it had to wait for a victim's `shutdown_delay`.
pub(crate) fn too_slow_to_clear(state: &State, job: &Job, priority: u8, now: Timestamp) -> Vec<NodeId> {
    let holds = holds_of_others(state, job, priority, true);
    let Some(stay) = holds.first().and_then(|_| longest_stay(state, job)) else { return Vec::new() };
    let is_slow = |hold: &Hold, node| {
        let victims = state.allocs_on_node(node).filter(|alloc| {
            !alloc.client_terminal() && may_evict(&state.config, job.kind(), job.priority, alloc.job.priority)
        });
        let delay =
            victims.filter_map(|alloc| alloc.task_group()).map(TaskGroup::longest_shutdown_delay).max();
        delay.is_some_and(|delay| !hold.allows_backfill(now, Some(Nanos(stay.0.saturating_add(delay.0)))))
    };
    let backfilled = holds.iter().map(|held| held.hold).filter(|hold| hold.allows_backfill(now, Some(stay)));
    let nodes = backfilled.flat_map(|hold| hold.nodes.iter().map(move |room| (hold, room.node)));
    nodes.filter(|(hold, node)| is_slow(hold, *node)).map(|(_, node)| node).collect()
}

/// Whether a rebalance moves a job onto a held node in order to clear another for the holder.
fn makes_way_for(state: &State, job: &Job, held: &ActiveHold<'_>) -> bool {
    let for_holder =
        state.running_rebalance().filter(|rebalance| rebalance.goal.job() == Some(&held.eval.job));
    for_holder.is_some_and(|rebalance| {
        let key = job.key();
        rebalance.moves.iter().any(|planned| planned.job == key && held.hold.on(planned.to).is_some())
    })
}

/// The part of a hold's room that is free.
#[derive(Debug, Clone)]
pub(crate) struct KeptFree {
    pub(crate) guards_data: bool,
    /// Whether the holder counts on room that an eviction would take. One that only keeps free room for its data does not.
    pub(crate) counts_on_victims: bool,
    /// Whether it is [`yielding_room`].
    pub(crate) yields: bool,
    ask: GroupAsk,
    assigned: Assigned,
}

impl KeptFree {
    /// Compares held room with its node as the state has it, whatever a plan stops there.
    pub(crate) fn of(state: &State, room: &HeldRoom, guards_data: bool) -> Option<Self> {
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
        let keeps_disk = |alloc: &Alloc| {
            !alloc.desired.is_terminal()
                && !alloc.job.kind().is_batch()
                && alloc.task_group().is_some_and(TaskGroup::has_fixed_disk)
        };
        let mut awaited = room.awaited.iter().filter_map(|id| state.alloc(*id));
        let counts_on_victims =
            !guards_data || is_short || awaited.any(|alloc| !alloc.client_terminal() && !keeps_disk(alloc));
        Some(Self { guards_data, counts_on_victims, yields: false, ask, assigned })
    }

    pub(crate) const fn claim(&self) -> Claim<'_> {
        let id = match (self.guards_data, self.yields) {
            (false, _) => HOLDER,
            (true, false) => GUARD,
            (true, true) => YIELDING_GUARD,
        };
        Claim { id, ask: self.ask, group: None, assigned: &self.assigned, index: 0 }
    }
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

/// Whether an allocation of a group could start on a node now, if nothing was held there.
#[must_use]
pub fn fits_without_holds(state: &State, job: &Job, group: &TaskGroup, node: NodeId) -> bool {
    let Some(node) = state.node(node).filter(|node| node.is_ready() && in_scope(job, node)) else {
        return false;
    };
    let (mut lazy, ask) = (LazyUse::of(state, node.id, false), GroupAsk::of(group));
    let wanted = lazy.without_holders(state).amounts.plus(Amounts::asked(&ask, ask.cpu_mhz));
    amounts_fit(Amounts::of_node(node), wanted).is_ok()
        && lazy.pick(state, node, group, HOLDER).is_ok()
        && GroupFilter::new(job, group).reason_alone(node, 0).is_none()
}

/// The instances that a service has had. Holds of the queue never keep those from being replaced; they only keep a service from growing.
#[derive(Debug, Clone, Default)]
pub(crate) struct Instances(BTreeSet<(Name, u32)>);

impl Instances {
    pub(crate) fn of(state: &State, job: &Job) -> Self {
        if job.kind().is_batch() {
            return Self::default();
        }

        let key = job.key();
        let wanted = state.allocs_of_job(&key).filter(|alloc| alloc.reason != StopReason::NotNeeded);
        Self(wanted.map(|alloc| (Name::clone(&alloc.group), alloc.index)).collect())
    }

    pub(crate) fn contains(&self, group: &str, index: u32) -> bool {
        !self.0.is_empty() && self.0.contains(&(Name::from(group), index))
    }
}
