//! A client's way to its servers: one connection, on which the client calls and the server asks in the other
//! direction.
//!
//! ```text
//!  no connection ── dial the next server ──▶ connected ── a call fails, or it is closed ──▶ no connection
//! ```
//!
//! Limits: one connection at a time; a call takes at most [`CALL_LIMIT`]; servers are tried in turn, and what
//! they say about further servers replaces the list. Those of the configuration are tried after it: all may have moved.

mod alloc_data;
mod call_failure;
mod catalog;
mod dial;
mod generations;
mod link;
mod local_api;
mod notice;
mod push_pieces;
pub mod simulated;
#[cfg(test)]
mod tests;

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use client::Watched;
pub use link::Link;
pub use local_api::LocalApi;
use model::link::{CALL_LIMIT, ClientMessage, LINK_VERSION, OLDEST_LINK_VERSION, ServerMessage};
use model::{Nanos, Secret};
use notice::Candidates;
use parking_lot::{Mutex, MutexGuard};
use server::{CLIENT_FRAME, FromServer, ToServer};
use tokio::sync::{Semaphore, mpsc};
use trust::Trust;
use wire::frame::CallError;
use wire::{Carrier, Client, Connection, Endpoint, Region, with_port};

pub use crate::server_link::call_failure::CallFailure;
use crate::server_link::generations::Generations;
use crate::server_link::push_pieces::PushPieces;

/// A client's way to its servers.
pub struct QuicLink {
    endpoint: Endpoint,
    region: Region,
    state: Mutex<State>,
    dialling: tokio::sync::Mutex<()>,
    /// Weak, since the API holds this link: a circle would keep the port of a stopped agent open.
    api: OnceLock<Weak<dyn LocalApi>>,
    introduction: OnceLock<Secret>,
    /// The refusal that answers requests from servers.
    refusal: Option<&'static str>,
    /// Shared by simulated nodes, which have one processor for all their handshakes.
    handshakes: Option<Arc<Semaphore>>,
    /// The generations of its cluster that the client has seen.
    met: OnceLock<Generations>,
    /// The source of the agent's certificate when it has no `tls` block.
    trust: OnceLock<Arc<Trust>>,
}

/// The traffic counters of a link.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Traffic {
    /// Connections that were made.
    pub(crate) dialled: u64,
    /// Allocations that the servers told of.
    pub(crate) assigned: u64,
}

struct State {
    servers: Vec<String>,
    /// Those that the configuration or an operator names.
    configured: Vec<String>,
    /// The place in `servers` to begin at. It moves on with each connection, not with each try: while no server answers, each is
    /// dialled at even intervals, and one that comes back is found soon.
    next: usize,
    /// The address of the server of the last connection.
    last: Option<String>,
    /// What carried that connection.
    carrier: Carrier,
    connection: Option<Connection<Client>>,
    /// The newest version of the protocol that the connected server is known to know.
    version: u16,
    /// The server's date at the registration.
    date: Option<(model::Timestamp, std::time::Instant)>,
    /// The time between two pings that the connected server has asked for.
    ping_every: Duration,
    traffic: Traffic,
}

impl State {
    /// Returns the servers in the order in which they are tried: the known ones from the next on, then the other configured ones.
    ///
    /// The last server follows the other known ones, since it has probably died or lost its leader. Behind a load balancer the
    /// configured ones come first, since the servers' own addresses are probably out of reach.
    fn in_turn(&self) -> Vec<String> {
        let (last, mut servers): (Vec<_>, Vec<_>) =
            self.servers.iter().cloned().partition(|server| self.last.as_ref() == Some(server));
        let first = self.next.checked_rem(servers.len()).unwrap_or(0);
        servers.rotate_left(first);
        servers.extend(last);
        let is_known = |name: &str| self.servers.iter().any(|known| with_port(known) == with_port(name));
        let others: Vec<String> = self.configured.iter().filter(|name| !is_known(name)).cloned().collect();
        if self.is_behind_balancer() { [others, servers] } else { [servers, others] }.concat()
    }

    /// Whether the last connection went by TCP to an address that no server has.
    fn is_behind_balancer(&self) -> bool {
        self.carrier == Carrier::Tcp && self.last.as_ref().is_some_and(|last| !self.servers.contains(last))
    }

    /// Takes a new connection and closes the one before. What its server knows is said by the registration.
    fn connect(&mut self, connection: Connection<Client>, reason: &str) {
        self.traffic.dialled += 1;
        self.next = self.next.wrapping_add(1);
        self.last = Some(connection.remote_address().to_string());
        self.carrier = connection.carrier();
        self.version = OLDEST_LINK_VERSION;
        if let Some(before) = self.connection.replace(connection).filter(|before| !before.is_closed()) {
            before.close(reason);
        }
    }
}

