//! The host as containers see it.

use std::io;
use std::net::{IpAddr, Ipv4Addr};

use ipnet::Ipv4Net;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::names::HOST_NAME;
use crate::api::{Call, Error};
use crate::daemon::Connection;

/// The way from a Docker network to the host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum HostAccess {
    /// The host is the network's gateway. Its loopback is out of reach.
    Gateway {
        /// The gateway's address.
        address: Ipv4Addr,
        /// The prefix length of the network.
        prefix: u8,
    },
    /// The network is in a virtual machine, which forwards this address to the host's loopback.
    Forwarded(Ipv4Addr),
}

impl HostAccess {
    /// Returns the address that containers connect to.
    #[must_use]
    pub const fn address(self) -> Ipv4Addr {
        match self {
            Self::Gateway { address, .. } | Self::Forwarded(address) => address,
        }
    }

    /// Whether a connection to the gateway comes from its own network.
    #[must_use]
    pub fn is_neighbour(self, peer: IpAddr) -> bool {
        let (Self::Gateway { address, prefix }, IpAddr::V4(peer)) = (self, peer) else { return false };
        Ipv4Net::new(address, prefix).is_ok_and(|network| network.contains(&peer))
    }

    /// Returns the gateway of an inspected network, if its bridge is a link of this host.
    pub(super) fn of_local(network: &Value) -> Option<Self> {
        let bridge = format!("br-{}", network["Id"].as_str()?.get(..12)?);
        let ranges = network["IPAM"]["Config"].as_array().filter(|_| sandbox::network::has_link(&bridge))?;
        let subnet: Ipv4Net = ranges.iter().find_map(|range| range["Subnet"].as_str()?.parse().ok())?;
        Some(Self::Gateway { address: subnet.hosts().next()?, prefix: subnet.prefix_len() })
    }
}

/// Reads the host's address from the `/etc/hosts` of a container. The daemon tells it in no other way.
pub(super) async fn seen_by(connection: &Connection, container: &str) -> Result<Ipv4Addr, Error> {
    let call = Call::new("GET", &format!("/containers/{container}/archive?path=/etc/hosts"));
    let bytes = connection.api.bytes(call).await?;

    let mut archive = tar::Archive::new(&*bytes);
    let file = archive.entries()?.next().transpose()?;
    let hosts = file.map(io::read_to_string).transpose()?.unwrap_or_default();
    let address = hosts.lines().find_map(|line| line.strip_suffix(HOST_NAME)?.trim().parse().ok());
    Ok(address.ok_or_else(|| io::Error::other("the daemon has no IPv4 address for host-gateway"))?)
}
