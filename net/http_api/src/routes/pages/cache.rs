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
    /// Until then it is not rendered again for those who follow it.
    pub(super) rests_until: Instant,
    /// From then on it is rendered again even if no table has changed.
    pub(super) expires: Instant,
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
