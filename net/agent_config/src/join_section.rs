//! Settings for the servers that an agent joins.
//!
//! Limits: there is no difference between `retry_join` and `start_join`: every address is tried until it has answered.

use primitives::Nanos;

use super::section::{COUNT, Section};
use super::{AgentConfig, ConfigError, PortsSection};

/// The prefix of an entry whose command prints the addresses.
pub(crate) const EXEC: &str = "exec=";

/// Servers to join, and how patiently.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JoinSection {
    /// Addresses of servers, or commands that print them.
    pub retry_join: Vec<String>,
    /// More of them.
    pub start_join: Vec<String>,
    /// The addresses that the commands printed when the agent started.
    pub discovered: Vec<String>,
    /// Time between tries.
    pub retry_interval: Nanos,
    /// Tries after which the agent gives up and ends; 0 means never.
    pub retry_max: u32,
}

impl Default for JoinSection {
    fn default() -> Self {
        let retry_interval = Nanos::from_secs(30);
        Self {
            retry_join: Vec::new(),
            start_join: Vec::new(),
            discovered: Vec::new(),
            retry_interval,
            retry_max: 0,
        }
    }
}

impl JoinSection {
    pub(crate) fn entries(&self) -> impl Iterator<Item = &String> {
        self.start_join.iter().chain(&self.retry_join)
    }

    /// The host names and IP addresses to join.
    pub fn addresses(&self) -> impl Iterator<Item = &String> {
        self.entries().filter(|entry| is_address(entry)).chain(&self.discovered)
    }

    /// The command lines of the `exec=` entries.
    pub fn commands(&self) -> impl Iterator<Item = &str> {
        self.entries().filter_map(|entry| entry.strip_prefix(EXEC))
    }

    /// Whether no entry can lead to a server.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.entries().all(|entry| is_cloud_query(entry))
    }
}

pub(crate) fn is_address(entry: &str) -> bool {
    !entry.contains('=')
}

/// Whether an entry has the form `provider=aws tag_key=…`. It may contain credentials, so it is neither resolved nor shown.
pub(crate) fn is_cloud_query(entry: &str) -> bool {
    !is_address(entry) && !entry.starts_with(EXEC)
}

impl AgentConfig {
    /// Addresses of the servers to join.
    #[must_use]
    pub fn to_join(&self) -> Vec<String> {
        self.server.join.addresses().map(|address| self.rpc_address_of(address)).collect()
    }

    /// Returns the address at which to contact a server, replacing Nomad's gossip port with the `rpc` port.
    #[must_use]
    pub fn rpc_address_of(&self, address: &str) -> String {
        let PortsSection { rpc, serf, .. } = self.ports;
        let is_bare_ipv6 = address.parse::<std::net::Ipv6Addr>().is_ok();
        let host = address.strip_suffix(&format!(":{serf}")).filter(|_| rpc != serf && !is_bare_ipv6);
        host.map_or_else(|| address.to_owned(), |host| format!("{host}:{rpc}"))
    }
}

/// Reads the keys of a `server_join` block, or the same keys beside it. Each list replaces the one of an earlier file.
pub(crate) fn read(block: &mut Section<'_>, join: &mut JoinSection) -> Result<(), ConfigError> {
    let mut read = |block: &mut Section<'_>| {
        for (key, addresses) in [("retry_join", &mut join.retry_join), ("start_join", &mut join.start_join)] {
            if let Some(given) = block.texts(key)? {
                *addresses = given;
            }
        }
        block.duration("retry_interval", &mut join.retry_interval)?;
        block.number("retry_max", COUNT, &mut join.retry_max)
    };
    read(block)?;
    block.block("server_join", read)
}
