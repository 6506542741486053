//! Lost addresses: an instance with local data takes one only on the node that has its data. It had better wait for the address there
//! than start empty elsewhere. Other groups never get a port on one; see `assign.rs`.

use std::borrow::Cow;
use std::collections::BTreeSet;

use model::{DEFAULT_NETWORK, Job, Node, NodeId, PortAsk, TaskGroup};
use state::State;
use state::storage::may_pass_data_on;

use super::network::host_network;

/// The ports of a group with local data, and the instances that may have them on a lost address.
#[derive(Debug, Clone, Default)]
pub(crate) struct LostAddressCheck {
    static_ports: Vec<PortAsk>,
    dynamic_ports: Vec<PortAsk>,
    /// Instances by number, with their node. Only nodes that have lost an address for these ports are listed.
    homes: BTreeSet<(u32, NodeId)>,
}

impl LostAddressCheck {
    pub(crate) fn of(state: &State, job: &Job, group: &TaskGroup) -> Self {
        // A system job has no other node to go to.
        if !group.has_local_data() || job.kind().is_system() {
            return Self::default();
        }

        let mut check = Self::default();
        for (_, network) in group.all_networks() {
            check.static_ports.extend_from_slice(&network.reserved_ports);
            check.dynamic_ports.extend_from_slice(&network.dynamic_ports);
        }
        if !check.is_empty() {
            let key = job.key();
            let of_group = state.allocs_of_job(&key).filter(|alloc| *alloc.group == *group.name);
            let homes = of_group.filter(|alloc| may_pass_data_on(alloc, job)).filter_map(|alloc| {
                let node = state.node(state.lineage(alloc.id).last()?.node)?;
                check.lost_network(node).map(|_| (alloc.index, node.id))
            });
            check.homes = homes.collect();
        }
        check
    }

    /// Whether it keeps the group off no node, whatever is lost.
    pub(crate) const fn is_empty(&self) -> bool {
        self.static_ports.is_empty() && self.dynamic_ports.is_empty()
    }

    /// Whether the verdict depends on the number of the allocation.
    pub(crate) fn per_alloc(&self) -> bool {
        !self.homes.is_empty()
    }

    /// Whether nodes of one kind can get different verdicts. Their offer does not say which addresses of a named network are given out.
    pub(crate) fn is_unique(&self) -> bool {
        let mut ports = self.static_ports.iter().chain(&self.dynamic_ports);
        self.per_alloc() || ports.any(|port| !matches!(port.host_network.as_str(), "" | DEFAULT_NETWORK))
    }

    /// Returns the reason why the allocation of this number cannot use the node; none when it can.
    pub(crate) fn reason(&self, node: &Node, index: u32) -> Option<String> {
        let network = self.lost_network(node).filter(|_| !self.homes.contains(&(index, node.id)))?;
        Some(format!("lost address in host network {network:?}"))
    }

    /// Returns the host network in which a port could end up on a lost address.
    fn lost_network(&self, node: &Node) -> Option<Cow<'_, str>> {
        node.lost_addresses().next()?;

        // A static port may be taken on the network's other addresses.
        let mut of_static = self.static_ports.iter().filter_map(|port| host_network(node, port));
        let mut of_dynamic = self.dynamic_ports.iter().filter_map(|port| host_network(node, port));
        of_static
            .find(|name| node.port_addresses(name).any(|ip| node.has_lost(ip)))
            .or_else(|| of_dynamic.find(|name| node.port_addresses(name).all(|ip| node.has_lost(ip))))
    }
}
