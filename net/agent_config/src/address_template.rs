//! `{{ GetPrivateIP }}` and the like: addresses of this host, in a configuration that many hosts share.
//!
//! A template is a chain of words: a source of addresses, then filters, each after a `|`; `attr` or `join` makes text of them.
//!
//! Limits: the words that are in [`SOURCES`] and [`Chain::filter`]; any other is refused.

use std::net::IpAddr;

use ipnet::IpNet;
use nix::ifaddrs::getifaddrs;
use nix::net::if_::InterfaceFlags;
use regex::Regex;

use crate::ConfigError;

/// The functions that can begin a chain.
const SOURCES: &str = "GetPrivateIP, GetPublicIP, GetInterfaceIP, GetAllInterfaces, GetDefaultInterfaces, \
                       GetPrivateInterfaces and GetPublicInterfaces";

/// An address of this host, with the interface that has it.
#[derive(Debug, Clone, PartialEq, Eq)]
struct HostAddress {
    name: String,
    ip: IpAddr,
    /// Whether the interface has the default route.
    is_default: bool,
}

impl HostAddress {
    /// Whether others can reach it at all.
    fn is_forwardable(&self) -> bool {
        let link_local = match self.ip {
            IpAddr::V4(ip) => ip.is_link_local(),
            IpAddr::V6(ip) => ip.is_unicast_link_local(),
        };
        !link_local && !self.ip.is_loopback() && !self.ip.is_unspecified()
    }

    /// Whether it means something in private networks only.
    fn is_private(&self) -> bool {
        match self.ip {
            IpAddr::V4(ip) => ip.is_private() || (ip.octets()[0] == 100 && ip.octets()[1] & 0xc0 == 64),
            IpAddr::V6(ip) => ip.is_unique_local(),
        }
    }
}

/// Returns a text with every `{{ … }}` replaced by what it means on this host.
pub(crate) fn expand(text: &str) -> Result<String, ConfigError> {
    if text.contains("{{") { expand_on(&addresses(), text) } else { Ok(text.to_owned()) }
}

/// As [`expand`], for a task's template, which can do without the address.
pub(crate) fn expand_or_empty(text: &str) -> Result<String, ConfigError> {
    match expand(text) {
        Err(ConfigError::NoSuchAddress(_)) => Ok(String::new()),
        outcome => outcome,
    }
}

fn expand_on(host: &[HostAddress], text: &str) -> Result<String, ConfigError> {
    let mut expanded = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("{{") {
        let (chain, after) = after
            .split_once("}}")
            .ok_or_else(|| ConfigError::Invalid(format!("{text:?}: there is no }}}}")))?;
        let template = format!("{{{{{chain}}}}}");
        let value = evaluate(host, chain)
            .map_err(|problem| ConfigError::Invalid(format!("{template}: {problem}")))?;
        if value.is_empty() {
            return Err(ConfigError::NoSuchAddress(template));
        }
        expanded = expanded + before + &value;
        rest = after;
    }
    Ok(expanded + rest)
}

/// Whether this host has an address now.
pub(crate) fn is_here(ip: IpAddr) -> bool {
    addresses().iter().any(|found| found.ip == ip)
}

/// The addresses at which others can reach this host.
#[must_use]
pub fn host_addresses() -> Vec<IpAddr> {
    addresses().into_iter().filter(HostAddress::is_forwardable).map(|found| found.ip).collect()
}

/// The addresses of this host, those of the default route first, IPv4 before IPv6.
fn addresses() -> Vec<HostAddress> {
    let routes = std::fs::read_to_string("/proc/net/route").unwrap_or_default();
    let default = routes.lines().find_map(|line| {
        let mut fields = line.split_whitespace();
        let name = fields.next()?;
        (fields.next()? == "00000000").then(|| name.to_owned())
    });
    let entries = getifaddrs().into_iter().flatten();
    let mut found: Vec<HostAddress> = entries
        .filter(|entry| entry.flags.contains(InterfaceFlags::IFF_UP))
        .filter_map(|entry| {
            let address = entry.address?;
            let v4 = address.as_sockaddr_in().map(|v4| IpAddr::V4(v4.ip()));
            let ip = v4.or_else(|| address.as_sockaddr_in6().map(|v6| IpAddr::V6(v6.ip())))?;
            let is_default = default.as_ref() == Some(&entry.interface_name);
            Some(HostAddress { name: entry.interface_name, ip, is_default })
        })
        .collect();
    found.sort_by_key(|address| {
        (!address.is_default, client::is_container_bridge(&address.name), address.ip.is_ipv6())
    });
    found
}

