//! The networks, ports and volumes that operators give a node, and what they keep back for its host.

use primitives::Name;
use serde::{Deserialize, Serialize};

/// A host network that operators named.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostNetwork {
    /// Its name.
    pub name: Name,
    /// Interface.
    pub interface: Name,
    /// Address range.
    pub cidr: Name,
    /// Ports that allocations may not use.
    pub reserved_ports: Name,
}

/// A range of ports, both ends included.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PortRange {
    /// First port.
    pub min: u16,
    /// Last port.
    pub max: u16,
}

impl Default for PortRange {
    /// The range of the documentation: 20000 to 32000.
    fn default() -> Self {
        Self { min: 20_000, max: 32_000 }
    }
}

/// The resources of a node that are reserved for the host itself.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Reserved {
    /// CPU in MHz.
    pub cpu_mhz: u32,
    /// Cores.
    pub cores: Vec<u16>,
    /// Memory in MB.
    pub memory_mb: u64,
    /// Disk in MB.
    pub disk_mb: u64,
    /// Ports on every address.
    pub ports: Vec<u16>,
}

/// A directory of the host that groups may mount.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct HostVolume {
    /// Path on the host.
    pub path: Name,
    /// Whether it may only be read.
    pub read_only: bool,
    /// Id of the dynamic volume that it is; empty for one of the agent's configuration.
    pub id: Name,
    /// The terms of use of a dynamic volume; filled in by the servers, none while they do not know the volume.
    pub terms: Option<Box<VolumeTerms>>,
}

/// The namespace that may use a dynamic volume, and the allowed modes.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct VolumeTerms {
    /// Jobs of this namespace.
    pub namespace: Name,
    /// In one of these ways, as (access mode, attachment mode); any when there is none.
    pub modes: Vec<(Name, Name)>,
}
