//! A client's way to its servers: one connection, on which the client calls and the server asks in the other
//! direction.
//!
//! ```text
//!  no connection ── dial the next server ──▶ connected ── a call fails, or it is closed ──▶ no connection
//! ```
//!
//! Limits: one connection at a time; a call takes at most [`CALL_LIMIT`]; servers are tried in turn, and what
//! they say about further servers replaces the list. Those of the configuration are tried after it: all may have moved.

mod notice;

use std::os::fd::OwnedFd;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use client::{BoxFuture, DataAnswer, DataRequest, LinkError, Registered, ServerLink};
use futures::StreamExt;
use http::StatusCode;
use http_api::Api;
use http_api::routes::{HEIR, heir_proof};
use model::link::{AllocPush, ClientMessage, LINK_VERSION, OLDEST_LINK_VERSION, ServerMessage};
use model::lookup::{Findings, LookUp};
use model::{
    AllocId, AllocUpdate, CsiClaim, IdentityName, Name, Nanos, Node, NodeEvent, Secret, SignedIdentity,
};
use server::{CLIENT_FRAME, FromServer, ToServer};
use tokio::io::AsyncWriteExt;
use tokio::net::UnixListener;
use tokio::net::unix::pipe;
use tokio::sync::mpsc;
use wire::frame::CallError;
use wire::{Client, Connection, DialError, Endpoint, Expect, Region, with_causes};

use crate::backend::AgentBackend;
use crate::call_failure::CallFailure;
use crate::generations::Generations;
use crate::push_pieces::PushPieces;
use crate::trust::Trust;

/// How long one call may take.
const CALL_LIMIT: Duration = Duration::from_secs(10);
/// Pushes that may wait to be looked at.
const PUSHES: usize = 64;

/// A client's way to its servers.
pub(crate) struct QuicLink {
    endpoint: Endpoint,
    region: Region,
    state: Mutex<State>,
    dialling: tokio::sync::Mutex<()>,
    api: OnceLock<Api<AgentBackend>>,
    introduction: OnceLock<Secret>,
    /// What servers ask for is answered with this refusal.
    refusal: Option<&'static str>,
    /// Which generations of its cluster the client has met.
    met: OnceLock<Generations>,
    /// How the agent gets its certificate without a `tls` block.
    trust: OnceLock<Arc<Trust>>,
}

/// What went over a link so far.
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
    next: usize,
    connection: Option<Connection<Client>>,
    /// The newest version of the protocol that the connected server is known to know.
    version: u16,
    traffic: Traffic,
}

impl State {
    /// Takes a new connection and returns the one before. What its server knows is said by the registration.
    fn connect(&mut self, connection: Connection<Client>) -> Option<Connection<Client>> {
        self.traffic.dialled += 1;
        self.version = OLDEST_LINK_VERSION;
        self.connection.replace(connection)
    }
}

impl QuicLink {
    /// A link to the servers at these addresses, `host:port`.
    pub(crate) fn new(endpoint: Endpoint, region: Region, servers: Vec<String>) -> Self {
        let state = State {
            configured: servers.clone(),
            servers,
            next: 0,
            connection: None,
            version: OLDEST_LINK_VERSION,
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
            met: OnceLock::new(),
            trust: OnceLock::new(),
        }
    }

    /// The same for a client without an API: servers that ask for something get `refusal` at once.
    pub(crate) fn refusing(self, refusal: &'static str) -> Self {
        Self { refusal: Some(refusal), ..self }
    }

    /// Sets the token by which an operator introduces this client to the servers.
    pub(crate) fn introduce(&self, token: &Secret) {
        if !token.reveal().is_empty() {
            // It is set once, when the agent is assembled.
            let _ = self.introduction.set(token.clone());
        }
    }

    /// Has it wait for the agent's certificate before it connects.
    pub(crate) fn wait_for(&self, trust: Option<Arc<Trust>>) {
        // It is set once, when the agent is assembled.
        let _ = trust.map(|trust| self.trust.set(trust));
    }

