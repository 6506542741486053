//! Verifying a plan against a newer state, node by node, with repair through runners-up.

mod homes;
mod prefetch;
mod quota;

use std::collections::{BTreeMap, BTreeSet};
use std::iter::once;

use model::{
    Alloc, AllocId, AllocStop, Assigned, GroupAsk, Job, Node, NodeId, Placement, Plan, StopReason, TaskGroup,
};
use state::State;
use state::tables::CsiTable;

use self::prefetch::{AHEAD, prefetch};
use crate::cluster::{asks_exclusive, asks_own_volume};
use crate::evicted_gangs::evict_whole_gangs;
use crate::feasible::{DistinctHosts, DistinctProperty, GroupFilter, Mounts, in_scope};
use crate::held_room::BindingHolds;
use crate::kept_free::{KeptFree, beside, has_hardware};
use crate::lazy_use::LazyUse;
use crate::quota::QuotaLedger;
use crate::shared_ports::SharedPorts;
use crate::usage::Claim;
use quota::{heir_of, quota_for};

/// Placements from which a plan is first looked at as a whole. For fewer it saves less than a conflict would cost.
const MANY: usize = 64;

/// The part of a plan that may be committed.
#[derive(Debug, Clone, PartialEq)]
pub struct Verified {
    /// The plan without what was rejected, with what was repaired.
    pub plan: Plan,
    /// Placements that were rejected, by node.
    pub rejected: BTreeMap<NodeId, u32>,
    /// Placements that went to a runner-up.
    pub repaired: u32,
}

impl Verified {
    /// Whether everything may be committed.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.rejected.is_empty()
    }
}

/// Verifies a plan against the state and against plans that are being committed. The order of placements
/// decides who gets the room; with `all_at_once` one rejection empties the plan.
///
/// What a plan replaces and finds no room for goes on, and keeps its room: then the rest is looked at again
/// with that room taken. Every round keeps at least one more, so there are at most as many as placements.
#[must_use]
pub fn verify(state: &State, plan: Plan, in_flight: &[Plan]) -> Verified {
    let mut verified = trim(state, plan, in_flight);
    evict_whole_gangs(state, &mut verified.plan);
    // A victim that was told to stop is only awaited. Its reason decides what becomes of its disk, and an eviction would replace that.
    let is_stopped = |id| state.alloc(id).is_some_and(|victim| victim.desired.is_terminal());
    verified.plan.preemptions.retain(|preemption| !is_stopped(preemption.id));
    verified
}

fn trim(state: &State, mut plan: Plan, in_flight: &[Plan]) -> Verified {
    let mut kept = BTreeSet::new();
    let placements: usize = plan.placements.iter().map(|run| run.placements.len()).sum();
    if placements >= MANY && Verifier::new(state, &plan, in_flight, &kept).takes_all(placements) {
        plan.placements.retain(|run| !run.placements.is_empty());
        return Verified { plan, rejected: BTreeMap::new(), repaired: 0 };
    }
    loop {
        let round = Round::new(state, &plan, in_flight, &kept);
        let accepts_none = round.rulings.iter().all(|ruling| matches!(ruling, Ruling::Rejected));
        if round.going_on.is_subset(&kept) || accepts_none || round.empties(&plan) {
            return round.trim(plan);
        }
        kept.extend(round.going_on);
    }
}

/// The decision on one placement.
enum Ruling {
    Accepted,
    /// It goes to a runner-up, and gets this there.
    Repaired(NodeId, Assigned),
    Rejected,
}

/// One look at a plan. The plan is not copied: most are committed as they are.
struct Round {
    /// In the order of the placements.
    rulings: Vec<Ruling>,
    /// The placements that were rejected.
    dropped: BTreeSet<AllocId>,
    /// Allocations whose replacement or preemptor was rejected, and that neither are over nor move for another reason.
    going_on: BTreeSet<AllocId>,
}

