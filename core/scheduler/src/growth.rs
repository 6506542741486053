//! Instances with sticky disks that a new version makes larger, in a job whose other groups may have to make way for them.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, GroupAsk, Job, JobKind, NodeId, TaskGroup};
use state::State;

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

/// Whether the version `job` needs more at an allocation's disk than the allocation has, or other ports.
pub(crate) fn will_grow(job: &Job, alloc: &Alloc) -> bool {
    let new = job.group(&alloc.group).filter(|group| group.has_fixed_disk());
    alloc.task_group().zip(new).is_some_and(|(old, new)| needs_less(old, new) || old.networks != new.networks)
}

/// Returns the live allocations of such instances.
pub(crate) fn growing(state: &State, job: &Job) -> Vec<Arc<Alloc>> {
    if !has_mixed_groups(job) {
        return Vec::new();
    }
    state
        .allocs_of_job(&job.key())
        .filter(|alloc| !alloc.is_terminal() && will_grow(job, alloc))
        .cloned()
        .collect()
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
        if !group.has_fixed_disk() {
            growing(state, job)
                .into_iter()
                .for_each(|alloc| by_node.entry(alloc.node).or_default().push(alloc));
        }
        Self { job, by_node }
    }

    pub(crate) fn turn_of(&self, alloc: &Alloc) -> Turn {
        let changes_ports = |alloc: &Alloc| {
            let versions = alloc.task_group().zip(self.job.group(&alloc.group));
            versions.is_some_and(|(old, new)| old.networks != new.networks)
        };
        let Some(neighbours) = self.by_node.get(&alloc.node) else { return Turn::Any };
        let partners = neighbours.iter().filter(|other| changes_ports(alloc) && changes_ports(other));
        partners.map(|other| other.index).min().map_or(Turn::Last, Turn::With)
    }
}
