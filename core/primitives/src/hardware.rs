//! Hardware of a node, as fingerprints and plugins describe it: cores, and devices in groups of alike instances.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Name, Share};

/// A CPU core.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Core {
    /// Number of the core.
    pub id: u16,
    /// NUMA node.
    pub numa: u8,
    /// Socket.
    pub socket: u8,
    /// Speed in MHz.
    pub mhz: u32,
    /// Whether it may not be used at all.
    pub disabled: bool,
}

/// Alike devices of a node, such as two `nvidia/gpu/H200`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NodeDevice {
    /// Vendor.
    pub vendor: Name,
    /// Type.
    pub device_type: Name,
    /// Model.
    pub name: Name,
    /// Attributes with units.
    pub attributes: BTreeMap<Name, TypedValue>,
    /// The instances.
    pub instances: Vec<DeviceInstance>,
}

impl NodeDevice {
    /// Whether its instances are parts of NVIDIA cards that are divided in hardware (MIG).
    #[must_use]
    pub fn is_mig(&self) -> bool {
        &*self.vendor == "nvidia"
            && self.instances.first().is_some_and(|instance| instance.id.starts_with("MIG-"))
    }

    /// Whether tasks of `driver` can use it. A task in a chroot needs device files, which MIG parts do not have.
    #[must_use]
    pub fn is_usable_by(&self, driver: &str) -> bool {
        !(matches!(driver, "exec" | "java") && self.is_mig())
    }
}

/// One device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceInstance {
    /// Its id.
    pub id: Name,
    /// Whether it works.
    pub healthy: bool,
    /// The reason that it is unhealthy.
    pub health_description: Name,
    /// PCI bus id.
    pub pci_bus: Name,
    /// The NUMA node that it is near, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub numa_node: Option<u8>,
}

/// An attribute with its type and unit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum TypedValue {
    /// A truth value.
    Bool(bool),
    /// Text.
    Text(Name),
    /// A whole number with its unit, which may be empty.
    Int(i64, Name),
    /// A fraction with its unit, which may be empty.
    Float(f64, Name),
}

/// The instances of one device group that a task is given.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignedDevice {
    /// Vendor.
    pub vendor: Name,
    /// Type.
    pub device_type: Name,
    /// Model.
    pub name: Name,
    /// Ids of the instances.
    pub ids: Vec<Name>,
    /// The part of the instance that the task holds, if it asked for a share.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub share: Option<Share>,
}

impl AssignedDevice {
    /// Returns how much of each instance the task holds.
    #[must_use]
    pub fn per_instance(&self) -> Share {
        self.share.unwrap_or(Share::WHOLE)
    }
}