impl Round {
    /// One in which the allocations in `kept` go on.
    fn new(state: &State, plan: &Plan, in_flight: &[Plan], kept: &BTreeSet<AllocId>) -> Self {
        let mut verifier = Verifier::new(state, plan, in_flight, kept);
        let (mut rulings, mut dropped, mut orphaned) = (Vec::new(), BTreeSet::new(), BTreeSet::new());
        for run in &plan.placements {
            let job = state.job_version(&plan.job, run.job_version);
            let asked = job.and_then(|job| Some((job, job.group(&run.group)?)));
            for (at, placement) in run.placements.iter().enumerate() {
                if at.is_multiple_of(AHEAD) {
                    prefetch(state, run.placements[at..].iter());
                }
                let ruling =
                    asked.map_or(Ruling::Rejected, |(job, group)| verifier.rule(job, group, placement));
                if matches!(ruling, Ruling::Rejected) {
                    dropped.insert(placement.id);
                    orphaned.extend(placement.rare.as_ref().map(|rare| rare.previous));
                }
                rulings.push(ruling);
            }
        }
        let replaced = plan.stops.iter().filter(|stop| is_for_replacement(stop)).map(|stop| stop.id);
        let replaced = replaced.filter(|id| orphaned.contains(id) && state.alloc(*id).is_some());
        // Other placements may have counted on the rest of a victim's room.
        let spared = plan.preemptions.iter().filter(|victim| dropped.contains(&victim.by));
        let going_on = replaced.chain(spared.map(|victim| victim.id)).collect();
        Self { rulings, dropped, going_on }
    }

    fn empties(&self, plan: &Plan) -> bool {
        plan.all_at_once && !self.dropped.is_empty()
    }

    /// Applies the rulings and returns the rest of the plan.
    fn trim(self, mut plan: Plan) -> Verified {
        let empties = self.empties(&plan);
        let (mut rejected, mut repaired) = (BTreeMap::new(), 0);
        let mut rulings = self.rulings.into_iter();
        for run in &mut plan.placements {
            run.placements.retain_mut(|placement| match rulings.next() {
                Some(Ruling::Accepted) => true,
                Some(Ruling::Repaired(node, assigned)) => {
                    repaired += u32::from(placement.node != node);
                    (placement.node, placement.assigned) = (node, assigned);
                    placement.scores.clear();
                    true
                }
                Some(Ruling::Rejected) | None => {
                    *rejected.entry(placement.node).or_default() += 1;
                    false
                }
            });
        }
        if empties {
            plan.placements.clear();
            plan.preemptions.clear();
            plan.updates.clear();
            plan.stops.clear();
            plan.deployment = None;
            plan.deployment_updates.clear();
        }
        plan.placements.retain(|run| !run.placements.is_empty());
        plan.preemptions.retain(|preemption| !self.dropped.contains(&preemption.by));
        plan.stops.retain(|stop| !(is_for_replacement(stop) && self.going_on.contains(&stop.id)));
        Verified { plan, rejected, repaired }
    }
}

/// Whether an allocation is stopped only because another takes its place.
const fn is_for_replacement(stop: &AllocStop) -> bool {
    matches!(stop.reason, StopReason::Updating | StopReason::None)
}

/// The nodes of a plan as they will be.
struct Verifier<'a> {
    state: &'a State,
    plan: &'a Plan,
    /// The nodes that the plan uses; collected for the first repair.
    planned: Option<BTreeSet<NodeId>>,
    /// Allocations that hold room and give it up, by node.
    leaving: BTreeMap<NodeId, Vec<&'a Alloc>>,
    /// Placements of earlier plans, by node.
    incoming: BTreeMap<NodeId, Vec<Incoming<'a>>>,
    used: BTreeMap<NodeId, Box<LazyUse<'a>>>,
    /// Whether the plan has allocations that want a host volume for themselves.
    own_volumes: bool,
    quota: QuotaLedger<'a>,
    holds: BindingHolds,
    /// The claims on the volumes of storage plugins, including those of earlier plans.
    csi: CsiTable,
    /// Collected for the first static port on a shared host.
    shared_ports: Option<SharedPorts>,
}

