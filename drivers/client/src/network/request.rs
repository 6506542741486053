//! The network that a group requests, with every reference resolved.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use model::{Dns, Node, Task, TaskGroup};

use super::error::MakeError;
use crate::NetworkSettings;
use crate::state_db::PortMap;
use crate::task::{AllocContext, NO_SECRETS, Scope, inner_port, published_ports, service_environment};

/// The kind of network that an allocation gets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Mode {
    /// It is the host's, with a host name or resolvers of its own.
    Host,
    /// Loopback and nothing else.
    Loopback,
    /// The bridge of the node.
    Bridge,
    /// The plugins of that configuration.
    Cni(String),
}

/// The network requirements of a group.
#[derive(Clone, Debug)]
pub(super) struct NetworkRequest {
    pub(super) mode: Mode,
    pub(super) hostname: Option<String>,
    pub(super) dns: Option<Dns>,
    /// Whether its tasks would use the client's DNS server: on the bridge or in containers, unless a `dns` block leaves it out.
    pub(super) takes_resolver: bool,
    /// Arguments for CNI plugins.
    pub(super) arguments: BTreeMap<String, String>,
    /// Ports as (address on the host, port on the host, port within); no address is every one.
    pub(super) ports: Vec<(Option<IpAddr>, u16, u16)>,
}

impl NetworkRequest {
    /// Reads it.
    pub(super) fn of(
        settings: &NetworkSettings,
        alloc: &AllocContext,
        group: &TaskGroup,
        node: &Node,
        region: &str,
    ) -> Result<Self, MakeError> {
        let has_containers = group.tasks.iter().any(is_in_engine_network);
        let Some(ask) = group.networks.first() else { return Ok(Self::of_host(has_containers)) };
        let env = service_environment(alloc, group, None, node, region);
        let scope = Scope::new(node, region, &env, &NO_SECRETS);
        let texts = |list: &[String]| list.iter().map(|text| scope.text(text)).collect();
        let mode = match ask.mode.as_str() {
            "" | "host" => Mode::Host,
            "none" => Mode::Loopback,
            "bridge" => Mode::Bridge,
            other => match other.strip_prefix("cni/") {
                Some(name) => Mode::Cni(name.to_owned()),
                None => return Err(MakeError::Mode(other.to_owned())),
            },
        };
        let hostname = Some(scope.text(&ask.hostname)).filter(|name| !name.is_empty());
        if mode == Mode::Host && hostname.is_none() && ask.dns.is_none() {
            return Ok(Self::of_host(has_containers));
        }
        let dns = ask.dns.as_ref().map(|dns| Dns {
            servers: texts(&dns.servers),
            searches: texts(&dns.searches),
            options: texts(&dns.options),
        });
        let arguments = ask.cni.iter().flat_map(|cni| &cni.args);
        let mut arguments: BTreeMap<_, _> =
            arguments.map(|(key, value)| (key.clone(), scope.text(value))).collect();
        arguments.extend(workload_arguments(alloc, region));
        Ok(Self {
            takes_resolver: dns
                .as_ref()
                .is_none_or(|dns| dns.servers.contains(&settings.resolver().to_string()))
                && (mode == Mode::Bridge || (mode == Mode::Host && has_containers)),
            ports: if matches!(mode, Mode::Bridge | Mode::Cni(_)) {
                ports(settings, alloc, mode == Mode::Bridge)?
            } else {
                Vec::new()
            },
            mode,
            hostname,
            dns,
            arguments,
        })
    }

    const fn of_host(takes_resolver: bool) -> Self {
        Self {
            mode: Mode::Host,
            hostname: None,
            dns: None,
            takes_resolver,
            arguments: BTreeMap::new(),
            ports: Vec::new(),
        }
    }

    /// Whether the host's network is all that is asked for.
    pub(super) fn is_of_host(&self) -> bool {
        self.mode == Mode::Host && self.hostname.is_none() && self.dns.is_none()
    }

    /// The ports once an address is known.
    pub(super) fn port_maps(&self, address: Ipv4Addr) -> Vec<PortMap> {
        self.ports.iter().map(|&(host, port, to)| PortMap::new(host, port, address, to)).collect()
    }
}

/// Whether a task outside a group network is a container in its engine's default network.
fn is_in_engine_network(task: &Task) -> bool {
    matches!(&*task.driver, "docker" | "podman")
        && matches!(task.network_mode(), None | Some("bridge" | "default"))
}

/// Returns the arguments that tell CNI plugins whose network they make, except for values that `CNI_ARGS` cannot hold.
fn workload_arguments(alloc: &AllocContext, region: &str) -> impl Iterator<Item = (String, String)> {
    let arguments = [
        ("NOMAD_REGION", region.to_owned()),
        ("NOMAD_NAMESPACE", alloc.job.namespace.clone()),
        ("NOMAD_JOB_ID", alloc.job.id.clone()),
        ("NOMAD_GROUP_NAME", alloc.group.to_string()),
        ("NOMAD_ALLOC_ID", alloc.id.to_string()),
    ];
    arguments
        .into_iter()
        .filter(|(_, value)| !value.contains([';', '=']))
        .map(|(key, value)| (key.to_owned(), value))
}

fn ports(
    settings: &NetworkSettings,
    alloc: &AllocContext,
    bridged: bool,
) -> Result<Vec<(Option<IpAddr>, u16, u16)>, MakeError> {
    let port = |port: &model::AssignedPort| {
        let everywhere = settings.wildcard && port.is_on_default_network();
        let host = if everywhere {
            None
        } else {
            let named = |error: fn(String, String) -> MakeError| {
                error(port.label.to_string(), port.host_ip.to_string())
            };
            let address: IpAddr = port.host_ip.parse().map_err(|_| named(MakeError::HostAddress))?;
            if bridged && address.is_ipv6() && settings.subnet_v6.is_none() {
                return Err(named(MakeError::NoIpv6));
            }
            Some(address)
        };
        Ok((host, port.value, inner_port(port)))
    };
    published_ports(alloc).iter().map(port).collect()
}
