//! Making and removing networks: one at a time, except for the calls of plugins.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use driver::TaskNetwork;
use model::{AllocId, NetworkStatus};
use sandbox::network::{self as host, Attachment, Attachment6};
use serde_json::json;
use tokio::sync::MutexGuard;

use super::error::MakeError;
use super::plan::plan;
use super::request::{Mode, NetworkRequest};
use super::{cni, dev, files, forward, guard, rules};
use crate::shared::Shared;
use crate::shared::networks::dir;
use crate::state_db::{Made, Network, PortMap, Subject};
use crate::task::AllocContext;
use crate::{NetworkSettings, dns};

/// Has senders by UDP, who have no connection that could end, find who has these ports now. Blocks.
pub(super) fn forget_senders(ports: &[PortMap]) {
    let ports: BTreeSet<u16> = ports.iter().map(|port| port.port).collect();
    if let Err(error) = host::forget_udp(&ports) {
        tracing::warn!(%error, "who sent by UDP to the earlier owner of a port may go on doing so for minutes");
    }
}

/// Returns the host name of an allocation's containers.
fn hostname(alloc: AllocId, given: Option<&str>) -> String {
    given.map_or_else(|| TaskNetwork::default_hostname(&alloc.to_string()), str::to_owned)
}

/// Makes the network that an allocation asks for; `None` when that is the host's.
pub(crate) async fn prepare(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
) -> Result<Option<NetworkStatus>, MakeError> {
    let (settings, alloc) = (&shared.config.network, context.id);
    let Some(group) = context.task_group() else { return Ok(None) };
    let wanted = NetworkRequest::of(settings, context, group, &shared.node.current(), &shared.config.region)?;
    // Outside the lock, since it may wait for another network to be removed.
    let in_docker = dev::join(shared, context, &wanted).await?;
    if in_docker.is_none() && wanted.is_of_host() && !(wanted.takes_resolver && shared.dns.is_offered) {
        return Ok(None);
    }
    let _busy = shared.networks.lock(alloc).await;
    if let Some(begun) = shared.networks.of(alloc).and_then(|network| network.cni_to_remove()) {
        // By an agent that was killed meanwhile.
        cni::remove(settings, &begun).await;
    }
    let (has_namespace, name) = match &in_docker {
        Some(network) => (network.namespace.is_some(), network.hostname.as_deref()),
        None => (wanted.mode != Mode::Host, wanted.hostname.as_deref()),
    };
    let of_driver = if has_namespace {
        let drivers = group.tasks.iter().map(|task| task.driver.as_str()).collect();
        let name = hostname(alloc, name);
        shared.drivers.make_network(drivers, alloc, Some(&name)).await.map_err(MakeError::Driver)?
    } else {
        None
    };

    let changing = shared.networks.changing.lock().await;
    let mut network = match in_docker.map_or_else(|| plan(shared, context, &wanted), Ok) {
        Ok(network) => network,
        Err(error) => {
            drop(changing);
            remove_of_driver(shared, alloc).await;
            return Err(error);
        }
    };
    network.namespace = of_driver.or(network.namespace);
    keep(shared, alloc, &network);
    if network.resolves
        && let Err(error) = dns::publish(shared).await
    {
        tracing::error!(%alloc, %error, "the DNS server for tasks cannot start, so the allocation gets the host's resolvers");
        network.resolves = false;
        keep(shared, alloc, &network);
    }
    let made = make(shared, context, wanted, network, changing).await;
    if made.is_err() {
        tear_down(shared, alloc).await;
    }
    made
}

fn keep(shared: &Shared, alloc: AllocId, network: &Network) {
    shared.networks.known.lock().insert(alloc, network.clone());
    shared.networks.changes.send_replace(());
    shared.db.put_network(alloc, Some(network));
}

