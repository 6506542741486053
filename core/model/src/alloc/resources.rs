//! Assigned resources: the ports, cores and devices that the scheduler picked for one allocation.
//!
//! CPU, memory and disk follow from the job's group and are not stored again.

use serde::{Deserialize, Serialize};

use crate::{AssignedDevice, Name};

/// The resources assigned to one allocation.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Assigned {
    /// Ports of the group's network and of its tasks' own, in the order of the ask: static ones first.
    pub ports: Box<[AssignedPort]>,
    /// Cores and devices; most allocations have none.
    pub exclusive: Option<Box<Exclusive>>,
    /// Whether its tasks may take up to their `memory_max`: the cluster, or its pool, allowed it.
    pub memory_max: bool,
}

impl Assigned {
    /// Whether two allocations of one node have the same port, core or device, be it only a share.
    #[must_use]
    pub fn overlaps(&self, other: &Self) -> bool {
        let has_port = |port: &AssignedPort| {
            self.ports.iter().any(|own| own.value == port.value && own.host_ip == port.host_ip)
        };
        let has_hardware = |task: &AssignedTask| self.tasks().any(|own| own.overlaps(task));
        other.ports.iter().any(has_port) || other.tasks().any(has_hardware)
    }

    fn tasks(&self) -> impl Iterator<Item = &AssignedTask> {
        self.exclusive.iter().flat_map(|exclusive| &exclusive.tasks)
    }
}

/// A port that an allocation holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignedPort {
    /// Label in the job; `task/label` for a port of a task's own network.
    pub label: Name,
    /// Port on the host.
    pub value: u16,
    /// Port inside the namespace; 0 means the same.
    pub to: u16,
    /// Address on the host.
    pub host_ip: Name,
    /// Host network alias it was taken from.
    pub host_network: Name,
    /// Whether the job asked for this very number.
    pub reserved: bool,
}

/// The resources that an allocation holds exclusively.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Exclusive {
    /// The resources of each task, in the order of the group.
    pub tasks: Vec<AssignedTask>,
}

/// The resources that a task holds exclusively.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignedTask {
    /// The task.
    pub task: Name,
    /// Ids of cores.
    pub cores: Vec<u16>,
    /// CPU shares in MHz that those cores are worth.
    pub cpu_shares: u32,
    /// Devices.
    pub devices: Vec<AssignedDevice>,
}

impl AssignedTask {
    fn overlaps(&self, other: &Self) -> bool {
        let has_device = |id: &Name| self.devices.iter().any(|own| own.ids.contains(id));
        self.cores.iter().any(|core| other.cores.contains(core))
            || other.devices.iter().flat_map(|device| &device.ids).any(has_device)
    }
}
