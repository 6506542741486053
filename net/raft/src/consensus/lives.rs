//! One server over several lives of its consensus: one ends when the disk is full, the next begins once there is room.
//!
//! ```text
//! running ── the disk is full ──▶ waiting ── there is room ──▶ running
//!    │                              │
//!    └── any other end, shutdown ───┴──▶ ended
//! ```
//! A life begins as after a restart of the process: with what is on the disk, since after a failed write nobody knows what
//! of the log is there. Limits: disks that never fill have one life only, and nobody watches that.

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::FutureExt;
use futures::channel::oneshot;
use futures::future::Shared;
use openraft::AsyncRuntime;
use parking_lot::Mutex;

use super::node::Node;
use super::start::{Parts, start};
use crate::disk::run_on;
use crate::{FatalError, StartError};

/// Time between two looks for room.
const LOOK: Duration = Duration::from_secs(1);
/// Files of the log that must fit before another life begins.
const ROOM: u64 = 2;

/// A server of the group, whichever life it is in.
pub(super) struct Lives<Rt: AsyncRuntime> {
    parts: Parts,
    stage: Arc<Stage<Rt>>,
    /// Held while a life ends or begins.
    turning: futures::lock::Mutex<()>,
}

/// The status of a server's consensus: running, waiting for disk space, or stopped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RunStatus {
    /// It takes part in the group.
    Running,
    /// Its disk is full.
    Waiting,
    /// It has stopped for good.
    Ended(FatalError),
}

/// The present life, or the last one.
pub(super) struct Present<Rt: AsyncRuntime> {
    pub(super) node: Arc<Node<Rt>>,
    pub(super) standing: RunStatus,
    /// Completes once this is not the present any more.
    pub(super) over: Shared<oneshot::Receiver<()>>,
}

impl<Rt: AsyncRuntime> Clone for Present<Rt> {
    fn clone(&self) -> Self {
        Self { node: Arc::clone(&self.node), standing: self.standing.clone(), over: self.over.clone() }
    }
}

/// The holder of the current life.
pub(super) struct Stage<Rt: AsyncRuntime>(Mutex<(Present<Rt>, oneshot::Sender<()>)>);

impl<Rt: AsyncRuntime> Stage<Rt> {
    fn new(node: Arc<Node<Rt>>) -> Self {
        Self(Mutex::new(Self::scene(node, RunStatus::Running)))
    }

    /// Dropping the other part tells everybody that the first is over.
    fn scene(node: Arc<Node<Rt>>, standing: RunStatus) -> (Present<Rt>, oneshot::Sender<()>) {
        let (sender, over) = oneshot::channel();
        (Present { node, standing, over: over.shared() }, sender)
    }

    pub(super) fn present(&self) -> Present<Rt> {
        self.0.lock().0.clone()
    }

    /// Shows how the server is from now on, unless it has ended.
    fn show(&self, node: Arc<Node<Rt>>, standing: RunStatus) {
        let mut now = self.0.lock();
        if !matches!(now.0.standing, RunStatus::Ended(_)) {
            *now = Self::scene(node, standing);
        }
    }
}

impl<Rt: AsyncRuntime> Lives<Rt> {
    /// Begins the first life.
    pub(super) async fn begin(parts: Parts) -> Result<Arc<Self>, StartError> {
        let node = Arc::new(start::<Rt>(parts.clone(), None).await?);
        let stage = Arc::new(Stage::new(node));
        let lives = Arc::new(Self { parts, stage, turning: futures::lock::Mutex::new(()) });
        if lives.may_follow() {
            // Ends with the server, or with its last handle.
            drop(Rt::spawn(follow(Arc::downgrade(&lives))));
        }
        Ok(lives)
    }

    pub(super) fn node(&self) -> Arc<Node<Rt>> {
        self.stage.present().node
    }

    /// The present life; none while the disk is full.
    pub(super) fn running(&self) -> Option<Arc<Node<Rt>>> {
        let present = self.stage.present();
        (present.standing != RunStatus::Waiting).then_some(present.node)
    }

