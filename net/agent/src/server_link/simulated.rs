//! Simulated nodes: the real client and protocol with the mock driver, over a few shared endpoints.
//!
//! Limits: nodes start [`AT_ONCE`] at a time, each on a connection of its own; [`PER_ENDPOINT`] of them share a
//! UDP port, and [`HANDSHAKES`] dial at a time.

use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use client::{
    BoxFuture, Client, Config, LinkError, Registered, Registration, ServerLink, ShutdownMode, SimMachine,
    SimNode, Watched,
};
use futures::FutureExt as _;
use model::lookup::{Findings, LookUp};
use model::{AllocUpdate, Nanos, Node, NodeEvent, NodeId};
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::task::JoinSet;
use wire::{Credentials, Endpoint, EndpointConfig, Region};

use crate::server_link::{Link, QuicLink};

/// Nodes that start at a time.
const AT_ONCE: usize = 64;
/// Nodes that dial at a time: more than a server works on. Real clients have a processor each; with tens of thousands of
/// handshakes in one process, its connections time out whatever the servers do.
const HANDSHAKES: usize = 1_024;
/// Nodes that share an endpoint.
const PER_ENDPOINT: usize = 1_000;

/// A simulated node's answer to requests for logs, files, statistics or a shell.
const NO_FILES: &str = "this is a simulated node: its tasks have no processes, logs or files";

