//! Quotas, and what is used of them.

use std::collections::BTreeMap;

use super::view;

view! {
    /// A limit on the resources that namespaces may use together.
    QuotaView {
        /// Name.
        name: String,
        /// A description of its purpose.
        description: String,
        /// One limit for each region that has one.
        limits: Vec<QuotaLimitView>,
    }

    /// The limit or the usage in one region.
    QuotaLimitView {
        /// The region.
        region: String,
        /// The amounts.
        region_limit: QuotaResourcesView,
        /// Tells one limit from another.
        hash: String,
    }

    /// Numbers of a limit, or of what is used.
    QuotaResourcesView {
        /// CPU in MHz.
        #[serde(rename = "CPU")]
        cpu: i64,
        /// Cores.
        cores: i64,
        /// Memory in MiB.
        #[serde(rename = "MemoryMB")]
        memory_mb: i64,
        /// Memory in MiB that tasks may reach.
        #[serde(rename = "MemoryMaxMB")]
        memory_max_mb: i64,
        /// Devices.
        devices: Vec<QuotaDeviceView>,
        /// Storage outside of allocations.
        storage: QuotaStorageView,
    }

    /// Devices of one name.
    QuotaDeviceView {
        /// The name.
        name: String,
        /// The number of devices.
        count: u64,
        /// The exact number in use, if shares make it a fraction; `count` is then rounded up.
        share: Option<f64>,
    }

    /// Storage outside of allocations.
    QuotaStorageView {
        /// Variables in MiB.
        #[serde(rename = "VariablesMB")]
        variables_mb: i64,
        /// Dynamic host volumes in MiB.
        #[serde(rename = "HostVolumesMB")]
        host_volumes_mb: i64,
    }

    /// The usage of a quota in one region.
    QuotaUsageView {
        /// The usage, by the hash of the limit.
        used: BTreeMap<String, QuotaLimitView>,
    }
}