impl<'a> Verifier<'a> {
    fn new(state: &'a State, plan: &'a Plan, in_flight: &'a [Plan], kept: &BTreeSet<AllocId>) -> Self {
        let stops = plan.stops.iter().filter(|stop| !stop.reschedule_failed).map(|stop| stop.id);
        let mine = stops.chain(plan.preemptions.iter().map(|preemption| preemption.id));
        // Allocations that other plans stop keep their resources until the client reports them as ended, or its node is lost.
        let gone = in_flight.iter().flat_map(|plan| &plan.stops);
        let gone = gone.filter(|stop| stop.client.is_some_and(model::ClientStatus::is_terminal));
        let leaving = mine.chain(gone.map(|stop| stop.id)).filter(|id| !kept.contains(id));
        let each: BTreeSet<AllocId> = leaving.collect();
        let quota = quota_for(state, plan, in_flight, &each);
        let mut leaving: BTreeMap<NodeId, Vec<&Alloc>> = BTreeMap::new();
        for alloc in
            each.into_iter().filter_map(|id| state.alloc(id)).filter(|alloc| !alloc.client_terminal())
        {
            leaving.entry(alloc.node).or_default().push(alloc);
        }
        let incoming = incoming(state, in_flight);
        let mut groups = plan.placements.iter().filter_map(|run| {
            state.job_version(&plan.job, run.job_version).and_then(|job| job.group(&run.group))
        });
        let own_volumes = groups.any(asks_own_volume);
        let mut csi = state.csi().clone();
        for (node, placed) in &incoming {
            for Incoming { job, group, placement, .. } in placed {
                csi.take(placement.id, *node, job, group, placement.index);
            }
        }
        let mut verifier = Self {
            state,
            plan,
            planned: None,
            leaving,
            incoming,
            used: BTreeMap::new(),
            own_volumes,
            quota,
            holds: BindingHolds::of_plan(state, plan),
            csi,
            shared_ports: None,
        };
        verifier.let_returns_pass();
        verifier
    }

