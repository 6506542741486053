//! Placement of an instance on the node that has its data, and the wait for room there.

use std::sync::Arc;

use model::{
    Alloc, AllocId, AllocMetric, Assigned, DesiredStatus, GroupAsk, HeldRoom, Job, Name, Node, NodeId,
    TaskGroup,
};
use state::State;
use state::tables::is_interrupted;

use super::change::{Change, ChangeKind};
use super::noted_room::prefer_hardware;
use super::owed_room::Debt;
use super::placer::{Placed, Placer};
use super::request::Request;
use super::tally::Verdict;
use crate::assign::{Picked, has_room, pick};
use crate::growth::is_replaced;
use crate::kept_free::{KeptFree, held_hardware};
use crate::usage::stand_ins::NOTED;
use crate::usage::{Claim, NodeUse};

impl Placer<'_> {
    /// Places an allocation on its preferred node if that has room, and nowhere else.
    pub(crate) fn place_at_home(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &mut Request,
    ) -> Option<Placed> {
        let row = self.cluster.row(request.preferred?)?;
        let instance = Instance::of(job, group, request.index);
        if self.node_to_leave(instance.group, instance.index) == request.preferred {
            return None;
        }
        let is_exempt = self.holds.exempt(&instance.group.name, request.index);
        let (takes_over, is_canary) = (request.takes_over(instance.group), request.is_canary);
        let mut place = |placer: &mut Self, passes_guards: bool| {
            let is_passed = |kept: &KeptFree| if kept.guards_data() { passes_guards } else { is_exempt };
            placer.passing_holds(is_passed, |placer| {
                let is_open = placer.pass(job, group, instance.index).0.verdict(row) == Verdict::Open;
                if is_open { placer.try_place(job, group, request) } else { None }
            })
        };
        // Beside the holds first, or it might get the cards and cores of a neighbour. But two that wait for one node must not keep
        // each other out. A canary is one more.
        let attempt = |placer: &mut Self| {
            place(placer, false).or_else(|| {
                let may_pass =
                    placer.holds.guard(row) && !is_canary && placer.debt_in_way(instance, row).is_none();
                if may_pass { place(placer, true) } else { None }
            })
        };
        self.in_own_room(takes_over, attempt, Option::is_some)
    }

    /// Returns the failure of an instance that has to wait for the node with its data, which is full but about to have room.
    pub(crate) fn wait_for_home(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &Request,
    ) -> Option<Box<AllocMetric>> {
        let row = self.awaits_home(job, group, request)?;
        Some(self.failure_on(job, group, request.index, row))
    }

    /// Like [`Self::wait_for_home`], but returns only that node's row.
    pub(crate) fn awaits_home(&mut self, job: &Arc<Job>, group: usize, request: &Request) -> Option<usize> {
        let row = self.home_being_cleared(job, group, request)?;
        let (pass, cluster) = self.pass(job, group, request.index);
        let is_full = match pass.verdict(row) {
            Verdict::Open => false,
            Verdict::Exhausted(_) => true,
            // Like room, a volume is free again when its user ends.
            Verdict::Filtered(_) => pass.awaits_volume(cluster, row),
        };
        is_full.then_some(row)
    }

    /// Returns the failure of an instance whose node is full, but has room for it without the earlier versions of its job.
    pub(crate) fn wait_for_outdated(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &Request,
    ) -> Option<Box<AllocMetric>> {
        let instance = Instance::of(job, group, request.index);
        let row = self.home(instance.group, request)?;
        let waits = self.is_full(job, group, request.index, row)
            && instance.will_fit(self.snapshot(), self.cluster.node(row), &[]);
        waits.then(|| self.failure_on(job, group, request.index, row))
    }

    /// Whether only a lack of room keeps an instance off a row.
    pub(super) fn is_full(&mut self, job: &Arc<Job>, group: usize, index: u32, row: usize) -> bool {
        matches!(self.pass(job, group, index).0.verdict(row), Verdict::Exhausted(_))
    }

    /// Whether an instance fits on some node as it is.
    pub(crate) fn has_free_room(&mut self, job: &Arc<Job>, group: usize, index: u32) -> bool {
        let (pass, cluster) = self.pass(job, group, index);
        (0..cluster.len()).any(|row| pass.verdict(row) == Verdict::Open)
    }

    /// Keeps the plan's other placements out of the room that an instance needs at its data, and notes that room for a hold.
    pub(crate) fn keep_home(&mut self, job: &Job, group: usize, request: &Request) {
        let instance = Instance::of(job, group, request.index);
        if let Some(row) = self.home(instance.group, request) {
            self.keep_room(row, instance, &[]);
        }
    }

    /// The same on any row, where the `ending` allocations count as stopping.
    pub(super) fn keep_room(&mut self, row: usize, instance: Instance<'_>, ending: &[AllocId]) {
        let node = Arc::clone(self.cluster.node(row));
        let Some(assigned) = self.note_room(&node, instance, ending) else { return };
        let Instance { group, index, .. } = instance;
        self.cluster.add(
            row,
            &Claim { id: AllocId::NONE, ask: GroupAsk::of(group), group: None, assigned: &assigned, index },
        );
        let name = Name::from(group.name.as_str());
        self.log.push(Change {
            node: node.id,
            row: Some(row),
            group: name,
            kind: ChangeKind::Added,
            live: true,
        });
    }

    /// Notes for a hold the room that an instance needs on a node, and returns what it would get there.
    pub(super) fn note_room(
        &mut self,
        node: &Node,
        instance: Instance<'_>,
        ending: &[AllocId],
    ) -> Option<Assigned> {
        let state = self.snapshot();
        let used = instance.lasting_use(state, node.id, ending);
        let mut beside_noted = used.clone();
        if let Some(assigned) = &self.noted.rooms.get(&node.id).map(held_hardware) {
            beside_noted.add(&Claim { id: NOTED, ask: GroupAsk::default(), group: None, assigned, index: 0 });
        }
        let pick = |used: &NodeUse| pick(node, used, instance.group, AllocId::NONE).ok();
        let Picked { mut assigned, .. } = pick(&beside_noted).or_else(|| pick(&used))?;
        let own = state.allocs_on_node(node.id).filter(|alloc| instance.has(alloc));
        if let Some(last) =
            own.max_by_key(|alloc| (!alloc.is_terminal(), !alloc.is_canary(), alloc.create_index))
        {
            prefer_hardware(&mut assigned, &last.assigned, &beside_noted);
        }

        let counts =
            |alloc: &Alloc| !alloc.client_terminal() || (instance.has(alloc) && is_interrupted(alloc));
        let leaving = state.allocs_on_node(node.id).filter(|alloc| counts(alloc));
        let leaving =
            leaving.filter(|alloc| is_stopping(alloc) || ending.contains(&alloc.id) || instance.has(alloc));
        self.noted.instances.insert((node.id, Name::from(instance.group.name.as_str()), instance.index));
        let room = self.noted.on(node.id);
        room.add(instance.group, &assigned);
        room.awaited.extend(leaving.map(|alloc| alloc.id));
        room.awaited.sort_unstable();
        room.awaited.dedup();
        Some(assigned)
    }

    /// Returns the room that was noted for a hold, in the order of the nodes.
    pub(crate) fn awaited_homes(&self) -> Vec<HeldRoom> {
        self.noted.rooms.values().cloned().collect()
    }

    /// Returns the row of data that cannot move, if allocations there are stopping and the instance fits beside those that stay.
    /// A plan in flight counts as such a change, since it may stop as much as it places, and so does a revert that may not come.
    pub(crate) fn home_being_cleared(&self, job: &Job, group: usize, request: &Request) -> Option<usize> {
        let instance = Instance::of(job, group, request.index);
        let row = self.home(instance.group, request)?;
        let mut there = self.snapshot().allocs_on_node(self.cluster.id(row));
        let changes = self.reserved.contains(&row)
            || there.any(|alloc| !alloc.client_terminal() && is_stopping(alloc))
            || self.debt_in_way(instance, row) == Some(Debt::Revert);
        (changes && instance.will_fit(self.snapshot(), self.cluster.node(row), &[])).then_some(row)
    }

    pub(super) fn home(&self, group: &TaskGroup, request: &Request) -> Option<usize> {
        let stays = group.has_local_data() && self.node_to_leave(group, request.index) != request.preferred;
        self.cluster.row(request.preferred.filter(|_| stays)?)
    }
}

