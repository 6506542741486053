//! One agent: server, client, or both, with its listeners.
//!
//! Everything that an agent starts is in its task set and ends with it.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use agent_config::addresses::advertise;
use agent_config::{AgentConfig, ConfigError, ServerSection};
use client::{Client, ShutdownMode};
use control::HeartbeatOptions;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use gossip::Gossip;
use http_api::audit::Audit;
use http_api::listen::{Limits, TcpConfig};
use http_api::{Api, ApiConfig, Guard, routes};
use model::{Enforcement, IntroductionRules, Nanos};
use server::{Server, ServerConfig, WorkerSettings};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinSet;
use trust::Trust;
use wire::endpoint::{Faults, Listener};
use wire::{Carrier, Credentials, Endpoint, EndpointConfig, Region};

use crate::backend::AgentBackend;
use crate::certificates::{self, start_trust};
use crate::discovery::{Advertisement, AutoJoin};
use crate::error::AgentError;
use crate::host::{HostError, names};
use crate::new_hosts::NewHosts;
use crate::own_conditions::watch_address;
use crate::reload::{Certificates, Reload};
use crate::server_link::{Link, QuicLink};
use crate::tokens::Tokens;
use crate::{expiry, federation, listeners, new_hosts, replicate};

/// The time limit for closing connections.
const GOODBYE: Duration = Duration::from_millis(300);

/// The parts from which an agent is assembled.
pub(crate) struct Parts {
    /// Its configuration; names and addresses are final.
    pub(crate) config: AgentConfig,
    /// The server part.
    pub(crate) server: Option<ServerParts>,
    /// The client part; addresses of the API are filled in.
    pub(crate) client: Option<client::Config>,
    /// Servers that the client talks to; when empty, the agent's own one if it has one.
    pub(crate) servers: Vec<String>,
    /// Its certificate.
    pub(crate) credentials: Credentials,
    /// The starting point for getting a certificate of its region, if the configuration names none.
    pub(crate) trust: Option<trust::Start>,
    /// The listeners of its API, at least one; the first is advertised.
    pub(crate) http: Vec<TcpListener>,
    /// TLS of the API.
    pub(crate) http_tls: Option<Arc<rustls::ServerConfig>>,
    /// Path of the unix socket of its API.
    pub(crate) socket: PathBuf,
    /// The address at which other agents reach it.
    pub(crate) rpc: SocketAddr,
    /// A second address at which a server accepts agents, since Nomad's servers are joined at this port.
    pub(crate) serf: Option<SocketAddr>,
    /// The handle for reloading its configuration.
    pub(crate) reload: Reload,
    /// Whether it is part of a dev cluster.
    pub(crate) dev: bool,
    /// Lets its network be made bad.
    pub(crate) faults: Option<Faults>,
}

/// The server part of an agent.
pub(crate) struct ServerParts {
    /// Directory of its log.
    pub(crate) data_dir: PathBuf,
    /// The settings of its workers.
    pub(crate) workers: WorkerSettings,
}

/// A running agent.
pub(crate) struct Agent {
    pub(crate) name: String,
    pub(crate) http_address: String,
    pub(crate) rpc_address: String,
    pub(crate) server: Option<Server>,
    pub(crate) client: Option<Arc<Client>>,
    pub(crate) gossip: Option<Gossip>,
    endpoint: Endpoint,
    link: Option<Arc<QuicLink>>,
    api: Arc<Api<AgentBackend>>,
    tasks: JoinSet<()>,
    advertisement: Option<Arc<Advertisement>>,
}

