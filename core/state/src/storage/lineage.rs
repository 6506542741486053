//! Chains of allocations that replace each other.
//!
//! An allocation can be replaced before it has started. Its replacement must then wait for an earlier one, and finds the
//! ephemeral disk there. Limits: [`MAX_CHAIN`] such allocations in a row.

use std::iter::successors;
use std::sync::Arc;

use model::{Alloc, AllocId, AssignedPort, ClientStatus, Job, LifecycleHook, NodeId, TaskGroup, TaskState};

use super::VolumeOwners;
use crate::State;
use crate::availability::was_unknown;

/// The most replacements in a row that are followed.
pub const MAX_CHAIN: usize = 1_024;

impl State {
    /// Returns an allocation and those that it replaces, newest first, up to the first that has started.
    pub fn lineage(&self, newest: AllocId) -> impl Iterator<Item = &Arc<Alloc>> {
        let first = if newest.is_none() { None } else { self.alloc(newest) };
        successors(first, |alloc| if has_started(alloc) { None } else { self.alloc(alloc.previous) })
            .take(MAX_CHAIN)
    }

    /// Whether an allocation has replaced, directly or after others, one that may yet come back from a disconnected client.
    pub(super) fn stands_in_for_absent(&self, alloc: &Alloc) -> bool {
        alloc.task_group().is_some_and(|group| group.disconnect.is_some())
            && successors(self.alloc(alloc.previous), |earlier| self.alloc(earlier.previous))
                .take(MAX_CHAIN)
                .any(|earlier| !earlier.is_terminal() && was_unknown(earlier).is_some())
    }

    /// Returns the node that the next allocation of an instance takes if it can.
    #[must_use]
    pub fn preferred_node(
        &self,
        job: &Job,
        group: &TaskGroup,
        index: u32,
        previous: Option<&Alloc>,
    ) -> Option<NodeId> {
        let destination = previous.and_then(|previous| self.rebalance_destination(previous.id));
        destination.or_else(|| self.data_node(job, group, index, previous))
    }

    /// Returns the node with the data of an instance, whose next allocation replaces `previous`.
    #[must_use]
    pub fn data_node(
        &self,
        job: &Job,
        group: &TaskGroup,
        index: u32,
        previous: Option<&Alloc>,
    ) -> Option<NodeId> {
        let of_volume = |request| VolumeOwners::of(self, job, &group.name, request).home(index);
        let of_disk = || {
            let (disk, previous) = group.sticky_disk().zip(previous)?;
            // A disk that cannot move is where the group last ran.
            if disk.migrate {
                Some(previous.node)
            } else {
                self.lineage(previous.id).last().map(|alloc| alloc.node)
            }
        };
        let known = group.sticky_volumes().find_map(of_volume).or_else(of_disk);
        known.or_else(|| self.stranded_on(group, previous?))
    }

    /// Returns the node on which an instance that writes to a host volume has lost its address. That alone must not move it to
    /// another volume of the same name, whereas a failure does.
    #[must_use]
    pub fn stranded_on(&self, group: &TaskGroup, previous: &Alloc) -> Option<NodeId> {
        let last = self
            .lineage(previous.id)
            .last()
            .filter(|last| group.has_local_volume() && last.client != ClientStatus::Failed)?;
        let node = self.node(last.node)?;
        let is_gone = |port: &AssignedPort| {
            node.has_lost(&port.host_ip) || node.addresses_in(port.network()).all(|ip| *ip != port.host_ip)
        };
        last.assigned.ports.iter().any(is_gone).then_some(node.id)
    }

    /// Returns the allocations that replace `alloc`, oldest first, for as long as they have not started.
    pub fn unstarted_successors<'a>(
        &'a self,
        alloc: &Alloc,
    ) -> impl Iterator<Item = &'a Arc<Alloc>> + use<'a> {
        successors(self.alloc(alloc.next), |alloc| self.alloc(alloc.next))
            .take_while(|alloc| !has_started(alloc))
            .take(MAX_CHAIN)
    }
}

/// Whether a task has run or failed.
pub(super) fn has_started(alloc: &Alloc) -> bool {
    states_before_stop(alloc).any(|state| state.failed || !state.started_at.is_never())
}

/// Returns the states of an allocation's tasks without poststop tasks, which run even if it is stopped while it waits.
pub fn states_before_stop(alloc: &Alloc) -> impl Iterator<Item = &TaskState> {
    let tasks = alloc.task_group().into_iter().flat_map(|group| &group.tasks);
    tasks
        .filter(|task| {
            task.lifecycle.as_ref().is_none_or(|lifecycle| lifecycle.hook != LifecycleHook::Poststop)
        })
        .filter_map(|task| alloc.tasks.get(task.name.as_str()))
}
