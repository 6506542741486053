//! Shared allocation metrics: one record for all allocations with equal metrics.
//!
//! Most allocations have one score, that of their own node. It is kept without the node's id, so that the thousands
//! that are placed alike share it.

#![expect(clippy::disallowed_types, reason = "the map is only looked up, so its order shows nowhere")]

use std::borrow::Cow;
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::hash::{BuildHasherDefault, DefaultHasher};
use std::hint::black_box;
use std::sync::Arc;

use model::{AllocMetric, NodeId, NodeScore};

/// Metrics that allocations share, by the number of their pass and by their score.
#[derive(Debug, Default)]
pub(crate) struct SharedMetrics(HashMap<(u32, u64), Arc<AllocMetric>, BuildHasherDefault<DefaultHasher>>);

impl SharedMetrics {
    /// The metrics of an allocation on `node`. `pass` are those without scores, which are number `number`.
    pub(crate) fn metrics(
        &mut self,
        (number, pass): (u32, &Arc<AllocMetric>),
        node: NodeId,
        scores: Cow<'_, [NodeScore]>,
    ) -> Arc<AllocMetric> {
        let fresh = |scores: Vec<NodeScore>| {
            Arc::new(AllocMetric { pass: Arc::clone(&pass.pass), scores, coalesced_failures: 0 })
        };
        if scores.is_empty() {
            return Arc::clone(pass);
        }
        if scores.len() > 1 || (scores[0].node != node && !scores[0].node.is_none()) {
            return fresh(scores.into_owned());
        }
        let anywhere = |mut own: Vec<NodeScore>| {
            own[0].node = NodeId::NONE;
            fresh(own)
        };
        match self.0.entry((number, scores[0].score.to_bits())) {
            Entry::Vacant(place) => Arc::clone(place.insert(anywhere(scores.into_owned()))),
            Entry::Occupied(kept) if kept.get().scores[0].parts == scores[0].parts => Arc::clone(kept.get()),
            Entry::Occupied(_) => anywhere(scores.into_owned()),
        }
    }

    /// Reads what [`Self::metrics`] will compare for these own scores, each with the number of its pass. One at a time
    /// it waits for four misses of the processor's cache in a row; in short loops the waits overlap.
    pub(crate) fn prefetch(&self, owns: &[(u32, &NodeScore)]) {
        for (_, own) in owns {
            black_box(own.parts.first().copied());
        }
        let mut known: Vec<&Arc<AllocMetric>> = Vec::with_capacity(owns.len());
        for (number, own) in owns {
            known.extend(self.0.get(&(*number, own.score.to_bits())));
        }
        for kept in known {
            black_box(kept.scores[0].parts.first().copied());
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
        let mut metrics =
            |node, scores: &[NodeScore]| known.metrics((0, &pass), NodeId(node), Cow::Borrowed(scores));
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
