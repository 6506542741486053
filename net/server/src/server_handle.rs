//! The handle that the rest of the agent holds.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use control::ServerStats;
use control::accounting::Account;
use control::autopilot::GroupHealth;
use futures::FutureExt as _;
use gossip::SharedKeys;
use history_store::HistoryStore;
use keyring::Keyring;
use model::{Name, NodeId, Timestamp};
use raft::{Barrier, Consensus, Leadership, ProposeError, ReadError, RealDisk, Status};
use state::watch::WatchKey;
use state::{Applied, Command, Origin, Snapshot};
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};
use wire::{Accepted, Connection, Region};

use crate::clients::{self, ClientContext, Clients};
use crate::event_log::EventLog;
use crate::history_upkeep::on_disk;
use crate::leader_call::Calls;
use crate::peers::{self, Local, ProposeFailure};
use crate::protocol::{PeerRequest, PeerResponse};
use crate::shell::{Input, Inputs};
use crate::store::Store;
use crate::transport::RAFT_FRAME;
use crate::watchers::Watchers;
use crate::worker::{WorkerPool, WorkerSettings};

/// Connections of other agents at a time; a further one is closed.
const MAX_CONNECTIONS: usize = clients::MAX_CLIENTS + 1_024;

/// A server. Clones share it; it runs until [`Server::shutdown`].
#[derive(Clone)]
pub struct Server {
    pub(crate) inner: Arc<Inner>,
}

pub(crate) struct Inner {
    pub(crate) consensus: Consensus,
    pub(crate) store: Arc<Store>,
    pub(crate) clients: Arc<Clients>,
    pub(crate) calls: Calls,
    pub(crate) inputs: Inputs,
    pub(crate) events: Arc<EventLog>,
    pub(crate) watchers: Arc<Watchers>,
    pub(crate) context: Arc<ClientContext>,
    pub(crate) pool: Arc<WorkerPool>,
    pub(crate) started: Timestamp,
    pub(crate) leading: watch::Receiver<bool>,
    pub(crate) health: watch::Receiver<GroupHealth>,
    pub(crate) region: Region,
    pub(crate) disk: Arc<RealDisk>,
    /// File of the key that root keys in saved states are sealed with.
    pub(crate) snapshot_key_file: Option<PathBuf>,
    /// Held while a saved state is restored.
    pub(crate) restoring: tokio::sync::Mutex<()>,
    /// The task that keeps this server in its group.
    pub(crate) joining: AbortHandle,
    pub(crate) tasks: tokio::sync::Mutex<JoinSet<()>>,
}

/// A moment's picture of the servers of the region.
#[derive(Debug, Clone)]
pub struct ServerView {
    /// The consensus status.
    pub status: Status,
    /// Whether this server leads and its machines run.
    pub leading: bool,
    /// The number of disk syncs.
    pub disk_syncs: u64,
}

/// An error from a write.
#[derive(Debug, Clone, thiserror::Error)]
pub enum WriteError {
    /// Another server leads, or none.
    #[error("No cluster leader")]
    NotLeader,
    /// Too much waits already.
    #[error("too many writes are waiting")]
    Busy,
    /// Whether it was carried out is not known.
    #[error("outcome unknown: the write may or may not be committed")]
    Unknown,
    /// It can never be carried out.
    #[error("{0}")]
    Refused(String),
}

/// The route to a node.
pub enum NodePath {
    /// Over its own connection to this server.
    Direct(Connection<wire::Client>),
    /// Through another server, whose address for agents this is.
    Through(String),
    /// Nowhere.
    None,
}

impl Server {
    /// Returns the handle for operations that this server performs itself, without asking the leader.
    pub(crate) fn local(&self) -> Local {
        self.inner.calls.local.clone()
    }

    /// The newest snapshot.
    #[must_use]
    pub fn snapshot(&self) -> Snapshot {
        self.inner.store.snapshot()
    }

    /// Follows the index of the newest snapshot.
    #[must_use]
    pub fn watch_index(&self) -> watch::Receiver<u64> {
        self.inner.store.watch_index()
    }

    /// Completes once one of `keys` is newer than in `seen`; now and then too early, never too late.
    pub async fn changed(&self, seen: &Snapshot, keys: &[WatchKey]) {
        self.inner.watchers.changed(&self.inner.store, seen, keys).await;
    }

