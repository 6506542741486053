//! The descriptions of networks that callers pass.

use std::net::{Ipv4Addr, Ipv6Addr};

use serde::{Deserialize, Serialize};

/// The way into a network.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Path of the namespace; `None` stays in the host's.
    pub namespace: Option<String>,
    /// Host name; `None` keeps the host's.
    pub hostname: Option<String>,
    /// Files that stand in the place of files of the host, as (file, place).
    pub files: Vec<(String, String)>,
}

/// The connection of an allocation to a bridge.
#[derive(Clone, Copy, Debug)]
pub struct Attachment<'a> {
    /// The bridge, which exists.
    pub bridge: &'a str,
    /// Name of the host's end of the link; at most 15 bytes.
    pub outer: &'a str,
    /// Address within the namespace.
    pub address: Ipv4Addr,
    /// MAC address within the namespace; `None` for a random one.
    pub mac: Option<[u8; 6]>,
    /// Bits of the network that it shares with the gateway.
    pub prefix: u8,
    /// Address of the bridge.
    pub gateway: Ipv4Addr,
    /// The same for IPv6, if the bridge speaks it.
    pub v6: Option<Attachment6>,
    /// Whether the bridge sends packets back to where they came from.
    pub hairpin: bool,
}

/// Addresses of IPv6.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attachment6 {
    /// Address within the namespace.
    pub address: Ipv6Addr,
    /// Bits of the network that it shares with the gateway.
    pub prefix: u8,
    /// Address of the bridge.
    pub gateway: Ipv6Addr,
}
