//! Resource usage of an allocation's tasks. CPU is the mean since the last time somebody asked.

use std::collections::{BTreeMap, HashMap};

use driver::{MemoryStats, ProcessStats, TaskId, TaskStats};
use fingerprint::gpu::GpuUsage;
use model::{AllocId, Name, RunState, Timestamp};
use parking_lot::Mutex;

use super::host::{CoreTimes, passed};
use crate::clock;
use crate::shared::Shared;

/// Tasks of which the last reading is kept; beyond that all are forgotten.
const MAX_SAMPLES: usize = 10_000;

/// The resource usage of an allocation.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AllocStats {
    /// All tasks together.
    pub total: TaskUsage,
    /// Tasks that run, by name.
    pub tasks: BTreeMap<Name, UsageOfTask>,
    /// The time of the sample.
    pub at: Timestamp,
}

/// The resource usage of one task.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct UsageOfTask {
    /// The figures.
    pub usage: TaskUsage,
    /// The same for its processes by their pid, as far as the driver knows them.
    pub processes: BTreeMap<i32, TaskUsage>,
    /// Its GPUs.
    pub devices: Vec<GpuUsage>,
    /// Devices of plugins.
    pub plugin_devices: Vec<plugin::DeviceStats>,
    /// The time of the sample.
    pub at: Timestamp,
}

/// CPU and memory.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct TaskUsage {
    /// CPU in percent of one core.
    pub cpu_percent: f64,
    /// The part in user mode.
    pub user_percent: f64,
    /// The part in the kernel.
    pub system_percent: f64,
    /// CPU in MHz.
    pub cpu_ticks: f64,
    /// Periods in which it was throttled.
    pub throttled_periods: u64,
    /// Time throttled, in nanoseconds.
    pub throttled_ns: u64,
    /// Anonymous memory in bytes.
    pub rss: u64,
    /// Page cache in bytes.
    pub cache: u64,
    /// The part of that which is shared memory, and cannot be dropped.
    pub shared: u64,
    /// Swapped memory in bytes.
    pub swap: u64,
    /// Memory charged in bytes.
    pub usage: u64,
    /// The most that was charged, in bytes.
    pub max_usage: u64,
    /// The kernel's memory for it, in bytes.
    pub kernel_usage: u64,
    /// Processes and threads.
    pub pids: u64,
}

/// The last readings.
#[derive(Debug, Default)]
pub(crate) struct Samples {
    tasks: Mutex<HashMap<TaskId, TaskStats>>,
    cores: Mutex<CoreTimes>,
}

impl Samples {
    fn replace(&self, id: &TaskId, stats: TaskStats) -> Option<TaskStats> {
        let mut samples = self.tasks.lock();
        if samples.len() >= MAX_SAMPLES {
            samples.clear();
        }
        samples.insert(id.clone(), stats)
    }

    /// Keeps a reading of the cores; returns what has passed since the one before.
    pub(super) fn replace_times(&self, now: CoreTimes) -> CoreTimes {
        let mut cores = self.cores.lock();
        let passed = passed(&now, &cores);
        *cores = now;
        passed
    }
}

/// Asks the drivers.
pub(crate) async fn alloc(
    shared: &Shared,
    samples: &Samples,
    alloc: AllocId,
    task: Option<&str>,
) -> Option<AllocStats> {
    let view = shared.allocs.get(alloc)?;
    let node = shared.node.current();
    let mhz = node.resources.cores.first().map_or(0, |core| core.mhz);
    let mut stats = AllocStats { at: clock::now(), ..AllocStats::default() };
    let wanted = |name: &Name| task.is_none_or(|task| task == &**name);
    let running = view.tasks.into_iter().filter(|(name, state)| *state == RunState::Running && wanted(name));
    for (name, _) in running {
        let id = TaskId { alloc: alloc.to_string(), task: name.to_string() };
        // One that has just ended uses nothing.
        let Some(now) = shared.drivers.stats(&id).await else { continue };
        let before = samples.replace(&id, now.clone());
        let usage = usage(&now, before.as_ref(), f64::from(mhz));
        add(&mut stats.total, &usage);
        let at = Timestamp(i64::try_from(now.at_ns).unwrap_or(i64::MAX));
        let devices = match &view.context {
            Some(context) => shared.devices.usage_of(&context.assigned, &name).await,
            None => Vec::new(),
        };
        let of_plugins = view
            .context
            .as_ref()
            .map(|context| crate::devices::plugin_stats(&shared.drivers, &context.assigned, &name));
        let processes = by_process(&now, before.as_ref(), f64::from(mhz));
        stats.tasks.insert(
            name,
            UsageOfTask { usage, processes, devices, plugin_devices: of_plugins.unwrap_or_default(), at },
        );
    }
    Some(stats)
}

