//! Resource usage of a task. Plugins report CPU as percentages, while the client expects counters.

use driver::{CpuStats, MemoryStats, TaskStats};

use crate::proto::driver::Usage;

/// Advances the counters at the latest rates, so that the difference between two readings gives those rates back.
pub(super) fn advance(before: &TaskStats, usage: Usage, at_ns: u64) -> TaskStats {
    let (cpu, memory) = (usage.cpu.unwrap_or_default(), usage.memory.unwrap_or_default());
    let elapsed = at_ns.saturating_sub(before.at_ns) as f64;
    let grown = |counter: u64, percent: f64| counter.saturating_add((elapsed * percent / 100.0) as u64);
    TaskStats {
        cpu: CpuStats {
            total_ns: grown(before.cpu.total_ns, cpu.percent),
            user_ns: grown(before.cpu.user_ns, cpu.user_percent),
            system_ns: grown(before.cpu.system_ns, cpu.system_percent),
            throttled_periods: cpu.throttled_periods,
            throttled_ns: cpu.throttled_ns,
        },
        memory: MemoryStats {
            // Most plugins measure only one of the two.
            usage: if memory.usage > 0 { memory.usage } else { memory.rss },
            rss: if memory.rss > 0 { memory.rss } else { memory.usage },
            max_usage: memory.max_usage,
            cache: memory.cache,
            shared: 0,
            swap: memory.swap,
            kernel: memory.kernel,
        },
        at_ns,
        ..TaskStats::default()
    }
}