/// The reason that simulated nodes do not start.
#[derive(Debug, thiserror::Error)]
pub enum FleetError {
    /// No endpoint could be opened.
    #[error("cannot open the port for other agents on {address}")]
    Endpoint {
        /// The address.
        address: SocketAddr,
        /// The cause.
        source: Box<wire::endpoint::BindError>,
    },
    /// The system gives no threads.
    #[error("cannot start the threads of the simulated nodes")]
    Threads(#[source] std::io::Error),
    /// A client could not start.
    #[error("cannot start the client")]
    Client(#[source] client::StartError),
    /// Its start has panicked.
    #[error("cannot start the client")]
    Panicked(#[from] tokio::task::JoinError),
}

/// The nodes to simulate and their location.
#[derive(Debug, Clone)]
pub struct FleetOptions {
    /// Number of the first node.
    pub first: u32,
    /// The number of nodes.
    pub count: u32,
    /// The machines of the first nodes, one each. The other nodes are standard ones.
    pub machines: Vec<Arc<SimMachine>>,
    /// Their region.
    pub region: Region,
    /// Addresses of the servers, `host:port`.
    pub servers: Vec<String>,
}

/// Simulated nodes in this process.
pub struct Fleet {
    nodes: Vec<Member>,
    servers: Vec<String>,
}

struct Member {
    name: String,
    is_lost: bool,
    client: Client,
    registration: watch::Receiver<Registration>,
    link: Arc<QuicLink>,
}

/// The counters of a fleet's nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FleetCounts {
    /// Nodes that are registered now.
    pub registered: u64,
    /// Connections that were made.
    pub dialled: u64,
    /// Nodes that were told of an allocation.
    pub assigned: u64,
}

impl Fleet {
    /// Starts the nodes; they register as soon as a server answers.
    ///
    /// # Errors
    /// No UDP port is free, or the certificate cannot be used.
    pub async fn start(options: FleetOptions, credentials: &Credentials) -> Result<Self, FleetError> {
        Self::start_with(options, credentials, |link| Arc::new(Link(link))).await
    }

    /// Starts nodes that are alive and take nothing: they do not ask for their allocations, so nothing runs.
    ///
    /// # Errors
    /// As [`Fleet::start`].
    pub async fn start_idle(options: FleetOptions, credentials: &Credentials) -> Result<Self, FleetError> {
        Self::start_with(options, credentials, |link| Arc::new(Idle { link: Link(link) })).await
    }

    async fn start_with(
        options: FleetOptions,
        credentials: &Credentials,
        held: impl Fn(Arc<QuicLink>) -> Arc<dyn ServerLink>,
    ) -> Result<Self, FleetError> {
        let mut endpoint = dialler(credentials)?;
        let handshakes = Arc::new(Semaphore::new(HANDSHAKES));
        let mut starting = JoinSet::new();
        let mut fleet = Self { nodes: Vec::new(), servers: options.servers.clone() };
        for number in 0..options.count {
            if number > 0 && (number as usize).is_multiple_of(PER_ENDPOINT) {
                endpoint = dialler(credentials)?;
            }
            if starting.len() >= AT_ONCE {
                fleet.take(starting.join_next().await)?;
            }
            // Every server gets its share of them.
            let mut servers = options.servers.clone();
            servers.rotate_left((number as usize).checked_rem(options.servers.len()).unwrap_or(0));
            let link = QuicLink::new(endpoint.clone(), options.region.clone(), servers);
            let link = Arc::new(link.refusing(NO_FILES).taking_turns(Arc::clone(&handshakes)));
            let index = options.first.saturating_add(number);
            let node = match options.machines.get(number as usize) {
                Some(machine) => SimNode { index, machine: Arc::clone(machine) },
                None => SimNode::standard(index),
            };
            let (name, config) = (node.name(), Config::simulated(node));
            let held = held(Arc::clone(&link));
            starting.spawn(async move {
                let client = Client::start(config, held).await?;
                Ok(Member { name, is_lost: false, registration: client.registration(), client, link })
            });
        }
        while !starting.is_empty() {
            fleet.take(starting.join_next().await)?;
        }
        Ok(fleet)
    }

    fn take(&mut self, started: Option<Started>) -> Result<(), FleetError> {
        if let Some(started) = started {
            let member = started?;
            self.nodes.push(member.map_err(FleetError::Client)?);
        }
        Ok(())
    }

    /// The ids of the nodes.
    pub fn ids(&self) -> impl Iterator<Item = NodeId> {
        self.nodes.iter().map(|member| member.client.node_id())
    }

    /// Returns the current counters of the nodes.
    #[must_use]
    pub fn counts(&self) -> FleetCounts {
        let mut counts = FleetCounts::default();
        for member in &self.nodes {
            let registered = matches!(*member.registration.borrow(), Registration::Registered(_));
            let traffic = member.link.traffic();
            counts.registered += u64::from(registered);
            counts.dialled += traffic.dialled;
            counts.assigned += u64::from(traffic.assigned > 0);
        }
        counts
    }

    /// Cuts every connection; the nodes connect again by themselves.
    pub fn cut(&self) {
        self.nodes.iter().for_each(|member| member.link.hang_up("the client stops"));
    }

    /// Cuts the connections of these nodes, and has them look for servers at these addresses: without any they are off the
    /// network until they are told some again.
    pub fn look_at(&self, nodes: Range<usize>, servers: &[String]) {
        self.nodes.get(nodes).into_iter().flatten().for_each(|member| member.link.look_at(servers));
    }

    /// Takes a node off the network until [`Self::heal`]. False if there is none of that name.
    pub fn lose(&mut self, name: &str) -> bool {
        let Some(member) = self.nodes.iter_mut().find(|member| member.name == name) else { return false };
        member.is_lost = true;
        member.link.look_at(&[]);
        true
    }

    /// Brings the lost nodes back.
    pub fn heal(&mut self) {
        for member in self.nodes.iter_mut().filter(|member| member.is_lost) {
            member.is_lost = false;
            member.link.look_at(&self.servers);
        }
    }

    /// Stops every task and node for good.
    pub async fn shutdown(self) {
        let mut stopping = JoinSet::new();
        for member in self.nodes {
            stopping.spawn(async move { member.client.shutdown(ShutdownMode::Leave).await }.boxed());
        }
        stopping.join_all().await;
    }
}

type Started = Result<Result<Member, client::StartError>, tokio::task::JoinError>;

fn dialler(credentials: &Credentials) -> Result<Endpoint, FleetError> {
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    // Thousands of streams would use up the descriptors of this process.
    Endpoint::dial_only(
        EndpointConfig { carrier: Some(wire::Carrier::Udp), ..EndpointConfig::new(any) },
        credentials,
    )
    .map_err(|source| FleetError::Endpoint { address: any, source: Box::new(source) })
}

/// The link of a node that never learns of its allocations.
struct Idle {
    link: Link,
}

impl ServerLink for Idle {
    fn register(&self, node: Node) -> BoxFuture<'_, Result<Registered, LinkError>> {
        self.link.register(node)
    }

    fn ping(&self) -> BoxFuture<'_, Result<Duration, LinkError>> {
        self.link.ping()
    }

    fn update(&self, updates: Vec<AllocUpdate>) -> BoxFuture<'_, Result<(), LinkError>> {
        self.link.update(updates)
    }

    fn events(&self, events: Vec<NodeEvent>) -> BoxFuture<'_, Result<(), LinkError>> {
        self.link.events(events)
    }

    fn leaving(&self, back_in: Nanos) -> BoxFuture<'_, Result<(), LinkError>> {
        self.link.leaving(back_in)
    }

    fn look_up(&self, look_up: LookUp) -> BoxFuture<'_, Result<Findings, LinkError>> {
        self.link.look_up(look_up)
    }

    fn watch(&self) -> mpsc::Receiver<Watched> {
        let (pushes, receiver) = mpsc::channel(1);
        // Open for as long as the client listens, and nothing ever comes.
        tokio::spawn(async move { pushes.closed().await }.boxed());
        receiver
    }
}
