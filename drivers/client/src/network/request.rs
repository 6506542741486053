//! The network that a group requests, with every reference resolved.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use model::{Dns, Node, TaskGroup};

use super::make::MakeError;
use crate::NetworkSettings;
use crate::state_db::PortMap;
use crate::task::{AllocContext, NO_SECRETS, Scope, own_ports, service_environment};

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
    /// Arguments for CNI plugins.
    pub(super) arguments: BTreeMap<String, String>,
    /// Ports as (address on the host, port on the host, port within); no address is every one.
    pub(super) ports: Vec<(Option<IpAddr>, u16, u16)>,
}

impl NetworkRequest {
    /// Reads it; `None` when the host's network is all that is asked for.
    pub(super) fn of(
        settings: &NetworkSettings,
        alloc: &AllocContext,
        group: &TaskGroup,
        node: &Node,
        region: &str,
    ) -> Result<Option<Self>, MakeError> {
        let Some(ask) = group.networks.first() else { return Ok(None) };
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
            return Ok(None);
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
        Ok(Some(Self {
            ports: if matches!(mode, Mode::Bridge | Mode::Cni(_)) {
                ports(settings, alloc, group, mode == Mode::Bridge)?
            } else {
                Vec::new()
            },
            mode,
            hostname,
            dns,
            arguments,
        }))
    }

    /// The ports once an address is known.
    pub(super) fn port_maps(&self, address: Ipv4Addr) -> Vec<PortMap> {
        self.ports.iter().map(|&(host, port, to)| PortMap::new(host, port, address, to)).collect()
    }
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
    group: &TaskGroup,
    bridged: bool,
) -> Result<Vec<(Option<IpAddr>, u16, u16)>, MakeError> {
    let port = |port: &model::AssignedPort| {
        let everywhere = settings.wildcard && matches!(&*port.host_network, "" | "default");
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
        Ok((host, port.value, if port.to > 0 { port.to } else { port.value }))
    };
    let mut all = alloc.assigned.ports_of_group(group);
    all.extend(group.tasks.iter().flat_map(|task| own_ports(&alloc.assigned, task)));
    all.iter().map(port).collect()
}
