//! Placement of an instance on the node that has its data, and the wait for room there.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{
    Alloc, AllocId, AllocMetric, Assigned, DesiredStatus, GroupAsk, HeldRoom, Job, Name, NodeId, TaskGroup,
};

use super::change::{Change, ChangeKind};
use super::placer::{Placed, Placer};
use super::request::Request;
use super::tally::Verdict;
use crate::assign::{Picked, has_room, pick};
use crate::feasible::GroupFilter;
use crate::usage::{Claim, NodeUse};

/// The holder of the room that instances will grow into. No allocation and no hold has this id.
const GROWTH: AllocId = AllocId(u128::MAX - 2);

impl Placer<'_> {
    /// Places an allocation on its preferred node if that has room, and nowhere else.
    pub(crate) fn place_at_home(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &mut Request,
    ) -> Option<Placed> {
        let row = self.cluster.row(request.preferred?)?;
        let is_exempt = self.holds.exempt(&job.task_groups[group].name, request.index);
        let place = |placer: &mut Self| {
            let is_open = placer.pass(job, group, request.index).0.verdict(row) == Verdict::Open;
            if is_open { placer.try_place(job, group, request) } else { None }
        };
        // Two that wait for one node must not keep each other out.
        self.passing_holds(|kept| is_exempt || kept.guards_data, place)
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
        let task_group = &job.task_groups[group];
        let row = self.home(task_group, request)?;
        let is_full = matches!(self.pass(job, group, request.index).0.verdict(row), Verdict::Exhausted(_));
        if !is_full
            || !has_room(
                self.cluster.node(row),
                &mut self.lasting_use(row, job, task_group, request.index),
                task_group,
            )
        {
            return None;
        }
        Some(self.failure_on(job, group, request.index, row))
    }

    /// Notes for a hold the room that the successor of `alloc` needs on its node, if that has it without the job's earlier versions.
    pub(crate) fn note_growth(&mut self, job: &Job, alloc: &Alloc) {
        let Some((group, row)) = job.group(&alloc.group).zip(self.cluster.row(alloc.node)) else { return };
        let node = self.cluster.node(row);
        if GroupFilter::new(job, group).reason_alone(node, alloc.index).is_some()
            || !has_room(node, &mut self.lasting_use(row, job, group, alloc.index), group)
        {
            return;
        }

        if self.awaited_homes.get(&alloc.node).is_none_or(|room| !room.awaited.contains(&alloc.id)) {
            self.note_home(row, job, group, alloc.index);
        }
        self.await_outdated(job, alloc.node);
    }

    /// Has the hold on a node count on what the update of the job's groups without sticky disks returns there, so that other jobs may
    /// use as much of what is free. Their replacements may stay on the node, unless they run as canaries already.
    fn await_outdated(&mut self, job: &Job, node: NodeId) {
        let (snapshot, key) = (self.snapshot(), job.key());
        let Some(room) = self.awaited_homes.get_mut(&node) else { return };
        let outdated = snapshot.allocs_on_node(node).filter(|alloc| {
            !alloc.is_terminal() && alloc.job.version < job.version && alloc.job_key() == key
        });
        for alloc in outdated {
            let Some((old, new)) = alloc.task_group().zip(job.group(&alloc.group)) else { continue };
            let Err(at) = room.awaited.binary_search(&alloc.id) else { continue };
            if new.has_fixed_disk() {
                continue;
            }
            room.awaited.insert(at, alloc.id);

            let is_own_canary = |other: &Arc<Alloc>| {
                other.is_canary()
                    && other.job.version == job.version
                    && !other.is_terminal()
                    && (&other.group, other.index) == (&alloc.group, alloc.index)
            };
            let has_canaries = new.update.as_ref().is_some_and(|update| update.canary > 0);
            if !(has_canaries && snapshot.allocs_of_job(&key).any(is_own_canary)) {
                let (old, new) = (GroupAsk::of(old), GroupAsk::of(new));
                room.cpu_mhz += old.cpu_mhz.min(new.cpu_mhz);
                room.memory_mb += old.memory_mb.min(new.memory_mb);
                room.disk_mb += old.disk_mb.min(new.disk_mb);
                room.mbits += old.mbits.min(new.mbits);
            }
        }
    }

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

        let assigned = Assigned::default();
        let claim = |ask: GroupAsk| Claim { id: GROWTH, ask, group: None, assigned: &assigned, index: 0 };
        let rows: Vec<_> =
            growth.iter().filter_map(|(node, ask)| Some((self.cluster.row(*node)?, claim(*ask)))).collect();
        for (row, claim) in &rows {
            self.cluster.add(*row, claim);
            self.refresh(*row);
        }
        let preempts = std::mem::replace(&mut self.preempts, false);
        let placed = self.try_place(job, group, request);
        self.preempts = preempts;
        for (row, claim) in &rows {
            self.cluster.remove(*row, claim);
            self.refresh(*row);
        }
        placed
    }

    /// Whether an instance fits on some node as it is.
    pub(crate) fn has_free_room(&mut self, job: &Arc<Job>, group: usize, index: u32) -> bool {
        let (pass, cluster) = self.pass(job, group, index);
        (0..cluster.len()).any(|row| pass.verdict(row) == Verdict::Open)
    }

    /// Keeps the plan's other placements out of the room that an instance needs at its data, and notes that room for a hold.
    pub(crate) fn keep_home(&mut self, job: &Job, group: usize, request: &Request) {
        let (group, index) = (&job.task_groups[group], request.index);
        let Some(row) = self.home(group, request) else { return };
        let Some(assigned) = self.note_home(row, job, group, index) else { return };
        self.cluster.add(
            row,
            &Claim { id: AllocId::NONE, ask: GroupAsk::of(group), group: None, assigned: &assigned, index },
        );
        let node = self.cluster.id(row);
        let name = Name::from(group.name.as_str());
        self.log.push(Change { node, row: Some(row), group: name, kind: ChangeKind::Added, live: true });
    }

    /// Notes for a hold the room that an instance needs on a row, and returns what it would get there.
    fn note_home(&mut self, row: usize, job: &Job, group: &TaskGroup, index: u32) -> Option<Assigned> {
        let (node, used) = (self.cluster.id(row), self.lasting_use(row, job, group, index));
        let Picked { assigned, .. } = pick(self.cluster.node(row), &used, group, AllocId::NONE).ok()?;

        let leaving = self.snapshot().allocs_on_node(node).filter(|alloc| !alloc.client_terminal());
        let leaving =
            leaving.filter(|alloc| is_stopping(alloc) || is_instance(alloc, job, &group.name, index));
        let room = self.awaited_homes.entry(node).or_insert_with(|| HeldRoom::empty(node));
        room.add(group, &assigned);
        room.awaited.extend(leaving.map(|alloc| alloc.id));
        room.awaited.sort_unstable();
        room.awaited.dedup();
        Some(assigned)
    }

    /// Returns the room that was noted for a hold, in the order of the nodes.
    pub(crate) fn awaited_homes(&self) -> Vec<HeldRoom> {
        self.awaited_homes.values().cloned().collect()
    }

    /// Returns the row of data that cannot move, if allocations there are stopping and the instance fits beside those that stay.
    /// A plan in flight counts as such a change, since it may stop as much as it places.
    pub(crate) fn home_being_cleared(&self, job: &Job, group: usize, request: &Request) -> Option<usize> {
        let group = &job.task_groups[group];
        let row = self.home(group, request)?;
        let mut there = self.snapshot().allocs_on_node(self.cluster.id(row));
        let changes =
            self.reserved.contains(&row) || there.any(|alloc| !alloc.client_terminal() && is_stopping(alloc));
        let fits =
            || has_room(self.cluster.node(row), &mut self.lasting_use(row, job, group, request.index), group);
        (changes && fits()).then_some(row)
    }

    fn home(&self, group: &TaskGroup, request: &Request) -> Option<usize> {
        self.cluster.row(request.preferred.filter(|_| group.has_local_data())?)
    }

    /// Returns the use of a row without an instance, the earlier versions of its job, and all that is stopping.
    fn lasting_use(&self, row: usize, job: &Job, group: &TaskGroup, index: u32) -> NodeUse {
        let is_outdated = |alloc: &Alloc| alloc.job_key() == job.key() && alloc.job.version < job.version;
        let leaves = |alloc: &Alloc| {
            is_stopping(alloc) || is_outdated(alloc) || is_instance(alloc, job, &group.name, index)
        };
        let mut used = NodeUse::default();
        for alloc in self.snapshot().allocs_on_node(self.cluster.id(row)) {
            if !alloc.client_terminal() && !leaves(alloc) {
                used.add(&Claim::of(alloc));
            }
        }
        used
    }
}

fn is_stopping(alloc: &Alloc) -> bool {
    alloc.desired != DesiredStatus::Run
}

fn is_instance(alloc: &Alloc, job: &Job, group: &str, index: u32) -> bool {
    alloc.index == index && *alloc.group == *group && alloc.job_key() == job.key()
}
