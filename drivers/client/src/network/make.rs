//! Making and removing networks, one at a time.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use driver::TaskNetwork;
use model::{AllocId, Name, NetworkStatus, Node, NodeNetwork};
use sandbox::network::{self as host, Attachment, Attachment6, INNER};
use serde_json::json;

use super::request::{Mode, NetworkRequest};
use super::{cni, files, forward, ipam, rules};
use crate::NetworkSettings;
use crate::shared::Shared;
use crate::shared::networks::{Networks, dir};
use crate::state_db::{Made, Network, PortMap, Subject};
use crate::task::AllocContext;

/// An error from creating an allocation's network.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MakeError {
    /// There is no such mode.
    #[error("there is no network mode {0:?}")]
    Mode(String),
    /// A port is on something that is no address.
    #[error("port {0:?}: host address {1:?} is not a valid IP address")]
    HostAddress(String, String),
    /// A port is on an address of IPv6, and the bridge does not speak it.
    #[error(
        "port {0:?}: host address {1:?} needs a bridge with IPv6: set client.bridge_network_subnet_ipv6 on this node"
    )]
    NoIpv6(String, String),
    /// Every address of the bridge is taken.
    #[error("all addresses of the bridge network are taken")]
    NoAddress,
    /// No file describes the network.
    #[error("there is no CNI network {0:?} on this node")]
    NoConfig(String),
    /// A plugin refuses.
    #[error("CNI plugin {plugin}: {operation}: {reason}")]
    Plugin {
        /// Its type.
        plugin: String,
        /// `ADD` or `DEL`.
        operation: String,
        /// Its error message.
        reason: String,
    },
    /// A driver that makes networks could not.
    #[error("the driver cannot make a network: {0}")]
    Driver(String),
    /// The system refuses.
    #[error("cannot make the network: {step}: {source}")]
    Io {
        /// The step that failed.
        step: &'static str,
        /// The system's answer.
        source: io::Error,
    },
    /// The client cannot record it, or is going away.
    #[error("the network could not be recorded")]
    NotRecorded,
}

impl Networks {
    /// Adds to a node the modes that its allocations can ask for, and the plugins that are installed.
    pub(crate) async fn describe(
        settings: &NetworkSettings,
        fingerprints: &crate::NameFilter,
        node: &mut Node,
    ) {
        if fingerprints.allows("plugins_cni") {
            for (plugin, version) in cni::versions(settings).await {
                node.attributes.insert(format!("plugins.cni.version.{plugin}").into(), version.into());
            }
        }
        let hairpin = Name::from(settings.hairpin.to_string());
        node.attributes.insert(Name::from("nomad.bridge.hairpin_mode"), hairpin);
        if let Some(obstacle) = host::missing() {
            return tracing::debug!(obstacle, "allocations can have no network of their own");
        }
        let mut modes = Vec::new();
        match rules::program() {
            Some(_) => modes.push("bridge".to_owned()),
            None => {
                tracing::info!("network mode \"bridge\" is off: there is no program nft (package nftables)")
            }
        }
        modes.extend(cni::configs(&settings.cni_config_dir).into_keys().map(|name| format!("cni/{name}")));
        let none = || Name::from("");
        node.resources.networks.extend(modes.into_iter().map(|mode| NodeNetwork {
            mode: Name::from(mode),
            device: none(),
            ip: none(),
            cidr: none(),
            mbits: 0,
            alias: none(),
        }));
    }

    /// Plans the network to create, with an unused address. A network that is already known keeps its address.
    fn plan(
        &self,
        settings: &NetworkSettings,
        alloc: AllocId,
        wanted: &NetworkRequest,
    ) -> Result<Network, MakeError> {
        let known = self.known.lock();
        let before = known.get(&alloc);
        let address = match wanted.mode {
            Mode::Bridge => {
                let used: BTreeSet<Ipv4Addr> = known.values().filter_map(|network| network.address).collect();
                let kept = before.and_then(|before| before.address);
                Some(kept.or_else(|| ipam::free(settings, &used)).ok_or(MakeError::NoAddress)?)
            }
            Mode::Host | Mode::Loopback | Mode::Cni(_) => None,
        };
        Ok(Network {
            namespace: (wanted.mode != Mode::Host).then(|| self.dir.join(alloc.to_string())),
            hostname: wanted.hostname.clone(),
            address,
            ports: address.map(|address| wanted.port_maps(address)).unwrap_or_default(),
            status: address.map(|address| NetworkStatus {
                interface: Name::from(INNER),
                address: Name::from(address.to_string()),
                address_v6: Name::from(settings.v6_of(address).map(|v6| v6.to_string()).unwrap_or_default()),
            }),
            ..Network::default()
        })
    }

