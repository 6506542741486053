//! Resources of a node.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::{Core, HostNetwork, Name, NodeDevice, PortRange};

/// The total resources of a node.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeResources {
    /// CPU in MHz over all cores.
    pub cpu_mhz: u32,
    /// Cores that may be reserved; empty when unknown.
    pub cores: Vec<Core>,
    /// Memory in MB.
    pub memory_mb: u64,
    /// Disk in MB.
    pub disk_mb: u64,
    /// Addresses by host network alias.
    pub networks: Vec<NodeNetwork>,
    /// Host networks that operators named.
    pub host_networks: Vec<HostNetwork>,
    /// Dynamic ports are taken from this range.
    pub dynamic_ports: PortRange,
    /// Device groups.
    pub devices: Vec<NodeDevice>,
    /// Most allocations at a time; 0 means no limit.
    pub max_allocs: u32,
}

/// An address of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeNetwork {
    /// `host`, `bridge`, `cni/<name>`.
    pub mode: Name,
    /// Interface.
    pub device: Name,
    /// Address.
    pub ip: Name,
    /// With prefix length.
    pub cidr: Name,
    /// Bandwidth in Mbit/s.
    pub mbits: u32,
    /// Alias of the host network that it belongs to; `default` without one.
    pub alias: Name,
}

impl NodeNetwork {
    /// Whether a node's `new` address can take the place of its `old` one. Neither the loopback nor the other family stands in for a real address.
    #[must_use]
    pub const fn can_stand_in(old: IpAddr, new: IpAddr) -> bool {
        old.is_loopback() || (!new.is_loopback() && old.is_ipv4() == new.is_ipv4())
    }
}
