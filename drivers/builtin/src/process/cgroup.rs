//! The cgroup of a task, and its limits.

use driver::{Resources, SharedCores, TaskConfig};
use executor::CgroupPlan;
use sandbox::cgroup::{CgroupError, GroupName, Hierarchies, Limits};

/// Returns the group of a task below its parent; `None` when there is no parent.
pub(crate) fn own_group(task: &TaskConfig, limits: Limits, required: bool) -> Option<CgroupPlan> {
    let parent = task.cgroup_parent.as_ref()?;
    Some(CgroupPlan::Own { name: format!("{parent}/{}", task.id.plain_name()), limits, required })
}

/// Returns what a task may use, as its job says.
#[must_use]
pub fn limits(task: &TaskConfig) -> Limits {
    limits_of(&task.resources)
}

/// Gives a running task's group its limits, unless it has them. Blocks.
pub(super) fn repair(
    group: &GroupName,
    resources: &Resources,
    shared: &SharedCores,
) -> Result<(), CgroupError> {
    let (host, mut limits) = (Hierarchies::recent()?, limits_of(resources));
    limits.cpuset = limits.cpuset.or_else(|| shared.to_set(host.has_cores(group)).map(str::to_owned));
    match host.repair(group, &limits) {
        // Then it was started without them too.
        Err(error) if error.is_unsupported() => Ok(()),
        outcome => outcome,
    }
}

fn limits_of(resources: &Resources) -> Limits {
    let some = |number: u64| (number > 0).then_some(number);
    Limits {
        cpu_shares: some(resources.cpu_mhz),
        cpuset: resources.cores.clone().filter(|cores| !cores.is_empty()),
        memory: some(resources.memory_mb << 20),
        memory_max: resources.memory_max_mb.and_then(some).map(|mb| mb << 20),
        ..Limits::default()
    }
}
