//! The cache of rendered pages: readers of the same address with the same token share one rendering.
//!
//! Limits: besides the pages that somebody waits for, at most [`MAX_IDLE`] are kept, compressed.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::time::Instant;
use web::{Account, Question};

use crate::answer::Compressed;
use crate::authorize::Access;

const MAX_IDLE: usize = 128;

/// Everything in a request that a page depends on.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Address {
    pub(super) path: String,
    pub(super) namespace: String,
    pub(super) question: Question,
    pub(super) account: Account,
}

/// A page as it was last rendered.
pub(super) struct Rendered {
    /// The rights it was rendered for; it is never given to a reader with others.
    pub(super) access: Option<Access>,
    /// The newest index of the tables that it is made of.
    pub(super) index: u64,
    pub(super) hash: String,
    pub(super) body: Compressed,
    /// When its snapshot was about to be taken.
    pub(super) taken: Instant,
    /// Until then it is not rendered again for those who follow it.
    pub(super) rests_until: Instant,
    /// From then on it is rendered again even if no table has changed.
    pub(super) expires: Instant,
}

impl Rendered {
    /// Tells whether it will do at `now`, when the tables are at `index`. Who `opened` the page gets a state from after
    /// that moment; who follows it waits until it has rested.
    pub(super) fn is_recent(&self, index: u64, now: Instant, opened: Option<Instant>) -> bool {
        (self.index == index && now < self.expires)
            || opened.map_or(now < self.rests_until, |opened| opened < self.taken)
    }
}

/// The place of one page. Whoever holds the lock renders; the others wait for the result.
pub(super) type Slot = Arc<tokio::sync::Mutex<Option<Arc<Rendered>>>>;

#[derive(Default)]
pub(super) struct Cache(Mutex<HashMap<Address, Slot>>);

impl Cache {
    pub(super) fn slot(&self, address: &Address) -> Slot {
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(slot) = slots.get(address) {
            return Arc::clone(slot);
        }
        let is_idle = |slot: &Slot| Arc::strong_count(slot) == 1;
        if slots.values().filter(|slot| is_idle(slot)).count() >= MAX_IDLE {
            slots.retain(|_, slot| !is_idle(slot));
        }
        Arc::clone(slots.entry(address.clone()).or_default())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn readers_who_open_a_page_together_share_a_rendering_while_the_state_moves_on() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let (hash, body) = (String::new(), Compressed::new(b""));
        let page = Rendered {
            access: None,
            index: 1,
            hash,
            body,
            taken: at(1),
            rests_until: at(4),
            expires: at(60),
        };
        assert!(page.is_recent(2, at(3), Some(at(0))));
        assert!(!page.is_recent(2, at(3), Some(at(2))) && page.is_recent(1, at(3), Some(at(2))));
        assert!(page.is_recent(2, at(3), None) && !page.is_recent(2, at(5), None));
    }
}
