//! Networks of the host that operators gave a name: groups ask for ports on their addresses by it.

use std::net::IpAddr;

use fingerprint::Interface;
use model::{HostNetwork, Name, NodeNetwork, NodeResources};

use crate::config::parse_network;

/// Adds the named networks to a node, with every address of the host that belongs to each. An address may belong to
/// several. On each interface IPv4 comes first, whatever the family of the node's own address.
pub(super) fn add(named: &[HostNetwork], interfaces: &[Interface], resources: &mut NodeResources) {
    for network in named {
        let of_interface =
            |interface: &&Interface| network.interface.is_empty() || *network.interface == *interface.device;
        for interface in interfaces.iter().filter(of_interface) {
            let mut own = interface.addresses.clone();
            own.retain(|one| network.cidr.is_empty() || within(&network.cidr, one.ip));
            own.sort_by_key(|one| one.ip.is_ipv6());
            resources.networks.extend(own.iter().map(|address| NodeNetwork {
                mode: Name::from("host"),
                device: Name::from(interface.device.as_str()),
                ip: Name::from(address.ip.to_string()),
                cidr: Name::from(address.cidr()),
                mbits: interface.mbits,
                alias: Name::clone(&network.name),
            }));
        }
    }
    resources.host_networks = named.to_vec();
}

/// Whether an address is in a network such as `10.0.0.0/8`; an address without a prefix stands for itself.
fn within(network: &str, ip: IpAddr) -> bool {
    let Some((first, bits)) = parse_network(network) else { return false };
    let (first, ip, length) = match (first, ip) {
        (IpAddr::V4(first), IpAddr::V4(ip)) => (u128::from(u32::from(first)), u128::from(u32::from(ip)), 32),
        (IpAddr::V6(first), IpAddr::V6(ip)) => (u128::from(first), u128::from(ip), 128),
        _ => return false,
    };
    // Nothing is left to compare when every bit may differ.
    (first ^ ip).checked_shr(length - bits).unwrap_or(0) == 0
}

#[cfg(test)]
mod tests {
    use fingerprint::Address;

    use super::*;

    #[test]
    fn an_address_belongs_to_networks_by_its_bits() {
        for (network, ip, expected) in [
            ("10.0.0.0/8", "10.9.8.7", true),
            ("10.0.0.0/8", "11.0.0.1", false),
            ("192.168.1.128/25", "192.168.1.127", false),
            ("10.1.2.3", "10.1.2.3", true),
            ("0.0.0.0/0", "8.8.8.8", true),
            ("::/0", "fd00::1", true),
            ("fd00::/8", "fd12::1", true),
            ("fd00::/8", "10.0.0.1", false),
            ("10.0.0.0/33", "10.0.0.1", false),
            ("nonsense", "10.0.0.1", false),
        ] {
            assert_eq!(within(network, ip.parse().expect("address")), expected, "{network} {ip}");
        }
    }

    #[test]
    fn groups_find_addresses_by_the_names_of_networks() {
        let interface = |device: &str, ips: &[&str]| Interface {
            device: device.to_owned(),
            mac: String::new(),
            mbits: 1_000,
            loopback: false,
            default: device == "eth0",
            addresses: ips.iter().map(|ip| Address { ip: ip.parse().expect("address") }).collect(),
        };
        let interfaces =
            [interface("eth0", &["10.0.0.1", "fd00::1"]), interface("eth1", &["fd07::1", "192.168.7.1"])];
        let network = |name: &str, interface: &str, cidr: &str| HostNetwork {
            name: Name::from(name),
            interface: Name::from(interface),
            cidr: Name::from(cidr),
            reserved_ports: Name::from("22"),
        };
        let named =
            [network("inner", "", "10.0.0.0/8"), network("back", "eth1", ""), network("none", "eth9", "")];
        let mut resources = NodeResources::default();
        add(&named, &interfaces, &mut resources);
        let found: Vec<String> =
            resources.networks.iter().map(|one| format!("{} {} {}", one.alias, one.device, one.ip)).collect();
        assert_eq!(found, ["inner eth0 10.0.0.1", "back eth1 192.168.7.1", "back eth1 fd07::1"]);
        assert_eq!(resources.host_networks, named);
    }
}