    /// Whether all `count` placements are certain to be accepted where they are. What fits on a node together fits in any
    /// order, so each node is looked at once, in the order of the tables, and nothing is kept of it.
    ///
    /// It may say yes only where [`Self::rule`] would accept each, which a test tries on seeded plans.
    fn takes_all(mut self, count: usize) -> bool {
        let (state, plan) = (self.state, self.plan);
        let mut placed = Vec::with_capacity(count);
        for run in &plan.placements {
            let Some(job) = state.job_version(&plan.job, run.job_version) else { return false };
            let Some(group) = job.group(&run.group) else { return false };
            // Who may mount such a volume depends on the placements on other nodes.
            if group.csi_volumes().next().is_some() {
                return false;
            }
            let ask = GroupAsk::of(group);
            for placement in &run.placements {
                if self.quota.exceeded(group, heir_of(group, placement)).is_some() {
                    return false;
                }
                self.quota.take(group, heir_of(group, placement));
                placed.push(Incoming { job, group, ask, placement });
            }
        }
        placed.sort_by_cached_key(|one| one.placement.node);
        let by_node: Vec<&[Incoming<'_>]> =
            placed.chunk_by(|one, next| one.placement.node == next.placement.node).collect();
        by_node.chunks(AHEAD).all(|next| {
            prefetch(state, next.iter().map(|on_node| on_node[0].placement));
            next.iter().all(|on_node| self.has_room_for_all(on_node[0].placement.node, on_node))
        })
    }

    /// Whether a node has room for all of these, which mount no volume of a plugin; it is forgotten afterwards.
    fn has_room_for_all(&mut self, id: NodeId, placed: &[Incoming<'_>]) -> bool {
        let fits = self.has_room(id, placed.iter().map(Incoming::claim), &Mounts::default());
        self.used.remove(&id);
        fits
    }

    /// Takes a placement if the quota of its namespace allows it and a node has room.
    ///
    /// Large plans get here only if [`Self::takes_all`] says no. A new check of a node belongs in [`Self::has_room`], which
    /// both ask; any other also needs a line in `takes_all`, and a case in `seeded` of the tests.
    fn rule(&mut self, job: &Job, task_group: &TaskGroup, placement: &Placement) -> Ruling {
        if self.quota.exceeded(task_group, heir_of(task_group, placement)).is_some() {
            return Ruling::Rejected;
        }
        let ruling = self.find_room(job, task_group, placement);
        let node = match ruling {
            Ruling::Accepted => placement.node,
            Ruling::Repaired(node, _) => node,
            Ruling::Rejected => return ruling,
        };
        self.quota.take(task_group, heir_of(task_group, placement));
        self.csi.take(placement.id, node, job, task_group, placement.index);
        ruling
    }

    /// Takes a placement where it was placed, or on its first runner-up that has room.
    fn find_room(&mut self, job: &Job, task_group: &TaskGroup, placement: &Placement) -> Ruling {
        let ask = GroupAsk::of(task_group);
        // A job has one plan at a time, which has heeded its own allocations.
        let mounts = Mounts::of(&self.csi, job, task_group, placement.index, &|_| false);
        let (id, index, assigned) = (placement.id, placement.index, &placement.assigned);
        let claim = Claim { id, ask, group: Some(task_group), assigned, index };
        if self.has_room(placement.node, once(claim), &mounts) {
            return Ruling::Accepted;
        }
        let evicts = placement.rare.as_ref().is_some_and(|rare| !rare.preempted.is_empty());
        // A runner-up's sticky volume may have gone to a later placement of the plan, and users of one CSI volume must not part.
        let is_tied = task_group.sticky_volumes().next().is_some() || mounts.is_exclusive();
        if evicts || job.kind().is_system() || is_tied {
            return Ruling::Rejected;
        }
        let filter = GroupFilter::new(job, task_group).holding(self.state, job, task_group);
        let state = self.state;
        // If another plan took the card, the same node may have a second one.
        let mut tasks = assigned.exclusive.iter().flat_map(|exclusive| &exclusive.tasks);
        let same_node = tasks.any(|task| !task.devices.is_empty()).then_some(placement.node);
        for runner_up in same_node.into_iter().chain(placement.runners_up.iter().copied()) {
            let Some(node) = state.node(runner_up) else { continue };
            if !node.is_ready()
                || !in_scope(job, node)
                || filter.reason_alone(node, placement.index).is_some()
            {
                continue;
            }
            if self.holds.passes_data_on(runner_up) || !self.may_move(job, task_group, placement.node, node) {
                continue;
            }
            let picked = if asks_exclusive(task_group) {
                let Ok(picked) = self.node_use(runner_up).pick(state, node, task_group, placement.id) else {
                    continue;
                };
                picked.assigned
            } else {
                Assigned::default()
            };
            let assigned = Assigned { memory_max: placement.assigned.memory_max, ..picked };
            if self.has_room(runner_up, once(Claim { assigned: &assigned, ..claim }), &mounts) {
                self.planned().insert(runner_up);
                return Ruling::Repaired(runner_up, assigned);
            }
        }
        Ruling::Rejected
    }

    /// Whether distinct rules still hold if a placement moves. Runners-up were chosen before the later placements of
    /// the plan, and before any repair.
    fn may_move(&mut self, job: &Job, group: &TaskGroup, from: NodeId, to: &Node) -> bool {
        let state = self.state;
        let keeps_value = |rule: &DistinctProperty| {
            state.node(from).is_some_and(|from| rule.target.resolve(from) == rule.target.resolve(to))
        };
        if !DistinctProperty::of(job, group).iter().all(keeps_value) {
            return false;
        }
        if DistinctHosts::of(job, group) == DistinctHosts::Off {
            return true;
        }
        let mut there = state.allocs_on_node(to.id).filter(|alloc| !alloc.client_terminal());
        !there.any(|alloc| alloc.job_key() == self.plan.job) && !self.planned().contains(&to.id)
    }

    /// Returns the nodes that the plan places on, and those that repairs have added.
    fn planned(&mut self) -> &mut BTreeSet<NodeId> {
        let plan = self.plan;
        let placements = plan.placements.iter().flat_map(|run| &run.placements);
        self.planned.get_or_insert_with(|| placements.map(|placement| placement.node).collect())
    }

    /// Takes what allocations hold, if the node has all of it and can mount their volumes.
    fn has_room<'c>(
        &mut self,
        id: NodeId,
        claims: impl Iterator<Item = Claim<'c>> + Clone,
        mounts: &Mounts,
    ) -> bool {
        let state = self.state;
        let Some(node) = state.node(id) else { return false };
        if !node.is_ready() || mounts.reason(&self.csi, node).is_some() {
            return false;
        }

        // The nodes of a host have disjoint ranges of dynamic ports.
        let has_static_port = |claim: Claim<'_>| claim.assigned.ports.iter().any(|port| port.reserved);
        let shares_ports = claims.clone().any(has_static_port) && node.is_on_shared_host();
        if shares_ports && claims.clone().any(|claim| self.shared_ports().collides(id, &claim)) {
            return false;
        }

        let used = self.node_use(id);
        for claim in claims.clone() {
            used.known.add(&claim);
        }
        if used.fits(state, node) {
            if shares_ports {
                claims.for_each(|claim| self.shared_ports().add(id, &claim));
            }
            return true;
        }
        for claim in claims {
            used.known.remove(&claim);
        }
        false
    }

    /// Returns the ports that will be in use on the shared host.
    fn shared_ports(&mut self) -> &mut SharedPorts {
        self.shared_ports.get_or_insert_with(|| {
            let mut ports = SharedPorts::new(self.state, &SharedPorts::find_nodes(self.state));
            self.leaving.values().flatten().for_each(|alloc| ports.remove(alloc.id));
            for incoming in self.incoming.values().flatten() {
                ports.add(incoming.placement.node, &incoming.claim());
            }
            ports
        })
    }

    /// Returns the future usage of a node: the allocations that stay, and those that earlier plans add.
    fn node_use(&mut self, id: NodeId) -> &mut LazyUse<'a> {
        let (state, leaving, incoming) = (self.state, &self.leaving, &self.incoming);
        let (own_volumes, holds) = (self.own_volumes, &self.holds);
        self.used.entry(id).or_insert_with(|| {
            let mut used = Box::new(LazyUse::of(state, id, own_volumes));
            leaving
                .get(&id)
                .into_iter()
                .flatten()
                .for_each(|alloc| used.all(state).remove(&Claim::of(alloc)));
            for one in incoming.get(&id).into_iter().flatten() {
                used.known.add(&one.claim());
            }
            for (room, binding) in holds.on(id) {
                let room = if has_hardware(room) { &beside(room, used.all(state)) } else { room };
                KeptFree::of(state, room, binding).iter().for_each(|kept| used.known.add(&kept.claim()));
            }
            used
        })
    }
}

