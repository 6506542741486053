//! The answer of `/v1/client/stats`.

use schemars::JsonSchema;
use serde::Serialize;

use super::DeviceGroupStatistics;

/// The load of a host.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct HostStatistics {
    /// The disk that holds the allocations.
    pub alloc_dir_stats: DiskStatistics,
    /// Each core.
    #[serde(rename = "CPU")]
    pub cpu: Vec<CoreStatistics>,
    /// MHz in use on all cores.
    #[serde(rename = "CPUTicksConsumed")]
    pub cpu_ticks_consumed: f64,
    /// Its devices, if it has any.
    pub device_stats: Option<Vec<DeviceGroupStatistics>>,
    /// Each disk.
    pub disk_stats: Vec<DiskStatistics>,
    /// Its memory.
    pub memory: HostMemoryStatistics,
    /// The time of the measurement, in nanoseconds since the epoch.
    pub timestamp: i64,
    /// Seconds since it booted.
    pub uptime: u64,
}

/// The load of one core.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct CoreStatistics {
    /// Its name.
    #[serde(rename = "CPU")]
    pub cpu: String,
    /// Percent of the time spent idle.
    pub idle: f64,
    /// Percent of the time spent in the kernel.
    pub system: f64,
    /// Percent of the time spent working.
    pub total_percent: f64,
    /// MHz in use.
    pub total_ticks: f64,
    /// Percent of the time spent in programs.
    pub user: f64,
}

/// The usage of one disk.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct DiskStatistics {
    /// Free bytes.
    pub available: u64,
    /// Its device file.
    pub device: String,
    /// Percent of its inodes in use.
    pub inodes_used_percent: f64,
    /// The path at which it is mounted.
    pub mountpoint: String,
    /// All bytes.
    pub size: u64,
    /// Bytes in use.
    pub used: u64,
    /// Percent of its bytes in use.
    pub used_percent: f64,
}

/// The memory of a host, in bytes.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct HostMemoryStatistics {
    /// Free or reclaimable.
    pub available: u64,
    /// Not used at all.
    pub free: u64,
    /// Installed.
    pub total: u64,
    /// In use.
    pub used: u64,
}
