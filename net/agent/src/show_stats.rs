//! Figures of a client in the shape that `/v1/client/…/stats` shows.

use std::collections::BTreeMap;

use client::{
    AllocStats, CheckResult, CpuCore, DeviceStats, DiskStats, GpuUsage, HostStats, Reading, TaskUsage,
    UsageOfTask,
};
use http_api::stats::{
    AllocStatistics, CheckStatus, CoreStatistics, CpuStatistics, DeviceGroupStatistics, DeviceReading,
    DeviceReadings, DeviceStatistics, DiskStatistics, GpuStatistics, HostMemoryStatistics, HostStatistics,
    MemoryStatistics, ResourceStatistics, TaskStatistics,
};
use model::Timestamp;

/// A host's figures.
pub(crate) fn host(stats: &HostStats) -> HostStatistics {
    HostStatistics {
        alloc_dir_stats: of_disk(&stats.alloc_dir),
        cpu: stats.cpus.iter().map(of_core).collect(),
        cpu_ticks_consumed: stats.cpus.iter().map(|core| core.ticks).sum(),
        device_stats: devices(&stats.devices, &stats.plugin_devices, stats.at),
        disk_stats: stats.disks.iter().map(of_disk).collect(),
        memory: HostMemoryStatistics {
            available: stats.memory.available,
            free: stats.memory.free,
            total: stats.memory.total,
            used: stats.memory.used,
        },
        timestamp: stats.at.0,
        uptime: stats.uptime_s,
    }
}

fn of_core(core: &CpuCore) -> CoreStatistics {
    CoreStatistics {
        cpu: core.name.clone(),
        idle: core.idle,
        system: core.system,
        total_percent: core.user + core.system,
        total_ticks: core.ticks,
        user: core.user,
    }
}

fn of_disk(disk: &DiskStats) -> DiskStatistics {
    DiskStatistics {
        available: disk.available,
        device: disk.device.clone(),
        inodes_used_percent: disk.inodes_percent,
        mountpoint: disk.mount_point.clone(),
        size: disk.size,
        used: disk.used,
        used_percent: disk.used_percent,
    }
}

/// An allocation's figures.
pub(crate) fn alloc(stats: &AllocStats) -> AllocStatistics {
    let gpus: Vec<GpuUsage> = stats.tasks.values().flat_map(|task| task.devices.iter().cloned()).collect();
    let others: Vec<DeviceStats> =
        stats.tasks.values().flat_map(|task| task.plugin_devices.clone()).collect();
    AllocStatistics {
        resource_usage: usage(&stats.total, devices(&gpus, &others, stats.at)),
        tasks: stats.tasks.iter().map(|(name, task)| (name.to_string(), of_task(task))).collect(),
        timestamp: stats.at.0,
    }
}

fn of_task(task: &UsageOfTask) -> TaskStatistics {
    let processes = task.processes.iter().map(|(pid, process)| (pid.to_string(), of_process(process)));
    TaskStatistics {
        pids: (!task.processes.is_empty()).then(|| processes.collect()),
        resource_usage: usage(&task.usage, devices(&task.devices, &task.plugin_devices, task.at)),
        timestamp: task.at.0,
    }
}

/// A process has fewer figures than its task.
fn of_process(process: &TaskUsage) -> ResourceStatistics {
    let mut shown = usage(process, None);
    shown.cpu_stats.measured = &["System Mode", "User Mode", "Percent"];
    shown.memory_stats.measured = &["RSS", "Swap"];
    shown
}

fn usage(usage: &TaskUsage, device_stats: Option<Vec<DeviceGroupStatistics>>) -> ResourceStatistics {
    ResourceStatistics {
        cpu_stats: CpuStatistics {
            measured: &["Percent", "System Mode", "User Mode", "Total Ticks"],
            percent: usage.cpu_percent,
            system_mode: usage.system_percent,
            throttled_periods: usage.throttled_periods,
            throttled_time: usage.throttled_ns,
            total_ticks: usage.cpu_ticks,
            user_mode: usage.user_percent,
        },
        device_stats,
        memory_stats: MemoryStatistics {
            cache: usage.cache,
            max_usage: usage.max_usage,
            measured: &["RSS", "Cache", "Swap", "Usage", "Max Usage"],
            rss: usage.rss,
            swap: usage.swap,
            usage: usage.usage,
            ..MemoryStatistics::default()
        },
    }
}

/// Devices by what they are, each with its figures; nothing when there are none.
fn devices(gpus: &[GpuUsage], others: &[DeviceStats], at: Timestamp) -> Option<Vec<DeviceGroupStatistics>> {
    let mut groups: BTreeMap<[&str; 3], BTreeMap<String, DeviceStatistics>> = BTreeMap::new();
    for gpu in gpus {
        let group = groups.entry([gpu.vendor.name(), "gpu", &gpu.model]).or_default();
        group.insert(gpu.id.clone(), DeviceStatistics::Gpu(Box::new(of_gpu(gpu, at))));
    }
    for device in others {
        let group = groups.entry(device.group.each_ref().map(String::as_str)).or_default();
        group.insert(device.id.clone(), DeviceStatistics::Plugin(device.stats.clone()));
    }

    let group = |([vendor, kind, name], instance_stats): ([&str; 3], _)| DeviceGroupStatistics {
        instance_stats,
        name: name.to_owned(),
        kind: kind.to_owned(),
        vendor: vendor.to_owned(),
    };
    (!groups.is_empty()).then(|| groups.into_iter().map(group).collect())
}

fn of_gpu(gpu: &GpuUsage, at: Timestamp) -> GpuStatistics {
    let attributes = gpu.readings.iter().map(|reading| (reading.name, of_reading(reading))).collect();
    GpuStatistics {
        stats: DeviceReadings { attributes, nested: () },
        summary: gpu.readings.first().map(of_reading),
        timestamp: at.to_string(),
    }
}

fn of_reading(reading: &Reading) -> DeviceReading {
    DeviceReading {
        desc: reading.name,
        int_denominator_val: reading.of,
        int_numerator_val: Some(reading.value),
        unit: reading.unit,
        ..DeviceReading::default()
    }
}

/// The last result of a check.
pub(crate) fn check(result: &CheckResult) -> CheckStatus {
    CheckStatus {
        check: result.check.to_string(),
        group: result.group.to_string(),
        id: result.id.to_string(),
        mode: if result.counts { "healthiness" } else { "readiness" }.to_owned(),
        output: result.output.clone(),
        service: result.service.to_string(),
        status: result.status.as_str().to_owned(),
        timestamp: result.at.0 / 1_000_000_000,
        status_code: result.status_code,
        task: result.task.to_string(),
    }
}
