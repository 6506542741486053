//! Leaving servers: those that were told to leave while they still answered.
//!
//! One that stops within [`WINDOW`] has left, not failed, and is taken out of the group at once. One that keeps running stays.
//! Limits: only the server that took the order knows of it; there is one task for each leaving server.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use crate::{Gossip, Member, Status};
use futures::FutureExt as _;
use parking_lot::Mutex;
use tokio::task::JoinSet;

/// The period during which a server counts as leaving.
const WINDOW: Duration = Duration::from_secs(60);

/// Whether a server that was made to leave stays in the list of servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Listed {
    /// It does for a day, as one that has left.
    AsLeft,
    /// It is forgotten at once.
    NoMore,
}

/// The tasks that wait for leaving servers to stop, by server id.
#[derive(Default)]
pub struct Leaving(Mutex<HashMap<u64, JoinSet<()>>>);

impl Leaving {
    /// Starts the window of a server, or starts it again.
    pub fn expect(&self, gossip: Gossip, id: u64, listed: Listed) {
        let mut task = JoinSet::new();
        let wait = async move {
            let has_failed = |members: &Arc<[Member]>| {
                members.iter().any(|one| one.profile.id == id && one.status == Status::Failed)
            };
            let mut members = gossip.watch();
            let stopped =
                matches!(tokio::time::timeout(WINDOW, members.wait_for(has_failed)).await, Ok(Ok(_)));
            if stopped {
                announce(&gossip, id, listed).await;
            }
        };
        task.spawn(wait.boxed());
        self.0.lock().insert(id, task);
    }

    pub fn contains(&self, id: u64) -> bool {
        let mut tasks = self.0.lock();
        tasks.retain(|_, task| task.try_join_next().is_none());
        tasks.contains_key(&id)
    }
}

/// Tells all servers that one has left.
pub async fn announce(gossip: &Gossip, id: u64, listed: Listed) {
    match listed {
        Listed::AsLeft => gossip.force_leave(id).await,
        Listed::NoMore => gossip.forget(id).await,
    };
}
