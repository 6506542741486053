//! The Docker networks of a dev cluster, and the pause containers of its bridge groups.
//!
//! A network is recorded before it is made, as a file with its name that holds the daemon's endpoint.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};

use driver::{GroupDns, StartError, TaskId, TaskPort};
use serde::Deserialize as _;
use serde_json::{Value, json};
use tokio::sync::OnceCell;

use super::host::{self, HostAccess};
use super::names::{self, HOST_NAME};
use crate::address::Address;
use crate::api::{Call, Error};
use crate::daemon::{Connection, Daemon, Unreachable, is_missing, reason};
use crate::exit::{ContainerState, nanoseconds};
use crate::record::Records;
use crate::tasks::AGAIN;
use crate::{DockerSettings, container, network, pause};

/// The time that the pause container of an ended allocation gets to give up a static port.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(15);

/// An error from the daemon, or from keeping a record.
#[derive(Debug, thiserror::Error)]
pub enum NetworkError {
    /// The daemon has refused, or cannot be reached.
    #[error("{0}")]
    Daemon(String),
    /// A pause container cannot be made or removed.
    #[error(transparent)]
    Pause(#[from] StartError),
    /// A record cannot be read or written.
    #[error("cannot keep a record of the network")]
    Record(#[from] io::Error),
}

impl From<Error> for NetworkError {
    fn from(error: Error) -> Self {
        Self::Daemon(reason(&error))
    }
}

impl From<Unreachable> for NetworkError {
    fn from(error: Unreachable) -> Self {
        Self::Daemon(error.to_string())
    }
}

/// A bridge group's place in a network.
#[derive(Debug)]
pub struct GroupEndpoint {
    /// The host name of its containers.
    pub hostname: String,
    /// The services whose names resolve to it.
    pub services: BTreeSet<String>,
    /// Its `dns` block.
    pub dns: GroupDns,
    /// The ports of the host that lead into it.
    pub ports: Vec<TaskPort>,
}

/// One client's access to the networks.
#[derive(Debug)]
pub struct Networks {
    daemon: Daemon,
    containers: Records,
    dir: PathBuf,
    forwarded_host: OnceCell<Ipv4Addr>,
}

impl Networks {
    /// Takes the driver's settings and state directory, and the cluster's directory for records. None for another host's daemon.
    #[must_use]
    pub fn new(settings: &DockerSettings, state_dir: PathBuf, dir: PathBuf) -> Option<Self> {
        let daemon = Daemon::new(Address::configured(settings, |name| std::env::var(name).ok()));
        let containers = Records::new(state_dir);
        daemon.is_local().then(|| Self { daemon, containers, dir, forwarded_host: OnceCell::new() })
    }

    /// Makes the network that an allocation is about to join, unless it exists. Callers take turns, since older daemons allow two of one name.
    ///
    /// # Errors
    /// The daemon has no free subnet, for example.
    pub async fn ensure(&self, name: &str, alloc: &str) -> Result<HostAccess, NetworkError> {
        let (connection, path) = (self.daemon.connect().await?, format!("/networks/{name}"));
        fs::create_dir_all(&self.dir)?;
        files::write_atomic_unsynced(&self.dir.join(name), self.daemon.endpoint(), 0o600)?;
        if connection.api.get(&path).await.is_err_and(|error| is_missing(&error)) {
            let request = json!({ "Name": name, "Driver": "bridge", "CheckDuplicate": true });
            connection.api.json(Call::new("POST", "/networks/create").json(&request)).await?;
        }

        if let Some(gateway) = HostAccess::of_local(&connection.api.get(&path).await?) {
            return Ok(gateway);
        }
        let address =
            self.forwarded_host.get_or_try_init(|| self.find_host(&connection, name, alloc)).await?;
        Ok(HostAccess::Forwarded(*address))
    }

    async fn find_host(
        &self,
        connection: &Connection,
        network: &str,
        alloc: &str,
    ) -> Result<Ipv4Addr, NetworkError> {
        let settings = json!({ "NetworkMode": network, "ExtraHosts": [format!("{HOST_NAME}:host-gateway")] });
        let probe = self.create_pause(connection, alloc, json!({ "HostConfig": settings })).await?;
        let address = match connection.start(&probe).await {
            Ok(()) => host::seen_by(connection, &probe).await,
            Err(error) => Err(error),
        };
        pause::remove(connection, &self.containers, alloc).await?;
        Ok(address?)
    }

    /// Starts the pause container of a bridge group, and returns its address. The driver removes it like any other.
    ///
    /// # Errors
    /// One of its ports is taken, for example.
    pub async fn join(
        &self,
        network: &str,
        alloc: &str,
        group: &GroupEndpoint,
    ) -> Result<Option<IpAddr>, NetworkError> {
        let connection = self.daemon.connect().await?;
        let ports = network::bindings(group.ports.iter().map(|port| (port, network::inner_port(port))));
        let aliases: Vec<String> = names::aliases(&group.services).chain([group.hostname.clone()]).collect();
        let settings = json!({
            "Hostname": group.hostname,
            "ExposedPorts": network::exposed(&ports),
            "HostConfig": {
                "NetworkMode": network,
                "PortBindings": ports,
                "Dns": group.dns.servers,
                "DnsSearch": group.dns.searches,
                "DnsOptions": group.dns.options,
            },
            "NetworkingConfig": { "EndpointsConfig": { network: { "Aliases": aliases } } },
        });

        let deadline = Instant::now() + HANDOVER_TIMEOUT;
        loop {
            // A container that could not start may have lost its network settings, so each attempt gets a new one.
            let id = self.create_pause(&connection, alloc, settings.clone()).await?;
            let Err(error) = connection.start(&id).await else {
                return Ok(network::of_container(&connection.inspect(&id).await?).map(|found| found.address));
            };
            pause::remove(&connection, &self.containers, alloc).await?;
            if !reason(&error).contains("port is already allocated") || Instant::now() >= deadline {
                return Err(error.into());
            }
            tokio::time::sleep(AGAIN).await;
        }
    }

    async fn create_pause(
        &self,
        connection: &Connection,
        alloc: &str,
        settings: Value,
    ) -> Result<String, StartError> {
        pause::create(connection, &self.containers, self.daemon.endpoint(), alloc, settings).await
    }

    /// Whether the daemon says that a network is gone, or the pause container of an allocation that had one.
    pub async fn is_gone(&self, network: &str, alloc: &str) -> bool {
        let Ok(connection) = self.daemon.connect().await else { return false };
        let has_ended = if pause::is_known(&self.containers, alloc) {
            connection.state(&pause::name(alloc)).await.map(|state| state.has_ended())
        } else {
            connection.api.get(&format!("/networks/{network}")).await.map(|_| false)
        };
        has_ended.unwrap_or_else(|error| is_missing(&error))
    }

    /// Whether a task runs in a network that its pause container has left, by ending or by a restart.
    pub async fn is_cut_off(&self, task: &TaskId) -> bool {
        let Ok(connection) = self.daemon.connect().await else { return false };
        let holder = connection.state(&pause::name(&task.alloc)).await;
        let Some(name) = container::find_name(&connection, task).await else { return false };
        let Ok(own @ ContainerState { running: true, .. }) = connection.state(&name).await else {
            return false;
        };
        let start = |state: &ContainerState| state.started_at.as_deref().and_then(nanoseconds);
        holder.map_or_else(
            |error| is_missing(&error),
            |holder| holder.has_ended() || start(&holder) > start(&own),
        )
    }

    /// Gives a running task, or its group's pause container, the names of these services. A change reconnects it.
    ///
    /// # Errors
    /// The daemon refuses.
    pub async fn rename(
        &self,
        network: &str,
        task: &TaskId,
        services: &BTreeSet<String>,
    ) -> Result<(), NetworkError> {
        let connection = self.daemon.connect().await?;
        let is_shared = pause::is_known(&self.containers, &task.alloc);
        let container = if is_shared {
            pause::name(&task.alloc)
        } else {
            container::find_name(&connection, task).await.unwrap_or_else(|| container::name(task))
        };

        let found = match connection.inspect(&container).await {
            Ok(found) if found["State"]["Running"] == true => found,
            Err(error) if !is_missing(&error) => return Err(error.into()),
            // Its next start has the names.
            Ok(_) | Err(_) => return Ok(()),
        };
        let endpoint = &found["NetworkSettings"]["Networks"][network];
        let present = BTreeSet::deserialize(&endpoint["Aliases"]).unwrap_or_default();
        let wanted = names::replace_services(&present, services);

        let request = json!({ "Container": container, "EndpointConfig": { "Aliases": wanted } });
        let call = |verb: &str| Call::new("POST", &format!("/networks/{network}/{verb}")).json(&request);
        if !endpoint.is_null() {
            if wanted == present {
                return Ok(());
            }
            connection.api.bytes(call("disconnect")).await?;
        }
        connection.api.bytes(call("connect")).await?;
        Ok(())
    }
}

/// Removes the networks that are recorded in a directory, and returns the errors.
pub async fn remove_networks(dir: &Path) -> Vec<NetworkError> {
    let mut errors = Vec::new();
    for record in fs::read_dir(dir).into_iter().flatten().flatten() {
        errors.extend(remove_network(&record).await.err());
    }
    errors
}

async fn remove_network(record: &fs::DirEntry) -> Result<(), NetworkError> {
    let daemon = Daemon::new(Address::without_tls(&fs::read_to_string(record.path())?));
    let path = format!("/networks/{}", record.file_name().display());
    match daemon.connect().await?.api.order("DELETE", &path).await {
        Err(error) if !is_missing(&error) => Err(error.into()),
        _ => Ok(fs::remove_file(record.path())?),
    }
}
