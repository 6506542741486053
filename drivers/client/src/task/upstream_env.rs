//! The variables that tell tasks where the upstreams of their group listen.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use model::{TaskGroup, Upstream};

use super::Scope;

/// Returns the address at which an upstream listens; `None` if its address or port is invalid.
pub(crate) fn upstream_address(upstream: &Upstream, scope: &Scope<'_>) -> Option<SocketAddr> {
    let address: IpAddr = match scope.text(&upstream.local_bind_address).as_str() {
        "" | "localhost" => Ipv4Addr::LOCALHOST.into(),
        address => address.parse().ok()?,
    };
    Some(SocketAddr::new(address, u16::try_from(upstream.local_bind_port).ok()?))
}

/// Returns `NOMAD_UPSTREAM_IP_<name>`, `_PORT_` and `_ADDR_` for each upstream with a port.
pub(super) fn upstream_variables(group: &TaskGroup, scope: &Scope<'_>) -> BTreeMap<String, String> {
    let mut env = BTreeMap::new();
    for upstream in group.mesh_proxies().flat_map(|proxy| proxy.upstreams()) {
        let Some(mut address) = upstream_address(upstream, scope).filter(|address| address.port() > 0) else {
            continue;
        };
        if address.ip().is_unspecified() {
            address.set_ip(Ipv4Addr::LOCALHOST.into());
        }

        let name = scope.text(&upstream.destination_name).replace(|c: char| !c.is_ascii_alphanumeric(), "_");
        env.insert(format!("NOMAD_UPSTREAM_IP_{name}"), address.ip().to_string());
        env.insert(format!("NOMAD_UPSTREAM_PORT_{name}"), address.port().to_string());
        env.insert(format!("NOMAD_UPSTREAM_ADDR_{name}"), address.to_string());
    }
    env
}
