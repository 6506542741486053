//! Resource usage of a task: from its cgroup, or summed over its processes.

use sandbox::cgroup::{Group, Stats};
use sandbox::{descendants, proc_stat};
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

/// The resource usage of one process of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProcessUsage {
    /// Its pid.
    pub pid: i32,
    /// CPU in user mode since its start, in nanoseconds.
    pub user_ns: u64,
    /// CPU in the kernel since its start, in nanoseconds.
    pub system_ns: u64,
    /// Resident memory in bytes.
    pub rss: u64,
}

/// Reads the processes of the task below an executor.
pub(crate) fn processes(executor: i32) -> impl Iterator<Item = ProcessUsage> {
    let tick_ns = 1_000_000_000 / rustix::param::clock_ticks_per_second().max(1);
    let page = rustix::param::page_size() as u64;
    let living = descendants::of(executor).into_iter().filter_map(|pid| proc_stat::read(pid).ok());
    living.map(move |stat| ProcessUsage {
        pid: stat.pid,
        user_ns: stat.user_ticks * tick_ns,
        system_ns: stat.system_ticks * tick_ns,
        rss: proc_stat::rss_pages(stat.pid).unwrap_or(0) * page,
    })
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
    for process in processes(executor) {
        stats.cpu_user_ns += process.user_ns;
        stats.cpu_system_ns += process.system_ns;
        stats.rss += process.rss;
        stats.pids += 1;
    }
    stats.cpu_ns = stats.cpu_user_ns + stats.cpu_system_ns;
    stats.memory_usage = stats.rss;
    stats
}
