//! Resource usage of a container.

use driver::{CpuStats, MemoryStats, TaskStats};
use serde_json::Value;

/// Returns the daemon's figures as the trait has them.
pub(crate) fn task_stats(found: &Value, at_ns: u64) -> TaskStats {
    let number = |of: &Value, name: &str| of[name].as_u64().unwrap_or(0);
    let (cpu, memory) = (&found["cpu_stats"], &found["memory_stats"]);
    let (usage, throttling) = (&cpu["cpu_usage"], &cpu["throttling_data"]);
    // Cgroups v1 and v2 have different names.
    let detail =
        |names: [&str; 2]| names.iter().find_map(|name| memory["stats"][*name].as_u64()).unwrap_or(0);
    // Where the daemon leaves `shmem` out, it is the cache that is on neither list of files.
    let stats = &memory["stats"];
    let files = number(stats, "active_file") + number(stats, "inactive_file");
    let shared = stats["shmem"].as_u64().unwrap_or_else(|| number(stats, "cache").saturating_sub(files));
    TaskStats {
        cpu: CpuStats {
            total_ns: number(usage, "total_usage"),
            user_ns: number(usage, "usage_in_usermode"),
            system_ns: number(usage, "usage_in_kernelmode"),
            throttled_periods: number(throttling, "throttled_periods"),
            throttled_ns: number(throttling, "throttled_time"),
        },
        memory: MemoryStats {
            usage: number(memory, "usage"),
            max_usage: number(memory, "max_usage"),
            rss: detail(["rss", "anon"]),
            cache: detail(["cache", "file"]),
            shared,
            swap: detail(["swap", "swap"]),
            kernel: detail(["kernel", "kernel_stack"]),
        },
        pids: number(&found["pids_stats"], "current"),
        processes: Vec::new(),
        at_ns,
    }
}
