//! Starting a server: consensus, the control loop, workers, pings, joining.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use control::autopilot::GroupHealth;
use control::{BrokerOptions, ServerOptions};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use history_store::HistoryStore;
use keyring::Keyring;
use raft::{Config, Consensus, NodeInfo, RealDisk, Timing};
use state::{FEATURE_LEVEL, codec};
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};
use wire::{Endpoint, Region, RegionError};

use crate::address_book::AddressBook;
use crate::authority::AuthorityDesk;
use crate::clients::{ClientContext, Clients, PushWindow};
use crate::config::ServerConfig;
use crate::event_log::EventLog;
use crate::identities::signs_as;
use crate::join::Seeds;
use crate::leader_call::Calls;
use crate::levels::Levels;
use crate::peers::Local;
use crate::protocol::Introduction;
use crate::recovery::{PeersFileError, apply_peers_file};
use crate::seed::now;
use crate::server_handle::{Inner, Server};
use crate::shell::Shell;
use crate::store::Store;
use crate::transport::QuicTransport;
use crate::watchers::Watchers;
use crate::worker::WorkerPool;
use crate::write_batches::WriteBatches;
use crate::{authority, autopilot, history_upkeep, join, keys, levels, pings, quorum, worker};

/// Name of the cluster in data directories. Regions tell clusters apart.
const CLUSTER: &str = "nomad";
/// Evaluations that may be ready before workers of other servers are given some.
const REMOTE_THRESHOLD: usize = 8;

/// An error from starting a server.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The region's name cannot be used.
    #[error(transparent)]
    Region(#[from] RegionError),
    /// The data directory cannot be used.
    #[error(transparent)]
    Disk(#[from] raft::OpenError),
    /// The log or the snapshot is damaged.
    #[error(
        "the data in {} is damaged: {damage}. If the other servers have a leader, move that directory away and start this \
         server again: it joins as a new one. Otherwise see 'nomadctl help troubleshooting'",
        directory.display()
    )]
    Damaged {
        /// The directory of both.
        directory: PathBuf,
        /// The damage that was found.
        damage: Box<raft::OpenError>,
    },
    /// A `peers.json` cannot take effect.
    #[error(transparent)]
    PeersFile(#[from] PeersFileError),
    /// The root keys cannot be used.
    #[error(transparent)]
    Keyring(#[from] keyring::KeyringError),
    /// Consensus could not start.
    #[error(transparent)]
    Raft(raft::StartError),
}

impl StartError {
    fn of_consensus(error: raft::StartError, directory: &Path) -> Self {
        match error {
            raft::StartError::Open(error) if error.is_damage() => {
                Self::Damaged { directory: directory.to_owned(), damage: Box::new(error) }
            }
            raft::StartError::Open(error) => Self::Disk(error),
            other => Self::Raft(other),
        }
    }
}

impl Server {
    /// Starts a server that dials over `endpoint`; connections that others open are handed to
    /// [`Server::accept`].
    ///
    /// # Errors
    /// The data directory is another's, damaged or in use.
    pub fn start(config: ServerConfig, endpoint: Endpoint) -> BoxFuture<'static, Result<Self, StartError>> {
        Box::pin(Self::assemble(config, endpoint))
    }

    async fn assemble(config: ServerConfig, endpoint: Endpoint) -> Result<Self, StartError> {
        let (region, store) = (Region::new(&config.region)?, Arc::new(store(&config)));
        let disk = open(&config.data_dir).await?;
        let (consensus, book) = consensus(&config, &endpoint, &region, &store, Arc::clone(&disk)).await?;
        let (inputs, received) = Shell::queue();
        let (leading, is_leading) = watch::channel(false);
        let (clients, watchers) = (Arc::new(Clients::default()), Arc::new(Watchers::default()));
        let events = Arc::new(EventLog::new(config.event_buffer));
        let (levels, asked) = Levels::new(Arc::clone(&store));
        let local = Local {
            conditions: conditions::Conditions::default(),
            peer_conditions: Arc::default(),
            consensus: consensus.clone(),
            batches: WriteBatches::start(&consensus),
            store: Arc::clone(&store),
            levels: levels.clone(),
            inputs: inputs.clone(),
            clients: Arc::clone(&clients),
            keyring: Arc::new(Keyring::open(&config.data_dir.join("keyring"))?),
            authority: AuthorityDesk::default(),
            signs_as: signs_as(&config),
            introductions: Arc::new(config.introductions),
            this: introduction(&config, &consensus),
            started: std::time::Instant::now(),
            book,
            gossip_keys: config.gossip_keys.clone(),
            refused: Arc::default(),
            leading: is_leading.clone(),
            seed: Arc::new(config.autopilot.clone()),
            first_scheduler: Arc::new(config.scheduler.clone()),
        };
        let calls = Calls::new(consensus.clone(), local.clone(), endpoint, region.clone());
        let shell = Shell {
            consensus: consensus.clone(),
            store: Arc::clone(&store),
            clients: Arc::clone(&clients),
            events: Arc::clone(&events),
            watchers: Arc::clone(&watchers),
            levels,
            leading,
        };
        let mut tasks = JoinSet::new();
        tasks.spawn(shell.run(control::Server::new(options(&config)), received).boxed());
        tasks.spawn(levels::run(calls.clone(), asked).boxed());
        tasks.spawn(pings::run(Arc::clone(&clients), Arc::clone(&store), calls.clone()).boxed());
        tasks.spawn(keys::run(calls.clone(), Arc::clone(&watchers), config.root_keys).boxed());
        tasks.spawn(authority::run(calls.clone()).boxed());
        let inner = Inner {
            joining: start_joining(&mut tasks, &config, &calls),
            pool: start_workers(&mut tasks, &config, &calls),
            context: Arc::new(client_context(&config, &calls, &watchers)),
            consensus,
            store,
            clients,
            calls,
            inputs,
            events,
            watchers,
            started: now(),
            leading: is_leading,
            health: start_autopilot(&mut tasks, local),
            region,
            disk,
            snapshot_key_file: config.snapshot_key_file,
            restoring: tokio::sync::Mutex::default(),
            tasks: tokio::sync::Mutex::new(tasks),
        };
        Ok(Self { inner: Arc::new(inner) })
    }
}

