//! Instances with sticky disks that a new version makes larger, and the other groups that may have to make way for them.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, GroupAsk, Job, JobKind, NodeId, TaskGroup, needs_replacement};
use state::State;
use state::storage::unclaimed_disks;
use state::tables::is_tied_to_node;

/// Whether `one` asks for less of some resource than `other`.
pub(crate) fn needs_less(one: &TaskGroup, other: &TaskGroup) -> bool {
    let amounts = |group: &TaskGroup| {
        let ask = GroupAsk::of(group);
        [
            ask.cpu_mhz,
            ask.cores.into(),
            ask.memory_mb,
            ask.disk_mb,
            ask.mbits,
            group.total_devices().millionths(),
        ]
    };
    amounts(one).into_iter().zip(amounts(other)).any(|(one, other)| one < other)
}

/// Whether a service has groups with sticky disks and groups without.
pub(crate) fn has_mixed_groups(job: &Job) -> bool {
    let with_disks = job.task_groups.iter().filter(|group| group.has_fixed_disk()).count();
    job.kind() == JobKind::Service && !job.stop && (1..job.task_groups.len()).contains(&with_disks)
}

/// Whether the version `job` has other ports for an allocation's group.
pub(crate) fn changes_ports(job: &Job, alloc: &Alloc) -> bool {
    alloc.task_group().zip(job.group(&alloc.group)).is_some_and(|(old, new)| old.networks != new.networks)
}

/// Whether the version `job` needs more for an allocation's instance than the allocation has, or other ports.
pub(crate) fn is_larger(job: &Job, alloc: &Alloc) -> bool {
    let groups = alloc.task_group().zip(job.group(&alloc.group));
    groups.is_some_and(|(old, new)| needs_less(old, new) || changes_ports(job, alloc))
}

/// Whether that is so beside a disk that cannot move.
pub(crate) fn will_grow(job: &Job, alloc: &Alloc) -> bool {
    job.group(&alloc.group).is_some_and(TaskGroup::has_fixed_disk) && is_larger(job, alloc)
}

/// Returns the allocations with disks that `job` needs and cannot move, also those that have ended, by index.
pub(crate) fn disk_holders(state: &State, job: &Job) -> Vec<Arc<Alloc>> {
    holders(state, job, TaskGroup::has_fixed_disk)
}

/// The same with those that have sticky host volumes.
pub(crate) fn data_holders(state: &State, job: &Job) -> Vec<Arc<Alloc>> {
    holders(state, job, is_tied_to_node)
}

/// The same for the groups of which `has_data` holds.
pub(crate) fn holders(state: &State, job: &Job, has_data: fn(&TaskGroup) -> bool) -> Vec<Arc<Alloc>> {
    let key = job.key();
    let is_needed = |alloc: &&Arc<Alloc>| {
        let group = job.group(&alloc.group);
        group.is_some_and(|group| has_data(group) && i64::from(alloc.index) < group.count)
    };
    let allocs = || state.allocs_of_job(&key).filter(is_needed);
    let live = allocs().filter(|alloc| !alloc.is_terminal() && !alloc.is_canary());
    let mut holders: Vec<_> = live.chain(unclaimed_disks(job, allocs())).cloned().collect();
    holders.sort_by_key(|alloc| (alloc.index, alloc.id));
    holders.dedup_by_key(|alloc| alloc.id);
    holders
}

/// Whether an allocation belongs to an earlier version of `job`, and has no place in this one.
pub(crate) fn is_dropped(job: &Job, alloc: &Alloc) -> bool {
    is_earlier(job, alloc)
        && job.group(&alloc.group).is_none_or(|group| i64::from(alloc.index) >= group.count)
}

/// Whether an allocation belongs to an earlier version of `job`, and is not updated in place.
pub(crate) fn is_replaced(job: &Job, alloc: &Alloc) -> bool {
    is_dropped(job, alloc) || (is_earlier(job, alloc) && needs_replacement(&alloc.job, job, &alloc.group))
}

fn is_earlier(job: &Job, alloc: &Alloc) -> bool {
    alloc.job.version < job.version && alloc.job.is_version_of(job)
}

/// Whether the rollout of `job` replaces an allocation in a step of its own. One with a fixed disk does not count, since it may in turn
/// wait for its neighbours.
pub(crate) fn is_replaced_in_steps(state: &State, job: &Job, alloc: &Alloc) -> bool {
    !alloc.is_terminal()
        && is_replaced(job, alloc)
        && job.group(&alloc.group).is_some_and(|group| !group.has_fixed_disk())
        && alloc.gang().is_none()
        && state.held_groups(&job.key()).is_none_or(|held| !held.contains(&alloc.group))
}

/// Returns the live canaries of the version `job`.
pub(crate) fn canaries<'a>(state: &'a State, job: &Job) -> Vec<&'a Arc<Alloc>> {
    let is_canary =
        |alloc: &&Arc<Alloc>| alloc.is_canary() && alloc.job.version == job.version && !alloc.is_terminal();
    state.allocs_of_job(&job.key()).filter(is_canary).collect()
}

/// When an allocation is replaced, compared with the others of its group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Turn {
    /// Together with the growing instance of this index, since both change their ports and may need each other's.
    With(u32),
    Any,
    /// When the others have made room for it elsewhere, since it is beside a growing instance.
    Last,
}

/// The growing instances, as they matter to the rollout of a group without sticky disks.
pub(crate) struct GrowingNeighbours<'a> {
    job: &'a Job,
    by_node: BTreeMap<NodeId, Vec<Arc<Alloc>>>,
}

impl<'a> GrowingNeighbours<'a> {
    pub(crate) fn of(state: &State, job: &'a Job, group: &TaskGroup) -> Self {
        let mut by_node = BTreeMap::<_, Vec<_>>::new();
        if !group.has_fixed_disk() && has_mixed_groups(job) {
            for alloc in disk_holders(state, job).into_iter().filter(|alloc| will_grow(job, alloc)) {
                by_node.entry(alloc.node).or_default().push(alloc);
            }
        }
        Self { job, by_node }
    }

    pub(crate) fn turn_of(&self, alloc: &Alloc) -> Turn {
        let Some(neighbours) = self.by_node.get(&alloc.node) else { return Turn::Any };
        let partners = neighbours
            .iter()
            .filter(|other| changes_ports(self.job, alloc) && changes_ports(self.job, other));
        partners.map(|other| other.index).min().map_or(Turn::Last, Turn::With)
    }
}
