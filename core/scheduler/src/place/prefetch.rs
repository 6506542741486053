//! Prefetching: reading what the next selections will need, for many rows at once.
//!
//! In a large cluster a row is rarely in the processor's caches, and a selection waits for its parts one after the other.
//! In a short loop over many rows those waits overlap. It changes nothing but the time.

use std::hint::black_box;

use model::Node;

use super::group_pass::{Exclusive, GroupPass};
use super::ranking::Ranking;
use crate::cluster::Cluster;

impl GroupPass {
    /// Counts a selection, and now and then reads the rows of the next ones. Each loop follows the pointers that the one
    /// before it has fetched.
    pub(super) fn prefetch(&mut self, cluster: &Cluster<'_>) {
        let Some(rows) = self.ranking.as_mut().and_then(Ranking::upcoming) else { return };
        for &row in &rows {
            black_box((cluster.id(row), self.feasible.verdicts[row], self.feasible.ports.get(row).copied()));
        }
        for &row in &rows {
            black_box(cluster.used(row));
        }
        if let Some(sets) = &self.feasible.sets {
            for term in &self.counted.spreads.terms {
                for &row in &rows {
                    black_box((sets.of_row[row], term.property.by_row[row]));
                }
            }
        }
        if self.exclusive == Exclusive::Nothing {
            return;
        }
        for &row in &rows {
            let Node { resources, reserved, .. } = &**cluster.node(row);
            let lengths = [resources.networks.len(), resources.host_networks.len(), reserved.ports.len()];
            black_box((lengths, resources.dynamic_ports.min));
        }
        for &row in &rows {
            for network in &cluster.node(row).resources.networks {
                black_box((network.alias.bytes().next(), network.ip.bytes().next()));
            }
        }
    }
}
