//! The Docker networks of a dev cluster, as its clients share them. There is one for each region and namespace.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use docker::dev::HostAccess;
use model::NodeId;
use tokio::sync::{Mutex, watch};

/// The networks of one cluster. Clones share their state.
#[derive(Clone, Debug)]
pub struct DevNetworks {
    cluster: u32,
    pub(crate) dir: PathBuf,
    /// Held while a network is made.
    pub(crate) making: Arc<Mutex<()>>,
    pub(crate) clients: watch::Sender<BTreeMap<NodeId, Presence>>,
}

/// The part that one client has in the networks, by their names.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Presence {
    /// Those in which it has containers.
    pub(crate) joined: BTreeMap<String, HostAccess>,
    /// Its services outside of containers.
    pub(crate) host_services: BTreeMap<String, BTreeSet<String>>,
}

impl DevNetworks {
    /// Takes the cluster's number on this machine, and the directory in which networks are recorded.
    #[must_use]
    pub fn new(cluster: u32, dir: PathBuf) -> Self {
        Self { cluster, dir, making: Arc::default(), clients: watch::Sender::default() }
    }

    pub(crate) fn name(&self, region: &str, namespace: &str) -> String {
        format!("nomadctl-dev-{}-{region}-{namespace}", self.cluster)
    }

    /// Returns the way from a network to the host, if any container is in it.
    pub(crate) fn host_access(&self, network: &str) -> Option<HostAccess> {
        self.clients.borrow().values().find_map(|client| client.joined.get(network).copied())
    }

    /// Returns the services that the containers of a network find on the host.
    pub(crate) fn host_services(&self, network: &str) -> BTreeSet<String> {
        let clients = self.clients.borrow();
        clients.values().filter_map(|client| client.host_services.get(network)).flatten().cloned().collect()
    }
}