fn start_autopilot(tasks: &mut JoinSet<()>, local: Local) -> watch::Receiver<GroupHealth> {
    let (health, seen) = watch::channel(GroupHealth::default());
    tasks.spawn(autopilot::run(local, health).boxed());
    seen
}

fn store(config: &ServerConfig) -> Store {
    let is_kept = config.history.max_bytes > 0;
    Store::with_history(is_kept.then(|| HistoryStore::new(&config.data_dir.join("history"), config.history)))
}

/// Looks for other servers: to join them, to copy their history, and to say so when no majority answers.
fn start_joining(tasks: &mut JoinSet<()>, config: &ServerConfig, calls: &Calls) -> AbortHandle {
    if let Some(history) = calls.local.store.history() {
        tasks.spawn(history_upkeep::run(calls.clone(), Arc::clone(history)).boxed());
    }
    let consensus = calls.local.consensus.clone();
    tasks.spawn(quorum::run(calls.clone(), Seeds::of(config), config.trusted.clone()).boxed());
    tasks.spawn(join::run(consensus, calls.clone(), Seeds::of(config), config.trusted.clone()).boxed())
}

fn start_workers(tasks: &mut JoinSet<()>, config: &ServerConfig, calls: &Calls) -> Arc<WorkerPool> {
    let pool = Arc::new(WorkerPool::new(config.workers.clone()));
    for _ in 0..WorkerPool::evaluations(config.workers.seats.max(1)) {
        tasks.spawn(worker::run(calls.clone(), Arc::clone(&calls.local.store), Arc::clone(&pool)).boxed());
    }
    pool
}

/// Builds the context for the handlers of client connections.
fn client_context(config: &ServerConfig, calls: &Calls, watchers: &Arc<Watchers>) -> ClientContext {
    ClientContext {
        clients: Arc::clone(&calls.local.clients),
        store: Arc::clone(&calls.local.store),
        acl_enabled: config.acl_enabled,
        calls: calls.clone(),
        grace: config.heartbeat.grace,
        watchers: Arc::clone(watchers),
        pushes: PushWindow::default(),
        catalogs: crate::clients::CatalogStreams::default(),
        no_consul: config.integrations.no_consul,
    }
}

/// Opens the directory of the log, after what an operator may have left there.
async fn open(data_dir: &Path) -> Result<Arc<RealDisk>, StartError> {
    apply_peers_file(data_dir).await?;
    Ok(Arc::new(RealDisk::open(data_dir)?))
}

/// Builds a server's introduction to other servers.
fn introduction(config: &ServerConfig, consensus: &Consensus) -> Introduction {
    let status = consensus.status();
    Introduction {
        id: consensus.id().0,
        name: config.name.clone(),
        gossip_keys: Some(config.gossip_keys.proofs(consensus.id().0)),
        group: Vec::new(),
        address: config.rpc_address.clone(),
        http_address: config.http_address.clone(),
        expect: config.bootstrap_expect,
        founded: false,
        level: FEATURE_LEVEL,
        used: 0,
        knows_recovery: true,
        generation: (!status.members.is_empty()).then_some(status.generation),
        last_log: 0,
        trouble: None,
        now: None,
        conditions: Vec::new(),
    }
}

async fn consensus(
    config: &ServerConfig,
    endpoint: &Endpoint,
    region: &Region,
    store: &Arc<Store>,
    disk: Arc<RealDisk>,
) -> Result<(Consensus, Arc<AddressBook>), StartError> {
    let info = NodeInfo {
        name: config.name.clone(),
        address: config.rpc_address.clone(),
        http_address: config.http_address.clone(),
    };
    let mut raft_config = if config.dev {
        Config::dev(&config.region, CLUSTER, info)
    } else {
        Config::production(&config.region, CLUSTER, info)
    };
    raft_config.timing = raft_config.timing.stretched(config.raft_multiplier);
    raft_config.entry_bytes = codec::WHOLE_BYTES;
    if config.snapshot_entries > 0 {
        raft_config.snapshot_entries = config.snapshot_entries;
    }
    if config.keep_entries > 0 {
        raft_config.keep_entries = config.keep_entries;
    }
    let book = Arc::new(AddressBook::default());
    let transport = Arc::new(QuicTransport::new(endpoint.clone(), region.clone(), Arc::clone(&book)));
    let machine: Arc<Store> = Arc::clone(store);
    let started = Consensus::start(raft_config, disk, machine, transport).await;
    Ok((started.map_err(|error| StartError::of_consensus(error, &config.data_dir))?, book))
}

fn options(config: &ServerConfig) -> ServerOptions {
    let lease = Timing::production().stretched(config.raft_multiplier).election_max;
    ServerOptions {
        broker: BrokerOptions::default(),
        heartbeat: config.heartbeat,
        majority_timeout: ServerOptions::default().majority_timeout.max(lease.into()),
        gc: config.gc,
        tracked_versions: config.tracked_versions,
        remote_threshold: REMOTE_THRESHOLD,
        known: 0,
        local_zone: jiff::tz::TimeZone::system().iana_name().unwrap_or_default().into(),
    }
}
