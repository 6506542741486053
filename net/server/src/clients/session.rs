//! The session of one client: its registration, its reports and its questions.
//!
//! Limits: a connection is one node's, fixed by registration.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::{Duration, Instant};

use control::alloc_watch::{AllocWatch, Dirty};
use control::older_reports::note_given_up_stops;
use control::request::missed_epoch;
use futures::future::BoxFuture;
use model::link::{
    ClientMessage, LINK_VERSION, MAX_UPDATES, OLDEST_LINK_VERSION, OUTCOMES_SINCE, ServerMessage,
};
use model::{AllocId, AllocUpdate, IdentityName, Nanos, NodeId};
use parking_lot::Mutex;
use telemetry::metrics;
use wire::frame::{Handler, Refusal, ResponseSender};
use wire::{Connection, with_causes};

use super::backlog::Backlog;
use super::duplicates::{self, Host};
use super::pusher::Pusher;
use super::{CatalogStreams, Clients, DISPLACED, PushWindow, Registered, catalog};
use crate::identities::{self, SignError};
use crate::leader_call::Calls;
use crate::look_up::look_up;
use crate::mesh_certificates;
use crate::protocol::{CLIENT_FRAME, FromServer, PeerRequest, PeerResponse, ToServer};
use crate::store::Store;
use crate::watchers::Watchers;

/// Time between two lists of allocations for a host that is refused as a duplicate.
const DUPLICATE_PUSH_INTERVAL: Duration = Duration::from_secs(3);

/// The state shared by the handlers of all client connections.
pub(crate) struct ClientContext {
    pub(crate) clients: Arc<Clients>,
    pub(crate) store: Arc<Store>,
    pub(crate) acl_enabled: bool,
    pub(crate) calls: Calls,
    pub(crate) grace: Nanos,
    pub(crate) watchers: Arc<Watchers>,
    pub(crate) pushes: PushWindow,
    pub(crate) catalogs: CatalogStreams,
    pub(crate) no_consul: bool,
}

/// Serves one client until its connection ends.
pub(crate) async fn serve(connection: Connection<wire::Client>, context: Arc<ClientContext>) {
    let session = Arc::new(Session {
        connection: connection.clone(),
        context,
        registered: Mutex::new(None),
        duplicate_of: Mutex::new(None),
        backlog: Mutex::default(),
    });
    tokio::select! {
        biased;
        () = wire::frame::serve::<ToServer, Session>(connection.clone(), CLIENT_FRAME, Arc::clone(&session)) => {}
        () = connection.close_when_lossy() => {}
    }
    if let Some(registered) = session.registered() {
        session.context.clients.remove(registered.node, registered.number);
    }
}

/// Returns the reason why a client with these protocol versions cannot be served; none if it can.
fn no_common_version(known: &RangeInclusive<u16>) -> Option<String> {
    let who = match (*known.end() < OLDEST_LINK_VERSION, *known.start() > LINK_VERSION) {
        (false, false) => return None,
        (true, _) => "client is too old for this server: upgrade the client",
        (false, true) => "client is too new for this server: upgrade the servers first",
    };
    Some(format!(
        "this {who} (the client protocol's versions are {OLDEST_LINK_VERSION} to {LINK_VERSION} here and {} to {} \
         there)",
        known.start(),
        known.end()
    ))
}

/// One client's connection. Its node id is fixed by the first registration.
struct Session {
    connection: Connection<wire::Client>,
    context: Arc<ClientContext>,
    registered: Mutex<Option<Registered>>,
    /// The node whose secret the client has shown, if it was refused because another host or a newer state uses that ID.
    duplicate_of: Mutex<Option<NodeId>>,
    backlog: Mutex<Backlog>,
}

impl Handler<ToServer> for Session {
    async fn handle(
        &self,
        ToServer(message): ToServer,
        answer: &mut ResponseSender<FromServer>,
    ) -> Result<(), Refusal> {
        if message == ClientMessage::Watch {
            return self.watch(answer).await;
        }
        if let ClientMessage::WatchCatalog(namespaces) = &message {
            return Box::pin(catalog::stream(&self.context, self.node()?, namespaces, answer)).await;
        }
        let reply = self.boxed_reply(message).await?;
        answer.send(&FromServer(reply)).await.map_err(|error| Refusal::new(500, error.to_string()))
    }
}

