//! A semaphore of which each owner may hold only a share, so that none can starve the others.
//!
//! An owner queues for its own share first, and so never has more than that share waiting in the common queue.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::authorize::Token;

/// The holder of a share.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Owner {
    /// All callers without a token, or with one that was not checked.
    Anonymous,
    /// All agents that ask for themselves.
    Agents,
    Token(Token),
}

#[derive(Debug)]
pub(crate) struct FairPool {
    common: Arc<Semaphore>,
    share_size: usize,
    shares: Mutex<HashMap<Owner, Weak<Semaphore>>>,
}

/// Units of a pool, which go back when this is dropped.
#[derive(Debug)]
pub(crate) struct Grant {
    common: OwnedSemaphorePermit,
    _share: OwnedSemaphorePermit,
}

impl FairPool {
    pub(crate) fn new(share_size: usize, total_size: usize) -> Self {
        Self { common: Arc::new(Semaphore::new(total_size)), share_size, shares: Mutex::default() }
    }

    pub(crate) fn try_acquire(&self, owner: &Owner, units: u32) -> Option<Grant> {
        let share = self.share_of(owner).try_acquire_many_owned(units).ok()?;
        let common = Arc::clone(&self.common).try_acquire_many_owned(units).ok()?;
        Some(Grant { common, _share: share })
    }

    pub(crate) async fn acquire(&self, owner: &Owner, units: u32) -> Grant {
        let share = self.share_of(owner).acquire_many_owned(units).await.expect("shares are never closed");
        let common =
            Arc::clone(&self.common).acquire_many_owned(units).await.expect("pools are never closed");
        Grant { common, _share: share }
    }

    fn share_of(&self, owner: &Owner) -> Arc<Semaphore> {
        let mut shares = self.shares.lock();
        if let Some(share) = shares.get(owner).and_then(Weak::upgrade) {
            return share;
        }

        let share = Arc::new(Semaphore::new(self.share_size));
        shares.retain(|_, share| share.strong_count() > 0);
        shares.insert(owner.clone(), Arc::downgrade(&share));
        share
    }
}

impl Grant {
    pub(crate) fn covers(&self, units: u32) -> bool {
        self.common.num_permits() >= units as usize
    }
}
