//! Connections of clients: registration, signs of life, reports, and the push of allocations.
//!
//! Limits: at most [`MAX_CLIENTS`] connections; a connection is one node's, fixed by registration.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Instant;

use control::alloc_watch::{AllocWatch, Dirty, changed_allocs};
use model::link::{
    AllocPush, ClientMessage, LINK_VERSION, MAX_UPDATES, OLDEST_LINK_VERSION, PIECES_SINCE, QUICK_CLIENTS,
    ServerMessage,
};
use model::{MAX_JOB_BYTES, Nanos, NodeId};
use parking_lot::Mutex;
use state::{News, State, codec};
use telemetry::metrics;
use tokio::sync::Notify;
use wire::frame::{FrameError, Handler, Refusal, ResponseSender};
use wire::{Connection, with_causes};

use crate::authority::ConnectedClient;
use crate::forgotten::{NodePresence, Removals};
use crate::identities::{self, SignError};
use crate::leader_call::Calls;
use crate::look_up::look_up;
use crate::pings::Signs;
use crate::protocol::{CLIENT_FRAME, FromServer, PeerRequest, PeerResponse, ToServer};
use crate::quorum::trouble;
use crate::store::Store;
use crate::watchers::Watchers;

/// Clients connected to one server at a time.
pub(crate) const MAX_CLIENTS: usize = 65_536;

/// Slow clients that are hung up on at one look when the crowd has gone. They come back as quick ones, as the leader expects.
const HURRIED_AT_ONCE: usize = 8;

/// The reason given for closing the connection of a node that was purged or garbage-collected.
const FORGOTTEN: &str = "the node was forgotten: register again";

/// Wakes the push of one client, which finds here what it has to look at.
struct Wake {
    arrived: Notify,
    dirty: Mutex<Dirty>,
    /// An additional message for the client; only the latest is kept.
    notice: Mutex<Option<ServerMessage>>,
}

/// A client that is connected to this server.
#[derive(Clone)]
struct Connected {
    connection: Connection<wire::Client>,
    wake: Arc<Wake>,
    signs: Signs,
    standing: NodePresence,
    /// Tells this connection from a later one of the same node.
    number: u64,
}

/// The clients connected to this server.
#[derive(Default)]
pub(crate) struct Clients {
    table: Mutex<Table>,
}

#[derive(Default)]
struct Table {
    by_node: BTreeMap<NodeId, Connected>,
    next_number: u64,
    removals: Removals,
}

impl Clients {
    /// The connection of a node, for requests in the other direction.
    pub(crate) fn connection(&self, node: NodeId) -> Option<Connection<wire::Client>> {
        self.table.lock().by_node.get(&node).map(|one| one.connection.clone())
    }

    /// Every connection with its node.
    pub(crate) fn connected(&self) -> Vec<ConnectedClient> {
        let table = self.table.lock();
        let client = |(node, one): (&NodeId, &Connected)| ConnectedClient {
            node: *node,
            number: one.number,
            connection: one.connection.clone(),
        };
        table.by_node.iter().map(client).collect()
    }

    /// Wakes the pushes of nodes whose allocations changed.
    pub(crate) fn notify(&self, state: &State, news: &News) {
        let mut table = self.table.lock();
        table.removals.note(state.index, news);
        let Some(changed) = changed_allocs(state, news) else {
            for one in table.by_node.values() {
                *one.wake.dirty.lock() = Dirty::Anything;
                one.wake.arrived.notify_one();
            }
            return;
        };
        for (node, alloc) in changed {
            if let Some(one) = table.by_node.get(&node) {
                one.wake.dirty.lock().note(alloc);
                one.wake.arrived.notify_one();
            }
        }
    }

    /// The nodes from which something came since the last look. Hangs up on those that the state has forgotten: a
    /// client that still lives registers anew.
    pub(crate) fn alive(&self, state: &State) -> Vec<NodeId> {
        let mut alive = Vec::new();
        let mut table = self.table.lock();
        let are_due = table.removals.are_due(state.index);
        let mut to_hurry = if table.by_node.len() <= QUICK_CLIENTS { HURRIED_AT_ONCE } else { 0 };
        let now = Instant::now();
        for (node, one) in &mut table.by_node {
            if (are_due || !one.standing.known)
                && one.standing.is_forgotten(state.node(*node).is_some(), state.restored)
            {
                one.connection.close(FORGOTTEN);
                continue;
            }
            if one.signs.look(now, one.connection.was_active().then(|| one.connection.signs_of_life())) {
                alive.push(*node);
                // Right after a sign, so that it has the most time to come back.
                if one.signs.is_slow && to_hurry > 0 {
                    to_hurry -= 1;
                    one.connection.close("this server has few clients again: register again");
                }
            } else if one.signs.have_ceased() {
                one.connection.close("nothing was heard of the client");
            }
        }
        alive
    }

