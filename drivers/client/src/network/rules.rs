//! The rules of all networks of the bridge as one text, which takes the place of the one before at once.

use std::fmt::{Display, Write};
use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;

use super::{fetcher_rule, files, tools};
use crate::shared::networks::{DnsDetour, Fetcher};
use crate::state_db::PortMap;
use crate::{NetworkSettings, dns};

impl PortMap {
    /// A port of one address of the host, or of every one, that leads to `address` and `to`.
    pub(super) fn new(host: Option<IpAddr>, port: u16, address: Ipv4Addr, to: u16) -> Self {
        let (host, host_v6) = match host {
            None => (None, None),
            Some(IpAddr::V4(v4)) => (Some(v4), None),
            Some(IpAddr::V6(v6)) => (None, Some(v6)),
        };
        Self { host, host_v6, port, address, to }
    }

    const fn is_everywhere(&self) -> bool {
        self.host.is_none() && self.host_v6.is_none()
    }
}

/// What the networks of the bridge need of its rules.
#[derive(Debug, Default)]
pub(super) struct Contents {
    pub(super) ports: Vec<PortMap>,
    /// The addresses of networks that have a guard, each with the number of its namespace.
    pub(super) guarded: Vec<(Ipv4Addr, Option<u16>)>,
    pub(super) fetchers: Vec<Fetcher>,
    /// Whether any task uses the client's DNS server.
    pub(super) resolves: bool,
    pub(super) detour: Option<DnsDetour>,
}

/// Returns the program that sets rules; `None` when the host has none.
pub(super) fn program() -> Option<PathBuf> {
    tools::find("nft")
}

/// Returns the text that sets the rules; without a network it removes them all.
pub(super) fn wanted(settings: &NetworkSettings, contents: Option<&Contents>) -> String {
    text(settings, contents, files::resolver_of_host())
}

/// Has the kernel take a text of rules, in the network namespace of this thread. Blocks for milliseconds.
pub(super) fn load(text: &str) -> io::Result<()> {
    let program =
        program().ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, "there is no program nft"))?;
    tools::run(&program, &["-f", "-"], text).map(drop)
}

/// Returns the bridge's tables as the kernel has them; empty if there are none. Blocks for milliseconds.
pub(super) fn listing(settings: &NetworkSettings) -> String {
    let list = |family| tools::run(&program()?, &["list", "table", family, &settings.bridge], "").ok();
    ["ip"].into_iter().chain(settings.subnet_v6.map(|_| "ip6")).filter_map(list).collect()
}

/// Returns the listing that a text of rules has while nobody has changed them. Blocks for milliseconds.
///
/// It comes from an empty network namespace: in the host's, a firewall may be reloaded between loading and listing. The host's is used only
/// if no other can be made.
pub(super) fn intact_listing(settings: &NetworkSettings, text: &str) -> io::Result<String> {
    let load_and_list = || load(text).map(|()| listing(settings));
    sandbox::network::inside_new(load_and_list).or_else(|_| load_and_list())
}

/// Whether two listings have the same rules. Older versions of `nft` list a set in the order of its hash table.
pub(super) fn are_alike(one: &str, other: &str) -> bool {
    fn sorted(between_braces: &str) -> Vec<&str> {
        let mut elements = Vec::from_iter(between_braces.split(',').map(str::trim));
        elements.sort_unstable();
        elements
    }
    one.split(['{', '}']).map(sorted).eq(other.split(['{', '}']).map(sorted))
}

