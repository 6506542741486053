//! Shared state of a client's loops.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use driver::DriverNetwork;
use model::{AllocId, Name, RunState, TaskStates};
use tokio::sync::{Semaphore, watch};

use crate::alloc_dir::AllocPaths;
use crate::credentials::TaskCredentials;
use crate::csi;
use crate::devices::Devices;
use crate::drivers::Drivers;
use crate::network::Networks;
use crate::node_record::NodeRecord;
use crate::remote::{Pacer, VaultServer};
use crate::reports::Reports;
use crate::services::Results;
use crate::services::consul::Consul;
use crate::state_db::StateDb;
use crate::task::AllocContext;
use crate::{AllocWait, Config, Registration, ServerLink, TaskCounts};

/// Directories and lookups that block a thread at the same time.
const BLOCKING: usize = 8;

/// Allocations whose data is packed for other nodes at the same time.
const PACKING: usize = 4;

/// Secrets that are read from Vault at the same time.
const VAULT_READS: usize = 16;

/// What the loops of a client share.
pub(crate) struct Shared {
    pub(crate) config: Config,
    pub(crate) node: NodeRecord,
    pub(crate) drivers: Drivers,
    pub(crate) devices: Devices,
    pub(crate) db: StateDb,
    pub(crate) reports: Reports,
    pub(crate) link: Arc<dyn ServerLink>,
    pub(crate) registration: watch::Sender<Registration>,
    /// When a server heard last of this client.
    heard: Mutex<Option<Instant>>,
    pub(crate) checks: Results,
    pub(crate) consul: Consul,
    pub(crate) consul_logins: Pacer,
    /// Vault, with settings that may be newer than those in `config`.
    pub(crate) vault: Option<VaultServer>,
    pub(crate) vault_logins: Pacer,
    pub(crate) vault_reads: Semaphore,
    pub(crate) csi_plugins: csi::Plugins,
    pub(crate) csi_mounts: csi::Mounts,
    /// Allocations whose directories are to be removed once nothing is mounted in them.
    pub(crate) postponed: watch::Sender<Vec<AllocPaths>>,
    pub(crate) networks: Networks,
    /// Whether executors of tasks that the servers have forgotten are ours to end: not after the identity was lost.
    pub(crate) may_sweep: bool,
    /// Whether the host was started anew since the last agent.
    pub(crate) rebooted: bool,
    seen: Mutex<BTreeMap<AllocId, Seen>>,
    blocking: Semaphore,
    /// Allocations whose data is being packed.
    pub(crate) packing: Arc<Semaphore>,
}

/// What others may see of an allocation, while the engine owns it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Seen {
    /// States of its tasks.
    pub(crate) tasks: Vec<(Name, RunState)>,
    /// What has happened to its tasks.
    pub(crate) counts: BTreeMap<Name, TaskCounts>,
    /// What it waits for.
    pub(crate) wait: Option<AllocWait>,
    /// Whether its directory is there.
    pub(crate) has_dir: bool,
    /// What it runs.
    pub(crate) context: Option<Arc<AllocContext>>,
    /// Addresses that drivers have given to its tasks.
    pub(crate) addresses: BTreeMap<Name, DriverNetwork>,
    /// Identities and secrets of its tasks.
    given: TaskCredentials,
}

/// What a client is made of.
pub(crate) struct Parts {
    pub(crate) config: Config,
    pub(crate) drivers: Drivers,
    pub(crate) devices: Devices,
    pub(crate) db: StateDb,
    pub(crate) link: Arc<dyn ServerLink>,
    pub(crate) node: NodeRecord,
    pub(crate) networks: Networks,
    pub(crate) may_sweep: bool,
    pub(crate) rebooted: bool,
}

impl Shared {
    /// Puts a client's parts together.
    pub(crate) fn new(parts: Parts) -> Self {
        let consul = Consul::new(&parts.db);
        Self {
            vault: parts.config.vault.clone().map(VaultServer::new),
            config: parts.config,
            node: parts.node,
            drivers: parts.drivers,
            devices: parts.devices,
            csi_plugins: csi::Plugins::default(),
            csi_mounts: csi::Mounts::read(&parts.db),
            postponed: watch::Sender::default(),
            db: parts.db,
            reports: Reports::default(),
            link: parts.link,
            registration: watch::Sender::new(Registration::Pending),
            heard: Mutex::new(None),
            checks: Results::default(),
            consul,
            consul_logins: Pacer::default(),
            vault_logins: Pacer::default(),
            vault_reads: Semaphore::new(VAULT_READS),
            networks: parts.networks,
            may_sweep: parts.may_sweep,
            rebooted: parts.rebooted,
            seen: Mutex::default(),
            blocking: Semaphore::new(BLOCKING),
            packing: Arc::new(Semaphore::new(PACKING)),
        }
    }

