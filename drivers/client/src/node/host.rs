//! The record of a real host: what was fingerprinted and what operators say.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use fingerprint::{Fingerprint, FingerprintError, Interface, Options};
use model::{Core, DEFAULT_NETWORK, DriverInfo, Name, Node, NodeNetwork, NodeResources};

use super::{host_networks, networks};
use crate::identity::Identity;
use crate::state_db::StateDb;
use crate::{AddressFamily, Config, ResourceSettings};

/// Returns what is to be fingerprinted.
pub(crate) fn options(config: &Config) -> Options {
    let mut options = Options::new(config.alloc_dir.clone(), model::COMPATIBLE_WITH);
    options.interface.clone_from(&config.resources.network_interface);
    options.agent_address = config.node.http_addr.parse().ok().map(|address: SocketAddr| address.ip());
    options.cpu_total_mhz = config.resources.cpu_total_mhz;
    options.memory_total_mb = config.resources.memory_total_mb;
    options.disk_total_mb = config.resources.disk_total_mb;
    options.network_mbits = config.resources.network_mbits;
    options
}

/// Fingerprints the host. A configured interface may be missing if the node has used it last: the node then keeps that address.
pub(crate) fn collect(config: &Config, db: &StateDb) -> Result<Fingerprint, FingerprintError> {
    let found = fingerprint::collect(&options(config));
    if let Err(error @ FingerprintError::NoSuchInterface { device, .. }) = &found
        && db.networks().first().is_some_and(|last| *last.device == **device)
    {
        tracing::warn!("{error}; this node keeps its last address");
        return fingerprint::collect(&Options { interface: None, ..options(config) });
    }
    found
}

/// Puts the address first that the node has had.
pub(crate) fn order_addresses(interfaces: &mut [Interface], db: &StateDb, identity: &Identity) {
    let announced = db.networks().first().and_then(|last| last.ip.parse().ok());
    if announced.is_none() && db.address().is_none() && !identity.fresh {
        // Versions that recorded no address took the lowest.
        interfaces.iter_mut().for_each(|interface| interface.addresses.sort());
    }
    networks::order(interfaces, announced, db.address());
}

/// Gives a starting node those of its last addresses that may only be late.
pub(crate) fn keep_late_networks(config: &Config, node: &mut Node, db: &StateDb, interfaces: &[Interface]) {
    let route = fingerprint::default_route(&options(config).sources);
    let (found, mut last) = (&node.resources.networks, db.networks());
    if last.is_empty() {
        let allocs = db.read();
        let ports = Vec::from_iter(allocs.iter().flat_map(|alloc| &alloc.assignment.assigned.ports));
        last = networks::of_ports(&ports, found.first(), interfaces);
    }
    let kept = networks::with_late(config, found, &last, db.address(), interfaces, route.as_deref());
    set_networks(node, kept);
}

/// Records the addresses that a node starts with.
pub(crate) fn record_start(config: &Config, node: &Node, db: &StateDb, identity: &Identity) {
    db.put_networks(&node.resources.networks);
    // Under a version that recorded no address, the node may have had one of IPv4, which is late now.
    let is_known = |address: &IpAddr| address.is_ipv4() || identity.fresh || db.address().is_some();
    if let Some(address) = address(node).filter(is_known) {
        record_address(db, address, config.resources.address_family);
    }
}

/// Builds the record.
pub(crate) fn node(
    config: &Config,
    identity: &Identity,
    found: &Fingerprint,
    drivers: BTreeMap<Name, DriverInfo>,
) -> Node {
    let hostname = found.attributes.get("unique.hostname").map_or("localhost", String::as_str);
    let name = if config.node.name.is_empty() { hostname } else { &config.node.name };
    let mut node = described(config, Node::new(identity.id, identity.secret, name));
    let mut attributes = found.attributes.clone();
    attributes.extend(of_drivers(&drivers).map(|(key, value)| (key.to_string(), value.to_string())));
    if !config.node.http_addr.is_empty() {
        attributes.insert("unique.advertise.address".to_owned(), config.node.http_addr.clone());
    }
    node.drivers = drivers;
    node.resources = resources(&config.resources, found);
    attributes.insert("cpu.totalcompute".to_owned(), node.resources.cpu_mhz.to_string());
    let usable = node.resources.cpu_mhz.saturating_sub(config.resources.reserved.cpu_mhz);
    attributes.insert("cpu.usablecompute".to_owned(), usable.to_string());
    attributes.insert("cpu.numcores".to_owned(), node.resources.cores.len().max(1).to_string());
    attributes.insert("cpu.reservablecores".to_owned(), node.resources.cores.len().to_string());
    if let Some(free) = config.resources.disk_free_mb {
        attributes.insert("unique.storage.bytesfree".to_owned(), (free << 20).to_string());
    }
    if config.withheld.service_discovery {
        attributes.remove("nomad.service_discovery");
    }
    node.attributes = names(&attributes);
    set_networks(&mut node, host_networks(&config.resources, &found.interfaces));
    for network in &config.resources.host_networks {
        if node.resources.networks.iter().all(|found| found.alias != network.name) {
            tracing::warn!(network = %network.name, "no address of this host belongs to the host network");
        }
    }
    if config.shared_host.is_some() {
        node.announce_shared_host();
    }
    node.reserved = config.resources.reserved.clone();
    node.host_volumes = config
        .volumes
        .configured
        .iter()
        .map(|(name, volume)| (Name::from(name.as_str()), volume.clone()))
        .collect();
    node
}