/// The resolver is one on the host's loopback, which networks reach by the address of the bridge.
fn text(settings: &NetworkSettings, contents: Option<&Contents>, resolver: Option<Ipv4Addr>) -> String {
    let bridge = &settings.bridge;
    // A table that is not there cannot be deleted, and one that is there is not made again.
    let mut text = format!("add table ip {bridge}\ndelete table ip {bridge}\n");
    if settings.subnet_v6.is_some() {
        text += &format!("add table ip6 {bridge}\ndelete table ip6 {bridge}\n");
    }
    let Some(Contents { ports, guarded, fetchers, resolves, detour }) = contents else { return text };
    text += &v6(settings, ports);
    text += &keep_downloads_out(bridge, "ip", guarded, fetchers, Some);
    text += &keep_downloads_out(bridge, "ip6", guarded, fetchers, |address| settings.v6_of(address));
    let subnet = format!("{}/{}", settings.subnet, settings.prefix);
    let mut put = |line: &str| writeln!(text, "{line}").expect("a text takes everything");
    put(&format!("table ip {bridge} {{"));
    for protocol in ["tcp", "udp"] {
        let inner = |port: &PortMap| format!("{} . {}", port.address, port.to);
        let own: Vec<String> = ports
            .iter()
            .filter_map(|port| Some(format!("{} . {} : {}", port.host?, port.port, inner(port))))
            .collect();
        let any = ports.iter().filter(|port| port.is_everywhere());
        let any: Vec<String> = any.map(|port| format!("{} : {}", port.port, inner(port))).collect();
        for (name, key, elements) in [("own", "ipv4_addr . inet_service", own), ("any", "inet_service", any)]
        {
            let elements = listed(&elements);
            put(&format!(
                "  map {name}_{protocol} {{ type {key} : ipv4_addr . inet_service;{elements}\n  }}"
            ));
        }
    }
    put("  chain ports {");
    if *resolves {
        put(&to_dns_server(settings, *detour));
    }
    for protocol in ["tcp", "udp"] {
        put(&format!("    dnat to ip daddr . {protocol} dport map @own_{protocol}"));
        put(&format!("    dnat to {protocol} dport map @any_{protocol}"));
    }
    put("  }");
    for (hook, priority) in [("prerouting", "-100"), ("output", "-100")] {
        put(&format!(
            "  chain {hook} {{ type nat hook {hook} priority {priority}; policy accept; fib daddr type local jump ports; }}"
        ));
    }
    if let Some(resolver) = resolver {
        put(&to_resolver(bridge, settings.gateway(), resolver));
    }
    if let Some(interfaces) = settings.private_to {
        put(&keep_private(bridge, interfaces, ports));
    }
    if !guarded.is_empty() {
        put(&keep_guarded(bridge, guarded));
    }
    put(&protect_loopback(bridge));
    put("  chain postrouting { type nat hook postrouting priority 100; policy accept;");
    put(&format!("    ip saddr {subnet} ip daddr != {subnet} masquerade"));
    // Callers are seen as they are. Only answers to these would not come back this way: those beside the task take the
    // short one, and nobody else has the host's loopback.
    put(&format!(
        "    ip saddr {{ {subnet}, 127.0.0.0/8 }} oifname \"{bridge}\" ct status dnat masquerade\n  }}\n}}"
    ));
    text
}

/// Redirects queries to the port of the client's DNS server, or around it.
fn to_dns_server(settings: &NetworkSettings, detour: Option<DnsDetour>) -> String {
    let (bridge, server) = (&settings.bridge, settings.resolver());
    let queries = format!("ip daddr {server} meta l4proto {{ tcp, udp }} th dport 53 dnat to");
    let mut text = String::new();
    if let Some(DnsDetour { to, from_bridge, from_engines }) = detour {
        for (_, operator) in
            [(from_bridge, "=="), (from_engines, "!=")].iter().filter(|(applies, _)| *applies)
        {
            text += &format!("    iifname {operator} \"{bridge}\" fib saddr type != local {queries} {to}\n");
        }
    }
    text + &format!("    {queries} {server}:{}", dns::PORT)
}

/// The bridge routes loopback addresses for the sake of published ports, which would also open the host's own to tasks.
fn protect_loopback(bridge: &str) -> String {
    format!(
        "  chain loopback {{ type filter hook prerouting priority -300; policy accept;
    iifname \"{bridge}\" ip daddr 127.0.0.0/8 drop
    iifname \"{bridge}\" ip saddr 127.0.0.0/8 drop
  }}"
    )
}

