//! The cache of rendered pages: readers of the same address with the same rights share one rendering.
//!
//! Limits: besides the pages that somebody waits for, at most [`MAX_IDLE`] are kept, compressed.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::watch;
use tokio::time::Instant;
use web::{Account, Question};

use super::rest::Rest;
use crate::answer::Compressed;

const MAX_IDLE: usize = 128;

/// Everything in a request that a page depends on.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Address {
    pub(super) path: String,
    pub(super) namespace: String,
    pub(super) question: Question,
    pub(super) account: Account,
    /// Whether the reader's token is a management token, and the names of its policies.
    pub(super) rights: Option<(bool, Vec<String>)>,
}

/// A page as it was last rendered.
pub(super) struct Rendered {
    /// The rights it was rendered for; it is never given to a reader with others.
    pub(super) permit: Option<acl::Permit>,
    /// The newest index of the tables that it is made of.
    pub(super) index: u64,
    pub(super) hash: String,
    pub(super) body: Compressed,
    /// When its snapshot was about to be taken.
    pub(super) taken: Instant,
    pub(super) rest: Rest,
    /// From then on it is rendered again even if no table has changed.
    pub(super) expires: Instant,
}

impl Rendered {
    /// Tells whether it will do at `now`, when the tables are at `index`. Who `opened` the page gets a state from after
    /// that moment; who follows it waits until it has rested.
    pub(super) fn is_recent(&self, index: u64, now: Instant, opened: Option<Instant>) -> bool {
        (self.index == index && now < self.expires)
            || opened.map_or(now < self.rest.until, |opened| opened < self.taken)
    }
}

/// The place of one page.
#[derive(Default)]
pub(super) struct Slot {
    /// Its last rendering. All who wait hear of the next at once, instead of passing a lock from one to the other.
    pub(super) page: watch::Sender<Option<Arc<Rendered>>>,
    /// Held by whoever renders.
    pub(super) turn: tokio::sync::Mutex<()>,
}

#[derive(Default)]
pub(super) struct Cache(Mutex<HashMap<Address, Arc<Slot>>>);

impl Cache {
    pub(super) fn slot(&self, address: &Address) -> Arc<Slot> {
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(slot) = slots.get(address) {
            return Arc::clone(slot);
        }
        let is_idle = |slot: &Arc<Slot>| Arc::strong_count(slot) == 1;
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
            permit: None,
            index: 1,
            hash,
            body,
            taken: at(1),
            rest: Rest::long(at(1), Duration::ZERO),
            expires: at(60),
        };
        assert!(page.is_recent(2, at(3), Some(at(0))));
        assert!(!page.is_recent(2, at(3), Some(at(2))) && page.is_recent(1, at(3), Some(at(2))));
        assert!(page.is_recent(2, at(3), None) && !page.is_recent(2, at(7), None));
    }
}