    /// Writes the rules of every network of the bridge; with the last one goes the bridge. Blocks.
    fn write_rules(&self, settings: &NetworkSettings) -> io::Result<()> {
        let ports = self.ports();
        rules::apply(settings, ports.as_deref())?;
        if ports.is_some() {
            return Ok(());
        }
        let closed = forward::close(settings);
        host::remove_link(&settings.bridge).and(closed)
    }

    /// The ports of every network of the bridge; `None` without any such network.
    fn ports(&self) -> Option<Vec<PortMap>> {
        let known = self.known.lock();
        let bridged = known.values().filter(|network| network.address.is_some());
        let ports: Vec<&[PortMap]> = bridged.map(|network| network.ports.as_slice()).collect();
        (!ports.is_empty()).then(|| ports.concat())
    }

    /// Writes the rules when somebody else has removed them, or `anew`, and has the host's firewall let the bridge
    /// through. Returns what is in the way. Blocks.
    pub(super) fn keep_rules(&self, settings: &NetworkSettings, anew: bool) -> io::Result<Vec<String>> {
        if self.ports().is_none() || !host::has_link(&settings.bridge) {
            return Ok(Vec::new());
        }
        let gone = !rules::are_set(settings);
        if gone {
            tracing::warn!(
                "somebody removed the rules of bridge {}: they are written again",
                settings.bridge
            );
        }
        if gone || anew {
            self.write_rules(settings)?;
        }
        Ok(forward::open(settings))
    }
}

/// Has senders by UDP, who have no connection that could end, find who has these ports now. Blocks.
fn forget_senders(ports: &[PortMap]) {
    let ports: BTreeSet<u16> = ports.iter().map(|port| port.port).collect();
    if let Err(error) = host::forget_udp(&ports) {
        tracing::warn!(%error, "who sent by UDP to the earlier owner of a port may go on doing so for minutes");
    }
}

/// Name of the host's end of an allocation's link.
fn outer(alloc: AllocId) -> String {
    format!("nv{:012x}", alloc.0 >> 80)
}

/// Returns the host name of an allocation's containers.
fn hostname(alloc: AllocId, network: &Network) -> String {
    network.hostname.clone().unwrap_or_else(|| TaskNetwork::default_hostname(&alloc.to_string()))
}

/// Makes the network that an allocation asks for; `None` when that is the host's.
pub(crate) async fn prepare(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
) -> Result<Option<NetworkStatus>, MakeError> {
    let (settings, alloc) = (&shared.config.network, context.id);
    let Some(group) = context.task_group() else { return Ok(None) };
    let Some(wanted) =
        NetworkRequest::of(settings, context, group, &shared.node.current(), &shared.config.region)?
    else {
        return Ok(None);
    };
    let _one_at_a_time = shared.networks.changing.lock().await;
    if let Some(begun) = shared.networks.of(alloc).and_then(|network| network.cni) {
        // By an agent that was killed meanwhile.
        cni::remove(settings, &begun).await;
    }
    let mut network = shared.networks.plan(settings, alloc, &wanted)?;
    let drivers = group.tasks.iter().map(|task| task.driver.as_str()).collect();
    if network.namespace.is_some()
        && let Some(made) = shared
            .drivers
            .make_network(drivers, alloc, Some(&hostname(alloc, &network)))
            .await
            .map_err(MakeError::Driver)?
    {
        network.namespace = Some(made);
    }
    keep(shared, alloc, &network);
    let recorded = shared.db.synced().await.map_err(|_| MakeError::NotRecorded);
    let made = match recorded {
        Ok(()) => make(shared, context, wanted, network).await,
        Err(error) => Err(error),
    };
    match made {
        Ok(network) => {
            keep(shared, alloc, &network);
            Ok(network.status)
        }
        Err(error) => {
            tear_down(shared, alloc).await;
            Err(error)
        }
    }
}

fn keep(shared: &Shared, alloc: AllocId, network: &Network) {
    shared.networks.known.lock().insert(alloc, network.clone());
    shared.db.put_network(alloc, Some(network));
}

