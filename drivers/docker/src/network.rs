//! Network and ports of a container.

use std::net::IpAddr;

use driver::{DriverNetwork, StartError, TaskConfig, TaskNetwork, TaskPort};
use serde_json::{Map, Value, json};

use crate::config::Config;
use crate::container::{ADVERTISE_LABEL, IPV6_LABEL};
use crate::dev::names;
use crate::settings::DockerSettings;
use crate::{etc_files, mounts, pause};

/// Networks that every daemon has: containers get no address or name of their choice there.
const BUILT_IN: [&str; 4] = ["", "default", "bridge", "none"];
/// The network of a container that asks for none.
const DEFAULT: &str = "bridge";

/// Ports of a container, as the daemon wants them: those that are open, and where each is on the host.
type Ports = Map<String, Value>;

/// Sets the network and the ports; returns the names of the open ones and what the network is to know.
///
/// # Errors
/// [`StartError::Fatal`] for a port that the group does not have, and for an address that the network cannot give.
pub(crate) fn set(
    host: &mut Value,
    settings: &DockerSettings,
    config: &Config,
    task: &TaskConfig,
) -> Result<(Value, Option<Value>), StartError> {
    let joined = inherited(config, task);
    let joined = joined.as_ref();
    let dev = joined.and_then(|network| network.dev.as_ref());
    let mode = match (config.filled("network_mode"), dev) {
        (Some(mode), _) => mode,
        (None, _) if joined.is_some_and(TaskNetwork::is_shared) => {
            format!("container:{}", pause::name(&task.id.alloc))
        }
        (None, Some(endpoint)) => endpoint.network.clone(),
        (None, None) => DEFAULT.to_owned(),
    };
    if let Some(network) = joined {
        let mut files = etc_files::binds(config, task, network)?;
        // The daemon refuses two mounts at one place.
        files.retain(|bind| !bind.rsplit_once(':').is_some_and(|(_, target)| has_mount_at(host, target)));
        if let Some(binds) = host["Binds"].as_array_mut() {
            binds.extend(files.iter().map(|bind| format!("{bind}{}", mounts::label_suffix(settings)).into()));
        }
    }
    if !joined.is_some_and(etc_files::replaces_hosts) {
        host["ExtraHosts"] = config.list("extra_hosts").into();
    }
    if !joined.is_some_and(etc_files::replaces_resolvers) {
        let of_client = || client_resolver(task, &mode).map(|address| vec![address]);
        host["Dns"] =
            config.list("dns_servers").or_else(of_client).or_else(|| Some(dev?.dns.servers.clone())).into();
        host["DnsSearch"] =
            config.list("dns_search_domains").or_else(|| Some(dev?.dns.searches.clone())).into();
        host["DnsOptions"] = config.list("dns_options").or_else(|| Some(dev?.dns.options.clone())).into();
    }
    let ports = bindings(published(config, task)?);
    // A container without a network of its own has the ports of the one that it shares.
    let own = mode != "host" && !mode.starts_with("container:");
    let mut open = json!({});
    if own {
        open = exposed(&ports);
        host["PortBindings"] = ports.into();
    }

    let mut aliases = config.list("network_aliases");
    if let Some(dev) = dev.filter(|_| own) {
        let hostname = config.filled("hostname").or_else(|| joined?.hostname.clone());
        aliases.get_or_insert_default().extend(names::aliases(&dev.services).chain(hostname));
    }
    let endpoints =
        endpoint(config, &mode, aliases)?.map(|endpoint| json!({ "EndpointsConfig": { &mode: endpoint } }));
    host["NetworkMode"] = mode.into();
    Ok((open, endpoints))
}

fn has_mount_at(host: &Value, target: &str) -> bool {
    let list = |key: &str| host[key].as_array().into_iter().flatten();
    list("Binds").filter_map(Value::as_str).any(|bind| bind.split(':').nth(1) == Some(target))
        || list("Mounts").any(|mount| mount["Target"] == target)
}

/// Returns what a container gets of its group's network. With a `network_mode` of its own, that is only the `dns` block.
pub(crate) fn inherited(config: &Config, task: &TaskConfig) -> Option<TaskNetwork> {
    let group = task.network.clone()?;
    if config.filled("network_mode").is_none() {
        return Some(group);
    }
    group.has_dns_block.then_some(TaskNetwork {
        resolv_conf: group.resolv_conf,
        has_dns_block: true,
        ..TaskNetwork::default()
    })
}

/// Returns the client's DNS server for a container in the engine's default network. From others, such as a macvlan, the
/// host may be out of reach.
pub(crate) fn client_resolver(task: &TaskConfig, mode: &str) -> Option<String> {
    let resolver = task.network.as_ref()?.resolver?;
    matches!(mode, "bridge" | "default").then(|| resolver.to_string())
}

/// Whether a `network_mode` names a network that an operator has created.
pub(crate) fn is_user_defined(mode: &str) -> bool {
    !BUILT_IN.contains(&mode)
        && !matches!(mode, "host" | "podman" | "pasta" | "slirp4netns")
        && !mode.contains(':')
}

/// Returns the network of an inspected container: the first by name in which it has an address.
pub(crate) fn of_container(container: &Value) -> Option<DriverNetwork> {
    let has_label = |label: &str| container["Config"]["Labels"].get(label).is_some();
    let by_v6 = has_label(IPV6_LABEL);
    let advertise = by_v6 || has_label(ADVERTISE_LABEL);

    let field = if by_v6 { "GlobalIPv6Address" } else { "IPAddress" };
    let networks = container["NetworkSettings"]["Networks"].as_object()?;
    let addresses = networks
        .iter()
        .filter_map(|(name, endpoint)| Some((name, endpoint[field].as_str()?.parse::<IpAddr>().ok()?)));
    addresses.min().map(|(_, address)| DriverNetwork { advertise, ..DriverNetwork::at(address) })
}

fn endpoint(config: &Config, mode: &str, aliases: Option<Vec<String>>) -> Result<Option<Value>, StartError> {
    let (ipv4_address, ipv6_address) = (config.filled("ipv4_address"), config.filled("ipv6_address"));
    let mac_address = config.filled("mac_address");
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
    let ipam = addressed.then(|| json!({ "IPv4Address": ipv4_address, "IPv6Address": ipv6_address }));
    let any = addressed || aliases.is_some() || mac_address.is_some();
    Ok(any.then(|| json!({ "IPAMConfig": ipam, "Aliases": aliases, "MacAddress": mac_address })))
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
        ports.push((port, inner.unwrap_or(inner_port(port))));
    }
    Ok(ports)
}

/// Returns the number that a port has inside a container.
pub(crate) const fn inner_port(port: &TaskPort) -> u16 {
    if port.to > 0 { port.to } else { port.value }
}

/// Returns the `ExposedPorts` that go with these bindings.
pub(crate) fn exposed(bindings: &Ports) -> Value {
    bindings.keys().map(|port| (port, json!({}))).collect()
}

/// Returns the `PortBindings` of ports, each with its number inside.
pub(crate) fn bindings<'a>(published: impl IntoIterator<Item = (&'a TaskPort, u16)>) -> Ports {
    let mut ports = Ports::new();
    for (port, inner) in published {
        for protocol in ["tcp", "udp"] {
            if let Value::Array(bindings) = ports.entry(format!("{inner}/{protocol}")).or_insert(json!([])) {
                bindings.push(json!({ "HostIp": port.host_ip, "HostPort": port.value.to_string() }));
            }
        }
    }
    ports
}
