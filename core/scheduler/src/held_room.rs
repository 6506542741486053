//! The holds that bind a job, as claims on nodes.
//!
//! A hold names all that its job will take on a node. The part of that which is free, and which the awaited work will not return,
//! counts as in use for the jobs behind it. So they get only what the holder can do without.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{
    AllocId, Assigned, AssignedDevice, AssignedTask, Exclusive, GroupAsk, HeldRoom, Hold, Job, JobKind, Name,
    NodeId, Precedence, Share, StopReason, TaskGroup, Timestamp,
};
use state::State;
use state::tables::ActiveHold;

use crate::backfill::longest_stay;
use crate::feasible::{GroupFilter, in_scope};
use crate::fits::amounts_fit;
use crate::lazy_use::LazyUse;
use crate::usage::{Amounts, Claim};

/// The holder of what is kept free. No allocation has this id.
const HOLDER: AllocId = AllocId(u128::MAX);

/// The holds that a job has to respect.
#[derive(Debug, Clone, Default)]
pub(crate) struct BindingHolds(Vec<Arc<Hold>>);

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
        if job.kind() == JobKind::System || state.holds().next().is_none() {
            return Self::default();
        }

        let stay = longest_stay(state, job);
        let own = Precedence::of(job, priority);
        let is_own = |holder: &Job| holder.id == job.id && holder.namespace == job.namespace;
        let sticky = state.config.queue().fair_share && !state.holds().any(|held| is_own(held.job));
        let holds = state.holds().filter(|held| {
            !is_own(held.job)
                && held.precedence.binds(&own, sticky) == is_ahead
                && !held.hold.allows_backfill(now, stay)
                && !makes_way_for(state, job, held)
        });
        Self(holds.map(|held| Arc::clone(held.hold)).collect())
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the room on all nodes.
    pub(crate) fn rooms(&self) -> impl Iterator<Item = &HeldRoom> {
        self.0.iter().flat_map(|hold| &hold.nodes)
    }

    /// Returns the room on one node.
    pub(crate) fn on(&self, node: NodeId) -> impl Iterator<Item = &HeldRoom> {
        self.0.iter().filter_map(move |hold| hold.on(node))
    }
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
    ask: GroupAsk,
    assigned: Assigned,
}

impl KeptFree {
    /// Compares held room with its node as the state has it, whatever a plan stops there.
    pub(crate) fn of(state: &State, room: &HeldRoom) -> Option<Self> {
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

        let devices = room.devices.iter().filter_map(|(id, share)| {
            let share = used.device_left(id).min(*share);
            let (vendor, device_type, name) = Default::default();
            (share > Share::ZERO).then(|| AssignedDevice {
                vendor,
                device_type,
                name,
                ids: vec![Name::clone(id)],
                share: Some(share),
            })
        });
        let cores = room.cores.iter().copied().filter(|core| used.core_free(*core));
        let task = AssignedTask {
            task: Name::default(),
            cores: cores.collect(),
            cpu_shares: 0,
            devices: devices.collect(),
        };
        let has_hardware = !task.cores.is_empty() || !task.devices.is_empty();
        let assigned = Assigned {
            ports: room
                .ports
                .iter()
                .filter(|port| used.port_free(&port.host_ip, port.value))
                .cloned()
                .collect(),
            exclusive: has_hardware.then(|| Box::new(Exclusive { tasks: vec![task] })),
            memory_max: false,
        };
        Some(Self { ask, assigned })
    }

    pub(crate) const fn claim(&self) -> Claim<'_> {
        Claim { id: HOLDER, ask: self.ask, group: None, assigned: &self.assigned, index: 0 }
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

/// The instances that a service has had. Holds never keep those from being replaced; they only keep a service from growing.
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
