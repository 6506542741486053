//! The answer of `/v1/client/allocation/:id/stats`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;

use super::DeviceGroupStatistics;

/// The resources that an allocation uses.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct AllocStatistics {
    /// The sum over its tasks.
    pub resource_usage: ResourceStatistics,
    /// Each task, by name.
    pub tasks: BTreeMap<String, TaskStatistics>,
    /// The time of the measurement, in nanoseconds since the epoch.
    pub timestamp: i64,
}

/// The resources that a task uses.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct TaskStatistics {
    /// Each process by its ID, if the driver reports them.
    pub pids: Option<BTreeMap<String, ResourceStatistics>>,
    /// The whole task.
    pub resource_usage: ResourceStatistics,
    /// The time of the measurement, in nanoseconds since the epoch.
    pub timestamp: i64,
}

/// The usage of an allocation, a task or a process.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct ResourceStatistics {
    /// Its processor time.
    pub cpu_stats: CpuStatistics,
    /// Its devices, if it has any.
    pub device_stats: Option<Vec<DeviceGroupStatistics>>,
    /// Its memory.
    pub memory_stats: MemoryStatistics,
}

/// Usage of the processor.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct CpuStatistics {
    /// The names of the figures that are measured.
    pub measured: &'static [&'static str],
    /// Percent of one core.
    pub percent: f64,
    /// Percent of one core, in the kernel.
    pub system_mode: f64,
    /// The number of periods in which it was throttled.
    pub throttled_periods: u64,
    /// Nanoseconds for which it was throttled.
    pub throttled_time: u64,
    /// MHz.
    pub total_ticks: f64,
    /// Percent of one core, outside the kernel.
    pub user_mode: f64,
}

/// Usage of memory, in bytes.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct MemoryStatistics {
    /// Cached files.
    pub cache: u64,
    /// Always 0.
    pub kernel_max_usage: u64,
    /// Always 0.
    pub kernel_usage: u64,
    /// Always 0.
    pub mapped_file: u64,
    /// The highest usage so far.
    pub max_usage: u64,
    /// The names of the figures that are measured.
    pub measured: &'static [&'static str],
    /// Resident memory.
    #[serde(rename = "RSS")]
    pub rss: u64,
    /// Memory that is swapped out.
    pub swap: u64,
    /// All memory in use.
    pub usage: u64,
}
