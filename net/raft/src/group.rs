//! The group that a server belongs to, as its requests name it: region, cluster and generation.
//!
//! ```text
//! generation 0 ── most servers are lost, an operator recovers the group on those that are left ──▶ generation 1 ── …
//! ```
//! Servers of an earlier generation are refused, and told so: should those that were given up return, they can neither
//! vote nor lead. Limits: at most [`GENERATIONS`].

use std::sync::atomic::{AtomicU64, Ordering};

use futures::FutureExt;
use futures::channel::oneshot;
use futures::future::Shared;
use parking_lot::Mutex;

use crate::FatalError;
use crate::rpc::group_key;

/// Generations that a group can have.
const GENERATIONS: u64 = 1 << 16;

/// The group that this server belongs to, and whether the group has moved on without it.
pub(crate) struct Group {
    /// The group key that requests carried before the group's first recovery.
    first: u64,
    generation: AtomicU64,
    left_behind: Mutex<Option<oneshot::Sender<FatalError>>>,
    until_left_behind: Shared<oneshot::Receiver<FatalError>>,
}

impl Group {
    pub(crate) fn new(region: &str, cluster: &str, generation: u64) -> Self {
        let (sender, receiver) = oneshot::channel();
        Self {
            first: group_key(region, cluster),
            generation: AtomicU64::new(generation),
            left_behind: Mutex::new(Some(sender)),
            until_left_behind: receiver.shared(),
        }
    }

    pub(crate) fn generation(&self) -> u64 {
        self.generation.load(Ordering::Relaxed)
    }

    /// Returns what this server's requests carry.
    pub(crate) fn key(&self) -> u64 {
        self.first.wrapping_add(self.generation())
    }

    /// Returns the generation that a request names; none when it comes from another region or cluster.
    pub(crate) fn generation_of(&self, key: u64) -> Option<u64> {
        Some(key.wrapping_sub(self.first)).filter(|generation| *generation < GENERATIONS)
    }

    /// Takes over the generation of the group that this server is joining.
    pub(crate) fn adopt(&self, generation: u64) {
        self.generation.fetch_max(generation, Ordering::Relaxed);
    }

    /// Notes that the group went on without this server, and why that is the end.
    pub(crate) fn leave_behind(&self, reason: FatalError) {
        let sender = self.left_behind.lock().take();
        if let Some(sender) = sender {
            // Nobody listens any more when the server stops.
            let _ = sender.send(reason);
        }
    }

    pub(crate) fn is_left_behind(&self) -> bool {
        self.left_behind.lock().is_none()
    }

    /// Returns why this server ends, if the group went on without it.
    pub(crate) fn left_behind(&self) -> Option<FatalError> {
        self.until_left_behind.clone().now_or_never()?.ok()
    }

    /// Waits until the group went on without this server.
    pub(crate) fn until_left_behind(&self) -> impl Future<Output = FatalError> + Send + use<> {
        let left_behind = self.until_left_behind.clone();
        async move {
            match left_behind.await {
                Ok(reason) => reason,
                Err(oneshot::Canceled) => std::future::pending().await,
            }
        }
    }
}
