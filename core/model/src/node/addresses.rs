//! The addresses of a node by host network, and those that its client reports as lost.

use super::Node;
use crate::{ConditionKind, Name};

/// The host network of the node's own address, and of ports that name no other.
pub const DEFAULT_NETWORK: &str = "default";

impl Node {
    /// Returns the addresses that it announces for a host network.
    #[inline]
    pub fn addresses_in(&self, host_network: &str) -> impl Iterator<Item = &Name> {
        let networks = self.resources.networks.iter().filter(move |network| *network.alias == *host_network);
        networks.map(|network| &network.ip).filter(|ip| !ip.is_empty())
    }

    /// Returns the addresses of a host network on which ports are given out, lost ones included.
    ///
    /// Ports of the default network are often bound to the wildcard address, so it gives out each only once. Other networks keep to
    /// one family: a task should not get an IPv6 address merely because its port was taken.
    #[inline]
    pub fn port_addresses(&self, host_network: &str) -> impl Iterator<Item = &Name> {
        let limit = if host_network == DEFAULT_NETWORK { 1 } else { usize::MAX };
        let mut is_ipv6 = None;
        self.addresses_in(host_network)
            .take(limit)
            .filter(move |ip| ip.contains(':') == *is_ipv6.get_or_insert_with(|| ip.contains(':')))
    }

    /// Returns the addresses that its client reports as lost. It may still announce them, since they may come back.
    pub fn lost_addresses(&self) -> impl Iterator<Item = &Name> {
        let lost = self.conditions.iter().filter(|condition| condition.kind == ConditionKind::Address);
        lost.map(|condition| &condition.subject)
    }

    /// Whether its client reports this address as lost.
    #[must_use]
    #[inline]
    pub fn has_lost(&self, ip: &str) -> bool {
        self.lost_addresses().any(|lost| **lost == *ip)
    }
}