/// Drops connections from other hosts, except to ports that a job has put on a named host network.
fn keep_private(bridge: &str, interfaces: &[&str], ports: &[PortMap]) -> String {
    let local = interfaces.iter().map(|interface| format!("    iifname \"{interface}\" accept\n"));
    let published = ports
        .iter()
        .filter(|port| port.host.is_some_and(|host| !host.is_loopback()))
        .map(|port| format!("    ct status dnat ip daddr {} th dport {} accept\n", port.address, port.to));
    let exceptions: String = local.chain(published).collect();

    format!(
        "  chain forward {{ type filter hook forward priority 0; policy accept;
    ct state established,related accept
{exceptions}    oifname \"{bridge}\" drop
  }}"
    )
}

/// Drops what other networks of the host send straight to guarded addresses. Masquerading would make it look like the host's own.
fn keep_guarded(bridge: &str, guarded: &[(Ipv4Addr, Option<u16>)]) -> String {
    let addresses = guarded.iter().map(|(address, _)| address.to_string()).collect::<Vec<_>>().join(", ");
    format!(
        "  chain guarded {{ type filter hook forward priority 0; policy accept;
    ct state established,related accept
    ct status dnat accept
    iifname != \"{bridge}\" ip daddr {{ {addresses} }} drop
  }}"
    )
}

/// Keeps the downloads of artifacts, which run on the host, from the guarded addresses of other namespaces, and fetchers from all.
fn keep_downloads_out<A: Display>(
    bridge: &str,
    family: &str,
    guarded: &[(Ipv4Addr, Option<u16>)],
    fetchers: &[Fetcher],
    in_family: impl Fn(Ipv4Addr) -> Option<A>,
) -> String {
    let rule = |(address, team): &(Ipv4Addr, Option<u16>)| {
        let others = team.and_then(artifact::tenant_group).map(|own| format!("meta skgid != {own}"));
        Some(format!("    {family} daddr {} {} reject\n", in_family(*address)?, others.unwrap_or_default()))
    };
    let rules: String = guarded.iter().filter_map(rule).collect();
    if rules.is_empty() {
        return rules;
    }

    let (first, last) = artifact::GROUPS.into_inner();
    let fetchers: String =
        fetchers.iter().map(|fetcher| format!("    {}\n", fetcher_rule::text(*fetcher))).collect();
    format!(
        "table {family} {bridge} {{
  chain downloads {{
    ct status dnat accept
{rules}  }}
  chain from_host {{ type filter hook output priority 0; policy accept;
    meta skgid {first}-{last} jump downloads
{fetchers}  }}
}}
"
    )
}

/// Leads questions that the bridge gets to a resolver that hears only its own host.
fn to_resolver(bridge: &str, gateway: Ipv4Addr, resolver: Ipv4Addr) -> String {
    let question = |protocol| {
        format!("    iifname \"{bridge}\" ip daddr {gateway} {protocol} dport 53 dnat to {resolver}\n")
    };
    format!(
        "  chain prerouting {{\n{}{}  }}
  chain input {{ type nat hook input priority 100; policy accept;
    iifname \"{bridge}\" ip daddr {resolver} ct status dnat snat to {resolver}
  }}",
        question("udp"),
        question("tcp")
    )
}

/// The elements of a map.
fn listed(elements: &[String]) -> String {
    if elements.is_empty() { String::new() } else { format!(" elements = {{ {} }}", elements.join(", ")) }
}