/// Makes what was planned.
async fn make(
    shared: &Arc<Shared>,
    context: &AllocContext,
    wanted: NetworkRequest,
    mut network: Network,
) -> Result<Network, MakeError> {
    let settings = &shared.config.network;
    let (owned, alloc) = (Arc::clone(shared), context.id);
    network = shared.block(move || wire(&owned, alloc, network)).await.ok_or(MakeError::NotRecorded)??;
    if let (Mode::Cni(name), Some(namespace)) = (&wanted.mode, &network.namespace) {
        let config = cni::configs(&settings.cni_config_dir).remove(name);
        let config = config.ok_or_else(|| MakeError::NoConfig(name.clone()))?;
        let port = |(host, port, to): &(Option<IpAddr>, u16, u16)| {
            let host = host.map(|host| host.to_string()).unwrap_or_default();
            ["tcp", "udp"].map(|protocol| {
                json!({ "hostPort": port, "containerPort": to, "protocol": protocol, "hostIP": host })
            })
        };
        let subject = Subject {
            id: alloc.to_string(),
            namespace: namespace.clone(),
            arguments: wanted.arguments.clone(),
            ports: wanted.ports.iter().flat_map(port).collect(),
        };
        let planned = Made::planned(config, subject);
        network.cni = Some(planned.clone());
        keep(shared, alloc, &network);
        shared.db.synced().await.map_err(|_| MakeError::NotRecorded)?;
        let added = cni::add(settings, planned).await;
        if added.is_err() {
            // The plugins have taken back what they had made.
            network.cni = None;
            keep(shared, alloc, &network);
        }
        let (made, status) = added?;
        (network.cni, network.status) = (Some(made), Some(status));
    }
    let dir = shared.networks.dir.clone();
    let bridge = settings.gateway();
    let written = shared.block(move || write_files(&dir, alloc, &wanted, network, bridge));
    written
        .await
        .ok_or(MakeError::NotRecorded)?
        .map_err(|source| MakeError::Io { step: "write files", source })
}

/// Makes the namespace and its link. Blocks.
fn wire(shared: &Shared, alloc: AllocId, network: Network) -> Result<Network, MakeError> {
    let (settings, networks) = (&shared.config.network, &shared.networks);
    let failed = |step| move |source| MakeError::Io { step, source };
    fs::create_dir_all(&networks.dir).map_err(failed("make its directory"))?;
    let Some(namespace) = &network.namespace else { return Ok(network) };
    if namespace.starts_with(&networks.dir) {
        host::create(namespace).map_err(failed("make a namespace"))?;
    }
    let Some(address) = network.address else { return Ok(network) };
    let gateway = settings.gateway();
    let is_first = !host::has_link(&settings.bridge);
    host::make_bridge(&settings.bridge, gateway, settings.prefix).map_err(failed("make the bridge"))?;
    let gateway_v6 = settings.v6_of(gateway).zip(settings.subnet_v6);
    if let Some((gateway, (_, prefix))) = gateway_v6 {
        host::add_bridge_address6(&settings.bridge, gateway, prefix)
            .map_err(failed("give the bridge IPv6"))?;
    }
    let v6 = settings.v6_of(address).zip(gateway_v6);
    let v6 = v6.map(|(address, (gateway, (_, prefix)))| Attachment6 { address, prefix, gateway });
    let outer = outer(alloc);
    let attachment = Attachment {
        bridge: &settings.bridge,
        outer: &outer,
        address,
        prefix: settings.prefix,
        gateway,
        v6,
        hairpin: settings.hairpin,
    };
    host::attach(namespace, attachment).map_err(failed("wire it to the bridge"))?;
    networks.write_rules(settings).map_err(failed("set the rules of its ports"))?;
    forget_senders(&network.ports);
    if is_first {
        // What is in the way is told by whoever looks after the rules.
        drop(forward::open(settings));
    }
    Ok(network)
}

/// Writes the files about names. Blocks.
fn write_files(
    dir: &Path,
    alloc: AllocId,
    wanted: &NetworkRequest,
    mut network: Network,
    bridge: Ipv4Addr,
) -> io::Result<Network> {
    let write = |kind: &str, text: String| {
        let path = dir.join(format!("{alloc}.{kind}"));
        fs::write(&path, text).map(|()| path)
    };
    if network.namespace.is_some() || network.hostname.is_some() {
        let address = network.status.as_ref().map_or("127.0.1.1", |status| &*status.address);
        network.hosts = Some(write("hosts", files::hosts(address, &hostname(alloc, &network)))?);
    }
    let bridge = network.address.map(|_| bridge);
    let of_plugins = network.cni.as_ref().and_then(Made::dns);
    let reachable = network.status.as_ref().and_then(|_| files::reachable_resolvers(bridge));
    let resolvers = match wanted.dns.as_ref().or(of_plugins.as_ref()) {
        Some(dns) => Some(files::resolvers(dns, reachable)),
        None => reachable,
    };
    network.resolv_conf = resolvers.map(|text| write("resolv", text)).transpose()?;
    Ok(network)
}

