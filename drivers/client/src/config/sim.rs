//! Settings of a simulated node.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Name, TypedValue};

/// A simulated node.
#[derive(Clone, Debug, PartialEq)]
pub struct SimNode {
    /// Its number, from 0. Its name, id and address follow from it.
    pub index: u32,
    /// Its hardware and labels.
    pub machine: Arc<SimMachine>,
}

/// The hardware and labels of a simulated node.
#[derive(Clone, Debug, PartialEq)]
pub struct SimMachine {
    /// CPU in MHz over all cores.
    pub cpu_mhz: u32,
    /// Memory in MB.
    pub memory_mb: u64,
    /// Disk in MB.
    pub disk_mb: u64,
    /// Bandwidth in Mbit/s.
    pub mbits: u32,
    /// Its GPUs, if it has any.
    pub gpus: Option<SimGpus>,
    /// Its datacenter.
    pub datacenter: String,
    /// Its node class.
    pub class: String,
    /// Its metadata.
    pub meta: BTreeMap<String, String>,
    /// Whether it has the simulated storage plugin.
    pub has_storage_plugin: bool,
}

/// The identical NVIDIA cards of a simulated node.
#[derive(Clone, Debug, PartialEq)]
pub struct SimGpus {
    /// The number of cards.
    pub count: u32,
    /// Their model.
    pub model: Name,
    /// Their device attributes.
    pub attributes: BTreeMap<Name, TypedValue>,
}

impl SimNode {
    /// Returns a node of the standard fleet, which has four sizes, and GPUs and a storage plugin on every eighth node.
    #[must_use]
    pub fn standard(index: u32) -> Self {
        let has_extras = index.is_multiple_of(8);
        let machine = SimMachine {
            cpu_mhz: 8_000 << (index % 4),
            memory_mb: (16 * 1_024) << (index % 4),
            disk_mb: SimMachine::DEFAULT_DISK_MB,
            mbits: SimMachine::DEFAULT_MBITS,
            gpus: has_extras.then(SimGpus::standard),
            datacenter: format!("dc{}", 1 + index % 2),
            class: format!("class-{}", index % 3),
            meta: BTreeMap::from([("rack".to_owned(), format!("r{}", index % 75))]),
            has_storage_plugin: has_extras,
        };
        Self { index, machine: Arc::new(machine) }
    }

    /// Returns its name: `sim-<index>`.
    #[must_use]
    pub fn name(&self) -> String {
        format!("sim-{}", self.index)
    }
}

impl SimMachine {
    /// The disk of a standard node, in MB.
    pub const DEFAULT_DISK_MB: u64 = 200 * 1_024;
    /// The bandwidth of a standard node, in Mbit/s.
    pub const DEFAULT_MBITS: u32 = 10_000;

    /// Returns the number of cores: one for every 2,000 MHz.
    pub(crate) fn cores(&self) -> u16 {
        u16::try_from(self.cpu_mhz / 2_000).unwrap_or(u16::MAX).max(1)
    }

    /// Returns the speed of each core in MHz.
    pub(crate) fn core_mhz(&self) -> u32 {
        self.cpu_mhz / u32::from(self.cores())
    }
}

impl SimGpus {
    fn standard() -> Self {
        let attributes = [("memory", 141, "GiB"), ("cuda_cores", 16_896, ""), ("power", 700, "W")]
            .map(|(key, number, unit)| (Name::from(key), TypedValue::Int(number, Name::from(unit))));
        Self { count: 2, model: Name::from("H200"), attributes: attributes.into() }
    }
}
