//! Instances that have moved into the room which a failed version had freed beside older disks of their job.
//!
//! If the revert has no room there for all, the youngest disks are given up.

use std::collections::BTreeMap;
use std::iter::successors;
use std::sync::Arc;

use model::{Alloc, Job, Node, NodeId, TaskGroup};
use state::State;
use state::storage::MAX_CHAIN;

use crate::assign::take_room;
use crate::feasible::{GroupFilter, in_scope};
use crate::growth::{data_holders, is_replaced};
use crate::reconcile::is_auto_revert;
use crate::usage::{Claim, NodeUse};

/// An instance that has to leave its node in a revert.
#[derive(Debug, Clone)]
pub(crate) struct Newcomer {
    /// Its last allocation.
    pub(crate) alloc: Arc<Alloc>,
    /// The last allocations of the instances with older disks that cannot go back while it runs.
    pub(crate) blocked: Vec<Arc<Alloc>>,
}

/// Finds none unless `job` is the version that `auto_revert` has registered, and has yet to succeed.
pub(crate) fn newcomers(state: &State, job: &Job) -> Vec<Newcomer> {
    if job.stable || !job.task_groups.iter().any(TaskGroup::has_fixed_disk) || !is_auto_revert(state, job) {
        return Vec::new();
    }
    let key = job.key();
    let Some(stable) = state.last_stable(&key, job.version) else { return Vec::new() };
    let mut failed = (stable.version + 1..job.version).filter_map(|version| state.job_version(&key, version));
    let Some(since) = failed.next().map(|first| first.job_modify_index) else { return Vec::new() };

    let mut by_node = BTreeMap::<NodeId, Vec<Arc<Alloc>>>::new();
    for alloc in data_holders(state, job) {
        if alloc.gang().is_none() {
            by_node.entry(alloc.node).or_default().push(alloc);
        }
    }
    let shared = by_node.into_iter().filter(|(_, disks)| disks.len() > 1);
    let shared = shared.filter_map(|(node, disks)| Some((state.node(node)?, disks)));
    let open = shared.filter(|(node, _)| node.is_ready() && in_scope(job, node));
    open.flat_map(|(node, disks)| on_node(state, job, since, node, disks)).collect()
}

/// The disks that are younger than the index `since` may have to leave, whichever version their instances run.
fn on_node(state: &State, job: &Job, since: u64, node: &Node, mut disks: Vec<Arc<Alloc>>) -> Vec<Newcomer> {
    let arrived_at = |alloc: &Alloc| {
        // One with a sticky volume could start nowhere else.
        let can_move = job.group(&alloc.group).is_some_and(|group| group.sticky_volumes().next().is_none());
        let first = first_on_node(state, alloc).filter(|first| can_move && first.create_index > since);
        first.map(|first| first.create_index)
    };
    let suits = |alloc: &Alloc| {
        let group = job.group(&alloc.group);
        group.is_some_and(|group| GroupFilter::new(job, group).reason_alone(node, alloc.index).is_none())
    };
    let runs_on = |alloc: &Alloc| !alloc.is_terminal() && !is_replaced(job, alloc);
    disks.retain(|alloc| suits(alloc) && (!runs_on(alloc) || arrived_at(alloc).is_some()));
    disks.sort_by_cached_key(|alloc| (arrived_at(alloc), alloc.index));

    let mut used = NodeUse::default();
    for alloc in state.allocs_on_node(node.id) {
        if runs_on(alloc) && disks.iter().all(|disk| disk.id != alloc.id) {
            used.add(&Claim::of(alloc));
        }
    }
    let (mut staying, mut leaving) = (Vec::new(), Vec::new());
    for alloc in disks {
        let Some(group) = job.group(&alloc.group) else { continue };
        if take_room(node, &mut used, group, alloc.index) {
            staying.push(alloc);
        } else if !staying.is_empty() && arrived_at(&alloc).is_some() {
            leaving.push(alloc);
        }
    }

    // They may run on in what the others leave.
    let mut newcomers = Vec::new();
    for alloc in leaving {
        let running = alloc.task_group().filter(|_| !alloc.is_terminal());
        let is_in_way = running.is_some_and(|group| !take_room(node, &mut used, group, alloc.index));
        newcomers.push(Newcomer { alloc, blocked: if is_in_way { staying.clone() } else { Vec::new() } });
    }
    newcomers
}

/// Returns the first allocation that had the disk of this one; none if that is forgotten.
fn first_on_node<'a>(state: &'a State, alloc: &'a Alloc) -> Option<&'a Alloc> {
    let previous = |later: &&Alloc| {
        let previous = state.alloc(later.previous)?;
        let earlier = || state.earlier_disk(previous).map(|disk| disk.holder);
        let holder = if previous.node == alloc.node { previous } else { earlier()? };
        (holder.node == alloc.node).then_some(holder.as_ref())
    };
    let first = successors(Some(alloc), previous).take(MAX_CHAIN).last()?;
    let has_moved = || state.alloc(first.previous).is_some_and(|previous| previous.node != alloc.node);
    (first.previous.is_none() || has_moved()).then_some(first)
}
