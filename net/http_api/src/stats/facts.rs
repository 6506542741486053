//! The answer of `/v1/agent/host`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;

/// Facts about a host, for debugging.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct HostFacts {
    /// Its architecture, name and kernel.
    #[serde(rename = "OS")]
    pub os: String,
    /// The addresses of its interfaces.
    pub network: Vec<HostAddress>,
    /// The text of `/etc/resolv.conf`.
    pub resolv_conf: String,
    /// The text of `/etc/hosts`.
    pub hosts: String,
    /// The environment of the agent, without secrets.
    pub environment: BTreeMap<String, String>,
    /// Its disks, by mount point.
    pub disk: BTreeMap<String, MountedDisk>,
}

/// An address of a host.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct HostAddress {
    /// The address.
    pub address: String,
    /// `IPv4` or `IPv6`.
    #[serde(rename = "type")]
    pub family: &'static str,
}

/// A disk of a host.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct MountedDisk {
    /// Its size.
    #[serde(rename = "DiskMB")]
    pub disk_mb: u64,
    /// The part in use.
    #[serde(rename = "UsedMB")]
    pub used_mb: u64,
}
