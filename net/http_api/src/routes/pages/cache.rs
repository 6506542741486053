//! The cache of rendered pages: readers of the same address with the same rights share one rendering.
//!
//! Limits: besides the pages that somebody waits for, at most [`MAX_IDLE`] are kept, compressed.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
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
    /// The newest index of the tables that it is made of.
    pub(super) index: u64,
    pub(super) hash: String,
    pub(super) body: Compressed,
    /// The same as a part of a stream.
    pub(super) frame: Bytes,
    /// The time at which the page got this hash.
    pub(super) since: Instant,
    /// Whether it had the one before only briefly.
    pub(super) is_busy: bool,
    /// The moment just before its snapshot was taken.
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
pub(super) struct Slot {
    pub(super) address: Address,
    /// The rights it is rendered for; it is never given to a reader with others.
    permit: Option<acl::Permit>,
    /// Its last rendering. All who wait hear of the next at once, instead of passing a lock from one to the other.
    pub(super) page: watch::Sender<Option<Arc<Rendered>>>,
    /// Wakes those who wait for a rendering that differs.
    changed: Notify,
    /// Held by whoever renders.
    pub(super) turn: tokio::sync::Mutex<()>,
    /// Held by the one reader who watches the state for all.
    pub(super) lookout: tokio::sync::Mutex<()>,
}

impl Slot {
    pub(super) fn publish(&self, page: &Arc<Rendered>) {
        let before = self.page.send_replace(Some(Arc::clone(page)));
        if before.is_none_or(|before| before.hash != page.hash) {
            self.changed.notify_waiters();
        }
    }

    /// Waits for a rendering with another hash.
    pub(super) async fn other_than(&self, hash: &str) -> Arc<Rendered> {
        loop {
            let changed = self.changed.notified();
            let last = self.page.borrow().clone();
            if let Some(page) = last.filter(|page| page.hash != hash) {
                return page;
            }
            changed.await;
        }
    }
}

#[derive(Default)]
pub(super) struct Cache(Mutex<HashMap<Address, Arc<Slot>>>);

impl Cache {
    /// Returns the place of a page. When a policy has changed, its readers get a new one.
    pub(super) fn slot(&self, address: Address, permit: Option<&acl::Permit>) -> Arc<Slot> {
        let mut slots = self.0.lock();
        if let Some(slot) = slots.get(&address).filter(|slot| slot.permit.as_ref() == permit) {
            return Arc::clone(slot);
        }
        let is_idle = |slot: &Arc<Slot>| Arc::strong_count(slot) == 1;
        if slots.values().filter(|slot| is_idle(slot)).count() >= MAX_IDLE {
            slots.retain(|_, slot| !is_idle(slot));
        }
        let slot = Arc::new(Slot {
            address: address.clone(),
            permit: permit.cloned(),
            page: watch::Sender::new(None),
            changed: Notify::new(),
            turn: tokio::sync::Mutex::new(()),
            lookout: tokio::sync::Mutex::new(()),
        });
        slots.insert(address, Arc::clone(&slot));
        slot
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
            index: 1,
            hash,
            body,
            frame: Bytes::new(),
            since: at(1),
            is_busy: false,
            taken: at(1),
            rest: Rest::long(at(1), Duration::ZERO),
            expires: at(60),
        };
        assert!(page.is_recent(2, at(3), Some(at(0))));
        assert!(!page.is_recent(2, at(3), Some(at(2))) && page.is_recent(1, at(3), Some(at(2))));
        assert!(page.is_recent(2, at(3), None) && !page.is_recent(2, at(7), None));
    }
}
