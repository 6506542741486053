//! Forgotten nodes: those whose clients are connected although the state has them no more.
//!
//! Limits: all connected nodes are looked up only after one may have been removed, not whenever one changes.

use state::{Change, News};

/// Whether a connected client's node is in the state.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NodePresence {
    /// Whether it was there at the last look.
    pub(crate) known: bool,
    /// Index at which a saved state had been restored when the client registered.
    pub(crate) restored: u64,
}

impl NodePresence {
    /// Tells whether the node was there once and is no more: it was purged, or is not in a state that was restored since.
    /// A follower that has yet to apply the registration has forgotten nothing.
    pub(crate) const fn is_forgotten(&mut self, there: bool, restored: u64) -> bool {
        let forgotten = !there && (self.known || restored > self.restored);
        self.known |= there;
        forgotten
    }
}

/// The index of a state from which nodes may be missing, until that state was looked at.
#[derive(Debug, Default)]
pub(crate) struct Removals(Option<u64>);

impl Removals {
    /// Notes what has led to the state at `index`.
    pub(crate) fn note(&mut self, index: u64, news: &News) {
        let mut changes = news.applied.iter().flat_map(|applied| &applied.changes);
        if news.incomplete || changes.any(|change| matches!(change, Change::NodeRemoved(_))) {
            self.0 = Some(index);
        }
    }

    /// Tells whether all nodes have to be looked up in the state at `index`.
    pub(crate) fn are_due(&mut self, index: u64) -> bool {
        let are_due = self.0.is_some();
        // An older state does not show the last of them yet.
        self.0 = self.0.filter(|at| *at > index);
        are_due
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use model::NodeId;
    use state::{Applied, Cause, Excerpt, Reply};

    use super::*;

    #[test]
    fn a_node_is_forgotten_once_it_was_there_or_another_state_was_restored() {
        let mut purged = NodePresence { known: false, restored: 0 };
        let looks = [(false, 0, false), (true, 0, false), (true, 0, false), (false, 0, true)];
        for (there, restored, forgotten) in looks {
            assert_eq!(purged.is_forgotten(there, restored), forgotten);
        }
        let mut never_seen = NodePresence { known: false, restored: 7 };
        assert!(!never_seen.is_forgotten(false, 7));
        assert!(never_seen.is_forgotten(false, 9), "restored before the first look");
    }

    #[test]
    fn nodes_are_looked_up_after_a_removal_or_a_gap_and_not_after_a_registration() {
        let news = |change| {
            let applied = Applied {
                index: 9,
                cause: Cause::Other,
                reply: Ok(Reply::Done),
                changes: vec![change],
                excerpt: Excerpt::default(),
            };
            News { applied: vec![Arc::new(applied)], incomplete: false }
        };
        let mut removals = Removals::default();
        removals.note(9, &news(Change::Node(NodeId(1))));
        assert!(!removals.are_due(9));
        for news in [news(Change::NodeRemoved(NodeId(1))), News { applied: Vec::new(), incomplete: true }] {
            removals.note(9, &news);
            assert_eq!([8, 9, 9].map(|index| removals.are_due(index)), [true, true, false]);
        }
    }
}