/// Removes the network of an allocation whose tasks have ended; one that has none is fine.
pub(crate) async fn release(shared: &Arc<Shared>, alloc: AllocId) {
    if shared.networks.of(alloc).is_some() {
        let _one_at_a_time = shared.networks.changing.lock().await;
        return tear_down(shared, alloc).await;
    }
    // Of one whose record was lost with the client's state.
    let namespace = shared.networks.dir.join(alloc.to_string());
    if namespace.exists()
        && let Some(Err(error)) = shared.block(move || host::remove(&namespace)).await
    {
        tracing::warn!(%alloc, %error, "a network was not removed cleanly");
    }
}

/// Whether a prepared allocation lacks the network of its own that it asks for, as after the loss of the client's state.
pub(crate) fn is_lost(shared: &Shared, context: &AllocContext) -> bool {
    let ask = context.task_group().and_then(|group| group.networks.first());
    let is_isolated = ask.is_some_and(|ask| !matches!(ask.mode.as_str(), "" | "host"));
    is_isolated && context.paths.is_some() && shared.networks.of(context.id).is_none()
}

/// Whether the recorded namespace of an allocation is gone.
pub(crate) fn has_vanished(shared: &Shared, alloc: AllocId) -> bool {
    let namespace = shared.networks.of(alloc).and_then(|network| network.namespace);
    namespace.is_some_and(|path| !host::exists(&path))
}

async fn tear_down(shared: &Arc<Shared>, alloc: AllocId) {
    let Some(network) = shared.networks.known.lock().remove(&alloc) else { return };
    if let Some(made) = &network.cni {
        cni::remove(&shared.config.network, made).await;
    }
    let owned = Arc::clone(shared);
    let undone = shared.block(move || undo(&owned, alloc, &network)).await;
    if let Some(Err(error)) = undone {
        tracing::warn!(%alloc, %error, "a network was not removed cleanly");
    }
    shared.drivers.remove_network(alloc).await;
    shared.db.put_network(alloc, None);
}

/// Removes link, rules, namespace and files, each whatever became of the one before. Blocks.
fn undo(shared: &Shared, alloc: AllocId, network: &Network) -> io::Result<()> {
    let networks = &shared.networks;
    let mut results = Vec::new();
    if network.address.is_some() {
        results.push(host::remove_link(&outer(alloc)));
        results.push(networks.write_rules(&shared.config.network));
        forget_senders(&network.ports);
    }
    if let Some(namespace) = network.namespace.as_ref().filter(|path| path.starts_with(&networks.dir)) {
        results.push(host::remove(namespace));
    }
    for kind in ["hosts", "resolv"] {
        // Most networks have one of them at most.
        let _ = fs::remove_file(networks.dir.join(format!("{alloc}.{kind}")));
    }
    results.into_iter().collect()
}

/// Removes everything that a killed agent left of its networks. Returns what could not be removed.
pub(crate) fn remove_leftovers(state_dir: &Path, bridge: Option<&str>) -> Vec<String> {
    let mut left = Vec::new();
    let mut note = |what: &dyn std::fmt::Display, result: io::Result<()>| {
        left.extend(result.err().map(|error| format!("{what}: {error}")));
    };
    for entry in fs::read_dir(dir(state_dir)).into_iter().flatten().flatten() {
        note(&entry.path().display(), host::remove(&entry.path()));
    }
    let Some(bridge) = bridge.filter(|bridge| host::has_link(bridge)) else { return left };
    // Which network of IPv6 it had does not matter here.
    let speaks_v6 = Path::new("/proc/sys/net/ipv6").exists();
    let subnet_v6 = speaks_v6.then_some((std::net::Ipv6Addr::UNSPECIFIED, 64));
    let settings = NetworkSettings { bridge: bridge.to_owned(), subnet_v6, ..NetworkSettings::default() };
    note(&format!("rules of {bridge}"), rules::apply(&settings, None));
    note(&format!("exceptions for {bridge} in the host's firewall"), forward::close(&settings));
    note(&format!("bridge {bridge}"), host::remove_link(bridge));
    left
}
