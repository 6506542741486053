//! The choice of a node's addresses, from those that it has had and those that its host has now.

use std::collections::BTreeSet;
use std::net::IpAddr;

use fingerprint::{Address, Interface};
use model::{AssignedPort, DEFAULT_NETWORK, Name, NodeNetwork};

use super::host;
use crate::Config;

/// Whether the host lacks an address.
pub(crate) fn is_gone(ip: &str, interfaces: &[Interface]) -> bool {
    ip.parse().is_ok_and(|ip: IpAddr| !ip.is_loopback() && holder(interfaces, ip).is_none())
}

/// Returns the addresses of these networks that the host lacks.
pub(crate) fn missing(networks: &[NodeNetwork], interfaces: &[Interface]) -> BTreeSet<Name> {
    networks.iter().map(|network| &network.ip).filter(|ip| is_gone(ip, interfaces)).cloned().collect()
}

/// Returns the networks to start with: those `found`, except where an address from the `last` run may only be late, as after a boot.
/// `route` is the device of the default route.
pub(crate) fn with_late(
    config: &Config,
    found: &[NodeNetwork],
    last: &[NodeNetwork],
    recorded: Option<IpAddr>,
    interfaces: &[Interface],
    route: Option<&str>,
) -> Vec<NodeNetwork> {
    let chosen = config.resources.network_interface.as_deref().or(route);
    let is_late = |alias: &str| {
        of(last, alias).next().is_some_and(|first| {
            let has_moved = alias == DEFAULT_NETWORK && chosen.is_some_and(|device| *device != *first.device);
            let held_on = address(first).and_then(|ip| holder(interfaces, ip)).map(|holder| &*holder.device);
            !has_moved && held_on != Some(&*first.device)
        })
    };
    if !aliases(config).any(is_late) {
        return found.to_vec();
    }

    let late = last.iter().filter(|network| is_late(&network.alias));
    let known: Vec<_> =
        found.iter().filter(|network| !is_late(&network.alias)).chain(late).cloned().collect();
    wanted(config, &known, recorded, interfaces)
}

/// Returns the networks that these ports are on, for a node whose earlier release has recorded none. Its `own` one is left out, and so
/// taken as it is found, unless all its ports are on missing addresses of the other family.
pub(crate) fn of_ports(
    ports: &[&AssignedPort],
    own: Option<&NodeNetwork>,
    interfaces: &[Interface],
) -> Vec<NodeNetwork> {
    let addressed = || ports.iter().filter_map(|port| Some((port, port.host_ip.parse::<IpAddr>().ok()?)));
    let lacks_family = |own: IpAddr| {
        let mut used = addressed().filter(|(port, _)| port.is_on_default_network());
        used.all(|(port, ip)| ip.is_ipv4() != own.is_ipv4() && is_gone(&port.host_ip, interfaces))
    };
    let own_device = own
        .filter(|own| address(own).is_some_and(|ip| !ip.is_loopback() && lacks_family(ip)))
        .map(|own| &own.device);

    let mut networks: Vec<NodeNetwork> = Vec::new();
    for (port, ip) in addressed() {
        let device = if port.is_on_default_network() { own_device.cloned() } else { Some(Name::default()) };
        if let Some(device) = device
            && of(&networks, port.network()).next().is_none()
        {
            networks.push(NodeNetwork {
                mode: Name::from("host"),
                device,
                ip: Name::clone(&port.host_ip),
                cidr: Name::from(Address { ip }.cidr()),
                mbits: 0,
                alias: Name::from(port.network()),
            });
        }
    }
    networks
}

/// Returns the networks once the `late` addresses are given up. The node keeps them if it would have no address of its own otherwise.
/// It also keeps the named networks that are `needed`: without them the next allocation with local data would go to another node.
pub(crate) fn without_late(
    config: &Config,
    known: &[NodeNetwork],
    late: &BTreeSet<Name>,
    needed: &BTreeSet<Name>,
    recorded: Option<IpAddr>,
    interfaces: &[Interface],
) -> Vec<NodeNetwork> {
    let stays = |network: &&NodeNetwork| {
        !late.contains(&network.ip) || (*network.alias != *DEFAULT_NETWORK && needed.contains(&network.alias))
    };
    let present: Vec<_> = known.iter().filter(stays).cloned().collect();
    let networks = wanted(config, &present, recorded, interfaces);
    if of(&networks, DEFAULT_NETWORK).next().is_some() {
        networks
    } else {
        wanted(config, known, recorded, interfaces)
    }
}

