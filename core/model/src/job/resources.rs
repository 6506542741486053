//! Resources that a task asks for.

use crate::document;
use crate::document::{Choice, key, label};
use crate::word::words;
use crate::{Affinity, Constraint, NetworkAsk, Share};

document! {
    /// The resources that a task requests from its node.
    Resources / ResourcesDraft {
        /// CPU to reserve in MHz, which the task may exceed while the node has some to spare; 100 by default, unless
        /// `cores` is set.
        cpu: i64 = "CPU" ptr show => key("cpu").replaces(),
        /// Number of whole cores for this task alone, instead of `cpu`.
        cores: i64 = "Cores" ptr show => key("cores").default("0").replaces(),
        /// Memory to reserve in MB, at least 10, which is also the limit unless `memory_max` applies.
        memory_mb: i64 = "MemoryMB" ptr show => key("memory").default("300").replaces(),
        /// Higher memory limit in MB, or -1 for none, if the scheduler's configuration allows oversubscription.
        memory_max_mb: i64 = "MemoryMaxMB" ptr show => key("memory_max").replaces(),
        /// Ignored; use `size` in the group's `ephemeral_disk`.
        disk_mb: i64 = "DiskMB" ptr show => key("disk"),
        /// Ignored; accepted for old job files.
        iops: i64 = "IOPS" ptr show => key("iops"),
        /// Ports of this task alone; deprecated in favour of the group's `network`.
        networks: Vec<NetworkAsk> = "Networks" ptr show
            => key("network").replaces_if("it alters more than the order of ports"),
        /// Devices to reserve, such as GPUs.
        devices: Vec<DeviceAsk> = "Devices" ptr show => key("device").replaces(),
        /// Keeps the task's `cores` and devices on one NUMA node.
        numa: Option<Numa> = "NUMA" ptr show => key("numa").replaces(),
        /// Size of the `secrets` directory in MB, which is reserved in addition to `memory`.
        secrets_mb: i64 = "SecretsMB" ptr show => key("secrets").replaces(),
    }
}

document! {
    /// Devices that a task asks for.
    DeviceAsk / DeviceAskDraft {
        /// Kind of device, as `type`, `vendor/type` or `vendor/type/model`, such as `nvidia/gpu`.
        name: String = "Name" val show => label(),
        /// Number of devices.
        count: u64 = "Count" ptr show => key("count").default("1"),
        /// Fraction of a single device, above 0 and up to 1; other tasks may use the rest.
        share: Option<f64> = "Share" omit omit => key("share").level(2),
        /// A rule that a device must meet, on a property such as `${device.model}` or `${device.attr.memory}`.
        constraints: Vec<Constraint> = "Constraints" ptr show => key("constraint"),
        /// A preference among devices.
        affinities: Vec<Affinity> = "Affinities" ptr show => key("affinity"),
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
        self.is_required() || self.affinity == NumaAffinity::Prefer
    }

    /// Whether a machine that cannot give them is none for the task.
    #[must_use]
    pub fn is_required(&self) -> bool {
        self.affinity == NumaAffinity::Require
    }
}

document! {
    /// Affinity to NUMA nodes.
    Numa / NumaDraft {
        /// Whether a single NUMA node is irrelevant, preferred, or a condition for placement.
        affinity: Choice<NumaAffinity> = "Affinity" val show
            => key("affinity").default("none").also_if_empty(),
        /// Labels of the task's `device` blocks that belong on the same NUMA node.
        devices: Vec<String> = "Devices" val show => key("devices"),
    }
}

words! {
    /// A task's need for a single NUMA node.
    NumaAffinity {
        /// It has none.
        None = "none",
        /// It takes one where it can.
        Prefer = "prefer",
        /// It is not placed without one.
        Require = "require",
    }
}