/// A placement with what its group asks for.
struct Incoming<'a> {
    job: &'a Job,
    group: &'a TaskGroup,
    ask: GroupAsk,
    placement: &'a Placement,
}

impl<'a> Incoming<'a> {
    const fn claim(&self) -> Claim<'a> {
        let placement = self.placement;
        let (id, assigned, index) = (placement.id, &placement.assigned, placement.index);
        Claim { id, ask: self.ask, group: Some(self.group), assigned, index }
    }
}

/// Collects the placements of earlier plans that the state does not hold yet, by node.
fn incoming<'a>(state: &'a State, plans: &'a [Plan]) -> BTreeMap<NodeId, Vec<Incoming<'a>>> {
    let mut incoming: BTreeMap<NodeId, Vec<Incoming<'a>>> = BTreeMap::new();
    for (plan, run) in plans.iter().flat_map(|plan| plan.placements.iter().map(move |run| (plan, run))) {
        let Some(job) = state.job_version(&plan.job, run.job_version) else { continue };
        let Some(group) = job.group(&run.group) else { continue };
        let ask = GroupAsk::of(group);
        for placement in run.placements.iter().filter(|placement| state.alloc(placement.id).is_none()) {
            incoming.entry(placement.node).or_default().push(Incoming { job, group, ask, placement });
        }
    }
    incoming
}

#[cfg(test)]
mod tests;
