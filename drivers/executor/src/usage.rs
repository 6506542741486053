//! Resource usage of a task: from its cgroup, or summed over its processes.

pub use os::process::ProcessUsage;
use os::process::usage_below;
use sandbox::cgroup::{Group, Stats};
use serde::{Deserialize, Serialize};

/// Usage of one task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// The numbers; those that the source does not have are zero.
    pub stats: Stats,
    /// Whether they come from a cgroup, which also counts processes that have ended.
    pub by_cgroup: bool,
    /// Time of the reading, in nanoseconds since the epoch.
    pub at_ns: u64,
}

/// Reads the usage of the task below this executor.
pub(crate) fn read(group: Option<&Group>, executor: i32, at_ns: u64) -> Usage {
    match group {
        Some(group) => Usage { stats: group.stats(), by_cgroup: true, at_ns },
        None => Usage { stats: by_process(executor), by_cgroup: false, at_ns },
    }
}

fn by_process(executor: i32) -> Stats {
    let mut stats = Stats::default();
    for process in usage_below(executor) {
        stats.cpu_user_ns += process.user_ns;
        stats.cpu_system_ns += process.system_ns;
        stats.rss += process.rss;
        stats.pids += 1;
    }
    stats.cpu_ns = stats.cpu_user_ns + stats.cpu_system_ns;
    stats.memory_usage = stats.rss;
    stats
}
