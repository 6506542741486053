//! Figures of a client in the shape that `/v1/client/…/stats` shows.

use std::collections::BTreeMap;

use client::{
    AllocStats, CheckResult, DeviceStats, DiskStats, GpuUsage, HostStats, Reading, TaskUsage, UsageOfTask,
};
use serde_json::{Map, Value, json};

/// A host's figures.
pub(crate) fn host(stats: &HostStats) -> Value {
    let cpus: Vec<Value> = stats
        .cpus
        .iter()
        .map(|core| {
            json!({
                "CPU": core.name, "Idle": core.idle, "System": core.system,
                "TotalPercent": core.user + core.system, "TotalTicks": core.ticks, "User": core.user,
            })
        })
        .collect();
    let disk = |disk: &DiskStats| {
        json!({
            "Available": disk.available, "Device": disk.device, "InodesUsedPercent": disk.inodes_percent,
            "Mountpoint": disk.mount_point, "Size": disk.size, "Used": disk.used, "UsedPercent": disk.used_percent,
        })
    };
    json!({
        "AllocDirStats": disk(&stats.alloc_dir), "CPU": cpus,
        "CPUTicksConsumed": stats.cpus.iter().map(|core| core.ticks).sum::<f64>(),
        "DeviceStats": devices(&stats.devices, &stats.plugin_devices, stats.at.0),
        "DiskStats": stats.disks.iter().map(disk).collect::<Vec<_>>(),
        "Memory": {
            "Available": stats.memory.available, "Free": stats.memory.free, "Total": stats.memory.total,
            "Used": stats.memory.used,
        },
        "Timestamp": stats.at.0, "Uptime": stats.uptime_s,
    })
}

/// An allocation's figures.
pub(crate) fn alloc(stats: &AllocStats) -> Value {
    let tasks: Map<String, Value> =
        stats.tasks.iter().map(|(name, task)| (name.to_string(), of_task(task))).collect();
    let all: Vec<GpuUsage> = stats.tasks.values().flat_map(|task| task.devices.iter().cloned()).collect();
    let others: Vec<DeviceStats> =
        stats.tasks.values().flat_map(|task| task.plugin_devices.clone()).collect();
    let total = usage(&stats.total, devices(&all, &others, stats.at.0));
    json!({ "ResourceUsage": total, "Tasks": tasks, "Timestamp": stats.at.0 })
}

fn of_task(task: &UsageOfTask) -> Value {
    let at = task.at.0;
    let process = |(pid, usage): (&i32, &TaskUsage)| (pid.to_string(), of_process(usage));
    let pids: Map<String, Value> = task.processes.iter().map(process).collect();
    let pids = Some(pids).filter(|pids| !pids.is_empty());
    let devices = devices(&task.devices, &task.plugin_devices, at);
    json!({ "Pids": pids, "ResourceUsage": usage(&task.usage, devices), "Timestamp": at })
}

/// A process has fewer figures than its task.
fn of_process(process: &TaskUsage) -> Value {
    let mut shown = usage(process, Value::Null);
    shown["CpuStats"]["Measured"] = json!(["System Mode", "User Mode", "Percent"]);
    shown["MemoryStats"]["Measured"] = json!(["RSS", "Swap"]);
    shown
}

fn usage(usage: &TaskUsage, devices: Value) -> Value {
    json!({
        "CpuStats": {
            "Measured": ["Percent", "System Mode", "User Mode", "Total Ticks"], "Percent": usage.cpu_percent,
            "SystemMode": usage.system_percent, "ThrottledPeriods": usage.throttled_periods,
            "ThrottledTime": usage.throttled_ns, "TotalTicks": usage.cpu_ticks, "UserMode": usage.user_percent,
        },
        "DeviceStats": devices,
        "MemoryStats": {
            "Cache": usage.cache, "KernelMaxUsage": 0, "KernelUsage": 0, "MappedFile": 0,
            "MaxUsage": usage.max_usage, "Measured": ["RSS", "Cache", "Swap", "Usage", "Max Usage"],
            "RSS": usage.rss, "Swap": usage.swap, "Usage": usage.usage,
        },
    })
}

/// Devices by what they are, each with its figures; nothing when there are none.
fn devices(gpus: &[GpuUsage], others: &[DeviceStats], at: i64) -> Value {
    let mut groups: BTreeMap<[&str; 3], Map<String, Value>> = BTreeMap::new();
    for gpu in gpus {
        let stats: Map<String, Value> =
            gpu.readings.iter().map(|one| (one.name.to_owned(), reading(one))).collect();
        let instance = json!({
            "Stats": { "Attributes": stats, "Nested": null }, "Summary": gpu.readings.first().map(reading),
            "Timestamp": model::Timestamp(at).to_string(),
        });
        groups.entry([gpu.vendor.name(), "gpu", &gpu.model]).or_default().insert(gpu.id.clone(), instance);
    }
    for device in others {
        let group = groups.entry(device.group.each_ref().map(String::as_str)).or_default();
        group.insert(device.id.clone(), device.stats.clone());
    }
    let group = |([vendor, kind, name], instances): ([&str; 3], _)| json!({ "InstanceStats": instances, "Name": name, "Type": kind, "Vendor": vendor });
    let groups: Vec<Value> = groups.into_iter().map(group).collect();
    if groups.is_empty() { Value::Null } else { groups.into() }
}

fn reading(reading: &Reading) -> Value {
    json!({
        "BoolVal": null, "Desc": reading.name, "FloatDenominatorVal": null, "FloatNumeratorVal": null,
        "IntDenominatorVal": reading.of, "IntNumeratorVal": reading.value, "StringVal": null, "Unit": reading.unit,
    })
}

/// The last results of checks, by id; null without any.
pub(crate) fn checks(results: &[CheckResult]) -> Value {
    let entry = |result: &CheckResult| {
        let mut shown = json!({
            "Check": &*result.check, "Group": &*result.group, "ID": &*result.id,
            "Mode": if result.counts { "healthiness" } else { "readiness" }, "Output": result.output,
            "Service": &*result.service, "Status": result.status.as_str(),
            "Timestamp": result.at.0 / 1_000_000_000,
        });
        if result.status_code != 0 {
            shown["StatusCode"] = result.status_code.into();
        }
        if !result.task.is_empty() {
            shown["Task"] = (&*result.task).into();
        }
        (result.id.to_string(), shown)
    };
    let shown: Map<String, Value> = results.iter().map(entry).collect();
    if shown.is_empty() { Value::Null } else { shown.into() }
}
