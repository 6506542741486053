//! Instances with sticky disks that a new version makes larger, in a job whose other groups may have to make way for them.

use std::sync::Arc;

use model::{Alloc, GroupAsk, Job, JobKind, TaskGroup};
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