impl QuicLink {
    /// A link to the servers at these addresses, `host:port`.
    pub fn new(endpoint: Endpoint, region: Region, servers: Vec<String>) -> Self {
        let state = State {
            configured: servers.clone(),
            servers,
            next: 0,
            last: None,
            carrier: Carrier::Udp,
            connection: None,
            version: OLDEST_LINK_VERSION,
            date: None,
            ping_every: Duration::ZERO,
            traffic: Traffic::default(),
        };
        Self {
            endpoint,
            region,
            state: Mutex::new(state),
            dialling: tokio::sync::Mutex::new(()),
            api: OnceLock::new(),
            introduction: OnceLock::new(),
            refusal: None,
            handshakes: None,
            met: OnceLock::new(),
            trust: OnceLock::new(),
        }
    }

    /// The same for the client of this name, from which follows the server that it tries first. Clients with the same list of
    /// servers would all go to one of them otherwise.
    pub fn spread_by(self, name: &str) -> Self {
        let mut hasher = DefaultHasher::new();
        name.hash(&mut hasher);
        self.state().next = usize::try_from(hasher.finish() >> 48).unwrap_or(0);
        self
    }

    /// The same for a client without an API: servers that ask for something get `refusal` at once.
    pub(crate) fn refusing(self, refusal: &'static str) -> Self {
        Self { refusal: Some(refusal), ..self }
    }

    /// The same for a client that holds one of these permits while it dials.
    pub(crate) fn taking_turns(self, handshakes: Arc<Semaphore>) -> Self {
        Self { handshakes: Some(handshakes), ..self }
    }

    /// Sets the token by which an operator introduces this client to the servers.
    pub fn introduce(&self, token: &Secret) {
        if !token.reveal().is_empty() {
            // It is set once, when the agent is assembled.
            let _ = self.introduction.set(token.clone());
        }
    }

    /// Has it wait for the agent's certificate before it connects.
    pub fn wait_for(&self, trust: Option<Arc<Trust>>) {
        // It is set once, when the agent is assembled.
        let _ = trust.map(|trust| self.trust.set(trust));
    }

    /// Has it remember in a directory how often its cluster was recovered, so that servers which were given up then are
    /// not obeyed.
    pub(crate) fn remember(&self, dir: &Path) -> Result<(), crate::host::HostError> {
        // It is set once, when the agent is assembled.
        let _ = self.met.set(Generations::load(dir)?);
        Ok(())
    }

    /// Sets what answers requests that servers send over the connection.
    pub fn serve(&self, api: Weak<dyn LocalApi>) {
        // It is set once, when the agent is assembled.
        let _ = self.api.set(api);
    }