    /// The last entries that were applied.
    #[must_use]
    pub fn events(&self) -> &Arc<EventLog> {
        &self.inner.events
    }

    /// The history, unless it is switched off.
    #[must_use]
    pub fn history(&self) -> Option<Arc<HistoryStore>> {
        self.inner.store.history().cloned()
    }

    /// A picture of the servers of the region.
    #[must_use]
    pub fn view(&self) -> ServerView {
        ServerView {
            status: self.inner.consensus.status(),
            leading: self.is_leader(),
            disk_syncs: self.inner.disk.syncs(),
        }
    }

    /// The feature level that every server of the group knows, as far as this one leads.
    #[must_use]
    pub fn feature_level(&self) -> u8 {
        let known = *self.inner.calls.local.levels.watch().borrow();
        known.max(self.snapshot().level)
    }

    /// Whether this server leads and its machines run.
    #[must_use]
    pub fn is_leader(&self) -> bool {
        *self.inner.leading.borrow()
    }

    /// Waits until this server leads and its machines run, for `limit` at most.
    pub async fn until_leader(&self, limit: Duration) {
        let mut leading = self.inner.leading.clone();
        let leads = async {
            if leading.wait_for(|leads| *leads).await.is_err() {
                // A server whose loop has ended never will.
                std::future::pending::<()>().await;
            }
        };
        // The caller looks at who leads either way.
        let _ = tokio::time::timeout(limit, leads).await;
    }

    /// Returns the current term and leader.
    #[must_use]
    pub fn leadership(&self) -> Leadership {
        let mut leadership = self.inner.consensus.leadership().current();
        if let Some(leader) = &mut leadership.leader {
            leader.info.address = self.inner.calls.local.book.address_of(leader);
        }
        leadership
    }

    /// Says why nobody leads: how many voters answer, and what helps.
    #[must_use]
    pub fn why_no_leader(&self) -> String {
        self.inner.calls.local.why_no_leader(&self.inner.consensus.status())
    }

    /// Has the region agree on a command; only on the leader.
    ///
    /// # Errors
    /// It was not taken, or its outcome is unknown.
    pub async fn propose(
        &self,
        origin: Option<Origin>,
        command: Command,
    ) -> Result<Arc<Applied>, WriteError> {
        self.inner.calls.local.propose_for(origin, command).await.map_err(|failure| match failure {
            ProposeFailure::Encode(reason) => WriteError::Refused(reason),
            ProposeFailure::Level(error) => WriteError::Refused(error.to_string()),
            ProposeFailure::Raft(ProposeError::NotLeader { .. } | ProposeError::Unavailable) => {
                WriteError::NotLeader
            }
            ProposeFailure::Raft(ProposeError::Overloaded { .. }) => WriteError::Busy,
            ProposeFailure::Raft(ProposeError::Unknown) => WriteError::Unknown,
            ProposeFailure::Raft(error @ (ProposeError::TooLarge { .. } | ProposeError::Fatal(_))) => {
                WriteError::Refused(error.to_string())
            }
        })
    }

    /// Waits until a read of the local state sees every write that was answered before.
    ///
    /// # Errors
    /// Nobody leads, or no quorum answers.
    pub async fn barrier(&self, quorum: bool) -> Result<(), ReadError> {
        let barrier = if quorum { Barrier::Quorum } else { Barrier::Lease };
        self.inner.calls.local.barrier(barrier).await
    }

    /// Returns the state that this server may have shown before it crashed: the snapshot, and the last entries of its log, of which
    /// it does not know whether they were committed. There is none after a [`barrier`](Self::barrier).
    #[must_use]
    pub fn unconfirmed(&self) -> Option<Snapshot> {
        self.inner.store.unconfirmed()
    }

    /// Returns the health of the servers as of this server's last check; none unless it leads.
    #[must_use]
    pub fn health(&self) -> Option<GroupHealth> {
        self.is_leader().then(|| self.inner.health.borrow().clone())
    }

    /// Returns the workers' settings and the number of workers that are scheduling now.
    #[must_use]
    pub fn workers(&self) -> (WorkerSettings, usize) {
        self.inner.pool.view()
    }

    /// Changes what the workers do until the server ends.
    pub fn set_workers(&self, settings: WorkerSettings) {
        self.inner.pool.set(settings);
    }