/// Addresses on their way through a chain, or the text that was made of them.
enum Chain {
    Addresses(Vec<HostAddress>),
    Text(String),
}

fn evaluate(host: &[HostAddress], chain: &str) -> Result<String, String> {
    let mut steps = words(chain)?.into_iter();
    let mut value = source(host, &steps.next().unwrap_or_default())?;
    for step in steps {
        value = value.filter(&step)?;
    }
    match value {
        Chain::Text(text) => Ok(text),
        Chain::Addresses(_) => Err("end it with | attr \"address\"".to_owned()),
    }
}

/// The words of each step; quotes and backticks keep spaces and bars together.
fn words(chain: &str) -> Result<Vec<Vec<String>>, String> {
    const QUOTES: [char; 2] = ['"', '`'];
    let mut steps = vec![Vec::new()];
    for (number, part) in chain.split(QUOTES).enumerate() {
        let step = steps.last_mut().expect("there is one from the start");
        if number % 2 == 1 {
            step.push(part.to_owned());
            continue;
        }
        let mut parts = part.split('|');
        step.extend(parts.next().into_iter().flat_map(str::split_whitespace).map(str::to_owned));
        steps.extend(parts.map(|part| part.split_whitespace().map(str::to_owned).collect()));
    }
    if chain.matches(QUOTES).count() % 2 == 1 { Err("a quote is not closed".to_owned()) } else { Ok(steps) }
}

fn source(host: &[HostAddress], step: &[String]) -> Result<Chain, String> {
    let step: Vec<&str> = step.iter().map(String::as_str).collect();
    let some = |wanted: &dyn Fn(&HostAddress) -> bool| -> Vec<HostAddress> {
        host.iter().filter(|one| wanted(one)).cloned().collect()
    };
    let private = || some(&|one| one.is_forwardable() && one.is_private());
    let public = || some(&|one| one.is_forwardable() && !one.is_private());
    match step.as_slice() {
        ["GetAllInterfaces"] => Ok(Chain::Addresses(host.to_vec())),
        ["GetDefaultInterfaces"] => Ok(Chain::Addresses(some(&|one| one.is_default))),
        ["GetPrivateInterfaces"] => Ok(Chain::Addresses(private())),
        ["GetPublicInterfaces"] => Ok(Chain::Addresses(public())),
        ["GetPrivateIP"] => Ok(first(&private())),
        ["GetPublicIP"] => Ok(first(&public())),
        ["GetInterfaceIP", name] => {
            let name = pattern(name)?;
            Ok(first(&some(&|one| one.is_forwardable() && name.is_match(&one.name))))
        }
        _ => Err(format!("a template begins with one of {SOURCES}")),
    }
}

fn first(found: &[HostAddress]) -> Chain {
    Chain::Text(found.first().map(|one| one.ip.to_string()).unwrap_or_default())
}

fn pattern(text: &str) -> Result<Regex, String> {
    Regex::new(text).map_err(|_| format!("{text:?} is not a valid regular expression"))
}

impl Chain {
    fn filter(self, step: &[String]) -> Result<Chain, String> {
        let Chain::Addresses(mut found) = self else {
            return Err("nothing can follow a text".to_owned());
        };
        let step: Vec<&str> = step.iter().map(String::as_str).collect();
        let texts = |what: &str| -> Result<Vec<String>, String> {
            match what {
                "address" => Ok(found.iter().map(|one| one.ip.to_string()).collect()),
                "name" => Ok(found.iter().map(|one| one.name.clone()).collect()),
                _ => Err(format!("{what:?} is neither \"address\" nor \"name\"")),
            }
        };
        match step.as_slice() {
            ["attr", what] => return Ok(Chain::Text(texts(what)?.into_iter().next().unwrap_or_default())),
            ["join", what, between] => return Ok(Chain::Text(texts(what)?.join(*between))),
            ["limit", count] => {
                found.truncate(count.parse().map_err(|_| format!("{count:?} is not a valid number"))?);
            }
            [word @ ("include" | "exclude"), what, value] => {
                let is_meant = condition(what, value)?;
                found.retain(|one| is_meant(one) == (*word == "include"));
            }
            _ => return Err("a filter is one of include, exclude, limit, attr and join".to_owned()),
        }
        Ok(Chain::Addresses(found))
    }
}

