//! Prefetching the nodes of placements that are about to be verified.

use std::hint::black_box;
use std::sync::Arc;

use model::Placement;
use smallvec::SmallVec;
use state::State;
use state::columns::CHUNK;

/// Placements whose nodes are prefetched at once.
pub(super) const AHEAD: usize = 32;

/// Reads what the rulings on the first of these placements will. Nodes are rarely in the processor's caches, and in short
/// loops the waits for them overlap. Each loop follows the pointers that one before it has fetched.
pub(super) fn prefetch<'p>(state: &State, placements: impl Iterator<Item = &'p Placement>) {
    let next: SmallVec<&Placement, AHEAD> = placements.take(AHEAD).collect();
    if next.len() < 2 {
        return;
    }
    let columns = state.columns();
    let slots: Vec<u32> = next.iter().filter_map(|placement| columns.slot(placement.node)).collect();
    let nodes: Vec<_> = next.iter().filter_map(|placement| state.node(placement.node)).collect();
    let held: Vec<_> = next.iter().filter_map(|placement| columns.held(placement.node)).collect();
    for held in held {
        black_box(held.ports.first().map(|held| held.port));
    }
    for slot in slots {
        let (chunk, row) = (&columns.chunks()[slot as usize / CHUNK], slot as usize % CHUNK);
        black_box((chunk.used.at(row), chunk.allocs[row]));
    }
    for node in &nodes {
        let (has, kept) = (&node.resources, &node.reserved);
        black_box((node.status, node.eligible, node.drain.is_none(), has.cpu_mhz, has.max_allocs));
        black_box((has.networks.len(), has.host_networks.len(), kept.cpu_mhz, kept.ports.len()));
    }
    for node in &nodes {
        black_box(node.resources.networks.first().map(|network| network.mbits));
        black_box(node.resources.host_networks.first().map(|host| host.reserved_ports.len()));
    }
    for placement in next {
        black_box(placement.assigned.ports.first().map(|port| Arc::strong_count(&port.host_ip)));
    }
}
