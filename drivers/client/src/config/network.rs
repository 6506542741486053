//! Settings of allocation networks.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;

/// Settings of networks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkSettings {
    /// Name of the bridge, and of the table of its rules; at most 15 bytes.
    pub bridge: String,
    /// First address of the bridge's network.
    pub subnet: Ipv4Addr,
    /// Its bits that are the same for all, 8 to 30.
    pub prefix: u8,
    /// First address and length of the bridge's network of IPv6, if it has one.
    pub subnet_v6: Option<(Ipv6Addr, u8)>,
    /// Whether the bridge sends packets back to where they came from.
    pub hairpin: bool,
    /// Whether ports of the default host network are open on every address of the host.
    pub wildcard: bool,
    /// Makes the bridge private: only the host and these interfaces, such as `veth*`, may connect to its allocations.
    pub private_to: Option<&'static [&'static str]>,
    /// The search path for CNI plugins.
    pub cni_path: Vec<PathBuf>,
    /// The directory of CNI network configurations.
    pub cni_config_dir: PathBuf,
}

/// Settings of the DNS server for tasks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DnsSettings {
    /// Whether tasks get it. With `None` they do unless an earlier release began the client's state.
    pub enabled: Option<bool>,
    /// The servers for other names than those of services; empty means the host's.
    pub forwarders: Vec<SocketAddr>,
}

impl Default for NetworkSettings {
    fn default() -> Self {
        Self {
            bridge: "nomad".to_owned(),
            subnet: Ipv4Addr::new(172, 26, 64, 0),
            prefix: 20,
            subnet_v6: None,
            hairpin: false,
            wildcard: true,
            private_to: None,
            cni_path: ["/opt/cni/bin", "/usr/libexec/cni"].map(PathBuf::from).to_vec(),
            cni_config_dir: PathBuf::from("/opt/cni/config"),
        }
    }
}

impl NetworkSettings {
    /// The address of the bridge: the first one that a host can have.
    pub fn gateway(&self) -> Ipv4Addr {
        Ipv4Addr::from(u32::from(self.subnet) + 1)
    }

    /// Returns the address of the DNS server: the last one that a host can have. Port 53 of the gateway stays the operator's.
    pub(crate) fn resolver(&self) -> Ipv4Addr {
        Ipv4Addr::from(self.addresses().1)
    }

    /// Returns the address at which an allocation of a private bridge is advertised instead of loopback, which every
    /// other allocation would take for its own.
    pub(crate) fn loopback_substitute(&self, allocation: Ipv4Addr) -> Option<Ipv4Addr> {
        let (first, last) = self.addresses();
        let is_on_bridge = (first..=last).contains(&u32::from(allocation));
        (self.private_to.is_some() && self.wildcard && is_on_bridge).then(|| self.gateway())
    }

    /// The address of IPv6 that goes with one of the bridge's network: as far from the first, so that it is free when
    /// the other is.
    pub fn v6_of(&self, address: Ipv4Addr) -> Option<Ipv6Addr> {
        let (first, _) = self.subnet_v6?;
        let place = u32::from(address).checked_sub(u32::from(self.subnet))?;
        Some(Ipv6Addr::from(u128::from(first) + u128::from(place)))
    }

    /// The bridge's IPv6 address and the length of its prefix.
    pub fn gateway_v6(&self) -> Option<(Ipv6Addr, u8)> {
        self.v6_of(self.gateway()).zip(self.subnet_v6.map(|(_, prefix)| prefix))
    }

    /// Addresses for allocations, both ends included.
    pub fn addresses(&self) -> (u32, u32) {
        let first = u32::from(self.subnet);
        let size = 1_u32 << (32 - u32::from(self.prefix.clamp(8, 30)));
        (first + 2, first + size - 2)
    }
}