    /// Whether another life may follow an end for this reason.
    pub(super) fn outlives(&self, reason: &FatalError) -> bool {
        matches!(reason, FatalError::Storage(_)) && self.may_follow()
    }

    /// Returns the holder of the current life; none if there is only one life.
    pub(super) fn stage(&self) -> Option<Arc<Stage<Rt>>> {
        self.may_follow().then(|| Arc::clone(&self.stage))
    }

    /// Waits until the server has stopped for good and returns why.
    pub(super) async fn until_fatal(&self) -> FatalError {
        if !self.may_follow() {
            return self.node().until_fatal().await;
        }
        loop {
            let Present { standing, over, .. } = self.stage.present();
            if let RunStatus::Ended(reason) = standing {
                return reason;
            }
            // It is over either way.
            let _ = over.await;
        }
    }

    /// Stops for good, writes what is queued and frees the directory.
    pub(super) async fn stop(&self) {
        let _turning = self.turning.lock().await;
        let Present { node, standing, .. } = self.stage.present();
        self.stage.show(Arc::clone(&node), RunStatus::Ended(FatalError::Shutdown));
        if standing != RunStatus::Waiting {
            node.halt().await;
        }
        self.parts.disk.release();
    }

    fn may_follow(&self) -> bool {
        self.parts.disk.has_filled().is_some()
    }

    async fn go_on(&self) {
        let _turning = self.turning.lock().await;
        let Present { node, standing, .. } = self.stage.present();
        match standing {
            RunStatus::Running => self.end(node).await,
            RunStatus::Waiting => self.begin_anew(node).await,
            RunStatus::Ended(_) => {}
        }
    }

    /// Ends a life that has stopped.
    async fn end(&self, node: Arc<Node<Rt>>) {
        let reason = node.reason();
        if !self.outlives(&reason) || self.parts.disk.has_filled() != Some(true) {
            return self.stage.show(node, RunStatus::Ended(reason));
        }
        tracing::error!(
            "the disk of this server is full: it takes no part in its cluster, and goes on by itself once there is disk space"
        );
        self.stage.show(Arc::clone(&node), RunStatus::Waiting);
        node.halt().await;
        node.incoming.lock().await.abandon();
    }

    /// Begins another life if there is room for one.
    async fn begin_anew(&self, last: Arc<Node<Rt>>) {
        let (disk, bytes) = (Arc::clone(&self.parts.disk), self.parts.config.segment_bytes * ROOM);
        let found = run_on(&self.parts.disk, "raft-room", async move { disk.find_room(bytes) }).await;
        if !found.unwrap_or(false) {
            return;
        }
        if !self.parts.machine.begin_anew() {
            let reason = last.reason();
            return self.stage.show(last, RunStatus::Ended(reason));
        }
        match start::<Rt>(self.parts.clone(), Some(Arc::clone(&last.snapshots))).await {
            Ok(node) => {
                tracing::info!("the disk of this server has free space again: it takes part in its cluster");
                self.stage.show(Arc::new(node), RunStatus::Running);
            }
            Err(error) if self.parts.disk.has_filled() == Some(true) => {
                tracing::debug!(%error, "the disk is full again");
            }
            Err(error) => {
                self.stage.show(last, RunStatus::Ended(FatalError::Storage(text::with_causes(&error))));
            }
        }
    }
}

/// Leads a server from one life to the next until it has ended.
async fn follow<Rt: AsyncRuntime>(lives: Weak<Lives<Rt>>) {
    // Held only while there is something to do: the last handle ends all of it.
    while let Some(Present { node, standing, .. }) = lives.upgrade().map(|lives| lives.stage.present()) {
        let ended = node.ended();
        drop(node);
        match standing {
            RunStatus::Running => ended.await,
            RunStatus::Waiting => Rt::sleep(LOOK).await,
            RunStatus::Ended(_) => return,
        }
        let Some(lives) = lives.upgrade() else { return };
        lives.go_on().await;
    }
}