    /// The agent's own API; none while the agent starts, and once it has stopped.
    fn api(&self) -> Option<Arc<dyn LocalApi>> {
        self.api.get().and_then(Weak::upgrade)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Returns its traffic counters.
    pub(crate) fn traffic(&self) -> Traffic {
        self.state().traffic
    }

    /// Asks a server and returns its answer.
    pub(crate) async fn call(&self, message: ClientMessage) -> Result<ServerMessage, CallFailure> {
        let connection = self.connection().await?;
        if message.since() > self.state().version {
            return Err(CallFailure::Unavailable("the server's version does not know this yet".to_owned()));
        }
        let message = ToServer(message);
        match tokio::time::timeout(
            CALL_LIMIT.to_duration(),
            wire::frame::call(&connection, &message, CLIENT_FRAME),
        )
        .await
        {
            Ok(Ok(FromServer(message @ ServerMessage::Registered { .. }))) => {
                if let ServerMessage::Registered { cluster, generation, restored, .. } = &message
                    && self.met.get().is_some_and(|met| !met.may_obey(cluster, *generation, *restored))
                {
                    self.drop_connection(&connection, "your cluster was recovered without you");
                    let server = connection.remote_address();
                    return Err(CallFailure::Unavailable(format!(
                        "the cluster was recovered without the server at {server}"
                    )));
                }
                self.learn(&connection, &message);
                Ok(message)
            }
            Ok(Ok(FromServer(ServerMessage::Refused { reason }))) => {
                Err(CallFailure::Refused(reason.to_string()))
            }
            Ok(Ok(FromServer(ServerMessage::Goodbye))) => {
                self.drop_connection(&connection, "the server goes away");
                Err(CallFailure::Unavailable("the server goes away".to_owned()))
            }
            Ok(Ok(FromServer(message))) => Ok(message),
            // The server answered: nothing is wrong with the connection.
            Ok(Err(CallError::Refused(refusal))) => Err(CallFailure::Unavailable(refusal.to_string())),
            Ok(Err(error)) => {
                self.drop_connection(&connection, "a call failed");
                Err(CallFailure::Unavailable(error.to_string()))
            }
            Err(_) => {
                self.drop_connection(&connection, "a call timed out");
                Err(CallFailure::Unavailable(format!("no answer within {CALL_LIMIT}")))
            }
        }
    }

    /// Passes the node's allocations on until the connection ends or nobody listens.
    async fn watch(&self, pushes: mpsc::Sender<Watched>) -> Result<(), CallFailure> {
        let connection = self.connection().await?;
        let mut answers =
            wire::frame::call_stream(&connection, &ToServer(ClientMessage::Watch), CLIENT_FRAME)
                .await
                .map_err(|error| CallFailure::Unavailable(error.to_string()))?;
        let (mut pieces, mut candidates) = (PushPieces::default(), Candidates::default());
        loop {
            let answer = tokio::select! {
                () = pushes.closed() => return Ok(()),
                answer = answers.next() => answer,
            };
            let watched = match answer {
                Ok(Some(FromServer(ServerMessage::Allocs(push)))) => {
                    let Some(push) = pieces.add(push)? else { continue };
                    self.state().traffic.assigned += push.allocs.len() as u64;
                    Some(Watched::Push(push))
                }
                Ok(Some(FromServer(other))) => self.notice(&connection, other, &mut candidates).await,
                Ok(None) => return Ok(()),
                Err(error) => {
                    // A server that is behind refuses: the next try asks another one.
                    self.drop_connection(&connection, "the watch of allocations failed");
                    return Err(CallFailure::Unavailable(error.to_string()));
                }
            };
            if let Some(watched) = watched
                && pushes.send(watched).await.is_err()
            {
                return Ok(());
            }
        }
    }

    /// Addresses of the servers that it knows.
    pub fn servers(&self) -> Vec<String> {
        self.state().servers.clone()
    }

    /// The same, beginning with the one that it is connected to: any other may be dead, and cost a request the time of a dial.
    pub(crate) fn servers_connected_first(&self) -> Vec<String> {
        let state = self.state();
        let is_connected = state.connection.as_ref().is_some_and(|connection| !connection.is_closed());
        let connected = state.last.as_ref().filter(|_| is_connected);
        let others = state.servers.iter().filter(|server| Some(*server) != connected);
        connected.into_iter().chain(others).cloned().collect()
    }

    /// Turns to other servers, if one of them answers.
    pub async fn turn_to(&self, servers: Vec<String>) -> Result<(), CallFailure> {
        let _one_at_a_time = self.dialling.lock().await;
        let connection = self.dial_any(&servers).await?;
        let mut state = self.state();
        state.servers.clone_from(&servers);
        state.configured = servers;
        state.connect(connection, "the client turns to other servers");
        Ok(())
    }

    /// Ends the connection; the next call dials again.
    pub fn hang_up(&self, reason: &str) {
        if let Some(connection) = self.state().connection.take() {
            connection.close(reason);
        }
    }

    /// Ends the connection and looks for servers at these addresses only; without any it stays alone.
    pub fn look_at(&self, servers: &[String]) {
        {
            let mut state = self.state();
            state.servers = servers.to_vec();
            state.configured = servers.to_vec();
        }
        self.hang_up("the client looks elsewhere");
    }

    fn learn(&self, connection: &Connection<Client>, registered: &ServerMessage) {
        let ServerMessage::Registered { ping_every, servers, newest, now, .. } = registered else { return };
        self.ping_every(connection, *ping_every);
        let mut state = self.state();
        state.date = (!now.is_never()).then(|| (*now, std::time::Instant::now()));
        state.version = (*newest).clamp(OLDEST_LINK_VERSION, LINK_VERSION);
        if !servers.is_empty() {
            state.servers = servers.iter().map(|server| server.to_string()).collect();
        }
    }

    fn ping_every(&self, connection: &Connection<Client>, interval: Nanos) {
        connection.ping_every(interval.to_duration());
        self.state().ping_every = interval.to_duration();
    }

    fn drop_connection(&self, connection: &Connection<Client>, reason: &str) {
        connection.close(reason);
        let mut state = self.state();
        if state.connection.as_ref().is_some_and(Connection::is_closed) {
            state.connection = None;
        }
    }

    async fn connection(&self) -> Result<Connection<Client>, CallFailure> {
        let _one_at_a_time = self.dialling.lock().await;
        let present = self.state().connection.clone();
        if let Some(connection) = present.filter(|connection| !connection.is_closed()) {
            return Ok(connection);
        }
        let servers = self.state().in_turn();
        let connection = self.dial_any(&servers).await?;
        self.state().connect(connection.clone(), "the client has another connection");
        Ok(connection)
    }
}
