//! Bringing a client up: its directories, its identity, what an earlier agent ran, its loops.

use std::collections::BTreeMap;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use driver::BoxFuture;
use files::{DirLock, LockError};
use futures::FutureExt as _;
use model::{Name, Node, Timestamp};
use sandbox::cgroup::{GroupName, Hierarchies};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use crate::client::{Client, Loops};
use crate::devices::Devices;
use crate::drivers::Drivers;
use crate::engine::{Engine, INBOX, MoveError, recover, recover_checked};
use crate::identity::{Identity, IdentityError};
use crate::message::Message;
use crate::node_record::NodeRecord;
use crate::postponed::remove_postponed;
use crate::services::consul;
use crate::shared::dns::Dns;
use crate::shared::networks::{DevDocker, Networks};
use crate::shared::{Parts, Shared};
use crate::state_db::{Recorded, StateDb, StateError};
use crate::sweep::{Roots, sweep_leftovers};
use crate::{
    Config, ServerLink, ShutdownMode, credentials, csi, dns, epoch, external, gc, host, network, node,
    permissions, plugin_versions, remains, session, usage, volumes,
};

/// The file by which an agent locks its state directory.
const LOCK: &str = "lock";

/// An error from starting a client.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A directory cannot be made.
    #[error("cannot make directory {path}", path = path.display())]
    Directory {
        /// The directory.
        path: PathBuf,
        /// The system's answer.
        source: std::io::Error,
    },
    /// The cgroup of the configuration has a name that is not allowed.
    #[error("bad cgroup_parent")]
    CgroupParent(#[source] sandbox::cgroup::CgroupError),
    /// Another agent uses the state directory.
    #[error(transparent)]
    Lock(#[from] LockError),
    /// The identity of the node cannot be read.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The state of the earlier agent cannot be read.
    #[error(transparent)]
    State(#[from] StateError),
    /// The directories have changed in a way that would lose data.
    #[error(transparent)]
    Moved(#[from] MoveError),
    /// The host cannot be fingerprinted.
    #[error("cannot fingerprint this host")]
    Fingerprint(#[from] fingerprint::FingerprintError),
    /// The runtime is shutting down.
    #[error("the runtime is shutting down")]
    Runtime(#[from] tokio::task::JoinError),
}

/// A client's state on disk, once opened.
struct Opened {
    lock: Option<DirLock>,
    identity: Identity,
    db: StateDb,
    rebooted: bool,
}

impl Client {
    /// Starts a client: takes over what an earlier agent ran, and registers as soon as a server answers.
    ///
    /// # Errors
    /// A directory that cannot be used or is in use, a host that cannot be fingerprinted.
    pub fn start(config: Config, link: Arc<dyn ServerLink>) -> BoxFuture<'static, Result<Self, StartError>> {
        Box::pin(async move {
            let new_alloc_dir = (!config.alloc_dir.exists()).then(|| config.alloc_dir.clone());
            let started = start(config, link, Purpose::Serve).await;
            // If it stayed, a move of the original to that path would end up inside it.
            if let (Err(StartError::Moved(_)), Some(dir)) = (&started, new_alloc_dir) {
                let _ = std::fs::remove_dir(dir);
            }
            started
        })
    }

    /// Does what [`Client::halt`] does, for the tasks of an agent that is not running.
    ///
    /// # Errors
    /// As for [`Client::start`].
    pub async fn halt_detached(config: Config) -> Result<(), StartError> {
        if open(&config)?.db.read().iter().all(|alloc| alloc.handles.is_empty()) {
            return Ok(());
        }

        let client = Box::pin(start(config, Arc::new(host::NoServers), Purpose::Halt)).await?;
        client.halt().await;
        client.shutdown(ShutdownMode::Detach { back_in: std::time::Duration::ZERO }).await;
        Ok(())
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Serve,
    Halt,
}

async fn start(config: Config, link: Arc<dyn ServerLink>, purpose: Purpose) -> Result<Client, StartError> {
    let mut drivers = Drivers::new(&config);
    // Without rules, traffic around a proxy could not be dropped.
    let has_bridge = config.sim.is_none() && network::can_bridge();
    if has_bridge {
        drivers.add_mesh_proxy(&config);
    }
    let (opened, mut node) = match &config.sim {
        Some(sim) => {
            let identity = Identity::simulated(&config.region, sim.index);
            let node = node::sim::node(&config, sim, &identity, drivers.fingerprint().await);
            (Opened { lock: None, identity, db: StateDb::none(), rebooted: false }, node)
        }
        None => open_and_describe(&config, &drivers).await?,
    };
    let recorded = opened.db.read();
    let dynamic = opened.db.metadata();
    let text = |(key, value): (&Name, &Name)| (key.to_string(), value.to_string());
    let fixed = node.meta.iter().map(text).collect::<BTreeMap<_, _>>();
    node.meta = node::host::names(&node::metadata::merged(&fixed, &dynamic));
    let dev = DevDocker::of(&config).filter(|_| !has_bridge);
    let networks = Networks::read(&config.state_dir, &opened.db, dev, opened.rebooted);
    let devices = Devices::new(&config.devices, config.sim.is_some());
    if config.sim.is_none() {
        drivers.add_plugins(external::start(&config, &node).await);
        for handle in recorded.iter().flat_map(|alloc| alloc.handles.values()) {
            drivers.keep_for_tasks(&config, &handle.driver);
        }
        permissions::close_directories(&config, &drivers, &recorded);
        node.drivers.extend(drivers.fingerprint_plugins().await);
        node.attributes.extend(node::host::of_drivers(&node.drivers));
        devices.describe(drivers.plugins(), &mut node).await;
        volumes::describe(&opened.db, &mut node);
        credentials::describe_providers(&config, &mut node);
        plugin_versions::describe(&config, &mut node).await;
        networks.describe(&config.network, &mut node);
        node.attributes.insert(model::USAGE_HISTORY_ATTRIBUTE.into(), "true".into());
        node::fingerprints::remove_denied(&config.fingerprints, &mut node);
    }
    node.announce_features();
    let dns = Dns::new(&config.state_dir, has_bridge && dns::is_enabled(&config, opened.identity.fresh));
    let shared = Arc::new(Shared::new(Parts {
        config,
        drivers,
        devices,
        db: opened.db,
        link,
        node: NodeRecord::new(node, fixed, dynamic),
        networks,
        dns,
        may_remove_leftovers: !opened.identity.fresh,
        rebooted: opened.rebooted,
    }));
    resume(shared, recorded, opened.lock, purpose).await
}

/// Takes over what an earlier agent ran, and starts the loops.
async fn resume(
    shared: Arc<Shared>,
    recorded: Vec<Recorded>,
    lock: Option<DirLock>,
    purpose: Purpose,
) -> Result<Client, StartError> {
    let restored = match purpose {
        Purpose::Serve => recover_checked(&shared, recorded).await?,
        Purpose::Halt => recover(&shared, recorded).await,
    };
    let (inbox, messages) = mpsc::channel(INBOX);
    let mut tasks = JoinSet::new();
    let mut engine = Engine::new(Arc::clone(&shared), inbox.clone());
    tasks.spawn(shared.db.clone().run().boxed());
    if purpose == Purpose::Serve && !shared.is_simulated() {
        epoch::spend_consent(&shared).await;
    }
    engine.restore(restored);
    if purpose == Purpose::Serve {
        engine.resume_absence();
    }
    tasks.spawn(engine.run(messages).boxed());
    if purpose == Purpose::Serve {
        if !shared.is_simulated() {
            node::room::check_at_start(&shared).await;
            host::report_late_addresses(&shared).await;
        }
        spawn_loops(&mut tasks, &shared, &inbox);
    }
    Ok(Client::new(shared, inbox, Loops { tasks, _lock: lock }))
}

/// Spawns the loops beside the engine.
fn spawn_loops(tasks: &mut JoinSet<()>, shared: &Arc<Shared>, inbox: &mpsc::Sender<Message>) {
    tasks.spawn(session::run(Arc::clone(shared), inbox.clone()).boxed());
    if !shared.is_simulated() {
        tasks.spawn(node::refresh::run(Arc::clone(shared)).boxed());
        tasks.spawn(node::room::run(Arc::clone(shared), inbox.clone()).boxed());
        tasks.spawn(csi::run(Arc::clone(shared)).boxed());
        tasks.spawn(remove_postponed(Arc::clone(shared)).boxed());
        tasks.spawn(remains::run(Arc::clone(shared)).boxed());
        tasks.spawn(plugin_versions::add_late(Arc::clone(shared)).boxed());
        tasks.spawn(keep_volumes(Arc::clone(shared)).boxed());
        tasks.spawn(node::devices::run(Arc::clone(shared)).boxed());
        tasks.spawn(external::record_events(Arc::clone(shared), inbox.clone()).boxed());
        tasks.spawn(host::strays::report(Arc::clone(shared)).boxed());
        tasks.spawn(host::run(Arc::clone(shared), inbox.clone()).boxed());
        tasks.spawn(node::refresh::announce_conditions(Arc::clone(shared)).boxed());
        tasks.spawn(network::keep_guards(Arc::clone(shared)).boxed());
        tasks.spawn(network::dev::keep_reachable(Arc::clone(shared)).boxed());
        tasks.spawn(network::dev::watch_holders(Arc::clone(shared), inbox.clone()).boxed());
        tasks.spawn(dns::run(Arc::clone(shared)).boxed());
        tasks.spawn(usage::run(Arc::clone(shared)).boxed());
        tasks.spawn(consul::run(Arc::clone(shared), inbox.clone()).boxed());
        tasks.spawn(node::vault::run(Arc::clone(shared)).boxed());
        tasks.spawn(credentials::follow_vault_outages(Arc::clone(shared)).boxed());
        tasks.spawn(gc::run(inbox.clone(), shared.config.gc.interval.to_duration()).boxed());
    }
}

async fn keep_volumes(shared: Arc<Shared>) {
    let is_in_use = |name: &str| shared.allocs.host_volumes().contains(name);
    volumes::restore(&shared.volumes, &shared.node, &shared.conditions, is_in_use).await;
}

async fn open_and_describe(config: &Config, drivers: &Drivers) -> Result<(Opened, Node), StartError> {
    if let Some(parent) = &config.cgroup_parent {
        let parent = GroupName::new(parent).map_err(StartError::CgroupParent)?;
        if parent.delegating_slice().is_some() {
            Hierarchies::detect().and_then(|host| host.vacate(&parent)).map_err(StartError::CgroupParent)?;
        }
    }
    let owned = config.clone();
    let (opened, mut found) = tokio::task::spawn_blocking(move || {
        let opened = open(&owned)?;
        let found = node::host::collect(&owned, &opened.db)?;
        Ok::<_, StartError>((opened, found))
    })
    .await??;
    let (owned, drivers) = (config.clone(), drivers.fingerprint().await);
    let (opened, node) = tokio::task::spawn_blocking(move || {
        node::host::order_addresses(&mut found.interfaces, &opened.db, &opened.identity);
        let mut node = node::host::node(&owned, &opened.identity, &found, drivers);
        node::host::keep_late_networks(&owned, &mut node, &opened.db, &found.interfaces);
        node::host::record_start(&owned, &node, &opened.db, &opened.identity);
        (opened, node)
    })
    .await?;
    for warning in node::host::excess_reservations(&node) {
        tracing::warn!("{warning}");
    }
    Ok((opened, node))
}

fn open(config: &Config) -> Result<Opened, StartError> {
    make_private_dir(&config.state_dir)?;
    os::fs::create_passable_dir(&config.alloc_dir)
        .map_err(|source| StartError::Directory { path: config.alloc_dir.clone(), source })?;
    let last_start = DirLock::last_taken(&config.state_dir, LOCK).map_or(Timestamp::NEVER, Timestamp::from);
    let lock = DirLock::acquire(&config.state_dir, LOCK)?;
    if config.sweep_on_start {
        for left in sweep_leftovers(&Roots::of(config)) {
            tracing::warn!(left, "cannot remove what an earlier agent left");
        }
    }
    let identity = Identity::load(&config.state_dir)?;
    let db = StateDb::open(&config.state_dir, last_start)?;
    let rebooted = db.has_earlier_boot();
    // After a reboot the engine records it, so that a restart of the agent before any start forgets nothing.
    if !rebooted {
        db.put_boot();
    }
    Ok(Opened { lock: Some(lock), identity, db, rebooted })
}

fn make_private_dir(path: &Path) -> Result<(), StartError> {
    let made = std::fs::DirBuilder::new().recursive(true).mode(0o700).create(path);
    made.map_err(|source| StartError::Directory { path: path.to_path_buf(), source })
}