    /// Has it remember in a directory how often its cluster was recovered, so that servers which were given up then are
    /// not obeyed.
    pub(crate) fn remember(&self, dir: &Path) {
        // It is set once, when the agent is assembled.
        let _ = self.met.set(Generations::load(dir));
    }

    /// Sets what answers requests that servers send over the connection.
    pub(crate) fn serve(&self, api: Api<AgentBackend>) {
        // It is set once, when the agent is assembled.
        let _ = self.api.set(api);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Has this agent's own API find the data of an allocation, and writes it to `to`.
    async fn data(&self, request: DataRequest, to: OwnedFd) -> Result<DataAnswer, LinkError> {
        let unavailable = |text: String| LinkError::Unavailable(text);
        let api = self.api.get().ok_or_else(|| unavailable("the agent is starting".to_owned()))?;
        let DataRequest { previous, heir, secret } = request;
        let asked = Request::get(format!("/v1/client/allocation/{previous}/snapshot"))
            .header(HEIR, heir_proof(heir, previous, secret))
            .body(Body::empty());
        let response = api.ask(asked.map_err(|error| unavailable(error.to_string()))?).await;
        let (status, mut pieces) = (response.status(), response.into_body().into_data_stream());
        if status == StatusCode::CONFLICT {
            return Ok(DataAnswer::NotYet);
        }
        if !status.is_success() {
            return Err(unavailable(format!("the API answers {status}")));
        }
        let mut to = pipe::Sender::from_owned_fd(to).map_err(|error| unavailable(error.to_string()))?;
        while let Some(piece) = pieces.next().await {
            let piece = piece.map_err(|error| unavailable(with_causes(&error)))?;
            // Whoever unpacks has given up, and says why.
            if to.write_all(&piece).await.is_err() {
                break;
            }
        }
        Ok(DataAnswer::Sent)
    }

    /// What went over it so far.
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
        match tokio::time::timeout(CALL_LIMIT, wire::frame::call(&connection, &message, CLIENT_FRAME)).await {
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
                self.learn(&message);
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
                self.drop_connection(&connection, "a call took too long");
                Err(CallFailure::Unavailable(format!("no answer within {CALL_LIMIT:?}")))
            }
        }
    }

    /// Passes the node's allocations on until the connection ends or nobody listens.
    async fn watch(&self, pushes: mpsc::Sender<AllocPush>) -> Result<(), CallFailure> {
        let connection = self.connection().await?;
        let mut answers =
            wire::frame::call_stream(&connection, &ToServer(ClientMessage::Watch), CLIENT_FRAME)
                .await
                .map_err(|error| CallFailure::Unavailable(error.to_string()))?;
        let mut pieces = PushPieces::default();
        loop {
            let answer = tokio::select! {
                () = pushes.closed() => return Ok(()),
                answer = answers.next() => answer,
            };
            match answer {
                Ok(Some(FromServer(ServerMessage::Allocs(push)))) => {
                    let Some(push) = pieces.add(push)? else { continue };
                    self.state().traffic.assigned += push.allocs.len() as u64;
                    if pushes.send(push).await.is_err() {
                        return Ok(());
                    }
                }
                Ok(Some(FromServer(other))) => self.notice(&connection, other).await,
                Ok(None) => return Ok(()),
                Err(error) => {
                    // A server that is behind refuses: the next try asks another one.
                    self.drop_connection(&connection, "the watch of allocations failed");
                    return Err(CallFailure::Unavailable(error.to_string()));
                }
            }
        }
    }

    /// Addresses of the servers that it knows.
    pub(crate) fn servers(&self) -> Vec<String> {
        self.state().servers.clone()
    }

    /// Turns to other servers, if one of them answers.
    pub(crate) async fn turn_to(&self, servers: Vec<String>) -> Result<(), CallFailure> {
        let _one_at_a_time = self.dialling.lock().await;
        let mut problem = "no server is named".to_owned();
        for server in &servers {
            let connection = match self.dial(server).await {
                Ok(connection) => connection,
                Err(error) => {
                    problem = format!("{server}: {error}");
                    continue;
                }
            };
            let before = {
                let mut state = self.state();
                state.servers.clone_from(&servers);
                state.configured.clone_from(&servers);
                state.connect(connection)
            };
            if let Some(before) = before {
                before.close("the client turns to other servers");
            }
            return Ok(());
        }
        Err(CallFailure::Unavailable(problem))
    }

    /// Ends the connection; the next call dials again.
    pub(crate) fn hang_up(&self, reason: &str) {
        if let Some(connection) = self.state().connection.take() {
            connection.close(reason);
        }
    }

    /// Ends the connection and looks for servers at these addresses only; without any it stays alone.
    pub(crate) fn look_at(&self, servers: &[String]) {
        {
            let mut state = self.state();
            state.servers = servers.to_vec();
            state.configured = servers.to_vec();
        }
        self.hang_up("the client looks elsewhere");
    }

    fn learn(&self, registered: &ServerMessage) {
        let ServerMessage::Registered { servers, newest, now, .. } = registered else { return };
        crate::clock_check::compare(*now);
        let mut state = self.state();
        state.version = (*newest).clamp(OLDEST_LINK_VERSION, LINK_VERSION);
        if !servers.is_empty() {
            state.servers = servers.iter().map(|server| server.to_string()).collect();
        }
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
        let (servers, first) = {
            let mut state = self.state();
            state.next = state.next.wrapping_add(1);
            (state.servers.clone(), state.next)
        };
        let mut problem = CallFailure::Unavailable("no server is configured".to_owned());
        let known = (0..servers.len()).map(|at| &servers[(first + at) % servers.len()]);
        let configured = self.state().configured.clone();
        for server in known.chain(configured.iter().filter(|one| !servers.contains(one))) {
            match self.dial(server).await {
                Ok(connection) => {
                    // One that was closed needs no further word.
                    drop(self.state().connect(connection.clone()));
                    return Ok(connection);
                }
                Err(_) if matches!(problem, CallFailure::Busy(_)) => {}
                Err(error) => problem = error,
            }
        }
        Err(problem)
    }

    async fn dial(&self, server: &str) -> Result<Connection<Client>, CallFailure> {
        let address = wire::resolve(server).await;
        let address = address.map_err(|error| CallFailure::Unavailable(with_causes(&error)))?;
        if let Some(trust) = self.trust.get() {
            trust.admitted_at(server).await.map_err(CallFailure::Unavailable)?;
        }
        let expect = Expect::server(self.region.clone());
        let connection: Connection<Client> = match self.endpoint.dial(address, &expect).await {
            Ok(connection) => connection,
            Err(error) => return Err(self.explain(server, error).await),
        };
        if let Some(api) = self.api.get() {
            tokio::spawn(http_api::listen::serve_quic(connection.clone(), api.clone()));
        } else if let Some(refusal) = self.refusal {
            let refuse = move || std::future::ready((StatusCode::NOT_FOUND, refusal));
            let service: axum::Router = axum::Router::new().fallback(refuse);
            tokio::spawn(http_api::listen::serve_quic(connection.clone(), service));
        }
        Ok(connection)
    }

    /// Says why a server cannot be connected to. One that proves nothing to this agent may belong to another authority.
    async fn explain(&self, server: &str, error: DialError) -> CallFailure {
        let is_unknown = matches!(error, DialError::WrongPeer { .. } | DialError::NotTrusted { .. });
        if let Some(trust) = self.trust.get().filter(|_| is_unknown)
            && let Some(difference) = trust.difference(server).await
        {
            return CallFailure::Unavailable(format!("{server}: {difference}"));
        }
        match error {
            DialError::Busy { .. } => CallFailure::Busy(error.to_string()),
            error => CallFailure::Unavailable(with_causes(&error)),
        }
    }
}

