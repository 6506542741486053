//! Settings of the resources that the node offers.

use std::net::IpAddr;

use fingerprint::gpu::GpuSettings;
use model::{HostNetwork, PortRange, Reserved};

/// The part of the host that allocations may use; by default, all that is found.
#[derive(Clone, Debug, Default)]
pub struct ResourceSettings {
    /// Dynamic ports are taken from this range.
    pub dynamic_ports: PortRange,
    /// The resources reserved for the host.
    pub reserved: Reserved,
    /// CPU of the node in MHz, instead of the cores'.
    pub cpu_total_mhz: Option<u64>,
    /// Memory of the node in MiB, instead of the host's.
    pub memory_total_mb: Option<u64>,
    /// Disk of the node in MiB, instead of the file system's.
    pub disk_total_mb: Option<u64>,
    /// Disk that is free for allocations in MiB, instead of all of it.
    pub disk_free_mb: Option<u64>,
    /// The cores of the node, instead of all.
    pub cores: Option<Vec<u16>>,
    /// Most allocations at a time; 0 means no limit.
    pub max_allocs: u32,
    /// Device that tasks are reached by; `None` is the default route's.
    pub network_interface: Option<String>,
    /// Networks of the host that groups can ask for by name.
    pub host_networks: Vec<HostNetwork>,
    /// Speed of `network_interface` in Mbit/s, instead of what it says.
    pub network_mbits: Option<u32>,
    /// The preferred family among its addresses.
    pub address_family: Option<AddressFamily>,
}

/// A kind of addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AddressFamily {
    /// Such as 10.0.0.1.
    Ipv4,
    /// Such as fd00::1.
    Ipv6,
}

/// The devices that the client finds without a plugin.
#[derive(Clone, Debug, Default)]
pub struct DeviceSettings {
    /// GPUs of NVIDIA.
    pub nvidia: GpuSettings,
    /// GPUs of AMD.
    pub amd: GpuSettings,
    /// Offers no device, not even those of plugins: another client of this host does.
    pub withheld: bool,
}

/// Reads a network such as `10.0.0.0/8`; `None` for text that is none.
#[must_use]
pub fn parse_network(network: &str) -> Option<(IpAddr, u32)> {
    let (address, bits) =
        network.split_once('/').map_or((network, None), |(address, bits)| (address, Some(bits)));
    let address: IpAddr = address.parse().ok()?;
    let length = if address.is_ipv4() { 32 } else { 128 };
    let bits = bits.map_or(Some(length), |bits| bits.parse().ok())?;
    (bits <= length).then_some((address, bits))
}
