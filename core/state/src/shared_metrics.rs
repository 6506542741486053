//! Shared allocation metrics: one record for all allocations with equal metrics.
//!
//! Most allocations have one score, that of their own node. It is kept without the node's id, so that the thousands
//! that are placed alike share it.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use model::{AllocMetric, NodeId, NodeScore};

/// Metrics that allocations share, by the number of their pass and by their score.
#[derive(Debug, Default)]
pub(crate) struct SharedMetrics(BTreeMap<(u32, u64), Arc<AllocMetric>>);

impl SharedMetrics {
    /// The metrics of an allocation on `node`. `pass` are those without scores, which are number `number`.
    pub(crate) fn metrics(
        &mut self,
        (number, pass): (u32, &Arc<AllocMetric>),
        node: NodeId,
        scores: &[NodeScore],
    ) -> Arc<AllocMetric> {
        let fresh = |scores: Vec<NodeScore>| {
            Arc::new(AllocMetric { pass: Arc::clone(&pass.pass), scores, coalesced_failures: 0 })
        };
        let own = match scores {
            [] => return Arc::clone(pass),
            [own] if own.node == node || own.node.is_none() => own,
            _ => return fresh(scores.to_vec()),
        };
        let anywhere = || fresh(vec![NodeScore { node: NodeId::NONE, ..own.clone() }]);
        match self.0.entry((number, own.score.to_bits())) {
            Entry::Vacant(place) => Arc::clone(place.insert(anywhere())),
            Entry::Occupied(kept) if kept.get().scores[0].parts == own.parts => Arc::clone(kept.get()),
            Entry::Occupied(_) => anywhere(),
        }
    }
}

#[cfg(test)]
mod tests {
    use model::ScorePart;

    use super::*;

    #[test]
    fn allocations_that_are_placed_alike_share_their_metrics() {
        let (mut known, pass) = (SharedMetrics::default(), Arc::default());
        let score = |node, fill| NodeScore {
            node: NodeId(node),
            parts: [(ScorePart::Pack, fill)].into(),
            score: 0.5,
        };
        let mut metrics = |node, scores: &[NodeScore]| known.metrics((0, &pass), NodeId(node), scores);
        let first = metrics(1, &[score(1, 0.5)]);
        assert_eq!(first.scores, [score(0, 0.5)]);
        assert!(Arc::ptr_eq(&first, &metrics(2, &[score(2, 0.5)])));
        assert!(Arc::ptr_eq(&first, &metrics(3, &[score(0, 0.5)])));
        assert_eq!(metrics(4, &[score(4, 0.25)]).scores, [score(0, 0.25)]);
        assert_eq!(metrics(5, &[score(6, 0.5)]).scores, [score(6, 0.5)]);
        assert_eq!(metrics(5, &[score(5, 0.5), score(6, 0.5)]).scores.len(), 2);
        assert!(Arc::ptr_eq(&pass, &metrics(7, &[])));
    }
}