/// Returns the addresses of the default network, then those of the named ones.
pub(crate) fn host_networks(settings: &ResourceSettings, interfaces: &[Interface]) -> Vec<NodeNetwork> {
    let mut resources = NodeResources {
        networks: default_networks(interfaces, settings.address_family),
        ..NodeResources::default()
    };
    host_networks::add(&settings.host_networks, interfaces, &mut resources);
    resources.networks
}

pub(crate) fn set_networks(node: &mut Node, networks: Vec<NodeNetwork>) {
    node.attributes.extend(
        networks.first().map(|first| (Name::from("unique.network.ip-address"), Name::clone(&first.ip))),
    );
    node.resources.networks = networks;
}

/// Returns the address at which a node's services are registered.
pub(crate) fn address(node: &Node) -> Option<IpAddr> {
    node.resources.networks.first()?.ip.parse().ok()
}

/// Records the node's address if it is of the `preferred` family. Otherwise it does not if the recorded one may only be late, as after a boot.
pub(crate) fn record_address(db: &StateDb, address: IpAddr, preferred: Option<AddressFamily>) {
    if is_preferred(address, preferred)
        || db.address().is_none_or(|recorded| NodeNetwork::can_stand_in(recorded, address))
    {
        db.put_address(address);
    }
}

/// Whether this is a real address of the preferred family.
pub(crate) fn is_preferred(address: IpAddr, preferred: Option<AddressFamily>) -> bool {
    preferred == Some(family_of(address)) && !address.is_loopback()
}

const fn family_of(ip: IpAddr) -> AddressFamily {
    if ip.is_ipv6() { AddressFamily::Ipv6 } else { AddressFamily::Ipv4 }
}

/// Returns a warning for each resource of which so much is reserved that jobs get none.
pub(crate) fn excess_reservations(node: &Node) -> Vec<String> {
    let (has, reserved) = (&node.resources, &node.reserved);
    let amounts = [
        ("cpu", u64::from(reserved.cpu_mhz), u64::from(has.cpu_mhz), "MHz"),
        ("memory", reserved.memory_mb, has.memory_mb, "MB"),
        ("disk", reserved.disk_mb, has.disk_mb, "MB"),
    ];
    let excess = amounts.into_iter().filter(|&(_, reserved, has, _)| reserved > 0 && reserved >= has);
    let mut warnings: Vec<String> = excess
        .map(|(key, reserved, has, unit)| {
            format!("client.reserved.{key} is {reserved} {unit}, and this host has {has} {unit}: no job fits")
        })
        .collect();
    if !has.cores.is_empty() && has.cores.iter().all(|core| core.disabled) {
        warnings.push("client.reserved.cores names every core: no job that asks for cores fits".to_owned());
    }
    warnings
}

/// Returns the attributes that drivers add to a node: that they are there, and what else they say of themselves.
pub(crate) fn of_drivers(drivers: &BTreeMap<Name, DriverInfo>) -> impl Iterator<Item = (Name, Name)> {
    drivers.iter().filter(|(_, info)| info.detected).flat_map(|(driver, info)| {
        let own = Name::from(format!("driver.{driver}"));
        let others = info.attributes.iter().filter(|(key, _)| **key != own);
        let others: Vec<_> = others.map(|(key, value)| (Name::clone(key), Name::clone(value))).collect();
        others.into_iter().chain([(own, Name::from("1"))])
    })
}