impl Agent {
    /// Starts everything that an agent consists of.
    pub(crate) fn start(mut parts: Parts) -> BoxFuture<'static, Result<Self, AgentError>> {
        Box::pin(async move {
            let region =
                Region::new(&parts.config.region).map_err(|error| ConfigError::Invalid(error.to_string()))?;
            let (endpoint, listener) = bind(&parts)?;
            let rpc_bound = endpoint.local_addr().unwrap_or(parts.rpc);
            let rpc_address = advertise(&parts.config, "rpc", rpc_bound)?;
            let http_address = advertise(&parts.config, "http", http_bound(&parts)?)?;
            let (neighbours, others) = watch::channel(Vec::new());
            let (trusted, is_trusted) =
                watch::channel(parts.trust.as_ref().is_none_or(trust::Start::is_complete));
            let addresses = (rpc_address.as_str(), http_address.as_str());
            let server = start_server(&parts, addresses, (others, is_trusted), &endpoint).await?;
            let named = (&region, rpc_address.as_str());
            let begin = |start| start_trust(&parts.config, start, named, &endpoint, server.as_ref(), trusted);
            let trust = parts.trust.as_ref().map(begin).transpose()?.map(Arc::new);
            let mut tasks = JoinSet::new();
            if let Some(trust) = &trust {
                certificates::keep_current(&mut tasks, trust, server.as_ref());
            }
            tasks.spawn(watch_address(rpc_address.clone(), server.as_ref()).boxed());
            let known = (server.as_ref(), trust.clone());
            let gossip = start_gossip(&mut tasks, &parts.config, known, &endpoint, &rpc_address, neighbours)?;
            let uses_own = parts.servers.is_empty() && server.is_some();
            let servers = if uses_own { vec![rpc_address.clone()] } else { parts.servers.clone() };
            let backend = Arc::new(AgentBackend {
                gossip: gossip.clone(),
                trust: trust.clone(),
                ..backend(&parts, (&region, addresses), server.as_ref(), &servers, &endpoint)
            });
            let api =
                Api::new(api_config(&parts.config)?, routes::all::<AgentBackend>(), Arc::clone(&backend));
            listen(&mut tasks, &mut parts, &endpoint, &api);
            // Only now can a renewed certificate be put to use.
            watch_over(&mut tasks, &parts.config, &backend)?;
            tasks.spawn(listeners::accept(listener, Arc::clone(&backend), api.clone()));
            let mut agent = Self {
                name: parts.config.name.clone(),
                http_address: http_address.clone(),
                rpc_address,
                server,
                client: None,
                gossip,
                endpoint: endpoint.clone(),
                link: None,
                api: Arc::new(api),
                tasks,
                advertisement: None,
            };
            if let Some(mut config) = parts.client {
                config.node.http_addr = http_address;
                let link = Arc::new(QuicLink::new(endpoint, region, servers).spread_by(&parts.config.name));
                link.serve(Arc::<Api<AgentBackend>>::downgrade(&agent.api));
                link.introduce(&parts.config.client.introduction);
                link.wait_for(trust);
                link.remember(&config.state_dir)?;
                agent = agent.with_client(config, link, &backend).await?;
            }
            agent.discover(&parts.config, &backend);
            agent.tasks.spawn(crate::statsd::run(backend).boxed());
            // Last, when the locks say that the data directory is this agent's.
            agent.tasks.spawn(listeners::unix(parts.socket, Api::clone(&agent.api)).boxed());
            Ok(agent)
        })
    }

    /// Registers this agent with Consul and looks for servers, as far as the configuration wants that.
    fn discover(&mut self, config: &AgentConfig, backend: &Arc<AgentBackend>) {
        self.advertisement = Advertisement::new(config, self).map(Arc::new);
        if let Some(advertisement) = self.advertisement.clone() {
            self.tasks.spawn(advertisement.run(Arc::clone(backend)).boxed());
        }
        let Some(join) = AutoJoin::new(config, &self.rpc_address) else { return };
        if self.server.is_some() {
            self.tasks.spawn(join.run_server(Arc::clone(backend)).boxed());
        } else if let Some((client, link)) = self.client.as_ref().zip(self.link.clone()) {
            self.tasks
                .spawn(join.run_client(client.registration(), link, config.client.all_servers()).boxed());
        }
    }

    /// Starts the client part. If that fails, everything else is stopped.
    async fn with_client(
        mut self,
        config: client::Config,
        link: Arc<QuicLink>,
        backend: &AgentBackend,
    ) -> Result<Self, AgentError> {
        self.link = Some(Arc::clone(&link));
        match Client::start(config, Arc::new(Link(Arc::clone(&link)))).await {
            Ok(client) => {
                let client = Arc::new(client);
                backend.set_client(&client, &link);
                self.client = Some(client);
                Ok(self)
            }
            Err(error) => {
                self.stop(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
                Err(AgentError::Client(error))
            }
        }
    }

    /// Stops it for good: the other servers take this one out of the group before it ends. `mode` is for the client.
    pub(crate) async fn leave(mut self, mode: ShutdownMode) {
        self.stop_client(mode).await;
        if let Some(server) = &self.server {
            server.leave().await;
        }
        if let Some(gossip) = &self.gossip {
            gossip.leave().await;
        }
        self.stop(mode).await;
    }

    async fn stop_client(&mut self, mode: ShutdownMode) {
        if let Some(client) = self.client.take() {
            client.shutdown(mode).await;
        }
    }

    /// Stops it: the client first, so that it can still report.
    pub(crate) async fn stop(mut self, mode: ShutdownMode) {
        self.stop_client(mode).await;
        if let Some(link) = &self.link {
            link.hang_up("the client stops");
        }
        if let Some(gossip) = &self.gossip {
            gossip.stop().await;
        }
        self.api.end_streams(GOODBYE).await;
        if let Some(server) = &self.server {
            server.shutdown().await;
        }
        self.endpoint.close("the agent stops");
        self.tasks.shutdown().await;
        if let Some(advertisement) = &self.advertisement {
            advertisement.withdraw().await;
        }
        self.endpoint.wait_idle(GOODBYE).await;
    }
}