/// Makes what was planned, and records the result.
async fn make(
    shared: &Arc<Shared>,
    context: &AllocContext,
    wanted: NetworkRequest,
    mut network: Network,
    changing: MutexGuard<'_, ()>,
) -> Result<Option<NetworkStatus>, MakeError> {
    shared.db.synced().await.map_err(|_| MakeError::NotRecorded)?;
    let settings = &shared.config.network;
    let (owned, alloc) = (Arc::clone(shared), context.id);
    network = shared.block(move || wire(&owned, alloc, network)).await.ok_or(MakeError::NotRecorded)??;
    if let (Mode::Cni(name), Some(namespace)) = (&wanted.mode, &network.namespace) {
        // It has no address on the bridge, so the rest concerns no other network.
        drop(changing);
        await_removals(shared, name).await;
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
    let owned = Arc::clone(shared);
    let written = shared.block(move || write_files(&owned, alloc, &wanted, network));
    let network = written
        .await
        .ok_or(MakeError::NotRecorded)?
        .map_err(|source| MakeError::Io { step: "write files", source })?;
    keep(shared, alloc, &network);
    Ok(network.status)
}

/// Waits, for a limited time, for the plugins to remove ended allocations from a network: a replacement may need the same address
/// or device.
async fn await_removals(shared: &Shared, cni_name: &str) {
    let mut changes = shared.networks.changes.subscribe();
    let mut leaving = shared.networks.all();
    leaving.retain(|alloc, network| {
        network.cni.as_ref().is_some_and(|made| made.config.name == cni_name)
            && shared.allocs.get(*alloc).is_some_and(|view| view.has_ended())
    });
    let removals = async {
        while leaving.keys().any(|alloc| shared.networks.of(*alloc).is_some()) {
            changes.changed().await.ok();
        }
    };
    tokio::time::timeout(cni::PLUGIN_TIMEOUT, removals).await.ok();
}

/// Makes the namespace and its link. Blocks.
fn wire(shared: &Shared, alloc: AllocId, mut network: Network) -> Result<Network, MakeError> {
    let (settings, networks) = (&shared.config.network, &shared.networks);
    let failed = |step| move |source| MakeError::Io { step, source };
    fs::create_dir_all(&networks.dir).map_err(failed("make its directory"))?;
    if let Some(namespace) = network.namespace.as_ref().filter(|path| path.starts_with(&networks.dir)) {
        host::create(namespace).map_err(failed("make a namespace"))?;
    }
    network.inode = network.namespace.as_ref().and_then(|path| Some(fs::metadata(path).ok()?.ino()));
    // Before it has a link, so that it is never open. What was in an earlier namespace of it is gone.
    networks.guards.lock().remove(&alloc);
    guard::apply(shared, alloc, &network).map_err(failed("set the rules that protect it"))?;
    if !network.needs_bridge() {
        return Ok(network);
    }

    let is_first = !host::has_link(&settings.bridge);
    make_bridge(settings, network.resolves)?;
    attach(settings, alloc, &network)?;
    networks.write_rules(settings).map_err(failed("set the rules of its ports"))?;
    forget_senders(&network.ports);
    let is_first_to_resolve =
        network.resolves && networks.all().values().filter(|other| other.resolves).count() == 1;
    if is_first || is_first_to_resolve {
        // What is in the way is told by whoever looks after the rules.
        drop(networks.open_firewall(settings));
    }
    Ok(network)
}

/// Makes the bridge, or what it lacks. Blocks.
pub(super) fn make_bridge(settings: &NetworkSettings, resolves: bool) -> Result<(), MakeError> {
    let failed = |step| move |source| MakeError::Io { step, source };
    host::make_bridge(&settings.bridge, settings.gateway(), settings.prefix)
        .map_err(failed("make the bridge"))?;
    if resolves {
        host::add_bridge_address(&settings.bridge, settings.resolver(), settings.prefix)
            .map_err(failed("give the bridge the address of the DNS server"))?;
    }
    Ok(())
}

/// Gives the bridge its IPv6 address and has the host forward for it, if that is configured and not so yet. Blocks.
pub(super) fn add_ipv6(settings: &NetworkSettings) -> Result<(), MakeError> {
    let Some((gateway, prefix)) = settings.gateway_v6() else { return Ok(()) };
    host::add_bridge_address6(&settings.bridge, gateway, prefix)
        .map_err(|source| MakeError::Io { step: "give the bridge IPv6", source })
}

/// Links a namespace to the bridge, if it has an address there. Blocks.
pub(super) fn attach(settings: &NetworkSettings, alloc: AllocId, network: &Network) -> Result<(), MakeError> {
    let (Some(namespace), Some(address)) = (&network.namespace, network.address) else { return Ok(()) };
    let (gateway, failed) = (settings.gateway(), |step| move |source| MakeError::Io { step, source });
    add_ipv6(settings)?;
    let v6 = settings.v6_of(address).zip(settings.gateway_v6());
    let v6 = v6.map(|(address, (gateway, prefix))| Attachment6 { address, prefix, gateway });
    let outer = Network::host_link(alloc);
    let attachment = Attachment {
        bridge: &settings.bridge,
        outer: &outer,
        address,
        mac: network.team.map(|team| guard::mac(team, address)),
        prefix: settings.prefix,
        gateway,
        v6,
        hairpin: settings.hairpin,
    };
    host::attach(namespace, attachment).map_err(failed("wire it to the bridge"))
}

/// Writes the files about names. Blocks.
fn write_files(
    shared: &Shared,
    alloc: AllocId,
    wanted: &NetworkRequest,
    mut network: Network,
) -> io::Result<Network> {
    let (dir, settings) = (&shared.networks.dir, &shared.config.network);
    let write = |kind: &str, text: String| {
        let path = dir.join(format!("{alloc}.{kind}"));
        fs::write(&path, text)?;
        // Tasks of any user read it, whatever our umask.
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).map(|()| path)
    };
    if network.namespace.is_some() || network.hostname.is_some() {
        let address = network.status.as_ref().map_or("127.0.1.1", |status| &*status.address);
        network.hosts =
            Some(write("hosts", files::hosts(address, &hostname(alloc, network.hostname.as_deref())))?);
    }
    let resolvers = resolv_conf(settings, wanted, &network);
    network.resolv_conf = resolvers.map(|text| write("resolv", text)).transpose()?;
    Ok(network)
}

