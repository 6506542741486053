//! Interfaces and the addresses that tasks are reached by.

use std::collections::BTreeMap;
use std::net::IpAddr;

use nix::ifaddrs::getifaddrs;
use nix::net::if_::InterfaceFlags;

use crate::sources::{Sources, read, read_number};

/// Assumed when the kernel does not know the speed of an interface, in Mbit/s.
const DEFAULT_MBITS: u32 = 1_000;

/// One address of an interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Address {
    /// The address.
    pub ip: IpAddr,
}

/// One interface that is up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Interface {
    /// Name of the device.
    pub device: String,
    /// Hardware address; empty for loopback.
    pub mac: String,
    /// Speed in Mbit/s.
    pub mbits: u32,
    /// Whether it is the loopback.
    pub loopback: bool,
    /// Whether tasks are reached by it unless they ask for another.
    pub default: bool,
    /// Addresses without link-local ones; IPv4 first, temporary ones last, and otherwise in the kernel's order.
    pub addresses: Vec<Address>,
}

impl Address {
    /// Returns the address as a network of one.
    #[must_use]
    pub fn cidr(&self) -> String {
        match self.ip {
            IpAddr::V4(ip) => format!("{ip}/32"),
            IpAddr::V6(ip) => format!("{ip}/128"),
        }
    }
}

/// The settings that select the interface through which tasks are reached.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct InterfaceSettings<'a> {
    /// Its device.
    pub(crate) device: Option<&'a str>,
    /// Address at which others reach the agent.
    pub(crate) agent: Option<IpAddr>,
}

/// Reads the interfaces of the host. The default one is the wanted device; otherwise that of the default route; on a host
/// without one that by which the agent is reached, or the only one that leads out; otherwise the loopback.
///
/// # Errors
/// When the system does not list its interfaces.
pub(crate) fn read_interfaces(
    sources: &Sources,
    wanted: InterfaceSettings<'_>,
) -> std::io::Result<Vec<Interface>> {
    let mut found: BTreeMap<String, Interface> = BTreeMap::new();
    for entry in getifaddrs()? {
        if !entry.flags.contains(InterfaceFlags::IFF_UP) {
            continue;
        }
        let loopback = entry.flags.contains(InterfaceFlags::IFF_LOOPBACK);
        let interface = found
            .entry(entry.interface_name.clone())
            .or_insert_with(|| named(sources, &entry.interface_name, loopback));
        let ip = entry.address.and_then(|address| {
            let v4 = address.as_sockaddr_in().map(|v4| IpAddr::V4(v4.ip()));
            v4.or_else(|| address.as_sockaddr_in6().map(|v6| IpAddr::V6(v6.ip())))
        });
        interface.addresses.extend(ip.filter(|ip| !is_link_local(*ip)).map(|ip| Address { ip }));
    }
    let mut interfaces: Vec<Interface> = found.into_values().collect();
    let temporary = temporary_addresses(&read(&sources.proc, "net/if_inet6").unwrap_or_default());
    for interface in &mut interfaces {
        // The kernel lists the primary address before floating ones.
        interface.addresses.sort_by_key(|address| (address.ip.is_ipv6(), temporary.contains(&address.ip)));
        interface.addresses.dedup();
    }
    let route = default_route(sources);
    // A bridge leads to the containers of this host.
    let is_bridge = |device: &str| sources.sys.join("class/net").join(device).join("bridge").exists();
    choose_default(&mut interfaces, wanted, route.as_deref(), is_bridge);
    Ok(interfaces)
}

/// Returns the device of the default route: IPv4's, else IPv6's.
#[must_use]
pub fn default_route(sources: &Sources) -> Option<String> {
    read(&sources.proc, "net/route")
        .and_then(|table| default_device(&table))
        .or_else(|| default_ipv6_device(&read(&sources.proc, "net/ipv6_route")?))
}

