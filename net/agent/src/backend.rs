//! The agent as the HTTP API sees it.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime};

use agent_config::AgentConfig;
use axum::extract::Request;
use axum::response::Response;
use client::Client;
use control::event_ring::Missed;
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};
use gossip::leaving::Leaving;
use gossip::{Gossip, Member};
use http::StatusCode;
use http_api::access::{AclSettings, Identity};
use http_api::authorize::{Caller, Permit, Token};
use http_api::cluster::{AgentInfo, Cluster, Events, LocalClient, ServerInfo};
use http_api::csi::VolumeLocks;
use http_api::query::Consistency;
use http_api::routes::SharedJobIndex;
use http_api::{
    ApiError, Backend, Contact, Destination, ErrorKind, Position, SearchLimits, Watch, access, forward,
};
use model::{JobLimits, NodeId, Timestamp};
use server::{NodePath, Server, WriteError};
use state::watch::WatchKey;
use state::{Applied, Command, Origin, Snapshot, State};
use trust::Trust;
use wire::http::ListenerKind;
use wire::{Endpoint, Http, Pool, Region};

use crate::api_errors::unsupported;
use crate::contact::contact_of;
use crate::election::{self, LEADER_TIMEOUT};
use crate::expiry::Certificates;
use crate::local_client::ApiClient;
use crate::new_hosts::NewHosts;
use crate::reload::Reload;
use crate::server_link::QuicLink;
use crate::tokens::{self, CHECKED, Tokens};

/// Connections to other agents for requests that are passed on.
const MAX_PEERS: usize = 256;

/// The parts of an agent that the API uses.
pub(crate) struct AgentBackend {
    pub(crate) region: Region,
    pub(crate) config: AgentConfig,
    /// Whether the agent runs in development mode.
    pub(crate) dev: bool,
    pub(crate) certificates: Certificates,
    pub(crate) reload: Reload,
    pub(crate) server: Option<Server>,
    /// A server's gossip with the other servers; clients take no part in it.
    pub(crate) gossip: Option<Gossip>,
    pub(crate) leaving: Leaving,
    /// The region that decides about what all regions share, if it is not this one.
    pub(crate) authority: OnceLock<Region>,
    pub(crate) client: OnceLock<Arc<dyn LocalClient>>,
    /// The same client with what the API does not need.
    pub(crate) local: OnceLock<Arc<Client>>,
    /// Its membership in its region when it has no `tls` block.
    pub(crate) trust: Option<Arc<Trust>>,
    /// With one: the authorities that it was told of and has yet to follow.
    pub(crate) announced: tokio::sync::watch::Sender<Option<String>>,
    /// Its unix socket, which only its own user can open.
    pub(crate) socket: PathBuf,
    /// Signs certificates, if this agent may.
    pub(crate) new_hosts: Option<NewHosts>,
    /// Servers that a client agent passes requests on to, until its link knows better.
    pub(crate) servers: Vec<String>,
    /// The client part's way to its servers.
    pub(crate) link: OnceLock<Arc<QuicLink>>,
    pub(crate) pool: Pool<Http>,
    /// The resolver of ACL tokens.
    pub(crate) tokens: Tokens,
    pub(crate) volume_locks: VolumeLocks,
    pub(crate) job_index: SharedJobIndex,
    /// The empty state that a client agent uses in place of a real one.
    pub(crate) empty: Snapshot,
}

impl AgentBackend {
    /// A backend without its client part, which is added once it runs.
    pub(crate) fn new(
        region: Region,
        (config, dev): (AgentConfig, bool),
        reload: Reload,
        server: Option<Server>,
        servers: Vec<String>,
        endpoint: Endpoint,
    ) -> Self {
        Self {
            region,
            config,
            dev,
            certificates: Certificates::default(),
            reload,
            server,
            gossip: None,
            leaving: Leaving::default(),
            authority: OnceLock::new(),
            trust: None,
            announced: tokio::sync::watch::Sender::new(None),
            socket: PathBuf::new(),
            new_hosts: None,
            client: OnceLock::new(),
            local: OnceLock::new(),
            servers,
            link: OnceLock::new(),
            pool: Pool::new(endpoint, MAX_PEERS),
            tokens: Tokens::default(),
            volume_locks: VolumeLocks::default(),
            job_index: SharedJobIndex::default(),
            empty: Arc::new(State::new()),
        }
    }

    /// Servers that a client agent may turn to.
    pub(crate) fn known_servers(&self) -> Vec<String> {
        self.link.get().map_or_else(|| self.servers.clone(), |link| link.servers())
    }

    /// The servers that a client agent passes a request on to, in the order of its tries.
    pub(crate) fn servers_to_ask(&self) -> Vec<String> {
        self.link.get().map_or_else(|| self.servers.clone(), |link| link.servers_connected_first())
    }

    /// Adds the client part; once.
    pub(crate) fn set_client(&self, client: &Arc<Client>, link: &Arc<QuicLink>) {
        let _ = self.link.set(Arc::clone(link));
        let _ = self.local.set(Arc::clone(client));
        self.reload.configures(client);
        let _ = self.client.set(Arc::new(ApiClient(Arc::clone(client))));
    }

