//! The container's side of a published port.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr, UdpSocket};

use driver::PortTarget;
use serde::Deserialize;

use crate::daemon::Connection;
use crate::exec::own_process;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Container {
    id: String,
    state: State,
    host_config: HostConfig,
    network_settings: NetworkSettings,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct State {
    pid: i32,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct HostConfig {
    network_mode: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct NetworkSettings {
    /// By inner ports, such as `80/tcp`.
    ports: Option<BTreeMap<String, Option<Vec<Binding>>>>,
    networks: Option<BTreeMap<String, Endpoint>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Binding {
    host_port: String,
}

#[derive(Deserialize)]
struct Endpoint {
    #[serde(rename = "IPAddress")]
    address: String,
    #[serde(rename = "Gateway")]
    gateway: String,
}

/// Returns where a TCP port of the host leads, if a container has published it, or the one whose network it shares.
pub(crate) async fn find(connection: &Connection, container: &str, host_port: u16) -> Option<PortTarget> {
    let mut container = inspect(connection, container).await?;
    if let Some(owner) = container.host_config.network_mode.strip_prefix("container:") {
        container = inspect(connection, owner).await?;
    }

    let port = container.inner_port(&host_port.to_string())?;
    // Its networks may have the same addresses as those of another daemon on this host.
    let is_rootless =
        connection.libpod.as_ref().map_or(connection.info.is_rootless, |libpod| libpod.rootless);
    let address =
        container.reachable_address().filter(|_| !is_rootless).map(|address| SocketAddr::new(address, port));
    Some(address.map_or(PortTarget::Hidden, PortTarget::Reachable))
}

async fn inspect(connection: &Connection, container: &str) -> Option<Container> {
    serde_json::from_value(connection.inspect(container).await.ok()?).ok()
}

impl Container {
    fn inner_port(&self, host_port: &str) -> Option<u16> {
        let ports = self.network_settings.ports.iter().flatten();
        ports
            .filter(|(_, bindings)| bindings.iter().flatten().any(|binding| binding.host_port == host_port))
            .find_map(|(inner, _)| inner.strip_suffix("/tcp")?.parse().ok())
    }

    /// Returns its address in a network whose gateway is this host.
    fn reachable_address(&self) -> Option<IpAddr> {
        own_process(self.state.pid, &self.id)?;
        self.network_settings.networks.iter().flatten().find_map(|(_, endpoint)| {
            UdpSocket::bind((endpoint.gateway.parse::<IpAddr>().ok()?, 0)).ok()?;
            endpoint.address.parse().ok()
        })
    }
}