/// Whether a device leads only to this host's containers or virtual machines, going by the names that their engines give.
#[must_use]
pub fn is_container_bridge(device: &str) -> bool {
    let is_of_docker_network = device.strip_prefix("br-").is_some_and(|id| id.len() == 12);
    is_of_docker_network
        || ["docker", "nomad", "podman", "cni", "virbr", "lxcbr", "lxdbr"]
            .iter()
            .any(|name| device.starts_with(name))
}

fn named(sources: &Sources, device: &str, loopback: bool) -> Interface {
    let dir = sources.sys.join("class/net").join(device);
    let mbits =
        read_number(&dir, "speed").and_then(|speed| u32::try_from(speed).ok()).filter(|speed| *speed > 0);
    let mac = read(&dir, "address").filter(|_| !loopback).unwrap_or_default();
    Interface {
        device: device.to_owned(),
        mac,
        mbits: mbits.unwrap_or(DEFAULT_MBITS),
        loopback,
        default: false,
        addresses: Vec::new(),
    }
}

fn choose_default(
    interfaces: &mut [Interface],
    wanted: InterfaceSettings<'_>,
    route: Option<&str>,
    is_bridge: impl Fn(&str) -> bool,
) {
    let position = |test: &dyn Fn(&Interface) -> bool| interfaces.iter().position(test);
    let by_name =
        |name: &str| position(&|interface| interface.device == name && !interface.addresses.is_empty());
    let by_address = |ip: IpAddr| {
        position(&|interface| {
            !interface.loopback
                && !is_container_bridge(&interface.device)
                && interface.addresses.iter().any(|address| address.ip == ip)
        })
    };
    let leads_out = |interface: &Interface| {
        !interface.loopback
            && !interface.addresses.is_empty()
            && !is_bridge(&interface.device)
            && !is_container_bridge(&interface.device)
    };
    let only_one = || {
        let first = position(&leads_out)?;
        (!interfaces[first + 1..].iter().any(leads_out)).then_some(first)
    };
    let chosen = match wanted.device {
        Some(device) => by_name(device),
        None => route
            .and_then(by_name)
            .or_else(|| wanted.agent.and_then(by_address))
            .or_else(only_one)
            .or_else(|| position(&|interface| interface.loopback)),
    };
    if let Some(chosen) = chosen {
        interfaces[chosen].default = true;
    }
}

/// Returns the device of the default route with the lowest metric.
fn default_device(table: &str) -> Option<String> {
    let route = |line: &str| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let is_default = fields.get(1) == Some(&"00000000") && fields.get(7) == Some(&"00000000");
        is_default.then(|| Some((fields.get(6)?.parse::<u64>().ok()?, (*fields.first()?).to_owned())))?
    };
    table.lines().filter_map(route).min().map(|(_, device)| device)
}

/// The same for the IPv6 table, in which routes that reject everything belong to the loopback.
fn default_ipv6_device(table: &str) -> Option<String> {
    let route = |line: &str| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let [_, "00", _, _, _, metric, _, _, _, device] = fields[..] else { return None };
        let metric = u32::from_str_radix(metric, 16).ok()?;
        (device != "lo").then(|| (metric, device.to_owned()))
    };
    table.lines().filter_map(route).min().map(|(_, device)| device)
}

/// Returns the privacy addresses in the table of IPv6 addresses. They expire within days.
fn temporary_addresses(table: &str) -> Vec<IpAddr> {
    const TEMPORARY: u32 = 0x01;
    let temporary = |line: &str| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let [address, _, _, _, flags, _] = fields[..] else { return None };
        let address = IpAddr::V6(u128::from_str_radix(address, 16).ok()?.into());
        (u32::from_str_radix(flags, 16).ok()? & TEMPORARY != 0).then_some(address)
    };
    table.lines().filter_map(temporary).collect()
}