/// Returns the `resolv.conf` of a network; none if the host's will do. Blocks.
pub(super) fn resolv_conf(
    settings: &NetworkSettings,
    wanted: &NetworkRequest,
    network: &Network,
) -> Option<String> {
    let bridge = network.address.map(|_| settings.gateway());
    let of_plugins = network.cni.as_ref().and_then(Made::dns);
    let reachable = network.status.as_ref().and_then(|_| files::reachable_resolvers(bridge));
    match wanted.dns.as_ref().or(of_plugins.as_ref()) {
        Some(dns) => Some(files::resolvers(dns, reachable)),
        None if network.resolves && bridge.is_some() => Some(files::with_resolver(settings.resolver())),
        None => reachable,
    }
}

/// Removes the network of an allocation whose tasks have ended; one that has none is fine.
pub(crate) async fn release(shared: &Arc<Shared>, alloc: AllocId) {
    if shared.networks.of(alloc).is_some() {
        let _busy = shared.networks.lock(alloc).await;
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
    is_isolated(context) && context.paths.is_some() && shared.networks.of(context.id).is_none()
}

/// Whether an allocation asks for a network of its own.
pub(crate) fn is_isolated(context: &AllocContext) -> bool {
    let ask = context.task_group().and_then(|group| group.networks.first());
    ask.is_some_and(|ask| !matches!(ask.mode.as_str(), "" | "host"))
}

/// Whether the recorded namespace of an allocation is gone.
pub(crate) fn has_vanished(shared: &Shared, alloc: AllocId) -> bool {
    shared
        .networks
        .of(alloc)
        .is_some_and(|network| network.namespace.is_some() && matches!(network.open_namespace(), Ok(None)))
}

/// Removes a network. The caller holds the allocation's lock.
async fn tear_down(shared: &Arc<Shared>, alloc: AllocId) {
    if let Some(made) = shared.networks.of(alloc).and_then(|network| network.cni_to_remove()) {
        cni::remove(&shared.config.network, &made).await;
    }

    let changing = shared.networks.changing.lock().await;
    let Some(network) = shared.networks.known.lock().remove(&alloc) else { return };
    shared.networks.guards.lock().remove(&alloc);
    shared.networks.changes.send_replace(());
    let (namespace, inode) = (network.namespace.clone(), network.inode);
    let owned = Arc::clone(shared);
    let undone = shared.block(move || undo(&owned, alloc, &network)).await;
    if let Some(Err(error)) = undone {
        tracing::warn!(%alloc, %error, "a network was not removed cleanly");
    }
    // Its address and ports may be recorded for another before the driver answers.
    shared.db.put_network(alloc, Some(&Network { namespace, inode, ..Network::default() }));
    drop(changing);

    remove_of_driver(shared, alloc).await;
    shared.db.put_network(alloc, None);
}

async fn remove_of_driver(shared: &Shared, alloc: AllocId) {
    if let Err(error) = shared.drivers.remove_network(alloc).await {
        tracing::warn!(%alloc, %error, "a driver cannot remove its network yet");
    }
}

/// Removes link, rules, namespace and files, each whatever became of the one before. Blocks.
fn undo(shared: &Shared, alloc: AllocId, network: &Network) -> io::Result<()> {
    let networks = &shared.networks;
    let mut results = Vec::new();
    if network.address.is_some() {
        results.push(host::remove_link(&Network::host_link(alloc)));
    }
    if network.needs_bridge() {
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
    note(&"the DNS server", crate::shared::dns::directory(state_dir).stop());
    for entry in fs::read_dir(dir(state_dir)).into_iter().flatten().flatten() {
        note(&entry.path().display(), host::remove(&entry.path()));
    }
    let Some(bridge) = bridge.filter(|bridge| host::has_link(bridge)) else { return left };
    // Which network of IPv6 it had does not matter here.
    let speaks_v6 = Path::new("/proc/sys/net/ipv6").exists();
    let subnet_v6 = speaks_v6.then_some((std::net::Ipv6Addr::UNSPECIFIED, 64));
    let settings = NetworkSettings { bridge: bridge.to_owned(), subnet_v6, ..NetworkSettings::default() };
    note(&format!("rules of {bridge}"), rules::load(&rules::wanted(&settings, None)));
    note(&format!("exceptions for {bridge} in the host's firewall"), forward::close(&settings));
    note(&format!("bridge {bridge}"), host::remove_link(bridge));
    left
}