/// One instance of a group, in one version of its job.
#[derive(Clone, Copy)]
pub(super) struct Instance<'j> {
    pub(super) job: &'j Job,
    pub(super) group: &'j TaskGroup,
    pub(super) index: u32,
}

impl<'j> Instance<'j> {
    pub(super) fn of(job: &'j Job, group: usize, index: u32) -> Self {
        Self { job, group: &job.task_groups[group], index }
    }

    /// Whether an allocation is one of its own, in any version.
    pub(super) fn has(self, alloc: &Alloc) -> bool {
        alloc.index == self.index && *alloc.group == *self.group.name && alloc.job.is_version_of(self.job)
    }

    /// Whether it fits beside the [lasting use](Self::lasting_use) of a node.
    pub(super) fn will_fit(self, state: &State, node: &Node, ending: &[AllocId]) -> bool {
        has_room(node, &mut self.lasting_use(state, node.id, ending), self.group, self.index)
    }

    /// Returns the use of a node without it, what its version of the job replaces, and all that is stopping or `ending`.
    pub(super) fn lasting_use(self, state: &State, node: NodeId, ending: &[AllocId]) -> NodeUse {
        let leaves = |alloc: &Alloc| {
            is_stopping(alloc)
                || ending.contains(&alloc.id)
                || is_replaced(self.job, alloc)
                || self.has(alloc)
        };
        let mut used = NodeUse::default();
        for alloc in state.allocs_on_node(node).filter(|alloc| !alloc.client_terminal() && !leaves(alloc)) {
            used.add(&Claim::of(alloc));
        }
        used
    }
}

fn is_stopping(alloc: &Alloc) -> bool {
    alloc.desired != DesiredStatus::Run
}
