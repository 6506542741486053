//! Resources that a task asks for.

use crate::document;
use crate::{Affinity, Constraint, NetworkAsk, Share};

document! {
    /// The resources that a task requests from its node.
    Resources / ResourcesDraft {
        /// CPU shares in MHz.
        cpu: i64 = "CPU" ptr show,
        /// Cores reserved for the task alone.
        cores: i64 = "Cores" ptr show,
        /// Memory in MB.
        memory_mb: i64 = "MemoryMB" ptr show,
        /// Memory in MB that it may use when the node has some left; -1 means no limit.
        memory_max_mb: i64 = "MemoryMaxMB" ptr show,
        /// Disk in MB; belongs to the group.
        disk_mb: i64 = "DiskMB" ptr show,
        /// I/O operations per second; deprecated.
        iops: i64 = "IOPS" ptr show,
        /// Networks of the task; deprecated.
        networks: Vec<NetworkAsk> = "Networks" ptr show,
        /// Devices.
        devices: Vec<DeviceAsk> = "Devices" ptr show,
        /// Affinity to NUMA nodes.
        numa: Option<Numa> = "NUMA" ptr show,
        /// Size in MB of the `secrets` directory, added to the memory.
        secrets_mb: i64 = "SecretsMB" ptr show,
    }
}

document! {
    /// Devices that a task asks for.
    DeviceAsk / DeviceAskDraft {
        /// `type`, `vendor/type` or `vendor/type/model`.
        name: String = "Name" val show,
        /// The number of devices.
        count: u64 = "Count" ptr show,
        /// The fraction of one device that the task needs; other tasks may use the rest.
        share: Option<f64> = "Share" omit omit,
        /// Rules that a device must meet.
        constraints: Vec<Constraint> = "Constraints" ptr show,
        /// Preferences among devices.
        affinities: Vec<Affinity> = "Affinities" ptr show,
    }
}

impl DeviceAsk {
    /// Returns how much of each instance it asks for.
    #[must_use]
    pub fn per_instance(&self) -> Share {
        self.share.map_or(Share::WHOLE, Share::from_fraction)
    }

    /// Returns how much it asks for over all instances.
    #[must_use]
    pub fn total(&self) -> Share {
        self.per_instance().times(self.count)
    }
}

impl Numa {
    /// Whether cores and the named devices have to be, or should be, of one NUMA node.
    #[must_use]
    pub fn is_wanted(&self) -> bool {
        self.is_required() || self.affinity == "prefer"
    }

    /// Whether a machine that cannot give them is none for the task.
    #[must_use]
    pub fn is_required(&self) -> bool {
        self.affinity == "require"
    }
}

document! {
    /// Affinity to NUMA nodes.
    Numa / NumaDraft {
        /// `none`, `prefer` or `require`.
        affinity: String = "Affinity" val show,
        /// Devices that should be on the same node.
        devices: Vec<String> = "Devices" val show,
    }
}
