//! Leadership, and notifications of its changes.
//!
//! Limits: a watch may skip what came and went between two looks, but never the last state; a server that leads again
//! does so in a higher term, so nobody can miss that it had lost leadership.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::{BoxFuture, select};
use openraft::AsyncRuntime;
use openraft::async_runtime::WatchReceiver;
use openraft::metrics::RaftServerMetrics;
use openraft::type_config::alias::WatchReceiverOf;

use super::lives::{Lives, Present, RunStatus, Stage};
use super::node::{Node, why_stopped};
use crate::engine::{Halted, Raft, Types};
use crate::{FatalError, Member, ServerId};

/// A term and its leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leadership {
    /// The term.
    pub term: u64,
    /// The leader, if one is known.
    pub leader: Option<Member>,
    /// Whether it is this server. A quorum may not have acknowledged it yet: use a barrier before relying on it.
    pub leading: bool,
}

/// Follows who leads.
pub struct LeaderWatch {
    feed: Box<dyn Feed>,
}

impl LeaderWatch {
    /// Returns who leads now.
    #[must_use]
    pub fn current(&self) -> Leadership {
        self.feed.current()
    }

    /// Waits until that differs from what was last returned here and returns it.
    ///
    /// # Errors
    /// Fails when consensus has stopped for good.
    pub async fn changed(&mut self) -> Result<Leadership, FatalError> {
        self.feed.changed().await
    }
}

trait Feed: Send {
    fn current(&self) -> Leadership;
    fn changed(&mut self) -> BoxFuture<'_, Result<Leadership, FatalError>>;
}

struct MetricsFeed<Rt: AsyncRuntime> {
    raft: Raft<Rt>,
    halted: Halted,
    server: WatchReceiverOf<Types<Rt>, RaftServerMetrics<Types<Rt>>>,
    last: Option<Leadership>,
}

impl<Rt: AsyncRuntime> Feed for MetricsFeed<Rt> {
    fn current(&self) -> Leadership {
        // The guard blocks consensus: it must not live longer than the clone.
        let metrics = self.server.borrow_watched().clone();
        leadership(&metrics)
    }

    fn changed(&mut self) -> BoxFuture<'_, Result<Leadership, FatalError>> {
        async move {
            loop {
                let now = self.current();
                if self.last.as_ref() != Some(&now) {
                    self.last = Some(now.clone());
                    return Ok(now);
                }
                if self.server.changed().await.is_err() {
                    return Err(why_stopped(&self.raft, &self.halted));
                }
            }
        }
        .boxed()
    }
}

impl<Rt: AsyncRuntime> Node<Rt> {
    /// Returns a watch whose first change is the present state.
    pub(super) fn watch_leadership(&self) -> LeaderWatch {
        let (raft, server) = (self.raft.clone(), self.raft.server_metrics());
        let halted = Halted::clone(&self.halted);
        LeaderWatch { feed: Box::new(MetricsFeed::<Rt> { raft, halted, server, last: None }) }
    }
}

/// Follows a server over its lives.
struct LivesFeed<Rt: AsyncRuntime> {
    stage: Arc<Stage<Rt>>,
    /// The life whose changes are followed.
    node: Arc<Node<Rt>>,
    server: WatchReceiverOf<Types<Rt>, RaftServerMetrics<Types<Rt>>>,
    last: Option<Leadership>,
}

impl<Rt: AsyncRuntime> LivesFeed<Rt> {
    fn new(stage: Arc<Stage<Rt>>) -> Self {
        let node = stage.present().node;
        let server = node.raft.server_metrics();
        Self { stage, node, server, last: None }
    }
}

impl<Rt: AsyncRuntime> Feed for LivesFeed<Rt> {
    fn current(&self) -> Leadership {
        let node = self.stage.present().node;
        let metrics = node.raft.server_metrics().borrow_watched().clone();
        let known = leadership(&metrics);
        // One that has stopped neither leads nor knows who does.
        if node.has_ended() { Leadership { leader: None, leading: false, ..known } } else { known }
    }

    fn changed(&mut self) -> BoxFuture<'_, Result<Leadership, FatalError>> {
        async move {
            loop {
                let Present { node, standing, over } = self.stage.present();
                if let RunStatus::Ended(reason) = standing {
                    return Err(reason);
                }
                if !Arc::ptr_eq(&node, &self.node) {
                    self.server = node.raft.server_metrics();
                    self.node = node;
                }
                let now = self.current();
                if self.last.as_ref() != Some(&now) {
                    self.last = Some(now.clone());
                    return Ok(now);
                }
                let changed = async {
                    if self.server.changed().await.is_err() {
                        // What follows an end shows on the stage.
                        futures::future::pending::<()>().await;
                    }
                };
                futures::pin_mut!(changed);
                select(changed, over).await;
            }
        }
        .boxed()
    }
}

impl<Rt: AsyncRuntime> Lives<Rt> {
    /// Returns a watch whose first change is the present state.
    pub(super) fn watch_leadership(&self) -> LeaderWatch {
        match self.stage() {
            Some(stage) => LeaderWatch { feed: Box::new(LivesFeed::new(stage)) },
            None => self.node().watch_leadership(),
        }
    }
}

fn leadership<Rt: AsyncRuntime>(metrics: &RaftServerMetrics<Types<Rt>>) -> Leadership {
    let find = |id: ServerId| {
        let info = metrics.membership_config.membership().get_node(&id)?.info();
        Some(Member { id, info })
    };
    Leadership {
        term: metrics.vote.leader_id.term,
        leader: metrics.current_leader.and_then(find),
        leading: metrics.state.is_leader(),
    }
}