    /// Leaves what all regions share to another one.
    pub(crate) fn follow(&self, authority: Region) {
        // It is set once, when the agent is assembled.
        let _ = self.authority.set(authority);
    }

    pub(crate) fn server(&self) -> Result<&Server, ApiError> {
        self.server.as_ref().ok_or_else(|| unsupported("this agent is not a server"))
    }
}

impl Watch for AgentBackend {
    type Snapshot = Snapshot;
    type Topic = WatchKey;

    fn snapshot(&self) -> Snapshot {
        self.server.as_ref().map_or_else(|| Arc::clone(&self.empty), Server::snapshot)
    }

    fn floor(&self, snapshot: &Snapshot) -> u64 {
        snapshot.restored
    }

    fn changed<'a>(&'a self, seen: &'a Snapshot, topics: &'a [WatchKey]) -> BoxFuture<'a, ()> {
        async move {
            let Some(server) = &self.server else { return std::future::pending().await };
            server.changed(seen, topics).await;
        }
        .boxed()
    }
}

impl Backend for AgentBackend {
    fn region(&self) -> &str {
        self.region.as_str()
    }

    fn spelled_region(&self) -> &str {
        &self.config.region
    }

    fn authoritative_region(&self) -> &str {
        self.authority.get().unwrap_or(&self.region).as_str()
    }

    fn position(&self) -> Position {
        match &self.server {
            None => Position::Client,
            Some(server) if server.is_leader() => Position::Leader,
            Some(_) => Position::Follower,
        }
    }

    fn find_leader(&self) -> BoxFuture<'_, Result<Option<String>, ApiError>> {
        async move { election::find_leader(self.server()?).await }.boxed()
    }

    fn contact(&self) -> Contact {
        self.server.as_ref().map_or(Contact { known_leader: false, last_contact_ms: 0 }, contact_of)
    }

    fn prepare_read(&self, consistency: Consistency) -> BoxFuture<'_, Result<(), ApiError>> {
        async move {
            let server = self.server()?;
            let quorum = match consistency {
                Consistency::Stale => return Ok(()),
                Consistency::Default => false,
                Consistency::Consistent => true,
            };
            election::barrier(server, quorum).await
        }
        .boxed()
    }

    fn authenticate<'a>(&'a self, caller: &'a Caller) -> BoxFuture<'a, Result<Arc<dyn Permit>, ApiError>> {
        async move {
            // Rights may have been taken away just before a crash, and only a leader can tell.
            if let Some(server) = &self.server
                && server.unconfirmed().is_some_and(|state| access::differs_in(self, &state, caller))
            {
                election::barrier(server, false).await?;
            }
            if self.server.is_some() || !self.tokens.settings.enabled {
                return access::authenticate(self, caller);
            }
            let own_server = |peer: &wire::PeerIdentity| peer.region == self.region;
            // Other regions have their own idea of tokens.
            if caller.forwarded.is_some() && caller.via.quic_peer().is_some_and(own_server) {
                return Ok(Arc::new(CHECKED) as Arc<dyn Permit>);
            }
            Ok(Arc::new(self.tokens.ask(self, caller).await?) as Arc<dyn Permit>)
        }
        .boxed()
    }

    fn knows<'a>(&'a self, token: &'a Token) -> BoxFuture<'a, Result<bool, ApiError>> {
        async move {
            let caller = Caller { token: Some(token.clone()), via: ListenerKind::Unix, forwarded: None };
            let answer = match &self.server {
                _ if self.tokens.settings.enabled => self.authenticate(&caller).await.map(|_| true),
                Some(server) => Ok(self.identify(&server.snapshot(), token.secret()).is_some()),
                None if token.is_identity() => tokens::is_valid(self, token.secret()).await,
                None => Ok(false),
            };
            answer
                .or_else(|error| if error.status() == StatusCode::FORBIDDEN { Ok(false) } else { Err(error) })
        }
        .boxed()
    }

    fn delegates_authorization(&self) -> bool {
        self.server.is_none() && self.tokens.settings.enabled
    }

    fn revoked<'a>(&'a self, caller: &'a Caller, permit: &'a dyn Permit) -> BoxFuture<'a, ()> {
        async move {
            if self.server.is_some() {
                access::revoked(self, caller, permit).await;
            } else {
                self.tokens.revoked(self, caller, permit).await;
            }
        }
        .boxed()
    }

    fn forward(&self, to: Destination, request: Request) -> BoxFuture<'_, Result<Response, ApiError>> {
        async move {
            match to {
                Destination::Region(region) => self.to_region(&region, request).await,
                Destination::Leader(address) if request.method().is_safe() => {
                    let answer = self.pass_to(&address, request).await;
                    if answer.is_err() {
                        // Over TCP a death shows at once, and a second try would go to the same server.
                        election::given_up(self.server()?, &address).await;
                    }
                    answer
                }
                Destination::Leader(address) => tokio::select! {
                    answer = self.pass_to(&address, request) => answer,
                    () = election::succeeded(self.server()?, &address) => Err(ApiError::internal(
                        "rpc error: another server leads: whether the write was carried out is not known",
                    )),
                },
                Destination::Server => self.pass_to_one(&self.region, &self.servers_to_ask(), request).await,
            }
        }
        .boxed()
    }
}

