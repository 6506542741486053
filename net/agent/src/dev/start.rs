//! Starting, watching and ending a dev cluster.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use client::{DevNetworks, ShutdownMode};
use futures::FutureExt as _;
use futures::future::LocalBoxFuture;
use gossip::Gossip;
use model::{JobKey, NodeStatus};
use server::{Server, WorkerSettings};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::Instant;
use trust::certificates;
use wire::{Region, Role};

use super::actor::{self, Actor, Stage, cgroup};
use super::config::docker_context;
use super::folder;
use super::leftovers::{clean, sweep};
use super::network::DOCKER_NETWORKS;
use super::redeploy::{Redeployer, Redeployment};
use super::shape::{LastRun, Origin, Shape};
use super::sim_runtime::SimRuntime;
use super::suspend::suspend;
use super::tasks::Tasks;
use crate::dev::owner::{self, Record};
use crate::dev::socket::PendingOrder;
use crate::dev::{DevOptions, MAX_REGIONS};
use crate::error::AgentError;
use crate::host::directories::{make_passable_dir, make_temporary_dir};
use crate::host::signals::{StopSignal, stop_requested, terminal_closed};
use crate::host::{HostError, ports};
use crate::server_link::simulated::{Fleet, FleetOptions};

/// The time limit for a cluster to become ready.
const READY: Duration = Duration::from_secs(30);
/// Time between two looks whether it is.
const LOOK: Duration = Duration::from_millis(2);
/// Orders that may wait.
const ORDERS: usize = 16;

/// The report of a dev cluster that is ready.
#[derive(Debug, Clone)]
pub struct DevReport {
    /// Address of the first server's HTTP API, with its scheme.
    pub http_address: String,
    /// The regions.
    pub regions: Vec<DevRegion>,
    /// Simulated nodes.
    pub sim_nodes: usize,
    /// The directory for all its data.
    pub data_dir: PathBuf,
    /// Whether that directory stays.
    pub persists: bool,
    /// Time that it took to be ready.
    pub ready_after: Duration,
    /// The number of killed predecessors whose leftovers were removed.
    pub swept: usize,
}

/// A region of a dev cluster.
#[derive(Debug, Clone)]
pub struct DevRegion {
    /// Its name.
    pub name: String,
    /// Names and HTTP addresses of its servers.
    pub servers: Vec<(String, String)>,
    /// Names of its clients.
    pub clients: Vec<String>,
}

/// A running dev cluster.
pub struct DevCluster {
    stage: Option<Stage>,
    actors: Vec<Actor>,
    simulated: Option<Fleet>,
    sim_runtime: SimRuntime,
    record: Record,
    /// Locks that keep the system from deleting its old files, where the file system has locks.
    _protections: [Option<std::fs::File>; 2],
    /// Set once a persistent cluster has been ready.
    kept_shape: Option<Shape>,
    report: DevReport,
    orders: mpsc::Receiver<PendingOrder>,
    redeployer: Redeployer,
    redeployments: mpsc::Receiver<Redeployment>,
    tasks: JoinSet<()>,
}