fn endpoint_config(parts: &Parts) -> EndpointConfig {
    let mut endpoint = EndpointConfig { faults: parts.faults.clone(), ..EndpointConfig::new(parts.rpc) };
    // TCP would get around the partitions of a dev cluster.
    endpoint.carrier = if parts.faults.is_some() { Some(Carrier::Udp) } else { parts.config.rpc_transport };
    if !parts.dev {
        let per_address = parts.config.rpc_max_conns_per_client;
        // A host that was restarted connects a few times at once, never a hundred times a second.
        let handshake = parts.config.rpc_handshake_timeout.to_duration();
        endpoint.limits =
            wire::limit::Limits { per_address, per_second: per_address, handshake, ..endpoint.limits };
    }
    endpoint.admits =
        (parts.trust.is_some() && parts.server.is_some()) || new_hosts::redeems_over_quic(&parts.config);
    endpoint
}

/// Opens the ports at which other agents reach this one.
fn bind(parts: &Parts) -> Result<(Endpoint, Listener), AgentError> {
    let (endpoint, mut listener) = Endpoint::bind(endpoint_config(parts), &parts.credentials)
        .map_err(|source| AgentError::Endpoint { address: parts.rpc, source: Box::new(source) })?;
    let serf = parts.serf.and_then(|address| {
        let opened = endpoint.accept_at(address, &parts.credentials).inspect_err(|error| {
            let error = wire::with_causes(error);
            tracing::info!(%address, error, "the port for gossip cannot be opened: join this server at its port for rpc");
        });
        opened.ok()
    });
    // Nobody dials a client.
    if parts.server.is_some() && parts.config.rpc_transport != Some(Carrier::Udp) {
        for address in endpoint.local_addr().into_iter().chain(serf) {
            if let Err(error) = listener.listen_on_tcp(address) {
                tracing::warn!(%address, %error, "the TCP port cannot be opened: it can be reached by UDP only");
            }
        }
    }
    Ok((endpoint, listener))
}

/// The first address of the API.
fn http_bound(parts: &Parts) -> Result<SocketAddr, AgentError> {
    let address = parts.http[0].local_addr();
    Ok(address.map_err(|source| HostError::Port {
        address: "the HTTP API".to_owned(),
        owner: None,
        source,
    })?)
}

