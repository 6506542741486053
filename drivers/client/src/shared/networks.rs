//! The table of the networks of allocations, with all that is recorded of each.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::Instant;

use model::AllocId;
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::config::driver_table::docker_dir;
use crate::config::{Config, DevNetworks};
use crate::state_db::{Network, StateDb};

/// The networks of this node.
#[derive(Debug)]
pub(crate) struct Networks {
    pub(crate) dir: PathBuf,
    pub(crate) known: Mutex<BTreeMap<AllocId, Network>>,
    /// Held to keep others from changing networks meanwhile. Never held while a plugin is called, which may hang.
    pub(crate) changing: tokio::sync::Mutex<()>,
    /// The locks of the allocations whose networks are being made or removed.
    busy: Mutex<BTreeMap<AllocId, Weak<tokio::sync::Mutex<()>>>>,
    /// Marked whenever a network or a container's address comes or goes.
    pub(crate) changes: watch::Sender<()>,
    /// The guard that this agent has put into each network, and when.
    pub(crate) guards: Mutex<BTreeMap<AllocId, (String, Instant)>>,
    /// The rules that this agent wrote last.
    pub(crate) written: Mutex<WrittenRules>,
    pub(crate) dns_detour: Mutex<Option<DnsDetour>>,
    pub(crate) fetchers: Mutex<BTreeSet<Fetcher>>,
    pub(crate) fetcher_search: tokio::sync::Mutex<FetcherSearch>,
    /// Set in a dev cluster without root.
    pub(crate) dev: Option<DevDocker>,
}

/// Docker as the maker of networks.
#[derive(Debug)]
pub(crate) struct DevDocker {
    pub(crate) cluster: DevNetworks,
    pub(crate) daemon: docker::dev::Networks,
}

impl DevDocker {
    pub(crate) fn of(config: &Config) -> Option<Self> {
        let (cluster, settings) = (config.dev_networks.clone()?, config.drivers.unless_off("docker")?);
        let daemon =
            docker::dev::Networks::new(&settings, docker_dir(&config.state_dir), cluster.dir.clone())?;
        Some(Self { cluster, daemon })
    }
}

/// A program on the host that fetches for jobs, as a firewall rule recognises its sockets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fetcher {
    /// Its cgroup in the unified hierarchy: the depth, and the id, which a restart of the service changes.
    Cgroup {
        level: usize,
        id: u64,
    },
    User(u32),
}

/// The kinds of download, which pass through different programs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fetch {
    Image,
    Artifact,
}

/// What the last search for fetchers leaves to the next.
#[derive(Debug, Default)]
pub(crate) struct FetcherSearch {
    pub(crate) began: Option<Instant>,
    /// The port of each proxy, by its address as configured; none if it is on another host.
    pub(crate) local_ports: BTreeMap<String, Option<u16>>,
    /// The cgroups of the systemd services that have been fetchers. After a restart, such a cgroup is there before its process.
    pub(crate) services: BTreeSet<String>,
    /// The downloads that pass through a program which no rule can recognise.
    pub(crate) unconfined: BTreeSet<Fetch>,
}

#[derive(Debug, Default)]
pub(crate) struct WrittenRules {
    pub(crate) text: String,
    /// Their listing while they are intact, once it has been needed.
    pub(crate) listing: Option<String>,
}

/// Queries that go to another host's resolver, because the firewall keeps them from the client's own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DnsDetour {
    pub(crate) to: std::net::SocketAddr,
    pub(crate) from_bridge: bool,
    /// From the networks of container engines.
    pub(crate) from_engines: bool,
}

impl Networks {
    /// Those that an earlier agent recorded. Blocks.
    pub(crate) fn read(state_dir: &Path, db: &StateDb, dev: Option<DevDocker>, rebooted: bool) -> Self {
        let mut known = db.read_networks();
        for (alloc, network) in &mut known {
            let has_ended = !rebooted && network.has_ended_unnoticed(*alloc);
            if has_ended {
                tracing::warn!(%alloc, "a network of version 0.3.0 has lost its link or address, so no task will join it");
            }
            // Each boot hands out the same process and inode numbers again.
            if rebooted || has_ended {
                network.give_up_process();
                db.put_network(*alloc, Some(network));
            }
        }
        Self {
            dir: dir(state_dir),
            known: Mutex::new(known),
            dev,
            changing: tokio::sync::Mutex::default(),
            busy: Mutex::default(),
            changes: watch::Sender::default(),
            guards: Mutex::default(),
            written: Mutex::default(),
            dns_detour: Mutex::default(),
            fetchers: Mutex::default(),
            fetcher_search: tokio::sync::Mutex::default(),
        }
    }

    /// Keeps others from making or removing the network of one allocation. Taken before `changing`.
    pub(crate) async fn lock(&self, alloc: AllocId) -> tokio::sync::OwnedMutexGuard<()> {
        let lock = {
            let mut busy = self.busy.lock();
            busy.retain(|_, lock| lock.strong_count() > 0);
            let lock = busy.get(&alloc).and_then(Weak::upgrade).unwrap_or_default();
            busy.insert(alloc, Arc::downgrade(&lock));
            lock
        };
        lock.lock_owned().await
    }

    /// The network of an allocation; `None` when it has the host's as it is.
    pub(crate) fn of(&self, alloc: AllocId) -> Option<Network> {
        self.known.lock().get(&alloc).cloned()
    }

    /// Returns all networks with their allocations.
    pub(crate) fn all(&self) -> BTreeMap<AllocId, Network> {
        self.known.lock().clone()
    }

    /// The allocations that have one.
    pub(crate) fn allocs(&self) -> Vec<AllocId> {
        self.known.lock().keys().copied().collect()
    }

    /// Leads no port to an allocation any more, from when the rules are written next.
    pub(crate) fn close_ports(&self, alloc: AllocId) {
        if let Some(network) = self.known.lock().get_mut(&alloc) {
            network.ports.clear();
        }
    }
}

/// Returns the directory that holds the network namespaces.
pub(crate) fn dir(state_dir: &Path) -> PathBuf {
    state_dir.join("network")
}