fn usage(now: &TaskStats, before: Option<&TaskStats>, mhz: f64) -> TaskUsage {
    let span = before.map_or(0, |before| now.at_ns.saturating_sub(before.at_ns));
    let percent = |now: u64, before: u64| {
        if span == 0 { 0.0 } else { now.saturating_sub(before) as f64 / span as f64 * 100.0 }
    };
    let was = before.map(|before| before.cpu).unwrap_or_default();
    let cpu_percent = percent(now.cpu.total_ns, was.total_ns);
    TaskUsage {
        cpu_percent,
        user_percent: percent(now.cpu.user_ns, was.user_ns),
        system_percent: percent(now.cpu.system_ns, was.system_ns),
        cpu_ticks: cpu_percent / 100.0 * mhz,
        throttled_periods: now.cpu.throttled_periods,
        throttled_ns: now.cpu.throttled_ns,
        rss: now.memory.rss,
        shared: now.memory.shared,
        cache: now.memory.cache,
        swap: now.memory.swap,
        usage: now.memory.usage,
        max_usage: now.memory.max_usage,
        kernel_usage: now.memory.kernel,
        pids: now.pids,
    }
}

/// Returns the usage of each process of a task; one that has just started has used no CPU yet.
fn by_process(now: &TaskStats, before: Option<&TaskStats>, mhz: f64) -> BTreeMap<i32, TaskUsage> {
    let alone = |process: &ProcessStats, at_ns| TaskStats {
        cpu: process.cpu,
        memory: MemoryStats { rss: process.rss, ..MemoryStats::default() },
        at_ns,
        ..TaskStats::default()
    };
    let earlier = |pid| {
        let before = before?;
        let process = before.processes.iter().find(|process| process.pid == pid)?;
        Some(alone(process, before.at_ns))
    };
    let usage = |process: &ProcessStats| {
        (process.pid, usage(&alone(process, now.at_ns), earlier(process.pid).as_ref(), mhz))
    };
    now.processes.iter().map(usage).collect()
}

fn add(total: &mut TaskUsage, usage: &TaskUsage) {
    total.cpu_percent += usage.cpu_percent;
    total.user_percent += usage.user_percent;
    total.system_percent += usage.system_percent;
    total.cpu_ticks += usage.cpu_ticks;
    total.throttled_periods += usage.throttled_periods;
    total.throttled_ns += usage.throttled_ns;
    total.rss += usage.rss;
    total.shared += usage.shared;
    total.cache += usage.cache;
    total.swap += usage.swap;
    total.usage += usage.usage;
    total.max_usage += usage.max_usage;
    total.kernel_usage += usage.kernel_usage;
    total.pids += usage.pids;
}

#[cfg(test)]
mod tests {
    use driver::CpuStats;

    use super::*;

    #[test]
    fn each_process_has_its_share_since_the_last_reading() {
        let second = 1_000_000_000;
        let process = |pid, user_ns| ProcessStats {
            pid,
            cpu: CpuStats { total_ns: user_ns, user_ns, ..CpuStats::default() },
            rss: 4096,
        };
        let reading = |at_ns, processes| TaskStats { at_ns, processes, ..TaskStats::default() };
        let before = reading(second, vec![process(7, second)]);
        let now = reading(3 * second, vec![process(7, 2 * second), process(8, second)]);
        let used = by_process(&now, Some(&before), 2_000.0);
        assert_eq!(
            used[&7],
            TaskUsage {
                cpu_percent: 50.0,
                user_percent: 50.0,
                cpu_ticks: 1_000.0,
                rss: 4096,
                ..TaskUsage::default()
            }
        );
        assert_eq!(used[&8], TaskUsage { rss: 4096, ..TaskUsage::default() }, "it has just begun");
    }
}