type Condition = Box<dyn Fn(&HostAddress) -> bool>;

/// Builds the condition by which `include` and `exclude` select addresses.
fn condition(what: &str, value: &str) -> Result<Condition, String> {
    let unknown = || format!("{what:?} cannot be {value:?}");
    Ok(match (what.to_lowercase().as_str(), value.to_lowercase().as_str()) {
        ("name", _) => {
            let name = pattern(value)?;
            Box::new(move |one| name.is_match(&one.name))
        }
        ("network", _) => {
            let networks: Result<Vec<IpNet>, _> = value.split('|').map(str::parse).collect();
            let networks = networks.map_err(|_| unknown())?;
            Box::new(move |one| networks.iter().any(|network| network.contains(&one.ip)))
        }
        ("type", "ip") | ("flag" | "flags", "up") => Box::new(|_| true),
        ("type", "ipv4") => Box::new(|one| one.ip.is_ipv4()),
        ("type", "ipv6") => Box::new(|one| one.ip.is_ipv6()),
        ("flag" | "flags", "forwardable") => Box::new(HostAddress::is_forwardable),
        ("flag" | "flags", "loopback") => Box::new(|one| one.ip.is_loopback()),
        ("rfc", "1918" | "6890") => Box::new(HostAddress::is_private),
        _ => return Err(unknown()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expanded(text: &str) -> Result<String, String> {
        let found = |name: &str, ip: &str, is_default| HostAddress {
            name: name.to_owned(),
            ip: ip.parse().expect("an address"),
            is_default,
        };
        let host = [
            found("eth0", "203.0.113.7", true),
            found("eth0", "2001:db8::7", true),
            found("lo", "127.0.0.1", false),
            found("eth1", "10.1.2.3", false),
            found("eth1", "fe80::1", false),
            found("docker0", "172.17.0.1", false),
        ];
        expand_on(&host, text).map_err(|error| error.to_string())
    }

    #[test]
    fn templates_name_addresses_of_the_host() {
        for (text, address) in [
            ("10.0.0.1", "10.0.0.1"),
            ("{{ GetPrivateIP }}", "10.1.2.3"),
            ("{{GetPublicIP}}:5000", "203.0.113.7:5000"),
            ("{{ GetInterfaceIP \"docker\\d\" }}", "172.17.0.1"),
            ("{{ GetInterfaceIP `docker0` }}", "172.17.0.1"),
            ("{{ GetDefaultInterfaces | attr \"name\" }}", "eth0"),
            (
                "{{ GetAllInterfaces | include \"network\" \"10.0.0.0/8|172.16.0.0/12\" | join \"address\" \" \" }}",
                "10.1.2.3 172.17.0.1",
            ),
            (
                "{{ GetPrivateInterfaces | exclude \"name\" \"^docker\" | include \"type\" \"IPv4\" | limit 1 | attr \"address\" }}",
                "10.1.2.3",
            ),
            ("127.0.0.1 {{ GetPrivateIP }}", "127.0.0.1 10.1.2.3"),
        ] {
            assert_eq!(expanded(text), Ok(address.to_owned()), "{text}");
        }
    }

    #[test]
    fn templates_that_mean_nothing_are_refused() {
        for (text, problem) in [
            ("{{ GetInterfaceIP \"eth9\" }}", "this host has no such address"),
            ("{{ GetPrivateIP", "there is no }}"),
            ("{{ GetPrivateIP \" }}", "a quote is not closed"),
            ("{{ GetAllInterfaces }}", "end it with | attr \"address\""),
            (
                "{{ GetAllInterfaces | sort \"size\" }}",
                "a filter is one of include, exclude, limit, attr and join",
            ),
            ("{{ GetAllInterfaces | include \"rfc\" \"1\" | attr \"address\" }}", "\"rfc\" cannot be \"1\""),
            ("{{ GetPrivateIP | limit 1 }}", "nothing can follow a text"),
            ("{{ GetInterfaceIP \"(\" }}", "\"(\" is not a valid regular expression"),
            ("{{ env \"HOME\" }}", "a template begins with one of"),
        ] {
            let said = expanded(text).expect_err(text);
            assert!(said.contains(problem), "{text}: {said}");
        }
    }
}
