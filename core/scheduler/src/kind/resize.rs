//! New versions that change the size of a group's instances.

use std::collections::BTreeSet;

use model::{GroupAsk, Job, JobKind, Name, Outcome, TaskGroup};
use state::State;

/// Whether `one` asks for less of some resource than `other`.
pub(super) fn needs_less(one: &TaskGroup, other: &TaskGroup) -> bool {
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

/// Returns the groups of a service for which `outcome` finds no room at all, while instances of a larger version of theirs run.
pub(super) fn crowded_by_old_version(state: &State, job: &Job, outcome: &Outcome) -> BTreeSet<Name> {
    let has_larger_instance = |group: &TaskGroup| {
        let live = state.allocs_of_job(&outcome.plan.job).filter(|alloc| !alloc.is_terminal());
        let mut old = live.filter(|alloc| *alloc.group == *group.name).filter_map(|alloc| alloc.task_group());
        old.any(|old| needs_less(group, old))
    };
    let failed = outcome.eval.failed.iter().filter(|_| job.kind() == JobKind::Service);
    failed
        .filter(|(_, metric)| metric.pass.nodes_exhausted > 0 || !metric.pass.quota_exhausted.is_empty())
        .map(|(name, _)| name)
        .filter(|name| outcome.plan.placements.iter().all(|run| run.group != **name))
        .filter(|name| job.group(name).is_some_and(has_larger_instance))
        .cloned()
        .collect()
}