/// Returns the networks of a node that goes back to the interface of an address that it has `left`, once that interface has one.
pub(crate) fn back_on(
    config: &Config,
    known: &[NodeNetwork],
    left: &NodeNetwork,
    interfaces: &[Interface],
) -> Option<Vec<NodeNetwork>> {
    let others = known.iter().filter(|network| *network.alias != *DEFAULT_NETWORK);
    let known: Vec<_> = [left].into_iter().chain(others).cloned().collect();
    let networks = wanted(config, &known, address(left), interfaces);
    (!is_gone(&networks.first()?.ip, interfaces)).then_some(networks)
}

/// Returns the node's networks for these interfaces. A host network without a usable address keeps its `known` ones.
pub(crate) fn wanted(
    config: &Config,
    known: &[NodeNetwork],
    recorded: Option<IpAddr>,
    interfaces: &[Interface],
) -> Vec<NodeNetwork> {
    let own = of(known, DEFAULT_NETWORK).next();
    let announced = own.and_then(address);
    let holder = recorded.into_iter().chain(announced).find_map(|ip| holder(interfaces, ip));
    let held_on = holder.filter(|holder| !holder.loopback).map(|holder| &*holder.device);
    // An outage of its device does not move the node to another network, such as that of storage.
    let last = own.filter(|_| announced.is_some_and(|ip| !ip.is_loopback())).map(|network| &*network.device);

    let mut ordered = interfaces.to_vec();
    if let Some(device) = config.resources.network_interface.as_deref().or(held_on).or(last) {
        ordered.iter_mut().for_each(|interface| interface.default = interface.device == device);
    }
    order(&mut ordered, announced, recorded);

    let found = host::host_networks(&config.resources, &ordered);
    let mut networks: Vec<NodeNetwork> = Vec::new();
    for alias in aliases(config) {
        if of(&networks, alias).next().is_none() {
            let [old, new] = [known, &found].map(|all| Vec::from_iter(of(all, alias).filter_map(address)));
            let is_usable = new.first().is_some_and(|&first| {
                old.first().is_none_or(|old| new.contains(old) || NodeNetwork::can_stand_in(*old, first))
                    || (alias == DEFAULT_NETWORK && is_of_own_family(config, recorded, first))
            });
            networks.extend(of(if is_usable { &found } else { known }, alias).cloned());
        }
    }
    networks.extend(of(known, "").cloned());
    networks
}

/// Puts the node's addresses first on their interfaces. The recorded one decides the family even while it is gone; without one it is IPv4.
pub(crate) fn order(interfaces: &mut [Interface], announced: Option<IpAddr>, recorded: Option<IpAddr>) {
    let wants_ipv6 = recorded.is_some_and(|ip| ip.is_ipv6());
    for interface in interfaces {
        interface.addresses.sort_by_key(|&Address { ip }| {
            (ip.is_ipv6() != wants_ipv6, Some(ip) != recorded, Some(ip) != announced)
        });
    }
}

fn is_of_own_family(config: &Config, recorded: Option<IpAddr>, ip: IpAddr) -> bool {
    host::is_preferred(ip, config.resources.address_family)
        || recorded.is_some_and(|recorded| !recorded.is_loopback() && NodeNetwork::can_stand_in(recorded, ip))
}

fn aliases(config: &Config) -> impl Iterator<Item = &str> {
    [DEFAULT_NETWORK].into_iter().chain(config.resources.host_networks.iter().map(|network| &*network.name))
}

fn of<'a>(networks: &'a [NodeNetwork], alias: &str) -> impl Iterator<Item = &'a NodeNetwork> {
    networks.iter().filter(move |network| *network.alias == *alias)
}

fn address(network: &NodeNetwork) -> Option<IpAddr> {
    network.ip.parse().ok()
}

fn holder(interfaces: &[Interface], ip: IpAddr) -> Option<&Interface> {
    interfaces.iter().find(|interface| interface.addresses.iter().any(|address| address.ip == ip))
}

#[cfg(test)]
mod tests {
    use model::HostNetwork;

    use super::*;
    use crate::AddressFamily;

    /// A host with `eth0`, and with the network `storage` on `st0`.
    struct Site {
        config: Config,
        networks: Vec<NodeNetwork>,
        recorded: Option<IpAddr>,
        needed: BTreeSet<Name>,
    }