fn is_link_local(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(v4) => v4.is_link_local(),
        IpAddr::V6(v6) => v6.is_unicast_link_local(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROUTES: &str = "\
Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT
wlan0\t00000000\t010200C0\t0003\t0\t0\t600\t00000000\t0\t0\t0
eth0\t00000000\t010200C0\t0003\t0\t0\t100\t00000000\t0\t0\t0
eth0\t000200C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0
";

    #[test]
    fn the_default_route_with_the_lowest_metric_names_the_device() {
        assert_eq!(default_device(ROUTES).as_deref(), Some("eth0"));
        assert_eq!(default_device("Iface\tDestination\n"), None);
    }

    #[test]
    fn a_privacy_address_is_told_by_its_flag() {
        let table = "fd200000000000000000000000000001 02 40 00 01     eth0\n\
                     fd200000000000000000000000000002 02 40 00 80     eth0\n";
        assert_eq!(temporary_addresses(table), ["fd20::1".parse::<IpAddr>().expect("an address")]);
    }

    #[test]
    fn an_ipv6_default_route_names_the_device_unless_it_rejects() {
        let any = "0".repeat(32);
        let routes = [("00", 1, "lo"), ("40", 2, "lan0"), ("00", 1_024, "eth0"), ("00", 10, "wan0")].map(
            |(prefix, metric, device)| {
                format!("{any} {prefix} {any} 00 {any} {metric:08x} 00000001 00000000 00000003 {device}\n")
            },
        );
        assert_eq!(default_ipv6_device(&routes.concat()).as_deref(), Some("wan0"));
        assert_eq!(default_ipv6_device(&routes[..2].concat()), None);
    }

    #[test]
    fn a_host_without_a_route_is_reached_as_its_agent_is_or_by_its_only_way_out() {
        let interface = |device: &str, ip: [u8; 4]| Interface {
            device: device.to_owned(),
            mac: String::new(),
            mbits: 1,
            loopback: device == "lo",
            default: false,
            addresses: vec![Address { ip: ip.into() }],
        };
        let lo = interface("lo", [127, 0, 0, 1]);
        let eth0 = interface("eth0", [10, 0, 0, 1]);
        let eth1 = interface("eth1", [10, 0, 1, 1]);
        let docker = interface("docker0", [172, 17, 0, 1]);
        let chosen = |found: &[&Interface], device, agent: Option<[u8; 4]>, route| {
            let mut found: Vec<Interface> = found.iter().copied().cloned().collect();
            let wanted = InterfaceSettings { device, agent: agent.map(IpAddr::from) };
            choose_default(&mut found, wanted, route, |device| device == "docker0");
            found.into_iter().find(|one| one.default).map(|one| one.device).unwrap_or_default()
        };
        let both = [&docker, &eth0, &eth1, &lo];
        assert_eq!(chosen(&both, None, Some([10, 0, 1, 1]), Some("eth0")), "eth0");
        assert_eq!(chosen(&both, None, Some([10, 0, 1, 1]), None), "eth1");
        assert_eq!(chosen(&both, None, Some([127, 0, 0, 1]), None), "lo", "either could be meant");
        assert_eq!(chosen(&[&docker, &eth0, &lo], None, Some([127, 0, 0, 1]), None), "eth0");
        assert_eq!(chosen(&[&docker, &lo], None, None, None), "lo");
        assert_eq!(chosen(&both, Some("lo"), None, Some("eth0")), "lo");
        assert_eq!(chosen(&both, Some("eth9"), None, Some("eth0")), "");
    }

    #[test]
    fn this_host_has_a_loopback_with_its_address() {
        let interfaces =
            read_interfaces(&Sources::default(), InterfaceSettings { device: Some("lo"), agent: None })
                .expect("interfaces");
        let lo = interfaces.iter().find(|interface| interface.loopback).expect("loopback");
        assert!(lo.default);
        assert_eq!((lo.mac.as_str(), lo.addresses[0].cidr().as_str()), ("", "127.0.0.1/32"));
        assert!(lo.addresses[0].ip.is_ipv4());
    }
}
