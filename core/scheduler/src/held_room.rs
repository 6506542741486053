//! The holds that bind a job.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{
    GroupAsk, HeldRoom, Hold, Job, JobKind, Name, Nanos, Node, NodeId, PlacementRun, Plan, StopReason,
    TaskGroup, Timestamp,
};
use state::State;
use state::tables::{ActiveHold, HoldPurpose};

use crate::backfill::longest_stay;
use crate::feasible::{GroupFilter, in_scope};
use crate::fits::amounts_fit;
use crate::joint_room::{JointHold, join_holds};
use crate::kept_free::{Binding, KeptFree};
use crate::lazy_use::LazyUse;
use crate::usage::{Amounts, stand_ins};
use crate::victims::may_evict;

/// The feature level from which on servers respect the holds on quotas, and those that guard data while holds are off.
pub const FURTHER_HOLDS: u8 = 3;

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
        for JointHold { hold, guards_data, .. } in join_holds(state, holds) {
            if guards_data { &mut found.of_data } else { &mut found.of_queue }.push(hold);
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

    /// Returns the room on all nodes, each with how it binds.
    pub(crate) fn rooms(&self) -> impl Iterator<Item = (&HeldRoom, Binding)> {
        let of_queue = self.of_queue.iter().flat_map(|hold| &hold.nodes).map(|room| (room, Binding::Queue));
        of_queue.chain(self.of_data.iter().flat_map(|hold| &hold.nodes).map(|room| (room, Binding::Data)))
    }

    /// Like [`Self::rooms`], for one node.
    pub(crate) fn on(&self, node: NodeId) -> impl Iterator<Item = (&HeldRoom, Binding)> {
        let of_queue = self.of_queue.iter().map(|hold| (hold, Binding::Queue));
        let of_data =
            self.of_data.iter().filter(move |_| !self.passes_data_on(node)).map(|hold| (hold, Binding::Data));
        of_queue.chain(of_data).filter_map(move |(hold, binding)| Some((hold.on(node)?, binding)))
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

/// Returns the holds in force, except those of interrupted instances whose job has since ruled their node out.
pub fn usable_holds(state: &State) -> impl Iterator<Item = ActiveHold<'_>> {
    state.holds().filter(|held| {
        let (HoldPurpose::Interrupted(alloc), job) = (held.purpose, held.job) else { return true };
        let suits = |(group, node): (&TaskGroup, &Arc<Node>)| {
            in_scope(job, node) && GroupFilter::new(job, group).reason_alone(node, alloc.index).is_none()
        };
        alloc.job.version == job.version
            || job.group(&alloc.group).zip(state.node(alloc.node)).is_some_and(suits)
    })
}

/// Returns the holds of the jobs that are ahead of `job`, or of those behind it.
fn holds_of_others<'a>(state: &'a State, job: &Job, priority: u8, is_ahead: bool) -> Vec<ActiveHold<'a>> {
    if job.kind() == JobKind::System {
        return Vec::new();
    }

    let own = state.precedence(job, priority);
    let mut holds: Vec<_> = usable_holds(state).collect();
    let has_hold = || holds.iter().any(|held| held.job.is_version_of(job) && !held.guards_data());
    let sticky = state.config.queue().fair_share && !has_hold();
    holds.retain(|held| {
        !held.job.is_version_of(job)
            && held.precedence.binds(&own, sticky) == is_ahead
            && !makes_way_for(state, job, held)
            && !yields_to(state, job, held)
    });
    holds
}

/// Whether a hold guards the data of an instance that `job` could evict if it ran. The job may take that room as a last resort.
pub(crate) fn yields_to(state: &State, job: &Job, held: &ActiveHold<'_>) -> bool {
    held.guards_data() && may_evict(&state.config, job.kind(), job.priority, held.job.priority)
}

/// Returns the free room of the holds that yield to a job. No plan is refused for taking it.
pub(crate) fn yielding_room(state: &State, job: &Job, binding: &Binding) -> Vec<(NodeId, KeptFree)> {
    let holds =
        usable_holds(state).filter(|held| job.kind() != JobKind::System && yields_to(state, job, held));
    let holds = join_holds(state, holds.collect());
    let rooms = holds.iter().flat_map(|held| &held.hold.nodes);
    rooms.filter_map(|room| Some((room.node, KeptFree::of(state, room, binding.clone())?))).collect()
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
        state.running_rebalance().filter(|rebalance| rebalance.goal.job() == Some(&held.job.key()));
    for_holder.is_some_and(|rebalance| {
        let key = job.key();
        rebalance.moves.iter().any(|planned| planned.job == key && held.hold.on(planned.to).is_some())
    })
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
        && lazy.pick(state, node, group, stand_ins::QUEUE).is_ok()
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