fn backend(
    parts: &Parts,
    (region, addresses): (&Region, (&str, &str)),
    server: Option<&Server>,
    servers: &[String],
    endpoint: &Endpoint,
) -> AgentBackend {
    let data_dir = parts.server.as_ref().map(|server| server.data_dir.as_path());
    AgentBackend {
        tokens: Tokens::new(&parts.config.acl, data_dir),
        new_hosts: NewHosts::of(&parts.config, region, addresses, server, data_dir),
        socket: parts.socket.clone(),
        ..AgentBackend::new(
            region.clone(),
            (parts.config.clone(), parts.dev),
            parts.reload.clone(),
            server.cloned(),
            servers.to_vec(),
            endpoint.clone(),
        )
    }
}

/// Starts what runs beside the API: the care of certificates, CSI publications, and the copying of what all regions share.
fn watch_over(
    tasks: &mut JoinSet<()>,
    config: &AgentConfig,
    backend: &Arc<AgentBackend>,
) -> Result<(), AgentError> {
    if !config.tls.insecure {
        tasks.spawn(expiry::watch(config.clone(), backend.reload.clone()).boxed());
    }
    if config.has_certificates() {
        tasks.spawn(crate::renewal::run(Arc::clone(backend)).boxed());
        if let Some(server) = backend.server.clone() {
            tasks.spawn(crate::renewal::spread::run(Arc::clone(backend), server).boxed());
        }
    }
    if backend.server.is_some() {
        tasks.spawn(crate::csi_publisher::run(Arc::clone(backend)));
        tasks.spawn(routes::keep_job_index(Arc::clone(backend)).boxed());
    }
    if let Some(authority) = config.authoritative_region()? {
        backend.follow(authority);
        tasks.spawn(replicate::run(Arc::clone(backend)));
    }
    Ok(())
}

fn api_config(config: &AgentConfig) -> Result<ApiConfig, AgentError> {
    Ok(ApiConfig {
        guard: Guard { hosts: names::of(config) },
        response_headers: config.response_headers()?,
        audit: audit(config)?,
    })
}

/// Has the API answer on its TCP listeners.
fn listen(tasks: &mut JoinSet<()>, parts: &mut Parts, endpoint: &Endpoint, api: &Api<AgentBackend>) {
    let per_address = if parts.dev { 0 } else { parts.config.http_max_conns_per_client };
    let handshake = parts.config.https_handshake_timeout.to_duration();
    let limits = Limits { per_address, handshake, ..Limits::default() };
    let https = parts.http_tls.take().map(watch::Sender::new);
    let tls = https.as_ref().map(watch::Sender::subscribe);
    let tcp = TcpConfig { limits, tls };
    parts.reload.renews(Certificates { endpoint: endpoint.clone(), https });
    for listener in parts.http.drain(..) {
        tasks.spawn(listeners::tcp(listener, tcp.clone(), api.clone()).boxed());
    }
}

/// Starts the server part, if the agent has one.
async fn start_server(
    parts: &Parts,
    (rpc_address, http_address): (&str, &str),
    known: (watch::Receiver<Vec<String>>, watch::Receiver<bool>),
    endpoint: &Endpoint,
) -> Result<Option<Server>, AgentError> {
    let Some(server) = &parts.server else { return Ok(None) };
    let config = server_config(parts, server, rpc_address, http_address, known)?;
    Server::start(config, endpoint.clone()).await.map(Some).map_err(AgentError::Server)
}

/// Starts gossip with other servers, if the agent is one.
fn start_gossip(
    tasks: &mut JoinSet<()>,
    config: &AgentConfig,
    (server, trust): (Option<&Server>, Option<Arc<Trust>>),
    endpoint: &Endpoint,
    rpc_address: &str,
    neighbours: watch::Sender<Vec<String>>,
) -> Result<Option<Gossip>, AgentError> {
    let Some(server) = server else { return Ok(None) };
    let gossip = Gossip::start(federation::gossip_config(config, server, rpc_address)?, endpoint.clone())?;
    federation::run(tasks, config, (server, trust), &gossip, neighbours);
    Ok(Some(gossip))
}

