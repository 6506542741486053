//! Placement of an instance on the node that has its data.

use std::sync::Arc;

use model::{Alloc, AllocMetric, DesiredStatus, Job};

use super::placer::{Placed, Placer};
use super::request::Request;
use super::tally::Verdict;
use crate::assign::has_room;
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
        let passes_holds = self.holds.exempt(&job.task_groups[group].name, request.index);
        let mut place = |placer: &mut Self| {
            let is_open = placer.pass(job, group, request.index).0.verdict(row) == Verdict::Open;
            if is_open { placer.try_place(job, group, request) } else { None }
        };
        if passes_holds { self.without_holds(place) } else { place(self) }
    }

    /// Returns the failure of an instance that has to wait for the node with its disk, which is full but about to have room.
    pub(crate) fn wait_for_home(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &Request,
    ) -> Option<Box<AllocMetric>> {
        let row = self.home_being_cleared(job, group, request)?;
        let is_full = matches!(self.pass(job, group, request.index).0.verdict(row), Verdict::Exhausted(_));
        is_full.then(|| self.failure_on(job, group, request.index, row))
    }

    /// Returns the row of a disk that cannot move, if allocations there are stopping and the instance fits beside the others.
    /// A plan in flight counts as such a change, since it may stop as much as it places.
    pub(crate) fn home_being_cleared(&self, job: &Job, group: usize, request: &Request) -> Option<usize> {
        let group = &job.task_groups[group];
        let home = request.preferred.filter(|_| group.sticky_disk().is_some_and(|disk| !disk.migrate))?;
        let row = self.cluster.row(home)?;
        let live = || self.snapshot().allocs_on_node(home).filter(|alloc| !alloc.client_terminal());
        let is_stopping = |alloc: &Alloc| alloc.desired != DesiredStatus::Run;
        if !self.reserved.contains(&row) && !live().any(|alloc| is_stopping(alloc)) {
            return None;
        }

        let is_predecessor = |alloc: &Alloc| {
            alloc.index == request.index && *alloc.group == *group.name && alloc.job_key() == job.key()
        };
        let mut used = NodeUse::default();
        for alloc in live().filter(|alloc| !is_stopping(alloc) && !is_predecessor(alloc)) {
            used.add(&Claim::of(alloc));
        }
        has_room(self.cluster.node(row), &mut used, group).then_some(row)
    }
}