/// The link as a client holds it.
pub(crate) struct Link(pub(crate) Arc<QuicLink>);

impl Link {
    fn tell(&self, message: ClientMessage) -> BoxFuture<'_, Result<(), LinkError>> {
        Box::pin(async move { Ok(self.0.call(message).await.map(|_| ())?) })
    }
}

impl ServerLink for Link {
    fn register(&self, node: Node) -> BoxFuture<'_, Result<Registered, LinkError>> {
        Box::pin(async move {
            let introduction = self.0.introduction.get().cloned();
            let message = ClientMessage::Register {
                version: OLDEST_LINK_VERSION,
                newest: LINK_VERSION,
                node: Box::new(node),
                introduction,
            };
            let answer = self.0.call(message).await;
            if let Err(CallFailure::Unavailable(_)) = &answer {
                // The next try asks another server: this one may be cut off from the leader.
                self.0.hang_up("this server cannot register the client");
            }
            match answer? {
                ServerMessage::Registered { ping_every, grace, .. } => {
                    Ok(Registered { ping_every: ping_every.to_duration(), grace: grace.to_duration() })
                }
                other => Err(LinkError::Unavailable(format!("unexpected answer {other:?}"))),
            }
        })
    }

    fn ping(&self) -> BoxFuture<'_, Result<(), LinkError>> {
        // The connection itself pings; what is left to find out is whether it is there.
        let connected = self.0.state().connection.as_ref().is_some_and(|connection| !connection.is_closed());
        let lost = || LinkError::Unavailable("the connection has ended".to_owned());
        Box::pin(std::future::ready(if connected { Ok(()) } else { Err(lost()) }))
    }

    fn update(&self, updates: Vec<AllocUpdate>) -> BoxFuture<'_, Result<(), LinkError>> {
        self.tell(ClientMessage::Update(updates))
    }

    fn data(&self, request: DataRequest, to: OwnedFd) -> BoxFuture<'_, Result<DataAnswer, LinkError>> {
        Box::pin(self.0.data(request, to))
    }

    fn events(&self, events: Vec<NodeEvent>) -> BoxFuture<'_, Result<(), LinkError>> {
        self.tell(ClientMessage::Events(events))
    }

    fn leaving(&self, back_in: Nanos) -> BoxFuture<'_, Result<(), LinkError>> {
        self.tell(ClientMessage::Leaving { back_in })
    }

    fn drain(&self, deadline: Nanos, ignore_system_jobs: bool) -> BoxFuture<'_, Result<(), LinkError>> {
        self.tell(ClientMessage::Drain { deadline, ignore_system_jobs })
    }

    fn look_up(&self, look_up: LookUp) -> BoxFuture<'_, Result<Findings, LinkError>> {
        Box::pin(async move {
            match self.0.call(ClientMessage::LookUp(look_up)).await? {
                ServerMessage::Found(findings) => Ok(findings),
                other => Err(LinkError::Unavailable(format!("unexpected answer {other:?}"))),
            }
        })
    }

    fn identities(
        &self,
        alloc: AllocId,
        wanted: Vec<IdentityName>,
    ) -> BoxFuture<'_, Result<Vec<SignedIdentity>, LinkError>> {
        Box::pin(async move {
            match self.0.call(ClientMessage::Identities { alloc, wanted }).await? {
                ServerMessage::Identities(signed) => Ok(signed),
                other => Err(LinkError::Unavailable(format!("unexpected answer {other:?}"))),
            }
        })
    }

    fn claim_volume(&self, alloc: AllocId, volume: Name) -> BoxFuture<'_, Result<CsiClaim, LinkError>> {
        Box::pin(async move {
            match self.0.call(ClientMessage::ClaimVolume { alloc, volume }).await? {
                ServerMessage::Claim(claim) => Ok(claim),
                other => Err(LinkError::Unavailable(format!("unexpected answer {other:?}"))),
            }
        })
    }

    fn serve_api(&self, listener: UnixListener) -> BoxFuture<'static, ()> {
        let api = self.0.api.get().cloned();
        Box::pin(async move {
            if let Some(api) = api {
                http_api::listen::serve_task(listener, api).await;
            }
        })
    }

    fn watch(&self) -> mpsc::Receiver<AllocPush> {
        let (pushes, receiver) = mpsc::channel(PUSHES);
        let link = Arc::clone(&self.0);
        tokio::spawn(async move {
            if let Err(error) = link.watch(pushes).await {
                tracing::debug!(%error, "cannot watch allocations");
            }
        });
        receiver
    }
}