impl Session {
    /// On the heap: each client has a watch that waits for ever, which should not be as large as the rest.
    fn boxed_reply(&self, message: ClientMessage) -> BoxFuture<'_, Result<ServerMessage, Refusal>> {
        Box::pin(self.reply(message))
    }

    /// Answers what has one answer.
    async fn reply(&self, message: ClientMessage) -> Result<ServerMessage, Refusal> {
        match message {
            ClientMessage::Register { version, newest, node, introduction } => {
                // The first version says only one.
                let known = version..=newest.max(version);
                match self.context.calls.local.admit(&node, introduction.as_ref()) {
                    Ok(()) => {
                        if !self.context.calls.knows_leader() {
                            // Waiting for one is no work: others can shake hands meanwhile.
                            self.connection.settled();
                        }
                        let start = Instant::now();
                        let answer = self.register(known, *node).await;
                        metrics::time("nomad.nomad.client.register", start);
                        self.connection.settled();
                        answer
                    }
                    Err(reason) => Ok(ServerMessage::Refused { reason: reason.into() }),
                }
            }
            ClientMessage::Date => Ok(ServerMessage::Date(crate::seed::now())),
            ClientMessage::HasLeader => {
                self.connection.settled();
                Ok(self.trouble().map_or(ServerMessage::Pong, |why| ServerMessage::NoLeader(why.into())))
            }
            ClientMessage::Watch | ClientMessage::WatchCatalog(_) => {
                Err(Refusal::new(400, "a watch has many answers"))
            }
            // Signs of life are read from the connection; whoever asks learns whether it is registered.
            ClientMessage::Ping => self.node().map(|_| ServerMessage::Pong),
            ClientMessage::Update(updates) => self.report(updates).await,
            ClientMessage::Events(events) => {
                self.ask(PeerRequest::NodeEvents { node: self.node()?, events }).await
            }
            ClientMessage::Leaving { back_in } => {
                self.context.clients.note_leaving(self.node()?);
                self.ask(PeerRequest::Leaving { node: self.node()?, back_in }).await
            }
            ClientMessage::Drain { deadline, ignore_system_jobs } => {
                self.ask(PeerRequest::Drain { node: self.node()?, deadline, ignore_system_jobs }).await
            }
            ClientMessage::ClaimVolume { alloc, volume } => {
                Ok(ServerMessage::Claim(crate::csi::claim(&self.context, self.node()?, alloc, &volume).await))
            }
            ClientMessage::LookUp(asked) => {
                let (node, context) = (self.node()?, &self.context);
                look_up(context, node, &asked).await.map(ServerMessage::Found)
            }
            ClientMessage::Identities { alloc, wanted } => self.identities(alloc, wanted).await,
            ClientMessage::MeshCertificates { alloc, service, public_key } => {
                mesh_certificates::sign(&self.context.calls.local, self.node()?, alloc, &service, &public_key)
            }
        }
    }

    async fn report(&self, mut updates: Vec<AllocUpdate>) -> Result<ServerMessage, Refusal> {
        if updates.len() > MAX_UPDATES {
            return Err(Refusal::new(400, format!("more than {MAX_UPDATES} reports in one message")));
        }
        let start = Instant::now();
        let observed = self.backlog.lock().note_report(start);
        if let Some(observed) = observed
            && self.registered().is_some_and(|client| client.version < OUTCOMES_SINCE)
        {
            let state = self.context.store.snapshot();
            for update in &mut updates {
                note_given_up_stops(&state, observed.into(), update);
            }
        }

        let indexes = self.context.store.snapshot().indexes;
        let seen = indexes.of(state::Table::Allocs).max(indexes.of(state::Table::Services));
        let answer = self.ask(PeerRequest::UpdateAllocs { node: self.node()?, seen, updates }).await;
        metrics::time("nomad.nomad.client.update_alloc", start);
        self.backlog.lock().note_answer(Instant::now(), answer.is_ok().then(|| start.elapsed()));
        answer
    }

    async fn identities(&self, alloc: AllocId, wanted: Vec<IdentityName>) -> Result<ServerMessage, Refusal> {
        match identities::sign(self.context.calls.local.clone(), self.node()?, alloc, wanted).await {
            Ok(signed) => Ok(ServerMessage::Identities(signed)),
            Err(error @ SignError::Identity(_)) => {
                Ok(ServerMessage::Refused { reason: error.to_string().into() })
            }
            Err(error) => Err(Refusal::new(503, with_causes(&error))),
        }
    }

    fn trouble(&self) -> Option<String> {
        let calls = &self.context.calls;
        calls.local.trouble(&calls.consensus.status())
    }

    fn registered(&self) -> Option<Registered> {
        self.registered.lock().clone()
    }

    fn node(&self) -> Result<NodeId, Refusal> {
        self.registered().map(|one| one.node).ok_or_else(|| Refusal::new(400, "register first"))
    }

    /// Registers a node whose client knows these versions of the protocol.
    async fn register(
        &self,
        known: RangeInclusive<u16>,
        node: model::Node,
    ) -> Result<ServerMessage, Refusal> {
        if let Some(reason) = no_common_version(&known) {
            return Ok(ServerMessage::Refused { reason: reason.into() });
        }
        let (id, host) = (node.id, Host::of(&node));
        if self.registered().is_some_and(|one| one.node != id) {
            return Err(Refusal::new(400, "this connection belongs to another node"));
        }
        if self.registered().is_none()
            && let Some(reason) = duplicates::refusal(&self.context.calls, &node, &self.connection).await
        {
            *self.duplicate_of.lock() = Some(id);
            return Ok(ServerMessage::Refused { reason: reason.into() });
        }

        let (restored, missed, is_known) = {
            // Before the registration: what is restored after it may have forgotten the node.
            let state = self.context.store.snapshot();
            (state.restored, missed_epoch(&state, &node), state.node(id).is_some())
        };
        match self.context.calls.leader(PeerRequest::RegisterNode(Box::new(node))).await {
            Ok(PeerResponse::Done) => {}
            Ok(PeerResponse::Refused(reason)) => {
                // The leader's refusal is only text, which servers of every release can read.
                let Some(epoch) = missed else { return Ok(ServerMessage::Refused { reason: reason.into() }) };
                tracing::warn!(node = %id, "{reason}");
                // Only a known node has shown its secret.
                *self.duplicate_of.lock() = is_known.then_some(id);
                return Ok(ServerMessage::Outdated(epoch));
            }
            Ok(other) => return Err(Refusal::new(503, format!("registration failed: {other:?}"))),
            Err(error) => {
                // That the last leader does not answer is only half of it.
                let why = self.trouble();
                let reason = why.map_or(error, |why| format!("the cluster has no leader: {why}"));
                return Err(Refusal::new(503, reason));
            }
        }
        let add =
            || self.context.clients.add(id, host.clone(), self.connection.clone(), *known.end(), restored);
        let registered =
            self.registered().or_else(add).ok_or_else(|| Refusal::new(503, "too many clients"))?;
        self.context.clients.update_host(&registered, host);
        *self.registered.lock() = Some(registered);
        let replaced = || Refusal::new(503, DISPLACED);
        let ping_every = self.context.clients.ping_every(id).ok_or_else(replaced)?;
        // One snapshot: a restore changes both the cluster's id and that index.
        let state = self.context.store.snapshot();
        Ok(ServerMessage::Registered {
            ping_every,
            grace: self.context.grace,
            servers: self.context.calls.addresses().into_iter().map(Into::into).collect(),
            newest: LINK_VERSION,
            cluster: model::Name::clone(&state.cluster_id),
            generation: self.context.calls.consensus.status().generation,
            restored: state.restored,
            now: std::time::SystemTime::now().into(),
        })
    }

    async fn ask(&self, request: PeerRequest) -> Result<ServerMessage, Refusal> {
        match self.context.calls.leader(request).await {
            Ok(PeerResponse::Done) => Ok(ServerMessage::Stored),
            Ok(PeerResponse::Refused(reason)) => Err(Refusal::new(400, reason)),
            Ok(other) => Err(Refusal::new(503, format!("{other:?}"))),
            Err(error) => Err(Refusal::new(503, error)),
        }
    }

    /// Pushes the node's allocations until the connection ends.
    async fn watch(&self, answer: &mut ResponseSender<FromServer>) -> Result<(), Refusal> {
        let Some(registered) = self.registered() else {
            return Box::pin(self.watch_as_duplicate(answer)).await;
        };
        self.backlog.lock().note_watch(Instant::now());
        // The client ends what the first push does not name. A server that is behind, as after its start, does not know yet
        // of everything that was placed.
        let barrier = Box::pin(self.context.calls.consensus.barrier(raft::Barrier::Lease)).await;
        barrier.map_err(|error| Refusal::new(503, with_causes(&error)))?;
        // A server that does not know yet which cluster it serves cannot say whose the client's allocations are.
        let mut index = self.context.store.watch_index();
        let _ = index.wait_for(|_| !self.context.store.snapshot().cluster_id.is_empty()).await;
        let ClientContext { store, clients, pushes, .. } = &*self.context;
        let pusher =
            Pusher { store, clients, pushes, client: registered, answer, watch: AllocWatch::default() };
        pusher.run().await.map_err(|error| Refusal::new(500, error.to_string()))
    }

    /// Lists the node's allocations for a refused duplicate, which may still run some and has to learn when to stop them.
    async fn watch_as_duplicate(&self, answer: &mut ResponseSender<FromServer>) -> Result<(), Refusal> {
        let node = (*self.duplicate_of.lock()).ok_or_else(|| Refusal::new(400, "register first"))?;
        let barrier = self.context.calls.consensus.barrier(raft::Barrier::Lease).await;
        barrier.map_err(|error| Refusal::new(503, with_causes(&error)))?;

        let list = || AllocWatch::default().next(&self.context.store.snapshot(), node, &Dirty::Anything);
        while let Some(mut push) = list() {
            // It starts nothing, so it needs no jobs.
            push.jobs.clear();
            if answer.send(&FromServer(ServerMessage::Allocs(push))).await.is_err() {
                break;
            }
            tokio::time::sleep(DUPLICATE_PUSH_INTERVAL).await;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_of_other_releases_are_served_while_they_share_a_version() {
        for (known, refused) in [
            (1..=1, None),
            (1..=LINK_VERSION, None),
            (2..=9, None),
            (0..=0, Some("upgrade the client")),
            (9..=12, Some("upgrade the servers")),
        ] {
            let reason = no_common_version(&known);
            match refused {
                None => assert_eq!(reason, None),
                Some(text) => assert!(reason.is_some_and(|reason| reason.contains(text)), "{known:?}"),
            }
        }
    }
}
