//! Measurements in detail, for `-stats`.
//!
//! Limits: of a task only what its driver measures is shown.

use api::view::{HostStats, TaskUsage};
use frontend::format::{KeyValue, Table, go_duration, ibytes};

use super::devices;

/// Returns sections about processors, memory and disks of a host.
pub(super) fn host_sections(host: &HostStats) -> Vec<String> {
    let percent = |part: f64| format!("{part:.2}%");
    let processors = host.cpu.iter().map(|cpu| {
        KeyValue::new()
            .add("CPU", &cpu.cpu)
            .add("User", percent(cpu.user))
            .add("System", percent(cpu.system))
            .add("Idle", percent(cpu.idle))
    });
    let memory = KeyValue::new()
        .add("Total", ibytes(host.memory.total))
        .add("Available", ibytes(host.memory.available))
        .add("Used", ibytes(host.memory.used))
        .add("Free", ibytes(host.memory.free));
    let disks = host.disk_stats.iter().map(|disk| {
        KeyValue::new()
            .add("Device", &disk.device)
            .add("MountPoint", &disk.mountpoint)
            .add("Size", ibytes(disk.size))
            .add("Used", ibytes(disk.used))
            .add("Available", ibytes(disk.available))
            .add("Used Percent", percent(disk.used_percent))
            .add("Inodes Percent", percent(disk.inodes_used_percent))
    });
    let parts = [
        blocks("CPU Stats", processors),
        blocks("Memory Stats", std::iter::once(memory)),
        blocks("Disk Stats", disks),
        devices::details(&host.device_stats),
    ];
    parts.into_iter().flatten().collect()
}

/// Returns blocks under one title; none without any.
fn blocks(title: &str, blocks: impl Iterator<Item = KeyValue>) -> Option<String> {
    let blocks: Vec<String> = blocks.map(|block| block.render()).collect();
    (!blocks.is_empty()).then(|| format!("{title}\n{}", blocks.join("\n\n")))
}

/// Returns sections about memory, processors and devices of a task.
pub(super) fn task_sections(usage: &TaskUsage) -> Vec<String> {
    let devices = devices::details(&usage.resource_usage.device_stats);
    let (memory, cpu) = (&usage.resource_usage.memory_stats, &usage.resource_usage.cpu_stats);
    let memory = measured(
        "Memory Stats",
        &memory.measured,
        &[
            ("RSS", ibytes(memory.rss)),
            ("Cache", ibytes(memory.cache)),
            ("Swap", ibytes(memory.swap)),
            ("Usage", ibytes(memory.usage)),
            ("Max Usage", ibytes(memory.max_usage)),
        ],
    );
    let throttled = i64::try_from(cpu.throttled_time).unwrap_or(i64::MAX);
    let cpu = measured(
        "CPU Stats",
        &cpu.measured,
        &[
            ("Percent", format!("{:.2}%", cpu.percent)),
            ("User Mode", format!("{:.2}%", cpu.user_mode)),
            ("System Mode", format!("{:.2}%", cpu.system_mode)),
            ("Throttled Periods", cpu.throttled_periods.to_string()),
            ("Throttled Time", go_duration(throttled)),
        ],
    );
    memory.into_iter().chain(cpu).chain(devices).collect()
}

/// Returns a table of one line with what was measured.
fn measured(title: &str, measured: &[String], values: &[(&str, String)]) -> Option<String> {
    let shown: Vec<_> =
        values.iter().filter(|(name, _)| measured.iter().any(|known| known == name)).collect();
    if shown.is_empty() {
        return None;
    }
    let mut table = Table::new(&shown.iter().map(|(name, _)| *name).collect::<Vec<_>>());
    table.row(shown.iter().map(|(_, value)| value.clone()));
    Some(format!("{title}\n{}", table.render()))
}