fn server_config(
    parts: &Parts,
    server: &ServerParts,
    rpc_address: &str,
    http_address: &str,
    (others, trusted): (watch::Receiver<Vec<String>>, watch::Receiver<bool>),
) -> Result<ServerConfig, AgentError> {
    let config = &parts.config;
    Ok(ServerConfig {
        region: config.region.clone(),
        name: config.name.clone(),
        data_dir: server.data_dir.clone(),
        rpc_address: rpc_address.to_owned(),
        http_address: http_address.to_owned(),
        bootstrap_expect: config.server.bootstrap_expect,
        join: config.to_join(),
        others,
        trusted,
        gossip_keys: federation::gossip_keys(config, server)?,
        dev: parts.dev,
        heartbeat: heartbeat(&config.server),
        workers: server.workers.clone(),
        gc: config.server.limits.gc,
        tracked_versions: config.server.limits.jobs.tracked_versions,
        root_keys: config.server.limits.root_keys,
        snapshot_key_file: config.server.limits.snapshot_key_file.clone(),
        event_buffer: config.server.limits.event_buffer,
        history: config.server.limits.history,
        scheduler: config.server.limits.scheduler.clone(),
        autopilot: config.autopilot.clone(),
        oidc_issuer: Some(config.server.oidc_issuer.clone()).filter(|url| !url.is_empty()),
        integrations: config.integrations(),
        acl_enabled: config.acl.enabled,
        introductions: if parts.dev {
            IntroductionRules { enforcement: Enforcement::None, ..config.server.introductions }
        } else {
            config.server.introductions
        },
        raft_multiplier: config.server.raft_multiplier,
        snapshot_entries: config.server.raft_snapshot_threshold,
        keep_entries: config.server.raft_trailing_logs,
    })
}

/// Opens the file that requests are recorded in.
fn audit(config: &AgentConfig) -> Result<Option<Arc<Audit>>, AgentError> {
    let data_dir = config.data_dir.as_deref().unwrap_or(Path::new(""));
    let Some(settings) = config.audit.settings(data_dir)? else { return Ok(None) };
    let path = settings.file.present_file();
    let opened = Audit::open(settings, uuid::Uuid::new_v4().as_u128());
    Ok(opened.map(|audit| Some(Arc::new(audit))).map_err(|source| HostError::File { path, source })?)
}

/// Returns the limits on the silence of nodes. As in Nomad, a configured TTL is a time without a heartbeat, and the grace is
/// added to it. By default a new leader waits five minutes, as in Nomad, or the grace if that is longer.
fn heartbeat(server: &ServerSection) -> HeartbeatOptions {
    let default = HeartbeatOptions::default();
    let (ttl, grace) = (server.min_heartbeat_ttl, server.heartbeat_grace);
    let (notice_after, grace) = if ttl > Nanos::ZERO {
        (ttl, Nanos(ttl.0.saturating_add(grace.0)))
    } else {
        (default.notice_after, grace)
    };
    let failover = Some(server.failover_heartbeat_ttl).filter(|ttl| *ttl > Nanos::ZERO);
    let failover = failover.unwrap_or(grace.max(default.failover));
    HeartbeatOptions { notice_after, grace, failover, ..default }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_leader_waits_for_clients_whatever_the_grace() {
        let server = |grace, failover| ServerSection {
            heartbeat_grace: Nanos::from_secs(grace),
            failover_heartbeat_ttl: Nanos::from_secs(failover),
            ..ServerSection::default()
        };
        assert_eq!(heartbeat(&server(2, 0)).failover, Nanos::from_mins(5));
        assert_eq!(heartbeat(&server(600, 0)).failover, Nanos::from_mins(10));
        assert_eq!(heartbeat(&server(2, 3)).failover, Nanos::from_secs(3));
    }
}
