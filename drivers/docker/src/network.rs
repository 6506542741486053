//! Network and ports of a container.

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;

use bollard::models::{
    ContainerInspectResponse, EndpointIpamConfig, EndpointSettings, HostConfig, NetworkingConfig, PortBinding,
};
use driver::{StartError, TaskConfig, TaskPort};

use crate::config::Config;
use crate::container::IPV6_LABEL;
use crate::{etc_files, pause};

/// Networks that every daemon has: containers get no address or name of their choice there.
const BUILT_IN: [&str; 4] = ["", "default", "bridge", "none"];
/// The network of a container that asks for none.
const DEFAULT: &str = "bridge";

/// Ports of a container, as the daemon wants them: those that are open, and where each is on the host.
type Ports = BTreeMap<String, Vec<PortBinding>>;

/// Sets the network and the ports; returns the names of the open ones and what the network is to know.
///
/// # Errors
/// [`StartError::Fatal`] for a port that the group does not have, and for an address that the network cannot give.
pub(crate) fn set(
    host: &mut HostConfig,
    config: &Config,
    task: &TaskConfig,
) -> Result<(Vec<String>, Option<NetworkingConfig>), StartError> {
    let joined = task.network.as_ref().filter(|_| config.filled("network_mode").is_none());
    let mode = match (config.filled("network_mode"), joined.and_then(|network| network.namespace.as_ref())) {
        (Some(mode), _) => mode,
        (None, Some(_)) => format!("container:{}", pause::name(&task.id.alloc)),
        (None, None) => DEFAULT.to_owned(),
    };
    if let Some(network) = joined {
        host.binds.get_or_insert_default().extend(etc_files::binds(config, task, network)?);
    }
    if !joined.is_some_and(etc_files::replaces_hosts) {
        host.extra_hosts = config.list("extra_hosts");
    }
    if !joined.is_some_and(etc_files::replaces_resolvers) {
        host.dns = config.list("dns_servers");
        host.dns_search = config.list("dns_search_domains");
        host.dns_options = config.list("dns_options");
    }
    let ports = ports(config, task)?;
    // A container without a network of its own has the ports of the one that it shares.
    let own = mode != "host" && !mode.starts_with("container:");
    let exposed = if own { ports.keys().cloned().collect() } else { Vec::new() };
    if own {
        host.port_bindings = Some(ports.into_iter().map(|(port, bindings)| (port, Some(bindings))).collect());
    }
    let endpoint = endpoint(config, &mode)?;
    let endpoints = endpoint.map(|endpoint| NetworkingConfig {
        endpoints_config: Some(HashMap::from([(mode.clone(), endpoint)])),
    });
    host.network_mode = Some(mode);
    Ok((exposed, endpoints))
}

/// Returns the address of a container: the first by the names of its networks.
pub(crate) fn address(container: &ContainerInspectResponse) -> Option<IpAddr> {
    let labels = container.config.as_ref().and_then(|config| config.labels.as_ref());
    let by_v6 = labels.is_some_and(|labels| labels.contains_key(IPV6_LABEL));
    let networks = container.network_settings.as_ref()?.networks.as_ref()?;
    let addresses = networks.iter().filter_map(|(name, endpoint)| {
        let address = if by_v6 { &endpoint.global_ipv6_address } else { &endpoint.ip_address };
        Some((name, address.as_ref()?.parse().ok()?))
    });
    addresses.min().map(|(_, address)| address)
}

fn endpoint(config: &Config, mode: &str) -> Result<Option<EndpointSettings>, StartError> {
    let (ipv4_address, ipv6_address) = (config.filled("ipv4_address"), config.filled("ipv6_address"));
    let (aliases, mac_address) = (config.list("network_aliases"), config.filled("mac_address"));
    let asked = [
        ("ipv4_address", ipv4_address.is_some()),
        ("ipv6_address", ipv6_address.is_some()),
        ("network_aliases", aliases.is_some()),
    ];
    let shared = mode == "host" || mode.starts_with("container:");
    if let Some((key, _)) = asked.iter().find(|(_, asked)| *asked)
        && (shared || BUILT_IN.contains(&mode))
    {
        let text = format!("{key} needs a network that was made for containers; network_mode is {mode:?}");
        return Err(StartError::Fatal(text));
    }
    if shared && mac_address.is_some() {
        return Err(StartError::Fatal(format!("mac_address: network_mode {mode:?} has the host's")));
    }
    let addressed = ipv4_address.is_some() || ipv6_address.is_some();
    let ipam = EndpointIpamConfig { ipv4_address, ipv6_address, ..EndpointIpamConfig::default() };
    let any = addressed || aliases.is_some() || mac_address.is_some();
    Ok(any.then(|| EndpointSettings {
        ipam_config: addressed.then_some(ipam),
        aliases,
        mac_address,
        ..EndpointSettings::default()
    }))
}

/// Returns the group's ports that lead into the container, each with its number inside.
pub(crate) fn published<'a>(
    config: &Config,
    task: &'a TaskConfig,
) -> Result<Vec<(&'a TaskPort, u16)>, StartError> {
    let labels = config.text_list("ports").unwrap_or_default();
    let named = labels.into_iter().map(|label| (label, None));
    let mapped = config.port_map.iter().map(|(label, inner)| (label.clone(), Some(*inner)));
    let mut ports = Vec::new();
    for (label, inner) in named.chain(mapped) {
        let Some(port) = task.ports.iter().find(|port| port.label == label) else {
            let known: Vec<&str> = task.ports.iter().map(|port| port.label.as_str()).collect();
            let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
            return Err(StartError::Fatal(format!(
                "port {label:?} not found; the group's network has {known}"
            )));
        };
        ports.push((port, inner.unwrap_or(if port.to > 0 { port.to } else { port.value })));
    }
    Ok(ports)
}

fn ports(config: &Config, task: &TaskConfig) -> Result<Ports, StartError> {
    let mut ports = Ports::new();
    for (port, inner) in published(config, task)? {
        for protocol in ["tcp", "udp"] {
            ports.entry(format!("{inner}/{protocol}")).or_default().push(PortBinding {
                host_ip: Some(port.host_ip.clone()),
                host_port: Some(port.value.to_string()),
            });
        }
    }
    Ok(ports)
}
