//! Nodes.

use std::collections::BTreeMap;

use super::view;

view! {
    /// The metadata of a node.
    NodeMetadataView {
        /// The values set at run time; none removes a key.
        dynamic: BTreeMap<String, Option<String>>,
        /// The effective values.
        meta: BTreeMap<String, String>,
        /// The values from its configuration.
        #[serde(rename = "Static")]
        fixed: BTreeMap<String, String>,
    }

    /// A node in a list.
    NodeStub {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Name.
        name: String,
        /// Pool.
        node_pool: String,
        /// Datacenter.
        datacenter: String,
        /// Class.
        node_class: String,
        /// Address.
        address: String,
        /// Version of the agent.
        version: String,
        /// Whether it is being drained.
        drain: bool,
        /// `eligible` or `ineligible`.
        scheduling_eligibility: String,
        /// Status.
        status: String,
        /// Selected attributes.
        attributes: BTreeMap<String, String>,
    }

    /// A node.
    NodeView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Name.
        name: String,
        /// Pool.
        node_pool: String,
        /// Datacenter.
        datacenter: String,
        /// Class.
        node_class: String,
        /// Whether it is being drained.
        drain: bool,
        /// The number of allocations that have to stop or move and have not ended, also those that the token cannot read.
        stopping_allocs: usize,
        /// Its current or last drain.
        last_drain: LastDrain,
        /// `eligible` or `ineligible`.
        scheduling_eligibility: String,
        /// Status.
        status: String,
        /// Attributes.
        attributes: BTreeMap<String, String>,
        /// Metadata.
        meta: BTreeMap<String, Option<String>>,
        /// Drivers.
        drivers: BTreeMap<String, DriverView>,
        /// Host volumes.
        host_volumes: BTreeMap<String, HostVolumeView>,
        /// Host networks.
        host_networks: BTreeMap<String, serde_json::Value>,
        /// CSI controllers.
        #[serde(rename = "CSIControllerPlugins")]
        csi_controllers: BTreeMap<String, serde_json::Value>,
        /// CSI node plugins.
        #[serde(rename = "CSINodePlugins")]
        csi_nodes: BTreeMap<String, serde_json::Value>,
        /// Its lasting failures.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        conditions: Vec<super::ConditionView>,
        /// Its events, oldest first.
        events: Vec<NodeEvent>,
        /// Its resources.
        node_resources: NodeResources,
        /// The resources reserved for the host.
        reserved_resources: NodeReservedResources,
    }

    /// The current or last drain of a node.
    LastDrain {
        /// `draining`, `complete` or `canceled`; empty if there was none.
        status: String,
    }

    /// A driver on a node.
    DriverView {
        /// Whether it is there.
        detected: bool,
        /// Whether it works.
        healthy: bool,
        /// The reason, if it is unhealthy.
        health_description: String,
        /// The time of that finding, RFC 3339.
        update_time: String,
    }

    /// A directory of the host that tasks may mount.
    HostVolumeView {
        /// Name.
        name: String,
        /// Directory.
        path: String,
        /// Whether it may only be read.
        read_only: bool,
    }

    /// Something that happened to a node.
    NodeEvent {
        /// A description of the event.
        message: String,
        /// Part of the system.
        subsystem: String,
        /// The time of the event, RFC 3339.
        timestamp: String,
        /// Arguments.
        details: BTreeMap<String, String>,
    }

    /// The resources of a node.
    NodeResources {
        /// Processors.
        cpu: NodeCpu,
        /// Memory.
        memory: NodeMemory,
        /// Disk.
        disk: NodeDisk,
        /// Device groups.
        devices: Vec<serde_json::Value>,
    }

    /// The resources reserved for the host.
    NodeReservedResources {
        /// Processors.
        cpu: NodeCpu,
        /// Memory.
        memory: NodeMemory,
        /// Disk.
        disk: NodeDisk,
    }

    /// Processors.
    NodeCpu {
        /// MHz.
        cpu_shares: i64,
    }

    /// Memory.
    NodeMemory {
        /// MiB.
        #[serde(rename = "MemoryMB")]
        memory_mb: i64,
    }

    /// Disk.
    NodeDisk {
        /// MiB.
        #[serde(rename = "DiskMB")]
        disk_mb: i64,
    }

    /// Measurements of a host.
    HostStats {
        /// Seconds since it was started.
        uptime: u64,
        /// MHz in use.
        #[serde(rename = "CPUTicksConsumed")]
        cpu_ticks_consumed: f64,
        /// Processors.
        #[serde(rename = "CPU")]
        cpu: Vec<HostCpu>,
        /// Memory.
        memory: HostMemory,
        /// Disks.
        disk_stats: Vec<HostDisk>,
        /// Disk of the allocations.
        alloc_dir_stats: Option<HostDisk>,
        /// Devices.
        device_stats: Vec<DeviceStats>,
    }

    /// Alike devices, by their ids.
    DeviceStats {
        /// Their vendor.
        vendor: String,
        /// `gpu` or another type.
        #[serde(rename = "Type")]
        device_type: String,
        /// Their model name.
        name: String,
        /// The devices.
        instance_stats: BTreeMap<String, DeviceInstanceStats>,
    }

    /// The statistics that a device reports.
    DeviceInstanceStats {
        /// The figure that says most.
        summary: DeviceStat,
        /// All figures.
        stats: DeviceStatGroup,
    }

    /// Figures of a device.
    DeviceStatGroup {
        /// By what they are about.
        attributes: BTreeMap<String, DeviceStat>,
    }

    /// One figure; all but one of its values are absent.
    DeviceStat {
        /// A whole number.
        int_numerator_val: Option<i64>,
        /// The most that it can be.
        int_denominator_val: Option<i64>,
        /// A fraction.
        float_numerator_val: Option<f64>,
        /// The most that it can be.
        float_denominator_val: Option<f64>,
        /// A text.
        string_val: Option<String>,
        /// A truth value.
        bool_val: Option<bool>,
        /// Its unit.
        unit: String,
    }

    /// A processor of a host, in per cent of its time.
    HostCpu {
        /// Its name.
        #[serde(rename = "CPU")]
        cpu: String,
        /// The share spent in user mode.
        user: f64,
        /// The share spent in the kernel.
        system: f64,
        /// Unused.
        idle: f64,
    }

    /// Memory of a host.
    HostMemory {
        /// Bytes.
        total: u64,
        /// Bytes that programs could still get.
        available: u64,
        /// Bytes.
        used: u64,
        /// Bytes that hold nothing.
        free: u64,
    }

    /// A disk of a host.
    HostDisk {
        /// Device.
        device: String,
        /// Its mount point.
        mountpoint: String,
        /// Bytes.
        size: u64,
        /// Bytes.
        used: u64,
        /// Bytes.
        available: u64,
        /// Per cent.
        used_percent: f64,
        /// Per cent.
        inodes_used_percent: f64,
    }

    /// The resource usage of an allocation.
    ResourceUsage {
        /// All tasks together.
        resource_usage: UsageParts,
        /// The usage of each task.
        tasks: BTreeMap<String, TaskUsage>,
    }

    /// The resource usage of a task.
    TaskUsage {
        /// Its processes together.
        resource_usage: UsageParts,
    }

    /// Usage.
    UsageParts {
        /// Processors.
        cpu_stats: CpuUsage,
        /// Memory.
        memory_stats: MemoryUsage,
        /// Devices.
        device_stats: Vec<DeviceStats>,
    }

    /// Processors in use.
    CpuUsage {
        /// MHz.
        total_ticks: f64,
        /// Per cent of one core.
        percent: f64,
        /// The part of `percent` spent in user mode.
        user_mode: f64,
        /// The part of `percent` spent in the kernel.
        system_mode: f64,
        /// The number of periods in which the limit was reached.
        throttled_periods: u64,
        /// Nanoseconds spent waiting because of the limit.
        throttled_time: u64,
        /// The names of the fields that were measured.
        measured: Vec<String>,
    }

    /// Memory in use.
    MemoryUsage {
        /// Bytes.
        #[serde(rename = "RSS")]
        rss: u64,
        /// Bytes of files in memory.
        cache: u64,
        /// Bytes that were moved to disk.
        swap: u64,
        /// Bytes.
        usage: u64,
        /// The most bytes there ever were.
        max_usage: u64,
        /// The names of the fields that were measured.
        measured: Vec<String>,
    }
}