    /// Returns the load statistics of the leader's machines; all zero on a follower, and once the server stops.
    pub async fn stats(&self) -> ServerStats {
        let (answer, stats) = tokio::sync::oneshot::channel();
        let sent = self.inner.inputs.send(Input::Stats(answer)).await;
        if sent { stats.await.unwrap_or_default() } else { ServerStats::default() }
    }

    /// Returns the use of each namespace since this server began to lead; nothing on a follower.
    pub async fn accounts(&self) -> Vec<(Name, Account)> {
        let (answer, accounts) = tokio::sync::oneshot::channel();
        let sent = self.inner.inputs.send(Input::Accounts(answer)).await;
        if sent { accounts.await.unwrap_or_default() } else { Vec::new() }
    }

    /// The keys of its gossip, which change with those that it shares.
    #[must_use]
    pub fn gossip_keys(&self) -> SharedKeys {
        self.inner.calls.local.gossip_keys.clone()
    }

    /// The root keys that this server holds, and the authority of its region.
    #[must_use]
    pub fn keyring(&self) -> Arc<Keyring> {
        Arc::clone(&self.inner.calls.local.keyring)
    }

    /// Returns the server's start time.
    #[must_use]
    pub fn started(&self) -> Timestamp {
        self.inner.started
    }

    /// Has the leader forget everything that is terminal.
    pub async fn force_gc(&self) {
        if !self.inner.inputs.send(Input::ForceGc).await {
            tracing::debug!("the control loop has ended");
        }
    }

    /// Finds out where a node can be reached.
    pub async fn path_to(&self, node: NodeId) -> NodePath {
        if let Some(connection) = self.inner.clients.connection(node) {
            return NodePath::Direct(connection);
        }
        let own = self.inner.calls.local.this.address.clone();
        for address in self.inner.calls.addresses().into_iter().filter(|address| *address != own) {
            let answer = self.inner.calls.peer(&address, &PeerRequest::HasNode(node)).await;
            if matches!(answer, Ok(PeerResponse::Is(true))) {
                return NodePath::Through(address);
            }
        }
        NodePath::None
    }

    /// Serves a connection that another agent opened. HTTP, gossip and newcomers are not this server's: they come back.
    pub async fn accept(&self, accepted: Accepted) -> Option<Accepted> {
        let mut tasks = self.inner.tasks.lock().await;
        while tasks.try_join_next().is_some() {}
        let is_ours = !matches!(accepted, Accepted::Http(_) | Accepted::Gossip(_) | Accepted::Newcomer(_));
        if is_ours && tasks.len() >= MAX_CONNECTIONS {
            tracing::warn!("too many connections of other agents: a further one is closed");
            return None;
        }
        match accepted {
            Accepted::Raft(connection) => {
                let consensus = self.inner.consensus.clone();
                tasks.spawn(wire::frame::serve_bytes(connection, RAFT_FRAME, move |request| {
                    let consensus = consensus.clone();
                    async move { Ok(consensus.handle(request.into()).await.to_vec()) }
                }));
            }
            Accepted::Peer(connection) => {
                tasks.spawn(peers::serve(connection, self.inner.calls.local.clone()).boxed());
            }
            Accepted::Client(connection) => {
                tasks.spawn(clients::serve(connection, self.inner.context.clone()).boxed());
            }
            other @ (Accepted::Http(_) | Accepted::Gossip(_) | Accepted::Newcomer(_)) => return Some(other),
        }
        None
    }

    /// Waits until consensus has stopped for good and returns why.
    pub async fn fatal(&self) -> raft::FatalError {
        self.inner.consensus.fatal().await
    }

    /// Hands leadership over if this server has it, and stops.
    pub async fn shutdown(&self) {
        const HAND_OVER: Duration = Duration::from_millis(500);
        if self.is_leader() {
            let status = self.inner.consensus.status();
            let other = status.members.iter().find(|one| one.voter && one.member.id != status.id);
            if let Some(other) = other {
                let transfer = self.inner.consensus.transfer_leadership(other.member.id);
                // Without it the others elect a leader by themselves.
                let _ = tokio::time::timeout(HAND_OVER, transfer).await;
            }
        }
        self.inner.tasks.lock().await.shutdown().await;
        self.inner.consensus.shutdown().await;
        if let Some(history) = self.inner.store.history() {
            on_disk(history, history_store::HistoryStore::flush).await;
        }
    }
}