    /// A server has answered a registration or a ping.
    pub(crate) fn was_heard(&self) {
        *self.heard.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
    }

    /// How long ago one did.
    pub(crate) fn last_heard(&self) -> Option<Duration> {
        self.heard.lock().unwrap_or_else(PoisonError::into_inner).map(|heard| heard.elapsed())
    }

    /// Whether this node is simulated.
    pub(crate) fn is_simulated(&self) -> bool {
        self.config.sim.is_some()
    }

    /// Where the files of an allocation are; nowhere on a simulated node.
    pub(crate) fn paths(&self, alloc: AllocId) -> Option<AllocPaths> {
        (!self.is_simulated()).then(|| AllocPaths::new(&self.config.alloc_dir, alloc))
    }

    /// Returns what may be seen of an allocation.
    pub(crate) fn seen(&self, alloc: AllocId) -> Option<Seen> {
        self.lock().get(&alloc).cloned()
    }

    /// Shows the states of an allocation's tasks.
    pub(crate) fn show_tasks(&self, alloc: AllocId, tasks: &TaskStates) {
        let mut all = self.lock();
        let seen = all.entry(alloc).or_default();
        seen.tasks = tasks.iter().map(|(name, state)| (Name::clone(name), state.state)).collect();
        for (name, state) in tasks.iter() {
            let counts = seen.counts.entry(Name::clone(name)).or_default();
            (counts.restarts, counts.failed) = (state.restarts, state.failed);
        }
    }

    /// Shows what an allocation waits for.
    pub(crate) fn show_wait(&self, alloc: AllocId, wait: Option<AllocWait>) {
        if let Some(seen) = self.lock().get_mut(&alloc) {
            seen.wait = wait;
        }
    }

    /// Counts that a task was killed for lack of memory.
    pub(crate) fn count_oom_kill(&self, alloc: AllocId, task: &Name) {
        if let Some(seen) = self.lock().get_mut(&alloc) {
            seen.counts.entry(Name::clone(task)).or_default().oom_kills += 1;
        }
    }

    /// Returns the place of what the tasks of an allocation are given: always the same one.
    pub(crate) fn given(&self, alloc: AllocId) -> TaskCredentials {
        self.lock().entry(alloc).or_default().given.clone()
    }

    /// Ends what serves the API to tasks, and what renews their tokens and secrets.
    pub(crate) fn close_sockets(&self) {
        self.lock().values().for_each(|seen| seen.given.close_all());
    }

    /// Shows what an allocation runs.
    pub(crate) fn show_context(&self, context: &Arc<AllocContext>) {
        self.lock().entry(context.id).or_default().context = Some(Arc::clone(context));
    }

    /// Returns everything that may be seen.
    pub(crate) fn all_seen(&self) -> Vec<Seen> {
        self.lock().values().cloned().collect()
    }

    /// Shows the address that a driver has given to a task.
    pub(crate) fn show_address(&self, alloc: AllocId, task: &Name, network: DriverNetwork) {
        self.lock().entry(alloc).or_default().addresses.insert(Name::clone(task), network);
    }

    /// Shows whether an allocation's directory is there.
    pub(crate) fn show_dir(&self, alloc: AllocId, has_dir: bool) {
        self.lock().entry(alloc).or_default().has_dir = has_dir;
    }

    /// Shows nothing of an allocation any more.
    pub(crate) fn hide(&self, alloc: AllocId) {
        self.lock().remove(&alloc);
    }

    /// Runs something that blocks on a thread for such; at once where there is nothing to block on.
    pub(crate) async fn block<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        if self.is_simulated() {
            return Some(work());
        }
        let _permit = self.blocking.acquire().await.ok()?;
        tokio::task::spawn_blocking(work).await.ok()
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, BTreeMap<AllocId, Seen>> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
