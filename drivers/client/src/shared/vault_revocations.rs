//! Vault tokens of dead tasks that an outage has kept from being revoked.
//!
//! They are recorded, so that the next agent takes them over. Limits: [`MAX_QUEUED`] tokens wait; others are left to expire.

use std::collections::VecDeque;

use parking_lot::Mutex;

use super::access::VaultToken;
use crate::state_db::StateDb;

const KEY: &str = "vault";
const MAX_QUEUED: usize = 1_000;

/// The queue.
pub(crate) struct VaultRevocations(Mutex<VecDeque<VaultToken>>);

impl VaultRevocations {
    pub(crate) fn load(db: &StateDb) -> Self {
        Self(Mutex::new(db.tokens(KEY).unwrap_or_default()))
    }

    pub(crate) fn first(&self) -> Option<VaultToken> {
        self.0.lock().front().cloned()
    }

    /// Changes the queue and records it.
    pub(crate) fn update(&self, db: &StateDb, change: impl FnOnce(&mut VecDeque<VaultToken>)) {
        let mut queue = self.0.lock();
        change(&mut queue);
        queue.truncate(MAX_QUEUED);
        db.put_tokens(KEY, Some(&*queue));
    }
}
