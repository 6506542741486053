//! The resources that a node has, and those that it keeps for itself.

use std::collections::BTreeSet;

use model::{Core, NodeResources, Reserved};
use schemars::JsonSchema;
use serde::Serialize;

use super::node_hardware::{InstalledDevices, NodeInterface, NodeLegacyNetwork};
use super::non_empty;

/// All resources of a node.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct NodeCapacity<'a> {
    cpu: NodeCpuCapacity,
    devices: Option<Vec<InstalledDevices<'a>>>,
    disk: NodeDiskSize,
    max_dynamic_port: u16,
    memory: NodeMemorySize,
    min_dynamic_port: u16,
    networks: Option<Vec<NodeLegacyNetwork<'a>>>,
    node_networks: Option<Vec<NodeInterface<'a>>>,
    processors: NodeProcessors,
}

/// The resources of a node that allocations do not get.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct NodeReservation<'a> {
    cpu: NodeReservedCpu<'a>,
    disk: NodeDiskSize,
    memory: NodeMemorySize,
    networks: NodeReservedPorts,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeCpuCapacity {
    cpu_shares: u32,
    reservable_cpu_cores: Option<Vec<u16>>,
    total_cpu_cores: usize,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeDiskSize {
    #[serde(rename = "DiskMB")]
    disk_mb: u64,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeMemorySize {
    #[serde(rename = "MemoryMB")]
    memory_mb: u64,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeProcessors {
    topology: ProcessorTopology,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct ProcessorTopology {
    cores: Option<Vec<ProcessorCore>>,
    distances: (),
    /// The NUMA nodes.
    nodes: BTreeSet<u8>,
    override_total_compute: u32,
    override_withold_compute: u32,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct ProcessorCore {
    base_speed: u32,
    disable: bool,
    grade: bool,
    guess_speed: u32,
    #[serde(rename = "ID")]
    id: u16,
    max_speed: u32,
    #[serde(rename = "NodeID")]
    node_id: u8,
    #[serde(rename = "SocketID")]
    socket_id: u8,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeReservedCpu<'a> {
    cpu_shares: u32,
    reserved_cpu_cores: Option<&'a [u16]>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeReservedPorts {
    reserved_host_ports: String,
}

impl<'a> From<&'a NodeResources> for NodeCapacity<'a> {
    fn from(resources: &'a NodeResources) -> Self {
        Self {
            cpu: NodeCpuCapacity {
                cpu_shares: resources.cpu_mhz,
                reservable_cpu_cores: non_empty(resources.cores.iter().map(|core| core.id)),
                total_cpu_cores: resources.cores.len(),
            },
            devices: non_empty(resources.devices.iter().map(InstalledDevices::from)),
            disk: NodeDiskSize { disk_mb: resources.disk_mb },
            max_dynamic_port: resources.dynamic_ports.max,
            memory: NodeMemorySize { memory_mb: resources.memory_mb },
            min_dynamic_port: resources.dynamic_ports.min,
            networks: non_empty(resources.networks.iter().map(NodeLegacyNetwork::from)),
            node_networks: non_empty(resources.networks.iter().map(NodeInterface::from)),
            processors: NodeProcessors {
                topology: ProcessorTopology {
                    cores: non_empty(resources.cores.iter().map(ProcessorCore::from)),
                    distances: (),
                    nodes: resources.cores.iter().map(|core| core.numa).collect(),
                    override_total_compute: 0,
                    override_withold_compute: 0,
                },
            },
        }
    }
}

impl<'a> From<&'a Reserved> for NodeReservation<'a> {
    fn from(reserved: &'a Reserved) -> Self {
        let ports: Vec<String> = reserved.ports.iter().map(u16::to_string).collect();
        Self {
            cpu: NodeReservedCpu {
                cpu_shares: reserved.cpu_mhz,
                reserved_cpu_cores: (!reserved.cores.is_empty()).then_some(reserved.cores.as_slice()),
            },
            disk: NodeDiskSize { disk_mb: reserved.disk_mb },
            memory: NodeMemorySize { memory_mb: reserved.memory_mb },
            networks: NodeReservedPorts { reserved_host_ports: ports.join(",") },
        }
    }
}

impl From<&Core> for ProcessorCore {
    fn from(core: &Core) -> Self {
        Self {
            base_speed: core.mhz,
            disable: core.disabled,
            grade: true,
            guess_speed: 0,
            id: core.id,
            max_speed: 0,
            node_id: core.numa,
            socket_id: core.socket,
        }
    }
}