    /// Sends all clients a notice between their pushes, as far as their version knows the message.
    pub(crate) fn tell(&self, notice: &ServerMessage) {
        for one in self.table.lock().by_node.values() {
            *one.wake.notice.lock() = Some(notice.clone());
            one.wake.arrived.notify_one();
        }
    }

    /// Hangs up on all clients.
    pub(crate) fn hang_up(&self) {
        for one in self.table.lock().by_node.values() {
            one.connection.close("this server hears of no leader");
        }
    }

    /// Takes a client on; `restored` is when the state was last restored, as its server knows it.
    fn add(
        &self,
        node: NodeId,
        connection: Connection<wire::Client>,
        version: u16,
        restored: u64,
    ) -> Option<Registered> {
        let mut table = self.table.lock();
        if table.by_node.len() >= MAX_CLIENTS && !table.by_node.contains_key(&node) {
            return None;
        }
        table.next_number += 1;
        let number = table.next_number;
        let wake = Arc::new(Wake {
            arrived: Notify::new(),
            dirty: Mutex::new(Dirty::Anything),
            notice: Mutex::new(None),
        });
        let signs = Signs::new(version, table.by_node.len());
        let ping_every = signs.ping_every();
        let one = Connected {
            connection,
            wake: Arc::clone(&wake),
            signs,
            standing: NodePresence { known: false, restored },
            number,
        };
        table.by_node.insert(node, one);
        Some(Registered { node, number, wake, version, ping_every })
    }

    fn note_leaving(&self, node: NodeId) {
        if let Some(one) = self.table.lock().by_node.get_mut(&node) {
            one.signs.leaves();
        }
    }

    fn remove(&self, node: NodeId, number: u64) {
        let mut table = self.table.lock();
        if table.by_node.get(&node).is_some_and(|one| one.number == number) {
            table.by_node.remove(&node);
        }
    }
}

/// The state shared by the handlers of all client connections.
pub(crate) struct ClientContext {
    pub(crate) clients: Arc<Clients>,
    pub(crate) store: Arc<Store>,
    pub(crate) calls: Calls,
    pub(crate) grace: model::Nanos,
    pub(crate) watchers: Arc<Watchers>,
}

/// Serves one client until its connection ends.
pub(crate) async fn serve(connection: Connection<wire::Client>, context: Arc<ClientContext>) {
    let session = Arc::new(Session { connection: connection.clone(), context, registered: Mutex::new(None) });
    wire::frame::serve::<ToServer, Session>(connection, CLIENT_FRAME, Arc::clone(&session)).await;
    if let Some(registered) = session.registered() {
        session.context.clients.remove(registered.node, registered.number);
    }
}

#[derive(Clone)]
struct Registered {
    node: NodeId,
    number: u64,
    wake: Arc<Wake>,
    /// The newest version of the protocol that the client knows.
    version: u16,
    ping_every: Nanos,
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
        // On the heap: each client has a watch that waits for ever, which should not be as large as the rest.
        let reply = Box::pin(self.reply(message)).await?;
        answer.send(&FromServer(reply)).await.map_err(|error| Refusal::new(500, error.to_string()))
    }
}

