//! One GPU, and alike ones as the group that jobs ask for.

use std::collections::BTreeMap;

use primitives::{DeviceInstance, Name, NodeDevice, TypedValue};

/// Attribute with the number of the memory node that a GPU is near.
const NUMA_NODE: &str = "numa_node";

/// The manufacturer of a GPU.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Vendor {
    /// AMD.
    Amd,
    /// NVIDIA.
    Nvidia,
}

/// A GPU, or a part of one that is given away by itself.
#[derive(Clone, Debug, PartialEq)]
pub struct Gpu {
    /// Its manufacturer.
    pub vendor: Vendor,
    /// Its model name.
    pub model: String,
    /// Its id, which no other GPU has.
    pub id: String,
    /// Its address on the PCI bus.
    pub pci_bus: String,
    /// Its device attributes.
    pub attributes: BTreeMap<Name, TypedValue>,
    /// Device files that a program needs to use it; none when only a container runtime can open it to a program.
    pub files: Vec<String>,
    /// The reason why it is unhealthy; empty when it works.
    pub trouble: String,
}

impl Vendor {
    /// Returns the name that jobs use.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Amd => "amd",
            Self::Nvidia => "nvidia",
        }
    }
}

/// Returns alike GPUs together, as nodes have them. A group has the attributes of its first GPU, but the least memory, power
/// and so on of any, since a task may get any. Which memory node they are near is only said where all agree.
#[must_use]
pub fn groups(gpus: &[Gpu]) -> Vec<NodeDevice> {
    let mut groups: BTreeMap<(Vendor, &str), NodeDevice> = BTreeMap::new();
    for gpu in gpus {
        let group = groups.entry((gpu.vendor, &gpu.model)).or_insert_with(|| NodeDevice {
            vendor: Name::from(gpu.vendor.name()),
            device_type: Name::from("gpu"),
            name: Name::from(gpu.model.as_str()),
            attributes: gpu.attributes.clone(),
            instances: Vec::new(),
        });
        if group.attributes.get(NUMA_NODE) != gpu.attributes.get(NUMA_NODE) {
            group.attributes.remove(NUMA_NODE);
        }
        for (name, value) in &mut group.attributes {
            if let (TypedValue::Int(least, _), Some(TypedValue::Int(own, _))) =
                (value, gpu.attributes.get(name))
            {
                *least = (*least).min(*own);
            }
        }
        group.instances.push(DeviceInstance {
            id: Name::from(gpu.id.as_str()),
            healthy: gpu.trouble.is_empty(),
            health_description: Name::from(gpu.trouble.as_str()),
            pci_bus: Name::from(gpu.pci_bus.as_str()),
            numa_node: if let Some(TypedValue::Int(number, _)) = gpu.attributes.get(NUMA_NODE) {
                u8::try_from(*number).ok()
            } else {
                None
            },
        });
    }
    groups.into_values().collect()
}

/// Returns the attribute that says which memory node a GPU is near, if the kernel knows.
pub(super) fn numa_node(number: Option<i64>) -> Option<(Name, TypedValue)> {
    let number = number.filter(|number| *number >= 0)?;
    Some((Name::from(NUMA_NODE), TypedValue::Int(number, Name::from(""))))
}
