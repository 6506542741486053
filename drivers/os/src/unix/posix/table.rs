//! The table of processes, as `sysinfo` reads it.

use std::collections::BTreeMap;

use sysinfo::{Pid, ProcessRefreshKind, ProcessesToUpdate, System};

use crate::process::ProcessUsage;

/// Returns all descendants of `root`, without `root`.
#[must_use]
pub fn descendants(root: i32) -> Vec<i32> {
    usage_below(root).map(|process| process.pid).collect()
}

/// Reads the usage of the descendants of `root`. All processor time counts as that of user mode.
pub fn usage_below(root: i32) -> impl Iterator<Item = ProcessUsage> {
    let mut system = System::new().ok();
    let wanted = ProcessRefreshKind::nothing().without_tasks().with_cpu().with_memory();
    if let Some(system) = &mut system {
        system.refresh_processes_specifics(ProcessesToUpdate::All, true, wanted);
    }

    let number = |pid: Pid| pid.as_u32().cast_signed();
    let mut children: BTreeMap<i32, Vec<ProcessUsage>> = BTreeMap::new();
    for process in system.iter().flat_map(|system| system.processes().values()) {
        children.entry(process.parent().map_or(0, number)).or_default().push(ProcessUsage {
            pid: number(process.pid()),
            user_ns: process.accumulated_cpu_time().saturating_mul(1_000_000),
            system_ns: 0,
            rss: process.memory(),
        });
    }

    let mut queue = children.remove(&root).unwrap_or_default();
    std::iter::from_fn(move || {
        let process = queue.pop()?;
        queue.extend(children.remove(&process.pid).into_iter().flatten());
        Some(process)
    })
}