    /// Without a route, the default interface is the first that has an address.
    fn interfaces(lan: &[&str], storage: &[&str]) -> Vec<Interface> {
        let interface = |device: &str, ips: &[&str], default| Interface {
            device: device.to_owned(),
            mac: String::new(),
            mbits: 1000,
            loopback: false,
            default,
            addresses: ips.iter().map(|ip| Address { ip: ip.parse().unwrap() }).collect(),
        };
        vec![interface("eth0", lan, !lan.is_empty()), interface("st0", storage, lan.is_empty())]
    }

    impl Site {
        fn new(lan: &[&str], storage: &[&str]) -> Self {
            let mut config = Config::new("state".into(), "alloc".into());
            config.resources.host_networks = vec![HostNetwork {
                name: "storage".into(),
                interface: "st0".into(),
                cidr: "".into(),
                reserved_ports: "".into(),
            }];
            let networks = host::host_networks(&config.resources, &interfaces(lan, storage));
            Self { recorded: address(&networks[0]), config, networks, needed: BTreeSet::new() }
        }

        fn boot(&mut self, lan: &[&str], storage: &[&str], route: Option<&str>) -> String {
            let interfaces = interfaces(lan, storage);
            let found = host::host_networks(&self.config.resources, &interfaces);
            self.take(with_late(&self.config, &found, &self.networks, self.recorded, &interfaces, route))
        }

        fn follow(&mut self, lan: &[&str], storage: &[&str]) -> String {
            self.take(wanted(&self.config, &self.networks, self.recorded, &interfaces(lan, storage)))
        }

        fn give_up(&mut self, lan: &[&str], storage: &[&str]) -> String {
            let interfaces = interfaces(lan, storage);
            let (known, late) = (&self.networks, missing(&self.networks, &interfaces));
            self.take(without_late(&self.config, known, &late, &self.needed, self.recorded, &interfaces))
        }

        /// Returns the first address of each network.
        fn take(&mut self, networks: Vec<NodeNetwork>) -> String {
            self.networks = networks;
            let firsts = aliases(&self.config).filter_map(|alias| of(&self.networks, alias).next());
            Vec::from_iter(firsts.map(|network| &*network.ip)).join(" ")
        }
    }

    #[test]
    fn a_late_lease_does_not_move_the_node_to_its_storage_network() {
        let mut site = Site::new(&["10.0.0.1"], &["10.9.0.1"]);
        assert_eq!(site.boot(&[], &["10.9.0.1"], None), "10.0.0.1 10.9.0.1");
        assert_eq!(site.follow(&["10.0.0.2"], &["10.9.0.1"]), "10.0.0.2 10.9.0.1");
    }

    #[test]
    fn a_default_route_on_another_device_moves_the_node_at_its_start() {
        let mut site = Site::new(&["10.0.0.1"], &["10.9.0.1"]);
        assert_eq!(site.boot(&[], &["10.9.0.1"], Some("st0")), "10.9.0.1 10.9.0.1");
    }

    #[test]
    fn a_late_host_network_stays_until_it_is_given_up() {
        let mut site = Site::new(&["10.0.0.1"], &["10.9.0.1"]);
        assert_eq!(site.boot(&["10.0.0.2"], &[], Some("eth0")), "10.0.0.2 10.9.0.1");
        assert_eq!(site.give_up(&["10.0.0.2"], &[]), "10.0.0.2");
    }

    #[test]
    fn a_host_network_that_local_data_needs_is_not_given_up() {
        let mut site = Site { needed: ["storage".into()].into(), ..Site::new(&["10.0.0.1"], &["10.9.0.1"]) };
        assert_eq!(site.give_up(&["10.0.0.1"], &[]), "10.0.0.1 10.9.0.1");
    }

    fn port(ip: &str, host_network: &str) -> AssignedPort {
        AssignedPort {
            label: "db".into(),
            value: 5432,
            to: 0,
            host_ip: ip.into(),
            host_network: host_network.into(),
            reserved: true,
        }
    }

