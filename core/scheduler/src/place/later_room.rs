//! The room that instances will grow into beside their sticky disks: what a plan leaves free of it, and what is held against other jobs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, Assigned, ClientStatus, DesiredStatus, GroupAsk, HeldRoom, Job, JobKind, NodeId, Plan};
use state::State;
use state::reschedule::will_be_rescheduled;

use super::home::Instance;
use super::placer::{Placed, Placer};
use super::request::Request;
use crate::feasible::{GroupFilter, in_scope};
use crate::growth::{canaries, changes_ports, is_dropped, is_replaced_in_steps, needs_less};
use crate::joint_room::{amounts_of, include, set_amounts, total};
use crate::usage::stand_ins::GROWTH;
use crate::usage::{Amounts, Claim};
use crate::victims::may_evict;

impl Placer<'_> {
    /// Places an allocation that has no home in free room, and leaves `growth` to the instances that have their data on those nodes.
    pub(crate) fn place_beside_growth(
        &mut self,
        growth: &BTreeMap<NodeId, GroupAsk>,
        job: &Arc<Job>,
        group: usize,
        request: &mut Request,
    ) -> Option<Placed> {
        if growth.is_empty() || request.preferred.is_some() {
            return None;
        }

        self.beside_growth(growth, |placer| placer.try_place(job, group, request))
    }

    /// Does something without preemption, and without the room that `growth` needs.
    pub(crate) fn beside_growth<T>(
        &mut self,
        growth: &BTreeMap<NodeId, GroupAsk>,
        action: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let preempts = std::mem::replace(&mut self.preempts, false);
        let result = self.keeping_free(growth, action);
        self.preempts = preempts;
        result
    }

    /// Does something as if this much more was in use on some nodes.
    pub(super) fn keeping_free<T>(
        &mut self,
        room: &BTreeMap<NodeId, GroupAsk>,
        action: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let assigned = Assigned::default();
        let claim = |ask: GroupAsk| Claim { id: GROWTH, ask, group: None, assigned: &assigned, index: 0 };
        let rows: Vec<_> =
            room.iter().filter_map(|(node, ask)| Some((self.cluster.row(*node)?, claim(*ask)))).collect();
        for (row, claim) in &rows {
            self.cluster.add(*row, claim);
            self.refresh(*row);
        }
        let result = action(self);
        for (row, claim) in &rows {
            self.cluster.remove(*row, claim);
            self.refresh(*row);
        }
        result
    }

    /// Notes for a hold the room that the successors of `allocs` need on their nodes with the version `job`.
    pub(crate) fn note_growth(&mut self, job: &Job, allocs: &[Arc<Alloc>]) {
        self.note_successors(job, allocs, |_| false);
    }

    /// Has noted room count on the allocations that a plan places for its instances.
    pub(crate) fn await_placed(&mut self, plan: &Plan) {
        for run in plan.placements.iter().filter(|_| !self.noted.instances.is_empty()) {
            for placement in &run.placements {
                if self.noted.instances.contains(&(placement.node, run.group.clone(), placement.index))
                    && let Some(room) = self.noted.rooms.get_mut(&placement.node)
                    && let Err(at) = room.awaited.binary_search(&placement.id)
                {
                    room.awaited.insert(at, placement.id);
                }
            }
        }
    }

    fn note_successors(&mut self, job: &Job, allocs: &[Arc<Alloc>], may_leave: impl Fn(&Alloc) -> bool) {
        let noted = allocs.iter().filter(|alloc| self.note_successor(job, alloc, &may_leave));
        let nodes: BTreeSet<NodeId> = noted.map(|alloc| alloc.node).collect();
        if nodes.is_empty() {
            return;
        }

        let state = self.snapshot();
        let canaries = canaries(state, job);
        for room in self.noted.rooms.values_mut().filter(|room| nodes.contains(&room.node)) {
            await_outdated(state, job, &canaries, room);
        }
    }

    /// Like [`Self::note_growth`], for a version that would come instead of the one noted so far. The hold covers either.
    /// It outlasts work that has passed it, so that the room does not go to the next job when that ends.
    pub(crate) fn note_other_growth(&mut self, job: &Job, allocs: &[Arc<Alloc>]) {
        let state = self.snapshot();
        let noted = std::mem::take(&mut self.noted).rooms;
        self.note_successors(job, allocs, |other| {
            let kind = other.job.kind();
            kind == JobKind::System || may_evict(&state.config, kind, other.job.priority, job.priority)
        });
        for room in noted.into_values() {
            include(state, &mut self.noted.rooms, room);
        }
    }

    /// Notes the room of a successor if its node has that without the job's earlier versions, and if need be without those that
    /// `may_leave`. Returns whether it has. The node need not be ready: other jobs would be there first when it is again.
    fn note_successor(&mut self, job: &Job, alloc: &Alloc, may_leave: impl Fn(&Alloc) -> bool) -> bool {
        let state = self.snapshot();
        let Some((group, node)) = job.group(&alloc.group).zip(state.node(alloc.node)) else { return false };
        let instance = Instance { job, group, index: alloc.index };
        if !in_scope(job, node) || GroupFilter::new(job, group).reason_alone(node, alloc.index).is_some() {
            return false;
        }

        // As few as it takes, the likeliest to end first: nothing is kept free of what they are counted on for.
        let live = state.allocs_on_node(node.id).filter(|other| !other.is_terminal());
        let mut others: Vec<_> = live.filter(|other| may_leave(other)).collect();
        others.sort_by_key(|other| (other.job.kind().is_batch(), other.create_index));
        let mut leaving = Vec::new();
        while !instance.will_fit(state, node, &leaving) {
            let Some(other) = others.pop() else { return false };
            leaving.push(other.id);
        }

        if !self.noted.instances.contains(&(alloc.node, alloc.group.clone(), alloc.index)) {
            self.note_room(node, instance, &leaving);
        }
        true
    }
}