impl Cluster for AgentBackend {
    fn job_limits(&self) -> JobLimits {
        JobLimits { integrations: self.config.integrations(), ..self.config.server.limits.jobs.clone() }
    }

    fn feature_level(&self) -> u8 {
        self.server.as_ref().map_or(0, server::Server::feature_level)
    }

    fn search_limits(&self) -> SearchLimits {
        self.config.server.limits.search
    }

    fn now(&self) -> Timestamp {
        SystemTime::now().into()
    }

    fn acl(&self) -> &AclSettings {
        &self.tokens.settings
    }

    fn logins(&self) -> &login::Pending {
        &self.tokens.logins
    }

    fn identify(&self, state: &State, token: &str) -> Option<Identity> {
        let workload = self.server.as_ref()?.workload(state, token)?;
        Some(Identity { workload: (&workload).into(), ends: workload.ends })
    }

    fn acl_reset_index(&self) -> u64 {
        self.tokens.reset.index()
    }

    fn acl_reset_place(&self) -> Option<String> {
        Some(format!("{} on server {}", self.tokens.reset.path()?.display(), self.config.name))
    }

    fn acl_reset_used(&self) {
        self.tokens.reset.remove();
    }

    fn random_id(&self) -> u128 {
        uuid::Uuid::new_v4().as_u128()
    }

    fn propose(
        &self,
        origin: Option<Origin>,
        command: Command,
    ) -> BoxFuture<'_, Result<Arc<Applied>, ApiError>> {
        async move {
            let server = self.server()?;
            server.propose(origin, command).await.map_err(|error| match error {
                WriteError::NotLeader => election::no_leader(server),
                WriteError::Busy => ApiError::new(http::StatusCode::TOO_MANY_REQUESTS, error.to_string()),
                WriteError::Unknown | WriteError::Refused(_) => ApiError::internal(error.to_string()),
            })
        }
        .boxed()
    }

    fn servers(&self) -> Vec<ServerInfo> {
        let Some(server) = &self.server else { return Vec::new() };
        let view = server.view();
        let leader = view.status.live_leader(LEADER_TIMEOUT).map(|leader| leader.id);
        let silent = Duration::from_secs(3);
        view.status
            .members
            .into_iter()
            .map(|one| ServerInfo {
                leader: Some(one.member.id) == leader,
                alive: one.last_contact.is_none_or(|ago| ago < silent),
                voter: one.voter,
                id: one.member.id.to_string(),
                number: one.member.id.0,
                name: one.member.info.name,
                address: one.member.info.address,
                http_address: one.member.info.http_address,
            })
            .collect()
    }

    fn members(&self) -> Arc<[Member]> {
        self.gossip.as_ref().map_or_else(|| Arc::from([]), Gossip::members)
    }

    fn conditions(&self) -> Vec<model::AgentCondition> {
        self.own_conditions()
    }

    fn server_conditions(&self) -> Vec<(String, model::AgentCondition)> {
        self.conditions_of_servers()
    }

    fn regions(&self) -> Vec<String> {
        self.known_regions()
    }

    fn agent(&self) -> AgentInfo {
        AgentInfo {
            name: self.config.name.clone(),
            datacenter: self.config.datacenter.clone(),
            config: self.reload.shown(&self.config, self.dev),
            stats: self.figures(),
            version: model::COMPATIBLE_WITH,
        }
    }

    fn force_gc(&self) -> BoxFuture<'_, Result<(), ApiError>> {
        async move {
            self.server()?.force_gc().await;
            Ok(())
        }
        .boxed()
    }

    fn to_node(&self, node: NodeId, request: Request) -> BoxFuture<'_, Result<Response, ApiError>> {
        async move {
            match self.server()?.path_to(node).await {
                NodePath::Direct(connection) => forward::pass_on(&connection, request).await,
                NodePath::Through(address) => self.pass_to(&address, request).await,
                NodePath::None => {
                    Err(ApiError::not_found("No path to node").with_kind(ErrorKind::Unavailable))
                }
            }
        }
        .boxed()
    }

    fn history(&self) -> Option<Arc<dyn history::Source>> {
        Some(self.server.as_ref()?.history()?)
    }

    fn volume_locks(&self) -> &VolumeLocks {
        &self.volume_locks
    }

    fn job_index(&self) -> &SharedJobIndex {
        &self.job_index
    }

    fn local_client(&self) -> Option<Arc<dyn LocalClient>> {
        self.client.get().cloned()
    }

    fn follow_events(&self, index: u64) -> (Events, Option<Missed>) {
        let Some(server) = &self.server else { return (futures::stream::pending().boxed(), None) };
        let (reader, missed) = server.events().follow(index);
        let events = futures::stream::unfold(reader, |mut reader| async move {
            let next = reader.next().await;
            Some((next, reader))
        });
        (events.boxed(), missed)
    }
}
