//! Detection of followers whose log went back, as after a restored disk.
//!
//! openraft sends such a follower what it lacks, but tells nobody. Limits: a leader knows only what was acknowledged in its own
//! term; to a new one, such a follower is merely late. At most [`MAX_FOLLOWERS`] are tracked.

use std::collections::BTreeMap;

use crate::ServerId;

const MAX_FOLLOWERS: usize = 256;

/// The entries that each follower has acknowledged to this leader.
#[derive(Debug, Default)]
pub(crate) struct Reversions {
    /// By term and follower, so that old terms are evicted first.
    followers: BTreeMap<(u64, ServerId), Follower>,
}

#[derive(Debug, Default)]
struct Follower {
    /// The highest index that it has ever acknowledged.
    acknowledged: u64,
    /// The index with which it has caught up, while it lacks acknowledged entries.
    catch_up_to: Option<u64>,
}

impl Reversions {
    /// Returns the highest index that a follower has acknowledged.
    pub(super) fn acknowledged(&self, term: u64, id: ServerId) -> Option<u64> {
        self.followers.get(&(term, id)).map(|follower| follower.acknowledged)
    }

    /// Whether a follower has lost acknowledged entries and has not caught up yet.
    pub(crate) fn is_reverted(&self, term: u64, id: ServerId) -> bool {
        self.followers.get(&(term, id)).is_some_and(|follower| follower.catch_up_to.is_some())
    }

    /// Records that a follower has stored everything up to `index`. Returns whether that ends a reversion.
    pub(super) fn acknowledge(&mut self, term: u64, id: ServerId, index: u64) -> bool {
        if self.followers.len() >= MAX_FOLLOWERS && !self.followers.contains_key(&(term, id)) {
            self.followers.pop_first();
        }

        let follower = self.followers.entry((term, id)).or_default();
        follower.acknowledged = follower.acknowledged.max(index);
        follower.catch_up_to.take_if(|goal| *goal <= index).is_some()
    }

    /// Records that a follower lacks an acknowledged entry while the log is `committed` so far. Returns whether that is news.
    pub(super) fn revert(&mut self, term: u64, id: ServerId, committed: u64) -> bool {
        match self.followers.get_mut(&(term, id)) {
            Some(follower) if follower.catch_up_to.is_none() => {
                follower.catch_up_to = Some(follower.acknowledged.max(committed));
                true
            }
            Some(_) | None => false,
        }
    }
}
