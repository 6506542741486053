//! The agents of a dev cluster, and how each is started: at first, and again after it was killed.
//!
//! Limits: names and ports stay the same for as long as the cluster runs.

use std::net::{SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use agent_config::client_settings::client_config;
use agent_config::{AgentConfig, ConfigError};
use client::{DevNetworks, DiskStore, SharedHost, ShutdownMode, StartGate};
use futures::FutureExt as _;
use futures::future::LocalBoxFuture;
use model::JobKind;
use server::{Server, WorkerSettings};
use tokio::net::TcpListener;
use tokio::task::{JoinHandle, JoinSet};
use trust::certificates;
use wire::ca::ClusterCa;
use wire::endpoint::Faults;
use wire::{Region, Role};

use super::config::set_driver_defaults;
use super::network;
use super::start::total_memory_mb;
use crate::assemble::{Agent, Parts, ServerParts};
use crate::dev::Share;
use crate::error::AgentError;
use crate::host::directories::{make_dir, make_passable_dir};
use crate::host::{HostError, ports};
use crate::reload::Reload;
use crate::run::cores;

/// The time limit for the port of a killed agent to become free.
const PORT_FREE: Duration = Duration::from_secs(10);
/// Time between two looks at it.
const LOOK: Duration = Duration::from_millis(50);
/// The file in a server's directory that holds its port for other agents.
const PORT_FILE: &str = "rpc-port";

/// A server or client of the cluster, running or dead.
pub(super) struct Actor {
    pub(super) name: String,
    pub(super) region: Region,
    pub(super) role: Role,
    pub(super) faults: Faults,
    /// The address at which other agents reach it.
    pub(super) rpc: SocketAddr,
    pub(super) agent: Option<Agent>,
    /// Among all of its role.
    number: usize,
    http: SocketAddr,
    ending: Option<JoinHandle<()>>,
}

impl Actor {
    pub(super) fn new(role: Role, number: usize, region: &Region) -> Self {
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        Self {
            name: format!("{role}-{number}"),
            region: region.clone(),
            role,
            faults: Faults::default(),
            rpc: any,
            agent: None,
            number,
            http: any,
            ending: None,
        }
    }

    /// Returns its server, if it is one and runs.
    pub(super) fn server(&self) -> Option<&Server> {
        self.agent.as_ref()?.server.as_ref()
    }

    /// Takes the port of the last start if it is free. Servers that have moved need seconds to find each other.
    fn reuse_port(&mut self, port_file: &Path) {
        let port = std::fs::read_to_string(port_file).ok().and_then(|text| text.parse::<u16>().ok());
        if let Some(port) = port.filter(|port| UdpSocket::bind((self.rpc.ip(), *port)).is_ok()) {
            self.rpc.set_port(port);
        }
    }

    /// Takes an agent that was started and remembers its ports.
    pub(super) fn take(&mut self, agent: Agent) {
        self.rpc = agent.rpc_address.parse().unwrap_or(self.rpc);
        self.http = agent.http_address.parse().unwrap_or(self.http);
        self.agent = Some(agent);
    }

    /// Kills the agent as if its machine had lost its power. False when it does not run.
    pub(super) fn kill(&mut self) -> bool {
        let Some(agent) = self.agent.take() else { return false };
        self.faults.silence();
        self.ending = Some(tokio::spawn(agent.stop(ShutdownMode::Leave).boxed()));
        true
    }

    /// Waits until nothing is left of an agent that was killed.
    pub(super) async fn ended(&mut self) {
        if let Some(ending) = self.ending.take() {
            // A panic in it is logged by the runtime; there is nothing left to wait for.
            let _ = ending.await;
        }
    }

    /// Waits until an agent can be started on the ports of the one that was killed.
    async fn ports_are_free(&self) {
        // Connections to whom it could not say goodbye keep its port for some seconds.
        let deadline = Instant::now() + PORT_FREE;
        while UdpSocket::bind(self.rpc).is_err() && Instant::now() < deadline {
            tokio::time::sleep(LOOK).await;
        }
    }
}

/// The shared inputs from which all agents are built.
pub(super) struct Stage {
    pub(super) ca: ClusterCa,
    pub(super) config: AgentConfig,
    pub(super) dir: PathBuf,
    pub(super) pid: u32,
    /// The number in the names of its networks.
    pub(super) id: u32,
    pub(super) docker_networks: DevNetworks,
    /// The endpoint of the user's Docker context.
    pub(super) docker_context: Option<String>,
    pub(super) host: SharedHost,
    pub(super) start_gate: StartGate,
    pub(super) persist: bool,
    /// Whether servers start without scheduling. A kept cluster waits for all its clients, or the first one back would get
    /// all the work.
    pub(super) awaits_clients: bool,
    /// Regions, one at least.
    pub(super) regions: usize,
    /// The region that decides about namespaces and node pools.
    pub(super) authority: String,
    /// Servers of each region.
    pub(super) servers: usize,
    /// Clients of all regions.
    pub(super) clients: usize,
}

impl Stage {
    /// Starts the servers of a region one after another, then its clients at the same time.
    pub(super) fn start_region<'a>(
        &'a self,
        region: &'a Region,
        at: usize,
        mut http: Option<TcpListener>,
    ) -> LocalBoxFuture<'a, Result<Vec<Actor>, AgentError>> {
        Box::pin(async move {
            let mut actors: Vec<Actor> = Vec::new();
            for number in 0..self.servers {
                let mut actor = Actor::new(Role::Server, at * self.servers + number, region);
                let port_file = self.dir.join(&actor.name).join(PORT_FILE);
                actor.reuse_port(&port_file);

                let others: Vec<String> = actors.iter().map(|one| one.rpc.to_string()).collect();
                let parts =
                    self.server_parts(&actor, listen(http.take(), &actor).await?, others, number == 0)?;
                actor.take(Agent::start(parts).await?);
                std::fs::write(&port_file, actor.rpc.port().to_string())
                    .map_err(|source| HostError::File { path: port_file, source })?;
                actors.push(actor);
            }
            let servers: Vec<String> = actors.iter().map(|one| one.rpc.to_string()).collect();
            let mut starting = JoinSet::new();
            let of_region = self.clients / self.regions;
            let mut clients: Vec<Actor> = Vec::new();
            for number in 0..of_region {
                let actor = Actor::new(Role::Client, at * of_region + number, region);
                let parts = self.client_parts(&actor, listen(None, &actor).await?, servers.clone())?;
                starting.spawn(Agent::start(parts));
                clients.push(actor);
            }
            while let Some(started) = starting.join_next().await {
                let agent = started.map_err(|error| AgentError::NotReady(0, error.to_string()))??;
                if let Some(actor) = clients.iter_mut().find(|actor| actor.name == agent.name) {
                    actor.take(agent);
                }
            }
            actors.extend(clients);
            Ok(actors)
        })
    }

    /// Starts what was killed and returns the names.
    pub(super) async fn revive(&self, actors: &mut [Actor]) -> Result<Vec<String>, AgentError> {
        let mut started = Vec::new();
        for at in 0..actors.len() {
            if actors[at].agent.is_some() {
                continue;
            }
            actors[at].ended().await;
            actors[at].ports_are_free().await;
            let of_region = |wanted: &Region| {
                let alive = actors.iter().filter(|one| one.role == Role::Server && one.agent.is_some());
                let (near, far): (Vec<&Actor>, Vec<&Actor>) = alive.partition(|one| one.region == *wanted);
                let address = |one: &&Actor| one.rpc.to_string();
                (near.iter().map(address).collect::<Vec<_>>(), far.iter().map(address).collect::<Vec<_>>())
            };
            let (near, far) = of_region(&actors[at].region);
            let actor = &actors[at];
            let http = listen(None, actor).await?;
            let parts = match actor.role {
                Role::Server => self.server_parts(actor, http, [near, far].concat(), false)?,
                Role::Client | Role::Cli => self.client_parts(actor, http, near)?,
            };
            let agent = Agent::start(parts).await?;
            actors[at].take(agent);
            started.push(actors[at].name.clone());
        }
        Ok(started)
    }

    fn server_parts(
        &self,
        actor: &Actor,
        http: TcpListener,
        join: Vec<String>,
        founds: bool,
    ) -> Result<Parts, AgentError> {
        let mut config = self.agent_config(actor);
        config.server.enabled = true;
        config.server.authoritative_region.clone_from(&self.authority);
        config.server.join.retry_join = join;
        config.server.bootstrap_expect = usize::from(founds);
        let dir = self.dir.join(&actor.name);
        make_dir(&dir)?;
        let mut workers = self.workers();
        if self.awaits_clients {
            workers.kinds.clear();
        }
        let server = ServerParts { data_dir: dir.join("raft"), workers };
        Ok(Parts { server: Some(server), ..self.parts(actor, &dir, config, http)? })
    }

    /// Returns the settings of each server's workers.
    pub(super) fn workers(&self) -> WorkerSettings {
        let seats = cores().div_ceil(self.servers * self.regions).max(1);
        WorkerSettings { seats, kinds: JobKind::ALL.to_vec() }
    }

    fn client_parts(
        &self,
        actor: &Actor,
        http: TcpListener,
        servers: Vec<String>,
    ) -> Result<Parts, AgentError> {
        let config = self.agent_config(actor);
        let share = Share::of(actor.number, self.clients, cores(), total_memory_mb());
        let dir = self.dir.join(&actor.name);
        make_passable_dir(&dir)?;
        let mut client = client_config(&config, &dir)?;
        client.resources.cores = Some(share.cores);
        client.resources.memory_total_mb.get_or_insert(share.memory_mb);
        client.resources.dynamic_ports = share.ports;
        client.cgroup_parent = Some(cgroup(self.pid, actor.number));
        client.shared_host = (self.clients > 1).then(|| self.host.clone());
        // The first client has all devices, so that a task can still get several.
        client.devices.withheld = actor.number > 0;
        network::configure(&mut client, self.id, actor.number);
        client.dev_networks = Some(self.docker_networks.clone());
        set_driver_defaults(&mut client.drivers, &config, self.docker_context.clone());
        client.ephemeral = !self.persist;
        client.disks = Some(DiskStore { dir: self.dir.clone(), persists: self.persist });
        client.volumes.follows_dir = true;
        client.start_gate = Some(self.start_gate.clone());
        client.eager_checks = true;
        Ok(Parts { client: Some(client), servers, ..self.parts(actor, &dir, config, http)? })
    }

    fn agent_config(&self, actor: &Actor) -> AgentConfig {
        AgentConfig {
            name: actor.name.clone(),
            region: actor.region.as_str().to_owned(),
            ..self.config.clone()
        }
    }

    fn parts(
        &self,
        actor: &Actor,
        dir: &Path,
        config: AgentConfig,
        http: TcpListener,
    ) -> Result<Parts, AgentError> {
        Ok(Parts {
            config,
            server: None,
            client: None,
            servers: Vec::new(),
            credentials: certificates::issue(&self.ca, actor.role, &actor.region)?,
            trust: None,
            http: vec![http],
            http_tls: None,
            socket: dir.join("http.sock"),
            rpc: actor.rpc,
            serf: None,
            reload: Reload::default(),
            dev: true,
            faults: Some(actor.faults.clone()),
        })
    }
}

/// Name of a client's control group.
pub(super) fn cgroup(pid: u32, number: usize) -> String {
    format!("nomadctl-dev-{pid}-{number}")
}

/// The listener of an agent's API: the given one, or one on the agent's own port.
async fn listen(given: Option<TcpListener>, actor: &Actor) -> Result<TcpListener, AgentError> {
    match given {
        Some(listener) => Ok(listener),
        None => Ok(ports::listen(&actor.http.to_string()).await?),
    }
}

/// A region of a dev cluster by its name.
pub(super) fn region(name: &str) -> Result<Region, ConfigError> {
    Region::new(name).map_err(|error| ConfigError::Invalid(error.to_string()))
}
