//! Shared state of a client's loops, a file for each table. The modules above it do the work and keep their results here.

pub(crate) mod access;
mod allocs;
pub(crate) mod catalog;
pub(crate) mod checks;
mod chores;
pub(crate) mod consul;
pub(crate) mod consul_queries;
pub(crate) mod consul_tokens;
mod contact;
pub(crate) mod context;
pub(crate) mod credentials;
pub(crate) mod csi_mounts;
pub(crate) mod csi_plugins;
pub(crate) mod dns;
pub(crate) mod networks;
pub(crate) mod render_budget;
mod server_date;
mod throttles;
mod vault_revocations;
pub(crate) mod watchers;

use std::collections::BTreeMap;
use std::sync::Arc;

pub(crate) use allocs::SharedAlloc;
use conditions::Conditions;
pub(crate) use contact::ShutdownDrain;
use integrations::VaultServer;
use model::AllocId;
use tokio::sync::{Notify, watch};

use self::allocs::AllocViews;
use self::catalog::CatalogCache;
use self::checks::Results;
use self::consul::Consul;
use self::contact::Contact;
use self::csi_mounts::Mounts;
use self::csi_plugins::Plugins;
use self::dns::Dns;
use self::networks::Networks;
use self::server_date::ServerDate;
use self::throttles::Throttles;
use self::vault_revocations::VaultRevocations;
use crate::alloc_dir::AllocPaths;
use crate::devices::Devices;
use crate::drivers::Drivers;
use crate::node_record::NodeRecord;
use crate::reports::Reports;
use crate::state_db::StateDb;
use crate::volumes::Volumes;
use crate::{Config, ServerLink};

/// The state that the loops of a client share.
pub(crate) struct Shared {
    pub(crate) config: Config,
    pub(crate) node: NodeRecord,
    pub(crate) drivers: Drivers,
    pub(crate) devices: Devices,
    pub(crate) db: StateDb,
    pub(crate) reports: Reports,
    pub(crate) link: Arc<dyn ServerLink>,
    pub(crate) contact: Contact,
    pub(crate) server_date: ServerDate,
    pub(crate) conditions: Conditions,
    /// Notified when a task has started or ended.
    pub(crate) tasks_changed: Notify,
    pub(crate) allocs: AllocViews,
    pub(crate) throttles: Throttles,
    pub(crate) checks: Results,
    pub(crate) catalog: CatalogCache,
    pub(crate) consul: Consul,
    /// Vault, with settings that may be newer than those in `config`.
    pub(crate) vault: Option<VaultServer>,
    pub(crate) vault_revocations: VaultRevocations,
    pub(crate) csi_plugins: Plugins,
    pub(crate) csi_mounts: Mounts,
    /// Allocations whose directories are to be removed once nothing is mounted in them.
    pub(crate) postponed: watch::Sender<Vec<AllocPaths>>,
    /// Ended allocations of which a driver still holds something.
    pub(crate) remains: watch::Sender<BTreeMap<AllocId, Arc<context::AllocContext>>>,
    pub(crate) volumes: Volumes,
    pub(crate) networks: Networks,
    pub(crate) dns: Dns,
    /// Whether executors of tasks that the servers have forgotten are ours to end: not after the identity was lost.
    pub(crate) may_remove_leftovers: bool,
    /// Whether the host has rebooted, and no earlier agent has begun to start a task since.
    pub(crate) rebooted: bool,
}

/// The components that a client is built from.
pub(crate) struct Parts {
    pub(crate) config: Config,
    pub(crate) drivers: Drivers,
    pub(crate) devices: Devices,
    pub(crate) db: StateDb,
    pub(crate) link: Arc<dyn ServerLink>,
    pub(crate) node: NodeRecord,
    pub(crate) networks: Networks,
    pub(crate) dns: Dns,
    pub(crate) may_remove_leftovers: bool,
    pub(crate) rebooted: bool,
}

impl Shared {
    /// Puts a client's parts together.
    pub(crate) fn new(parts: Parts) -> Self {
        let consul = Consul::new(&parts.db);
        Self {
            vault: parts.config.vault.clone().map(VaultServer::new),
            vault_revocations: VaultRevocations::load(&parts.db),
            volumes: Volumes::read(&parts.config.volumes, &parts.db),
            config: parts.config,
            node: parts.node,
            drivers: parts.drivers,
            devices: parts.devices,
            csi_plugins: Plugins::default(),
            csi_mounts: Mounts::read(&parts.db),
            postponed: watch::Sender::default(),
            remains: watch::Sender::default(),
            db: parts.db,
            reports: Reports::default(),
            link: parts.link,
            contact: Contact::default(),
            server_date: ServerDate::default(),
            conditions: Conditions::default(),
            tasks_changed: Notify::new(),
            allocs: AllocViews::default(),
            throttles: Throttles::default(),
            checks: Results::default(),
            consul,
            networks: parts.networks,
            dns: parts.dns,
            catalog: CatalogCache::default(),
            may_remove_leftovers: parts.may_remove_leftovers,
            rebooted: parts.rebooted,
        }
    }

    /// Whether this node is simulated.
    pub(crate) fn is_simulated(&self) -> bool {
        self.config.sim.is_some()
    }

    /// Returns the paths of an allocation's files; none on a simulated node.
    pub(crate) fn paths(&self, alloc: AllocId) -> Option<AllocPaths> {
        (!self.is_simulated()).then(|| AllocPaths::new(&self.config.alloc_dir, alloc))
    }

    /// Runs something that blocks on a thread for such; at once where there is nothing to block on.
    pub(crate) async fn block<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        if self.is_simulated() {
            return Some(work());
        }
        let _permit = self.throttles.blocking.acquire().await.ok()?;
        self.throttles.chores.run(work).await
    }
}
