//! Blocking queries of Consul that tasks with the same token share.
//!
//! Bounded by the watchers of all tasks, plus [`SWEEP_EVERY`] unused entries.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use model::Secret;
use parking_lot::Mutex;
use render::ConsulQuery;
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use tokio::sync::{MutexGuard, watch};

const SWEEP_EVERY: usize = 256;

/// The digest of a token, and a query.
type Key = ([u8; 32], ConsulQuery);

/// The queries of a node.
#[derive(Debug, Default)]
pub(crate) struct SharedQueries(Mutex<BTreeMap<Key, Weak<SharedQuery>>>);

/// A query that one watcher makes at a time, while the others copy its answers.
#[derive(Debug, Default)]
pub(crate) struct SharedQuery {
    leader: tokio::sync::Mutex<()>,
    latest: watch::Sender<Option<Answer>>,
}

#[derive(Clone, Debug)]
pub(crate) struct Answer {
    pub(crate) json: Arc<Value>,
    /// The memory that each reader is charged.
    pub(crate) bytes: usize,
}

/// The right to make a query. Dropping it retracts the answer, which nobody keeps current any more.
pub(crate) struct Leadership<'a> {
    query: &'a SharedQuery,
    _guard: MutexGuard<'a, ()>,
}

impl SharedQueries {
    pub(crate) fn join(&self, token: &Secret, query: &ConsulQuery) -> Arc<SharedQuery> {
        let key: Key = (Sha256::digest(token.reveal()).into(), query.clone());
        let mut queries = self.0.lock();
        if let Some(existing) = queries.get(&key).and_then(Weak::upgrade) {
            return existing;
        }

        if queries.len().is_multiple_of(SWEEP_EVERY) {
            queries.retain(|_, query| query.strong_count() > 0);
        }
        let created = Arc::default();
        queries.insert(key, Arc::downgrade(&created));
        created
    }
}

impl SharedQuery {
    /// Waits until no other watcher makes the query.
    pub(crate) async fn lead(&self) -> Leadership<'_> {
        Leadership { query: self, _guard: self.leader.lock().await }
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Option<Answer>> {
        self.latest.subscribe()
    }
}

impl Leadership<'_> {
    pub(crate) fn share(&self, answer: Option<Answer>) {
        self.query.latest.send_replace(answer);
    }
}

impl Drop for Leadership<'_> {
    fn drop(&mut self) {
        self.share(None);
    }
}
