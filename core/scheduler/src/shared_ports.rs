//! Ports of nodes that run on one host, as the clients of a dev cluster do: a port that one uses is taken on all.
//!
//! Limits: a region has at most one such host, with a few dozen nodes.

use std::collections::BTreeMap;

use model::{AllocId, NodeId};
use state::State;

use crate::usage::{Claim, NodeUse, UsedPort};

/// The ports in use on the shared host.
#[derive(Debug, Clone, Default)]
pub(crate) struct SharedPorts {
    nodes: Vec<NodeId>,
    by_alloc: BTreeMap<AllocId, (NodeId, Vec<UsedPort>)>,
}

impl SharedPorts {
    /// Lists the nodes of the shared host. Those that take no new work are included, since they may hold ports.
    pub(crate) fn find_nodes(state: &State) -> Vec<NodeId> {
        state.nodes().filter(|node| node.is_on_shared_host()).map(|node| node.id).collect()
    }

    /// Collects the ports of the allocations on `nodes`.
    pub(crate) fn new(state: &State, nodes: &[NodeId]) -> Self {
        let mut shared = Self { nodes: nodes.to_vec(), by_alloc: BTreeMap::new() };
        for &node in nodes {
            for alloc in state.allocs_on_node(node).filter(|alloc| !alloc.client_terminal()) {
                shared.add(node, &Claim::of(alloc));
            }
        }
        shared
    }

    pub(crate) fn nodes(&self) -> &[NodeId] {
        &self.nodes
    }

    pub(crate) fn contains(&self, node: NodeId) -> bool {
        self.nodes.contains(&node)
    }

    /// Records the ports of an allocation, unless its node is on another host.
    pub(crate) fn add(&mut self, node: NodeId, claim: &Claim<'_>) {
        if self.contains(node) {
            self.by_alloc.insert(claim.id, (node, ports_of(claim)));
        }
    }

    pub(crate) fn remove(&mut self, alloc: AllocId) {
        self.by_alloc.remove(&alloc);
    }

    /// Adds the ports of the host's other nodes to the usage of `node`.
    pub(crate) fn add_to_usage(&self, node: NodeId, usage: &mut NodeUse) {
        if self.contains(node) {
            usage.ports.extend(self.of_other_nodes(node).cloned());
            usage.ports.sort_unstable();
        }
    }

    /// Whether another node of the host uses a port of `claim`.
    pub(crate) fn collides(&self, node: NodeId, claim: &Claim<'_>) -> bool {
        let is_taken = |wanted: &UsedPort| {
            self.of_other_nodes(node).any(|used| used.port == wanted.port && used.ip == wanted.ip)
        };
        ports_of(claim).iter().any(is_taken)
    }

    fn of_other_nodes(&self, node: NodeId) -> impl Iterator<Item = &UsedPort> {
        self.by_alloc.values().filter(move |(holder, _)| *holder != node).flat_map(|(_, ports)| ports)
    }
}

fn ports_of(claim: &Claim<'_>) -> Vec<UsedPort> {
    let mut usage = NodeUse::default();
    usage.add(claim);
    usage.ports
}