/// The rules of IPv6: ports, and what goes out. Nothing when the bridge does not speak it.
fn v6(settings: &NetworkSettings, ports: &[PortMap]) -> String {
    let Some((first, prefix)) = settings.subnet_v6 else { return String::new() };
    let (bridge, subnet) = (&settings.bridge, format!("{first}/{prefix}"));
    let inner = |port: &PortMap| Some(format!("{} . {}", settings.v6_of(port.address)?, port.to));
    let any = ports.iter().filter(|port| port.is_everywhere());
    let any: Vec<String> = any.filter_map(|port| Some(format!("{} : {}", port.port, inner(port)?))).collect();
    let own =
        ports.iter().filter_map(|port| Some(format!("{} . {} : {}", port.host_v6?, port.port, inner(port)?)));
    let (own, any) = (listed(&own.collect::<Vec<_>>()), listed(&any));
    format!(
        "table ip6 {bridge} {{
  map own {{ type ipv6_addr . inet_service : ipv6_addr . inet_service;{own}
  }}
  map any {{ type inet_service : ipv6_addr . inet_service;{any}
  }}
  chain ports {{
    dnat to ip6 daddr . tcp dport map @own; dnat to ip6 daddr . udp dport map @own
    dnat to tcp dport map @any; dnat to udp dport map @any
  }}
  chain prerouting {{ type nat hook prerouting priority -100; policy accept; fib daddr type local jump ports; }}
  chain output {{ type nat hook output priority -100; policy accept; fib daddr type local jump ports; }}
  chain postrouting {{ type nat hook postrouting priority 100; policy accept;
    ip6 saddr {subnet} ip6 daddr != {subnet} masquerade
    ip6 saddr {{ {subnet}, ::1 }} oifname \"{bridge}\" ct status dnat masquerade
  }}
}}
"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_are_elements_of_maps() {
        let settings = NetworkSettings::default();
        let address = Ipv4Addr::new(172, 26, 64, 2);
        let any = PortMap::new(None, 8080, address, 80);
        let own = PortMap::new(Some(Ipv4Addr::LOCALHOST.into()), 9090, address, 90);
        let text = text(
            &settings,
            Some(&Contents { ports: vec![any, own], ..Contents::default() }),
            Some(Ipv4Addr::LOCALHOST),
        );
        for line in [
            "map any_tcp { type inet_service : ipv4_addr . inet_service; elements = { 8080 : 172.26.64.2 . 80 }",
            "elements = { 127.0.0.1 . 9090 : 172.26.64.2 . 90 }",
            "ip saddr 172.26.64.0/20 ip daddr != 172.26.64.0/20 masquerade",
            "iifname \"nomad\" ip daddr 172.26.64.1 udp dport 53 dnat to 127.0.0.1",
            "ip saddr { 172.26.64.0/20, 127.0.0.0/8 } oifname \"nomad\" ct status dnat masquerade",
        ] {
            assert!(text.contains(line), "{line} is missing in {text}");
        }
        assert_eq!(super::text(&settings, None, None), "add table ip nomad\ndelete table ip nomad\n");
    }

    #[test]
    fn listings_may_differ_only_in_the_order_of_elements() {
        let listing = |elements: &str, rule: &str| {
            format!("map own {{\n elements = {{ {elements} }}\n}}\nchain ports {{\n{rule}}}\n")
        };
        let intact = listing("80 : 1,\n 81 : 2", " accept\n");
        assert!(are_alike(&intact, &listing("81 : 2,\n 80 : 1", " accept\n")));
        assert!(!are_alike(&intact, &listing("80 : 2,\n 81 : 1", " accept\n")));
        assert!(!are_alike(&intact, &listing("80 : 1,\n 81 : 2", "")));
    }

    #[test]
    fn ports_of_ipv6_lead_to_the_same_place() {
        let first = "fd00:1::".parse().unwrap();
        let settings = NetworkSettings { subnet_v6: Some((first, 64)), ..NetworkSettings::default() };
        let address = Ipv4Addr::new(172, 26, 64, 2);
        let ports = [
            PortMap::new(None, 8080, address, 80),
            PortMap::new(Some("2001:db8::5".parse().unwrap()), 9090, address, 90),
        ];
        let text = text(&settings, Some(&Contents { ports: ports.into(), ..Contents::default() }), None);
        let (v6, v4) = text.split_once("table ip nomad {").unwrap();
        assert!(v6.contains("elements = { 2001:db8::5 . 9090 : fd00:1::2 . 90 }"), "{v6}");
        assert!(v6.contains("elements = { 8080 : fd00:1::2 . 80 }"), "{v6}");
        let masked = "ip6 saddr { fd00:1::/64, ::1 } oifname \"nomad\" ct status dnat masquerade";
        assert!(v6.contains(masked), "callers from elsewhere keep their address: {v6}");
        assert!(!v4.contains("9090"), "a port of one address is open on no other: {v4}");
    }
}
