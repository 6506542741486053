//! Network namespaces: those that a driver creates itself, and the description of one for a task.

use std::fs;
use std::path::{Path, PathBuf};

use driver::{StartError, TaskConfig};
use prost::Message;

use super::start::{session_for_start, start_error};
use crate::proto::driver::{IdAndValue, NETWORK_GROUP};
use crate::proto::task::{Dns, Hosts, Network};
use crate::supervisor::Plugin;

/// The file that keeps the plugin's own spec of a namespace.
fn file(plugin: &Plugin, alloc: &str) -> PathBuf {
    plugin.dir.join(format!("{alloc}.network"))
}

pub(super) async fn create(
    plugin: &Plugin,
    alloc: &str,
    hostname: Option<&str>,
) -> Result<PathBuf, StartError> {
    let request = IdAndValue { id: alloc.to_owned(), value: hostname.unwrap_or_default().into() };
    let session = session_for_start(plugin).await?;
    let spec: Vec<u8> = session.service.call("CreateNetwork", &request).await.map_err(start_error)?;
    fs::write(file(plugin, alloc), &spec)
        .map_err(|error| StartError::Recoverable(format!("cannot record the network: {error}")))?;
    let network = Network::decode(&*spec).ok().filter(|network| !network.path.is_empty());
    Ok(network
        .ok_or_else(|| StartError::Fatal("the driver created no network namespace".to_owned()))?
        .path
        .into())
}

pub(super) async fn destroy(plugin: &Plugin, alloc: &str) -> Result<(), StartError> {
    let Ok(spec) = fs::read(file(plugin, alloc)) else { return Ok(()) };
    let request = IdAndValue { id: alloc.to_owned(), value: spec };
    session_for_start(plugin)
        .await?
        .service
        .call::<()>("DestroyNetwork", &request)
        .await
        .map_err(start_error)?;
    fs::remove_file(file(plugin, alloc)).map_err(|error| StartError::Recoverable(error.to_string()))
}

/// Returns the encoded spec of the namespace that a task joins; `None` on the host's network.
pub(super) fn spec(plugin: &Plugin, task: &TaskConfig) -> Option<Vec<u8>> {
    let network = task.network.as_ref()?;
    let path = network.namespace.as_ref()?.to_string_lossy().into_owned();
    let ours = Network { mode: NETWORK_GROUP, path, hosts: network.hosts.as_deref().and_then(own_host) };
    // Merged into the plugin's spec, if there is one, to keep its labels.
    Some([fs::read(file(plugin, &task.id.alloc)).unwrap_or_default(), ours.encode_to_vec()].concat())
}

/// Finds the allocation's own entry in its hosts file.
fn own_host(hosts: &Path) -> Option<Hosts> {
    let text = files::read_lossy(hosts).ok()?;
    let mut entries = text.lines().filter_map(|line| line.split_once(' '));
    let (address, name) =
        entries.find(|(address, _)| address.parse().is_ok_and(|ip: std::net::IpAddr| !ip.is_loopback()))?;
    Some(Hosts { hostname: name.to_owned(), address: address.to_owned() })
}

/// Returns the resolvers of the allocation, where they differ from the host's.
pub(super) fn dns(task: &TaskConfig) -> Option<Dns> {
    let text = files::read_lossy(task.network.as_ref()?.resolv_conf.as_ref()?).ok()?;
    let values = |keyword| {
        let lines = text.lines().filter_map(|line| line.strip_prefix(keyword));
        lines.flat_map(str::split_whitespace).map(str::to_owned).collect()
    };
    Some(Dns { servers: values("nameserver"), searches: values("search"), options: values("options") })
}
