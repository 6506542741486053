//! Everything that belongs to one life of a server.
//!
//! Limits: lives until it is stopped or its disk fails; it is never started again, but [another](super::lives) may follow.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use futures::channel::oneshot;
use futures::future::select;
use openraft::AsyncRuntime;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{Fatal, ForwardToLeader};
use parking_lot::Mutex;

use crate::engine::{Halted, Network, Raft, Types};
use crate::group::Group;
use crate::snapshot::{Incoming, Snapshots};
use crate::wal::Wal;
use crate::{Config, FatalError, Member, ServerId};

/// Bytes of log that a restart reads again in a moment.
const LITTLE_LOG: u64 = 8 << 20;

pub(super) struct Node<Rt: AsyncRuntime> {
    pub(super) id: ServerId,
    pub(super) config: Config,
    pub(super) raft: Raft<Rt>,
    pub(super) halted: Halted,
    pub(super) network: Network<Rt>,
    pub(super) group: Arc<Group>,
    pub(super) wal: Arc<Wal>,
    pub(super) snapshots: Arc<Snapshots>,
    pub(super) incoming: futures::lock::Mutex<Incoming>,
    /// Bytes of proposals that wait for their commit.
    pub(super) in_flight: AtomicUsize,
    /// Membership changes come one at a time.
    pub(super) changing: futures::lock::Mutex<()>,
    /// The time of the last contact with a leader, or with a quorum as the leader.
    pub(super) heard: Mutex<Option<Rt::Instant>>,
    /// The log position, in bytes, at which the log's size last triggered a snapshot.
    pub(super) snapshot_mark: AtomicU64,
    /// Ends with the log's writer.
    pub(super) writer: Mutex<Option<oneshot::Receiver<()>>>,
}

impl<Rt: AsyncRuntime> Node<Rt> {
    /// Asks for a snapshot when the log has grown enough since the last one, and drops what that one covers: entries that
    /// are kept for late followers are bounded by number, this bounds their bytes.
    pub(super) async fn bound_log(&self) {
        let written = self.wal.written_bytes();
        let mark = self.snapshot_mark.load(Ordering::Relaxed);
        let grown = written.saturating_sub(mark.max(self.snapshots.log_covered()));
        if grown < LITTLE_LOG.min(self.config.snapshot_bytes) || grown < self.bytes_between_snapshots() {
            return;
        }
        let swap = self.snapshot_mark.compare_exchange(mark, written, Ordering::Relaxed, Ordering::Relaxed);
        if swap.is_ok()
            && let Err(error) = self.compact().await
        {
            tracing::warn!(%error, "cannot ask for a snapshot");
        }
    }

    /// A restart reads the newest snapshot and the log behind it, of which each byte is more than twice the work: there is
    /// a quarter as much of that as of the state, so that snapshots write four times the bytes of the log. Beyond a state
    /// of four times `snapshot_bytes` they write more.
    fn bytes_between_snapshots(&self) -> u64 {
        let state = self.snapshots.newest().map_or(0, |stored| stored.file_len());
        (state / 4).max(LITTLE_LOG).min(self.config.snapshot_bytes)
    }

    async fn compact(&self) -> Result<(), FatalError> {
        if let Some(covered) = self.snapshots.newest().and_then(|stored| stored.meta.last_log_id) {
            self.raft.trigger().purge_log(covered.index).await.map_err(fatal)?;
        }
        self.trigger_snapshot().await
    }

    pub(super) async fn trigger_snapshot(&self) -> Result<(), FatalError> {
        self.raft.trigger().snapshot().await.map_err(fatal)
    }

    /// Waits until consensus has stopped, or the group has gone on without this server, and returns why.
    pub(super) async fn until_fatal(&self) -> FatalError {
        self.ended().await;
        self.reason()
    }

    /// Completes once there is a reason to end, and holds nothing of consensus until then.
    pub(super) fn ended(&self) -> impl Future<Output = ()> + Send + use<Rt> {
        let mut server = self.raft.server_metrics();
        let left_behind = self.group.until_left_behind();
        async move {
            let stopped = async { while server.changed().await.is_ok() {} };
            select(pin!(stopped), pin!(left_behind)).await;
        }
    }

    /// Whether consensus has stopped.
    pub(super) fn has_ended(&self) -> bool {
        self.raft.metrics().borrow_watched().running_state.is_err()
    }

    /// Returns why this life has ended.
    pub(super) fn reason(&self) -> FatalError {
        self.group.left_behind().unwrap_or_else(|| why_stopped(&self.raft, &self.halted))
    }

    /// Stops and writes what is queued.
    pub(super) async fn halt(&self) {
        if let Err(error) = self.raft.shutdown().await {
            tracing::warn!(%error, "consensus did not end in order");
        }
        self.wal.close();
        let writer = self.writer.lock().take();
        if let Some(writer) = writer {
            // The sender is dropped without a word when the writer failed; it has ended all the same.
            let _ = writer.await;
        }
    }
}

/// Returns why consensus has stopped.
pub(super) fn why_stopped<Rt: AsyncRuntime>(raft: &Raft<Rt>, halted: &Halted) -> FatalError {
    if let Some(reason) = halted.get() {
        return FatalError::Machine(reason.clone());
    }
    let metrics = raft.metrics();
    let state = metrics.borrow_watched().running_state.clone();
    state.err().map_or(FatalError::Panicked, fatal)
}

pub(super) fn fatal<Rt: AsyncRuntime>(error: Fatal<Types<Rt>>) -> FatalError {
    match error {
        Fatal::Stopped => FatalError::Shutdown,
        Fatal::Panicked => FatalError::Panicked,
        Fatal::StorageError(error) => FatalError::Storage(error.to_string()),
    }
}

/// Returns the leader that an error points to.
pub(super) fn leader_of<Rt: AsyncRuntime>(forward: ForwardToLeader<Types<Rt>>) -> Option<Member> {
    Some(Member { id: forward.leader_id?, info: forward.leader_node?.info() })
}