    #[test]
    fn the_ports_of_an_earlier_release_show_a_late_family() {
        let boot = |found: &str, used: &[&str]| {
            let mut site = Site { recorded: None, ..Site::new(&[found], &[]) };
            let ports = Vec::from_iter(used.iter().map(|ip| port(ip, "default")));
            site.networks =
                of_ports(&Vec::from_iter(&ports), site.networks.first(), &interfaces(&[found], &[]));
            site.boot(&[found], &[], Some("eth0"))
        };
        assert_eq!(boot("fd00::1", &["10.0.0.1"]), "10.0.0.1");
        assert_eq!(boot("10.0.0.1", &["fd00::1"]), "fd00::1");
        assert_eq!(boot("fd00::1", &["10.0.0.1", "fd00::1"]), "fd00::1");
        assert_eq!(boot("10.0.0.2", &["10.0.0.1"]), "10.0.0.2");
    }

    #[test]
    fn the_ports_of_an_earlier_release_show_a_late_host_network() {
        let networks = of_ports(&[&port("10.9.0.1", "storage")], None, &[]);
        let mut site = Site { networks, ..Site::new(&["10.0.0.1"], &[]) };
        assert_eq!(site.boot(&["10.0.0.1"], &[], None), "10.0.0.1 10.9.0.1");
        assert_eq!(site.follow(&["10.0.0.1"], &["10.9.0.2"]), "10.0.0.1 10.9.0.2");
    }

    #[test]
    fn a_node_goes_back_to_the_interface_that_it_has_given_up() {
        let mut site = Site::new(&["10.0.0.1"], &["10.9.0.1"]);
        let left = site.networks[0].clone();
        assert_eq!(site.give_up(&[], &["10.9.0.1"]), "10.9.0.1 10.9.0.1");

        let back = |lan| back_on(&site.config, &site.networks, &left, &interfaces(lan, &["10.9.0.1"]));
        assert_eq!(back(&[]), None);
        assert_eq!(&*back(&["10.0.0.2"]).unwrap()[0].ip, "10.0.0.2");
    }

    #[test]
    fn a_configured_interface_is_never_given_up() {
        let mut site = Site::new(&["10.0.0.1"], &["10.9.0.1"]);
        site.config.resources.network_interface = Some("eth0".to_owned());
        assert_eq!(site.boot(&[], &["10.9.0.1"], Some("st0")), "10.0.0.1 10.9.0.1");
        assert_eq!(site.give_up(&[], &["10.9.0.1"]), "10.0.0.1 10.9.0.1");
    }

    #[test]
    fn the_other_family_stands_in_only_after_the_wait_and_until_a_new_lease() {
        let mut site = Site::new(&["10.0.0.1", "fd00::1"], &[]);
        assert_eq!(site.boot(&["fd00::1"], &[], Some("eth0")), "10.0.0.1");
        assert_eq!(site.give_up(&["fd00::1"], &[]), "fd00::1");
        assert_eq!(site.follow(&["10.0.0.2", "fd00::1"], &[]), "10.0.0.2");
    }

    #[test]
    fn a_node_stays_in_its_family_when_the_other_is_added() {
        let mut site = Site::new(&["fd00::1"], &[]);
        assert_eq!(site.follow(&["10.0.0.1", "fd00::1"], &[]), "fd00::1");
        assert_eq!(site.follow(&["10.0.0.1"], &[]), "fd00::1");
        assert_eq!(site.follow(&["10.0.0.1", "fd00::2"], &[]), "fd00::2");
    }

    #[test]
    fn the_preferred_family_takes_over_when_it_arrives() {
        let mut site = Site::new(&["10.0.0.1"], &["fd09::1"]);
        site.config.resources.address_family = Some(AddressFamily::Ipv6);
        assert_eq!(site.follow(&["10.0.0.1", "fd00::1"], &["10.9.0.1", "fd09::1"]), "fd00::1 10.9.0.1");
    }

    #[test]
    fn the_preferred_family_takes_over_from_a_lost_address() {
        let mut site = Site::new(&["10.0.0.1"], &[]);
        site.config.resources.address_family = Some(AddressFamily::Ipv6);
        assert_eq!(site.follow(&["fd00::1"], &[]), "fd00::1");
    }

    #[test]
    fn a_node_without_a_record_takes_ipv4_when_it_arrives() {
        let mut site = Site { recorded: None, ..Site::new(&["fd00::1"], &[]) };
        assert_eq!(site.follow(&["fd00::2", "fd00::1"], &[]), "fd00::1");
        assert_eq!(site.follow(&["10.0.0.1", "fd00::1"], &[]), "10.0.0.1");
    }
}