impl DevCluster {
    /// Starts a cluster and returns when it is ready: a leader leads, every client is registered and ready, and
    /// the HTTP API answers. One that resumes places nothing until [`DevCluster::resume_scheduling`].
    ///
    /// # Errors
    /// A port is taken, a directory cannot be used, or the cluster is not ready in time.
    pub fn start(options: DevOptions) -> LocalBoxFuture<'static, Result<Self, AgentError>> {
        Box::pin(Self::launch(options))
    }

    async fn launch(options: DevOptions) -> Result<Self, AgentError> {
        options.check()?;
        let started = Instant::now();
        // First of all, so that nothing was touched when the port is taken.
        let http = ports::listen(&format!("127.0.0.1:{}", options.http_port)).await?;
        let swept = sweep(options.persist.as_deref()).await;
        let mut cluster = Self::prepare(&options, swept)?;
        let result = cluster.assemble(&options, http).await;
        if let Err(error) = result {
            cluster.shutdown(Vec::new()).await;
            return Err(error);
        }
        cluster.report.ready_after = started.elapsed();
        Ok(cluster)
    }

    fn prepare(options: &DevOptions, swept: usize) -> Result<Self, AgentError> {
        let pid = std::process::id();
        let temp_dir = os::fs::lasting_temp_dir();
        let folder = folder::ensure(rustix::process::geteuid().as_raw(), &temp_dir)
            .map_err(|source| HostError::File { path: temp_dir.clone(), source })?;

        let name = format!("nomadctl-dev-{pid}");
        let dir = match &options.persist {
            Some(dir) => make_kept_dir(dir)?,
            None if temp_dir.join(&name).symlink_metadata().is_ok() => {
                temp_dir.join(folder::with_random_suffix(&name))
            }
            None => temp_dir.join(name),
        };
        if options.persist.is_none() {
            make_temporary_dir(&dir)?;
        }
        let clients = options.clients * options.regions;
        let client_dir = |number: usize| dir.join(format!("client-{number}"));
        let record = Record {
            pid,
            start_time: owner::start_time(pid).unwrap_or(0),
            dir: dir.clone(),
            persist: options.persist.is_some(),
            http_port: options.http_port,
            cgroups: (0..clients).map(|number| cgroup(pid, number)).collect(),
            clients: (0..clients)
                .map(|number| (client_dir(number).join("client"), client_dir(number).join("alloc")))
                .collect(),
            folder,
        };
        record.save().map_err(|source| HostError::File { path: record.path(), source })?;
        let report = DevReport {
            http_address: record.http_address(),
            regions: Vec::new(),
            sim_nodes: options.simulated(),
            data_dir: dir,
            persists: options.persist.is_some(),
            ready_after: Duration::ZERO,
            swept,
        };
        let (given, orders) = mpsc::channel(ORDERS);
        let (redeployer, redeployments) = mpsc::channel(1);
        let mut tasks = JoinSet::new();
        let socket = record.socket();
        let opened = crate::dev::socket::open(&socket);
        let listener = opened.map_err(|source| HostError::File { path: socket, source })?;
        tasks.spawn(crate::dev::socket::listen(listener, given).boxed());
        Ok(Self {
            stage: None,
            actors: Vec::new(),
            simulated: None,
            sim_runtime: SimRuntime::default(),
            _protections: [&record.dir, &record.folder].map(|dir| os::fs::protect_from_cleanup(dir).ok()),
            record,
            kept_shape: None,
            report,
            orders,
            redeployer: Redeployer(redeployer),
            redeployments,
            tasks,
        })
    }

    async fn assemble(&mut self, options: &DevOptions, http: TcpListener) -> Result<(), AgentError> {
        let id = if self.record.persist { LastRun::next_id(&self.record.dir)? } else { self.record.pid };
        let stage = self.stage.insert(Stage {
            id,
            docker_networks: DevNetworks::new(id, self.record.dir.join(DOCKER_NETWORKS)),
            docker_context: docker_context(&options.config),
            ca: certificates::new_ca()?,
            dir: self.record.dir.clone(),
            host: client::SharedHost::default(),
            start_gate: client::StartGate::default(),
            pid: self.record.pid,
            persist: self.record.persist,
            awaits_clients: self.record.clients.iter().any(|(state_dir, _)| state_dir.exists()),
            config: options.config.clone(),
            regions: options.regions,
            authority: options.region_names().first().copied().unwrap_or_default().to_owned(),
            servers: options.servers,
            clients: options.clients * options.regions,
        });
        let mut names: Vec<Region> = Vec::with_capacity(MAX_REGIONS);
        for name in options.region_names() {
            names.push(actor::region(name)?);
        }
        let mut first = Some(http);
        let starting = (0..).zip(&names).map(|(at, name)| stage.start_region(name, at, first.take()));
        for region in futures::future::join_all(starting).await {
            self.actors.extend(region?);
        }
        federate(&self.actors).await?;
        if let (Some(region), Some(stage), true) = (names.first(), &self.stage, options.simulated() > 0) {
            let servers = self.servers(region).map(|one| one.rpc.to_string()).collect();
            let fleet = start_simulated(&mut self.sim_runtime, options, stage, region.clone(), servers);
            self.simulated = Some(fleet.await?);
        }
        for (at, region) in names.iter().enumerate() {
            let simulated = if at == 0 { options.simulated() } else { 0 };
            self.await_ready(region, options.clients + simulated).await?;
            self.report.regions.push(self.describe(region));
        }
        self.await_federation(names.len()).await?;
        if let Some((_, address)) = self.report.regions.first().and_then(|region| region.servers.first()) {
            self.report.http_address = format!("http://{address}");
            // Port 0 has become a real one.
            self.record.http_port =
                address.rsplit_once(':').and_then(|(_, port)| port.parse().ok()).unwrap_or(0);
            self.record.save().map_err(|source| HostError::File { path: self.record.path(), source })?;
        }
        if self.record.persist {
            let shape =
                Shape { regions: options.regions, servers: options.servers, clients: options.clients };
            let origin = Some(Origin { dir: self.record.dir.clone(), id });
            LastRun { shape, stopped: false, origin }.save(&self.record.dir)?;
            self.kept_shape = Some(shape);
        }
        Ok(())
    }

    fn servers(&self, region: &Region) -> impl Iterator<Item = &Actor> {
        let of_region = self.actors.iter().filter(move |actor| actor.region == *region);
        of_region.filter(|actor| actor.role == Role::Server)
    }

    fn describe(&self, region: &Region) -> DevRegion {
        let address =
            |one: &Actor| one.agent.as_ref().map(|agent| agent.http_address.clone()).unwrap_or_default();
        let of_region = self.actors.iter().filter(|actor| actor.region == *region);
        DevRegion {
            name: region.as_str().to_owned(),
            servers: self.servers(region).map(|one| (one.name.clone(), address(one))).collect(),
            clients: of_region.filter(|one| one.role == Role::Client).map(|one| one.name.clone()).collect(),
        }
    }

    /// Waits until a region has a leader and so many nodes that are ready.
    async fn await_ready(&self, region: &Region, nodes: usize) -> Result<(), AgentError> {
        let deadline = Instant::now() + READY + Duration::from_millis(20) * u32::try_from(nodes).unwrap_or(0);
        let servers: Vec<_> =
            self.servers(region).filter_map(|one| one.agent.as_ref()?.server.as_ref()).collect();
        loop {
            // Servers that resume all stand for election, and one that still does may depose the first winner.
            let is_contested =
                servers.iter().any(|server| server.view().status.role == raft::Role::Candidate);
            let leader = servers.iter().find(|server| server.is_leader() && !is_contested);
            let ready = leader.map_or(0, |leader| {
                leader.snapshot().nodes().filter(|node| node.status == NodeStatus::Ready).count()
            });
            if leader.is_some() && ready >= nodes {
                return Ok(());
            }
            if Instant::now() >= deadline {
                let problem = match leader {
                    None => "no leader was elected".to_owned(),
                    Some(_) => format!("{ready} of {nodes} clients are ready"),
                };
                return Err(AgentError::NotReady(READY.as_secs(), problem));
            }
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Waits until every server knows a server of every region.
    async fn await_federation(&self, regions: usize) -> Result<(), AgentError> {
        let deadline = Instant::now() + READY;
        let knows_all = |gossip: &Gossip| {
            let members = gossip.members();
            let known: std::collections::BTreeSet<&str> =
                members.iter().map(|one| &*one.profile.region).collect();
            known.len() >= regions
        };
        while !gossips(&self.actors).all(|(_, gossip)| knows_all(gossip)) {
            if Instant::now() >= deadline {
                return Err(AgentError::NotReady(
                    READY.as_secs(),
                    "the regions do not know each other".to_owned(),
                ));
            }
            tokio::time::sleep(LOOK).await;
        }
        Ok(())
    }

    /// Returns the cluster's startup report.
    #[must_use]
    pub fn report(&self) -> &DevReport {
        &self.report
    }

    /// Returns the record by which other terminals find the cluster.
    #[must_use]
    pub fn record(&self) -> &Record {
        &self.record
    }

    /// Returns a function that lets a resumed cluster place its work. Jobs that are updated before it is called do not
    /// start in their old version first.
    pub fn resume_scheduling(&mut self) -> impl FnOnce() + use<> {
        let held = self
            .stage
            .as_mut()
            .and_then(|stage| std::mem::take(&mut stage.awaits_clients).then(|| stage.workers()));
        let servers: Vec<Server> = self.actors.iter().filter_map(Actor::server).cloned().collect();
        move || {
            if let Some(workers) = held {
                servers.iter().for_each(|server| server.set_workers(workers.clone()));
            }
        }
    }

    /// Returns the gate at which its clients hold back jobs.
    #[must_use]
    pub fn start_gate(&self) -> client::StartGate {
        self.stage.as_ref().map(|stage| stage.start_gate.clone()).unwrap_or_default()
    }

    /// Returns a handle that repeats failed deployments.
    #[must_use]
    pub fn redeployer(&self) -> Redeployer {
        self.redeployer.clone()
    }

    /// Carries out orders from other terminals until the user ends it.
    pub fn stop_requested(&mut self) -> LocalBoxFuture<'_, StopSignal> {
        Box::pin(self.obey_until_stopped())
    }

    async fn obey_until_stopped(&mut self) -> StopSignal {
        let mut stop = std::pin::pin!(async {
            tokio::select! {
                signal = stop_requested() => signal,
                () = terminal_closed() => StopSignal::Terminate,
            }
        });
        loop {
            let given = tokio::select! {
                signal = &mut stop => return signal,
                given = self.orders.recv() => given,
                Some(redeployment) = self.redeployments.recv() => {
                    redeployment.carry_out(&self.actors).await;
                    continue;
                }
            };
            let (Some((order, answer)), Some(stage)) = (given, &self.stage) else { return stop.await };
            // Whoever asked may have gone.
            let _ = answer.send(stage.obey(&mut self.actors, self.simulated.as_mut(), &order).await);
        }
    }

    /// Returns a handle of its tasks, which lasts through the shutdown.
    #[must_use]
    pub fn tasks(&self) -> Tasks {
        Tasks(self.actors.iter().filter_map(|actor| actor.agent.as_ref()?.client.clone()).collect())
    }

    /// Stops every task and agent, and removes everything unless it is to persist. The jobs of `start_order` stop in reverse.
    pub fn shutdown(mut self, start_order: Vec<JobKey>) -> LocalBoxFuture<'static, ()> {
        Box::pin(async move {
            // Tasks are stopped by way of the servers, which a bad network would keep from hearing of it.
            self.actors.iter().filter(|one| one.agent.is_some()).for_each(|one| one.faults.heal());
            // The work of the first client that leaves must not move to the others.
            for server in self.actors.iter().filter_map(Actor::server) {
                server.set_workers(WorkerSettings { seats: 0, kinds: Vec::new() });
            }
            for region in self.report.regions.iter().filter(|_| self.record.persist) {
                let actors = self.actors.iter().filter(|actor| actor.region.as_str() == region.name);
                suspend(&actors.filter_map(Actor::server).collect::<Vec<_>>()).await;
            }
            self.tasks().stop_dependents(&start_order).await;

            let (servers, clients): (Vec<Actor>, Vec<Actor>) =
                std::mem::take(&mut self.actors).into_iter().partition(|actor| actor.role == Role::Server);
            let mut simulated = self.simulated.take();
            for group in [clients, servers] {
                let mut stopping = JoinSet::new();
                for mut actor in group {
                    let stop = async move {
                        actor.ended().await;
                        if let Some(agent) = actor.agent.take() {
                            agent.stop(ShutdownMode::Leave).await;
                        }
                    };
                    stopping.spawn(stop.boxed());
                }
                if let Some(fleet) = simulated.take() {
                    stopping.spawn(fleet.shutdown());
                }
                stopping.join_all().await;
            }
            // The fleet needs its threads until here.
            drop(self.sim_runtime);
            self.tasks.shutdown().await;
            if let Some(Err(error)) = self
                .kept_shape
                .map(|shape| LastRun { shape, stopped: true, origin: None }.save(&self.record.dir))
            {
                tracing::warn!(%error, "the next start cannot have fewer clients");
            }
            clean(&self.record).await;
        })
    }
}