impl Session {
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
            ClientMessage::HasLeader => {
                self.connection.settled();
                Ok(trouble(&self.context.calls.consensus.status())
                    .map_or(ServerMessage::Pong, |why| ServerMessage::NoLeader(why.into())))
            }
            ClientMessage::Watch => Err(Refusal::new(400, "a watch has many answers")),
            // Signs of life are read from the connection; whoever asks learns whether it is registered.
            ClientMessage::Ping => self.node().map(|_| ServerMessage::Pong),
            ClientMessage::Update(updates) => {
                if updates.len() > MAX_UPDATES {
                    return Err(Refusal::new(400, format!("more than {MAX_UPDATES} reports in one message")));
                }
                let indexes = self.context.store.snapshot().indexes;
                let seen = indexes.of(state::Table::Allocs).max(indexes.of(state::Table::Services));
                let start = Instant::now();
                let answer = self.ask(PeerRequest::UpdateAllocs { node: self.node()?, seen, updates }).await;
                metrics::time("nomad.nomad.client.update_alloc", start);
                answer
            }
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
            ClientMessage::Identities { alloc, wanted } => {
                let local = self.context.calls.local.clone();
                match identities::sign(local, self.node()?, alloc, wanted).await {
                    Ok(signed) => Ok(ServerMessage::Identities(signed)),
                    Err(error @ SignError::Identity(_)) => {
                        Ok(ServerMessage::Refused { reason: error.to_string().into() })
                    }
                    Err(error) => Err(Refusal::new(503, with_causes(&error))),
                }
            }
        }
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
        let id = node.id;
        if self.registered().is_some_and(|one| one.node != id) {
            return Err(Refusal::new(400, "this connection belongs to another node"));
        }
        // Before the registration: what is restored after it may have forgotten the node.
        let restored = self.context.store.snapshot().restored;
        match self.context.calls.leader(PeerRequest::RegisterNode(Box::new(node))).await {
            Ok(PeerResponse::Done) => {}
            Ok(PeerResponse::Refused(reason)) => return Ok(ServerMessage::Refused { reason: reason.into() }),
            Ok(other) => return Err(Refusal::new(503, format!("registration failed: {other:?}"))),
            Err(error) => {
                // That the last leader does not answer is only half of it.
                let why = trouble(&self.context.calls.consensus.status());
                let reason = why.map_or(error, |why| format!("the cluster has no leader: {why}"));
                return Err(Refusal::new(503, reason));
            }
        }
        let add = || self.context.clients.add(id, self.connection.clone(), *known.end(), restored);
        let registered =
            self.registered().or_else(add).ok_or_else(|| Refusal::new(503, "too many clients"))?;
        let ping_every = registered.ping_every;
        *self.registered.lock() = Some(registered);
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
        let registered = self.registered().ok_or_else(|| Refusal::new(400, "register first"))?;
        // The client ends what the first push does not name. A server that is behind, as after its start, does not know yet
        // of everything that was placed.
        let barrier = Box::pin(self.context.calls.consensus.barrier(raft::Barrier::Lease)).await;
        barrier.map_err(|error| Refusal::new(503, with_causes(&error)))?;
        let mut watch = AllocWatch::default();
        // A server that does not know yet which cluster it serves cannot say whose the client's allocations are.
        let mut index = self.context.store.watch_index();
        let _ = index.wait_for(|_| !self.context.store.snapshot().cluster_id.is_empty()).await;
        loop {
            let arrived = registered.wake.arrived.notified();
            // In this order: the snapshot holds what was noted.
            let dirty = registered.wake.dirty.lock().take();
            if let Some(push) = watch.next(&self.context.store.snapshot(), registered.node, &dirty) {
                Box::pin(send_push(answer, push, registered.version))
                    .await
                    .map_err(|error| Refusal::new(500, error.to_string()))?;
            }
            let notice = registered.wake.notice.lock().take();
            if let Some(notice) = notice.filter(|notice| notice.since() <= registered.version) {
                answer
                    .send(&FromServer(notice))
                    .await
                    .map_err(|error| Refusal::new(500, error.to_string()))?;
            }
            arrived.await;
        }
    }
}

/// Tells a client what it has to know, in pieces where that is too much for one message.
async fn send_push(
    answer: &mut ResponseSender<FromServer>,
    push: AllocPush,
    version: u16,
) -> Result<(), FrameError> {
    let whole = FromServer(ServerMessage::Allocs(push));
    match answer.send(&whole).await {
        Err(FrameError::TooLarge { .. }) if version >= PIECES_SINCE => {}
        sent => return sent,
    }
    let FromServer(ServerMessage::Allocs(push)) = whole else { return Ok(()) };
    for piece in push.cut(MAX_JOB_BYTES, codec::size_of) {
        answer.send(&FromServer(ServerMessage::Allocs(piece))).await?;
    }
    Ok(())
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