/// Has held room count on what the update of the job's groups without sticky disks returns there, so that other jobs may use as much
/// of what is free. Their replacements may stay on the node as far as it has room, unless they run as canaries already.
fn await_outdated(state: &State, job: &Job, canaries: &[&Arc<Alloc>], room: &mut HeldRoom) {
    let Some(node) = state.node(room.node) else { return };
    let mut replacements = Amounts::default();
    for alloc in state.allocs_on_node(room.node).filter(|alloc| !alloc.is_terminal()) {
        let Some(replacement) = replacement_of(state, job, canaries, alloc) else { continue };
        if let Err(at) = room.awaited.binary_search(&alloc.id) {
            room.awaited.insert(at, alloc.id);
            replacements = replacements.plus(replacement);
        }
    }

    let held = amounts_of(room);
    let live = state.allocs_on_node(room.node).filter(|alloc| !alloc.client_terminal());
    let staying = live.filter(|alloc| room.awaited.binary_search(&alloc.id).is_err());
    let taken = total(staying.chain(crashed_services(state, job, room.node)));
    let spare = Amounts::of_node(node).minus(taken).minus(held);
    set_amounts(room, held.plus(replacements.least(spare)));
}

/// Returns how much of an allocation's room its replacement may keep; nothing if the version `job` returns none of that room.
fn replacement_of(state: &State, job: &Job, canaries: &[&Arc<Alloc>], alloc: &Alloc) -> Option<Amounts> {
    if is_dropped(job, alloc) {
        return Some(Amounts::default());
    }
    let (old, new) = alloc
        .task_group()
        .zip(job.group(&alloc.group))
        .filter(|_| is_replaced_in_steps(state, job, alloc))?;
    if canaries.iter().any(|canary| (&canary.group, canary.index) == (&alloc.group, alloc.index)) {
        return Some(Amounts::default());
    }
    let [has, needs] = [old, new].map(GroupAsk::of).map(|ask| Amounts::asked(&ask, ask.cpu_mhz));
    (needs_less(new, old) || changes_ports(job, alloc)).then(|| has.least(needs))
}

/// Returns the failed allocations of other jobs' services on a node, whose replacements may need the same room.
fn crashed_services<'a>(
    state: &'a State,
    job: &Job,
    node: NodeId,
) -> impl Iterator<Item = &'a Arc<Alloc>> + use<'a> {
    let key = job.key();
    state.allocs_on_node(node).filter(move |alloc| {
        (alloc.client, alloc.desired) == (ClientStatus::Failed, DesiredStatus::Run)
            && alloc.next.is_none()
            && alloc.job.kind() == JobKind::Service
            && alloc.job_key() != key
            && will_be_rescheduled(alloc)
            && state.job(&alloc.job_key()).is_some_and(|current| !current.stop)
    })
}
