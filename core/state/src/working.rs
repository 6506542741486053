//! The state that entries are applied to, before readers see it.
//!
//! What is committed together is shown together: [`Working::publish`] hands out one snapshot for a run of entries, with
//! the news of all of them. Limits: news that nobody takes are kept up to [`MAX_PENDING`] entries; beyond that listeners
//! are told to look at the whole state again.

use std::sync::Arc;

use crate::{Applied, Entry, Snapshot, State};

/// Entries kept for a listener that is late.
const MAX_PENDING: usize = 65_536;

/// The entries applied since the last check.
#[derive(Debug, Default)]
pub struct News {
    /// Entries in order.
    pub applied: Vec<Arc<Applied>>,
    /// Whether entries are missing: a state was restored, or too many came at once. The listener then reads the whole state again.
    pub incomplete: bool,
}

impl News {
    /// Adds what came later.
    pub fn extend(&mut self, later: Self) {
        if later.incomplete {
            self.skip();
        }
        later.applied.into_iter().for_each(|applied| self.add(applied));
    }

    /// Whether there is nothing new.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.applied.is_empty() && !self.incomplete
    }

    fn add(&mut self, applied: Arc<Applied>) {
        if self.applied.len() < MAX_PENDING {
            self.applied.push(applied);
        } else {
            self.skip();
        }
    }

    /// Something changed that is not known entry by entry.
    fn skip(&mut self) {
        self.applied.clear();
        self.incomplete = true;
    }
}

/// The state after the last entry, and what readers do not know of it yet.
#[derive(Debug, Default)]
pub struct Working {
    state: State,
    news: News,
}

impl Working {
    /// Carries out an entry, which needs `level` as it stands in the log.
    pub fn apply(&mut self, index: u64, entry: &Entry, level: u8) -> Arc<Applied> {
        self.state.level = self.state.level.max(level);
        let applied = Arc::new(self.state.apply(index, entry));
        if self.state.restored == applied.index {
            // A restore replaced everything: there is no list of what changed.
            self.news.skip();
        } else {
            self.news.add(Arc::clone(&applied));
        }
        applied
    }

    /// Notes an entry that changes nothing.
    pub fn advance(&mut self, index: u64) {
        self.state.advance(index);
    }

    /// Takes another state instead.
    pub fn replace(&mut self, state: State) {
        self.state = state;
        self.news.skip();
    }

    /// The state after the last entry.
    #[must_use]
    pub const fn state(&self) -> &State {
        &self.state
    }

    /// Hands out what readers may see now, and what is new in it.
    #[must_use]
    pub fn publish(&mut self) -> (Snapshot, News) {
        (Arc::new(self.state.clone()), std::mem::take(&mut self.news))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Cause, Change, Excerpt, Reply};

    fn news(indexes: std::ops::Range<u64>) -> News {
        let applied = |index| {
            let (cause, changes) = (Cause::Other, vec![Change::Config]);
            Arc::new(Applied { index, cause, reply: Ok(Reply::Done), changes, excerpt: Excerpt::default() })
        };
        News { applied: indexes.map(applied).collect(), incomplete: false }
    }

    #[test]
    fn who_is_too_late_is_told_to_look_at_everything() {
        let mut pending = news(0..3);
        pending.extend(news(3..5));
        assert_eq!(pending.applied.iter().map(|applied| applied.index).collect::<Vec<_>>(), [0, 1, 2, 3, 4]);
        assert!(!pending.incomplete);
        pending.extend(news(5..MAX_PENDING as u64 + 2));
        assert!(pending.incomplete);
        assert!(pending.applied.len() < 3);
    }

    #[test]
    fn a_run_of_entries_is_shown_as_one_state() {
        let mut working = Working::default();
        let _ = working.publish();
        working.advance(1);
        working.advance(2);
        let (snapshot, news) = working.publish();
        assert_eq!(snapshot.index, 2);
        assert!(news.is_empty(), "nothing has changed");
        working.replace(State::new());
        assert!(working.publish().1.incomplete);
    }
}