/// Sets what operators say of a node.
pub(super) fn described(config: &Config, mut node: Node) -> Node {
    node.datacenter = Name::from(config.node.datacenter.as_str());
    node.class = Name::from(config.node.class.as_str());
    node.pool = Name::from(config.node.pool.as_str());
    node.http_addr = Name::from(config.node.http_addr.as_str());
    node.tls_enabled = config.node.tls_enabled;
    node.meta = names(&config.node.meta);
    node.gc_volumes = config.volumes.forget_with_node;
    node.eligible = !config.withheld.allocations;
    node
}

/// Returns a map of shared texts.
pub(crate) fn names(map: &BTreeMap<String, String>) -> BTreeMap<Name, Name> {
    map.iter().map(|(key, value)| (Name::from(key.as_str()), Name::from(value.as_str()))).collect()
}

fn resources(settings: &ResourceSettings, found: &Fingerprint) -> NodeResources {
    let narrow = |number: u64| u32::try_from(number).unwrap_or(u32::MAX);
    let cores: Vec<Core> = found
        .cpu
        .cores
        .iter()
        .filter_map(|core| {
            let id = u16::try_from(core.id).ok()?;
            let wanted = settings.cores.as_ref().is_none_or(|cores| cores.contains(&id));
            wanted.then(|| Core {
                id,
                numa: u8::try_from(core.numa).unwrap_or(0),
                socket: u8::try_from(core.socket).unwrap_or(0),
                mhz: core.mhz(),
                disabled: settings.reserved.cores.contains(&id),
            })
        })
        .collect();
    // A share of the host without a figure of its own has what its cores have.
    let of_cores: u64 = cores.iter().map(|core| u64::from(core.mhz)).sum();
    let cpu = match (settings.cpu_total_mhz, &settings.cores) {
        (None, Some(_)) if of_cores > 0 => of_cores,
        _ => found.cpu_total_mhz,
    };
    NodeResources {
        cpu_mhz: narrow(cpu),
        cores,
        memory_mb: found.memory_mb,
        disk_mb: settings.disk_free_mb.unwrap_or(found.disk_mb),
        networks: Vec::new(),
        host_networks: settings.host_networks.clone(),
        dynamic_ports: settings.dynamic_ports,
        devices: Vec::new(),
        max_allocs: settings.max_allocs,
    }
}

/// Returns the addresses of the default interface, those of the wanted kind first.
fn default_networks(interfaces: &[Interface], family: Option<AddressFamily>) -> Vec<NodeNetwork> {
    let Some(interface) = interfaces.iter().find(|interface| interface.default) else { return Vec::new() };
    let network = |address: &fingerprint::Address| NodeNetwork {
        mode: Name::from("host"),
        device: Name::from(interface.device.as_str()),
        ip: Name::from(address.ip.to_string()),
        cidr: Name::from(address.cidr()),
        mbits: interface.mbits,
        alias: Name::from(DEFAULT_NETWORK),
    };
    let is_other =
        |address: &fingerprint::Address| family.is_some_and(|family| family != family_of(address.ip));
    let (others, wanted): (Vec<_>, Vec<_>) = interface.addresses.iter().partition(|one| is_other(one));
    wanted.into_iter().chain(others).map(network).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_that_may_be_late_stays_recorded() {
        let dir = tempfile::tempdir().expect("a directory");
        let db = StateDb::open(dir.path(), model::Timestamp::NEVER).expect("database");
        let recorded = ["127.0.0.1", "10.0.0.1", "127.0.0.1", "fd00::1", "10.0.0.2"].map(|address| {
            record_address(&db, address.parse().expect("an address"), None);
            db.address().expect("recorded").to_string()
        });
        assert_eq!(recorded, ["127.0.0.1", "10.0.0.1", "10.0.0.1", "10.0.0.1", "10.0.0.2"]);

        let preferred = "fd00::1".parse().expect("an address");
        record_address(&db, preferred, Some(AddressFamily::Ipv6));
        assert_eq!(db.address(), Some(preferred));
    }

    #[test]
    fn a_reservation_that_leaves_nothing_is_warned_of() {
        let mut node = testkit::node(1);
        (node.resources.memory_mb, node.reserved.memory_mb) = (2048, 2047);
        assert_eq!(excess_reservations(&node), Vec::<String>::new());
        node.reserved.memory_mb = 4096;
        let core = Core { id: 0, numa: 0, socket: 0, mhz: 1000, disabled: true };
        node.resources.cores = vec![core];
        assert_eq!(
            excess_reservations(&node),
            [
                "client.reserved.memory is 4096 MB, and this host has 2048 MB: no job fits",
                "client.reserved.cores names every core: no job that asks for cores fits"
            ]
        );
    }
}