/// Makes the directory of a persistent cluster. It holds keys, so git is told to ignore it, unless the user has files there too.
///
/// Returns its canonical path, by which its networks and containers are known.
fn make_kept_dir(dir: &Path) -> Result<PathBuf, HostError> {
    let failed = |source| HostError::File { path: dir.to_owned(), source };
    let dir = &std::path::absolute(dir).map_err(failed)?;
    make_passable_dir(dir)?;
    if fs::read_dir(dir).is_ok_and(|mut entries| entries.next().is_none()) {
        let path = dir.join(".gitignore");
        fs::write(&path, "*\n").map_err(|source| HostError::File { path, source })?;
    }
    dir.canonicalize().map_err(failed)
}

fn gossips(actors: &[Actor]) -> impl Iterator<Item = (&Actor, &Gossip)> {
    actors.iter().filter_map(|actor| Some((actor, actor.agent.as_ref()?.gossip.as_ref()?)))
}

/// Has a server of every other region join the first one; the rest hears of it.
async fn federate(actors: &[Actor]) -> Result<(), AgentError> {
    let Some((first, _)) = gossips(actors).next() else { return Ok(()) };
    let mut joined = vec![first.region.clone()];
    for (actor, gossip) in gossips(actors) {
        if !joined.contains(&actor.region) {
            let done = gossip.join(&first.rpc.to_string()).await;
            done.map_err(|error| AgentError::NotReady(0, format!("{} cannot join: {error}", actor.region)))?;
            joined.push(actor.region.clone());
        }
    }
    Ok(())
}

async fn start_simulated(
    runtime: &mut SimRuntime,
    options: &DevOptions,
    stage: &Stage,
    region: Region,
    servers: Vec<String>,
) -> Result<Fleet, AgentError> {
    let credentials = certificates::issue(&stage.ca, Role::Client, &region)?;
    let count = u32::try_from(options.simulated()).unwrap_or(u32::MAX);
    let machines = options.sim_fleet.clone();
    Ok(runtime.start(FleetOptions { first: 0, count, machines, region, servers }, credentials).await?)
}

/// Memory of the host in MB.
pub(super) fn total_memory_mb() -> u64 {
    fingerprint::total_memory(&fingerprint::Sources::default()) >> 20
}
