//! Addresses that an agent binds and those that it tells others.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

use crate::address_template::{expand, host_addresses, is_here};
use crate::{AgentConfig, ConfigError};

/// Time between two looks whether the host still has its address.
const LOOK: Duration = Duration::from_secs(30);

/// Addresses that a listener binds, one at least; the API may listen on several.
pub fn bind(config: &AgentConfig, listener: &str, port: u16) -> Result<Vec<SocketAddr>, ConfigError> {
    let given = config.addresses.get(listener).map_or_else(|| config.bind_address(), String::as_str);
    let hosts = expand(given)?;
    let address = |host: &str| {
        let is_bare_v6 = host.contains(':') && !host.starts_with('[');
        let text = if is_bare_v6 { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
        text.parse()
            .map_err(|_| ConfigError::Invalid(format!("cannot bind {host:?}: it is not a valid IP address")))
    };
    let addresses: Vec<SocketAddr> = hosts.split_whitespace().map(address).collect::<Result<_, _>>()?;
    match addresses.len() {
        0 => Err(ConfigError::Invalid(format!("addresses.{listener} is empty"))),
        1 => Ok(addresses),
        _ if listener == "http" => Ok(addresses),
        _ => Err(ConfigError::Invalid(format!("addresses.{listener}: one address is needed, not {hosts:?}"))),
    }
}

/// Like [`bind`], but a lone `0.0.0.0` becomes the dual-stack `::` where this host needs IPv6.
pub fn bind_on_host(config: &AgentConfig, listener: &str, port: u16) -> Result<Vec<SocketAddr>, ConfigError> {
    let mut addresses = bind(config, listener, port)?;
    if let [address] = addresses.as_mut_slice()
        && address.ip() == Ipv4Addr::UNSPECIFIED
        && needs_ipv6(config, listener, &host_addresses())
    {
        address.set_ip(Ipv6Addr::UNSPECIFIED.into());
    }
    Ok(addresses)
}

/// Ports that check certificates use IPv6 whenever the host has it. Others do so only if they could not be reached otherwise:
/// their only guard may be a firewall that was written for IPv4.
fn needs_ipv6(config: &AgentConfig, listener: &str, host: &[IpAddr]) -> bool {
    let checks_certificates = listener != "http" && !config.tls.insecure;
    if host.is_empty() && checks_certificates && !config.server.enabled {
        // The address from which this client will dial may be of either family.
        return UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)).is_ok();
    }
    let advertises_ipv6 = || {
        advertise(config, listener, (Ipv4Addr::UNSPECIFIED, 0).into())
            .is_ok_and(|address| address.starts_with('['))
    };
    host.iter().any(IpAddr::is_ipv6)
        && (checks_certificates || host.iter().all(IpAddr::is_ipv6) || advertises_ipv6())
}

/// Address that others are told for a listener that is bound to `bound`.
pub fn advertise(config: &AgentConfig, listener: &str, bound: SocketAddr) -> Result<String, ConfigError> {
    if let Some(given) = config.advertise.get(listener) {
        return Ok(wire::with_default_port(&expand(given)?, bound.port()));
    }
    if !bound.ip().is_unspecified() {
        return Ok(bound.to_string());
    }
    // As for Nomad, whoever listens everywhere is told to others by the host's private address.
    let private = expand("{{ GetPrivateIP }}").ok().and_then(|address| address.parse().ok());
    let address = private.map(|ip| SocketAddr::new(ip, bound.port()).to_string());
    address.ok_or_else(|| {
        ConfigError::Invalid(format!(
            "the agent listens on every address and has no private one: say with advertise.{listener} which others should use"
        ))
    })
}

/// Says when the host has lost the address that others were told: they learn of a new one when the agent starts.
/// After each look, `report` gets the failure or none.
pub async fn watch(told: String, report: impl Fn(Option<String>)) {
    let Ok(ip) = told.parse::<SocketAddr>().map(|address| address.ip()) else { return };
    let (mut was_here, mut is_lost) = (is_here(ip), false);
    loop {
        tokio::time::sleep(LOOK).await;
        // One that is never here belongs to whatever leads to this host.
        let here = is_here(ip);
        if was_here && !here {
            tracing::warn!(
                address = told,
                "this host has lost the address at which others reach this agent: restart the agent once it has another"
            );
        }
        (was_here, is_lost) = (here, !here && (was_here || is_lost));
        report(is_lost.then(|| {
            format!("this agent advertises {told}, which its host has lost, until it is restarted")
        }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_api_may_listen_on_several_addresses_and_agents_on_one() {
        let mut config = AgentConfig::default();
        let mut bound = |listener: &str, text: &str| {
            config.addresses.insert(listener.to_owned(), text.to_owned());
            bind(&config, listener, 7).map(|all| format!("{all:?}")).map_err(|error| error.to_string())
        };
        assert_eq!(bound("http", "127.0.0.1 ::1"), Ok("[127.0.0.1:7, [::1]:7]".to_owned()));
        assert_eq!(
            bound("http", "here"),
            Err("cannot bind \"here\": it is not a valid IP address".to_owned())
        );
        assert!(bound("rpc", "127.0.0.1 ::1").is_err());
    }

    #[test]
    fn a_port_that_is_not_said_is_the_bound_one() {
        let told = |given: &str| {
            let mut config = AgentConfig::default();
            config.advertise.insert("rpc".to_owned(), given.to_owned());
            advertise(&config, "rpc", SocketAddr::from(([0, 0, 0, 0], 7))).expect("an address")
        };
        for (given, address) in [
            ("10.0.0.1", "10.0.0.1:7"),
            ("10.0.0.1:8", "10.0.0.1:8"),
            ("host.example", "host.example:7"),
            ("host.example:8", "host.example:8"),
            ("2001:db8::1", "[2001:db8::1]:7"),
            ("[2001:db8::1]:8", "[2001:db8::1]:8"),
        ] {
            assert_eq!(told(given), address);
        }
    }

    #[test]
    fn the_api_opens_to_ipv6_only_where_it_is_reached_that_way() {
        let [v4, v6] = ["10.0.0.1", "fd00::1"].map(|address| address.parse::<IpAddr>().unwrap());
        let api_and_rpc = |advertised: &str, host: &[IpAddr]| {
            let mut config = AgentConfig::default();
            config.advertise.insert("http".to_owned(), advertised.to_owned());
            ["http", "rpc"].map(|listener| needs_ipv6(&config, listener, host))
        };

        assert_eq!(api_and_rpc("10.0.0.1", &[v4]), [false, false]);
        assert_eq!(api_and_rpc("10.0.0.1", &[v4, v6]), [false, true]);
        assert_eq!(api_and_rpc("fd00::1", &[v4, v6]), [true, true]);
        assert_eq!(api_and_rpc("host.example", &[v6]), [true, true]);
        assert_eq!(api_and_rpc("host.example", &[]), [false, UdpSocket::bind("[::]:0").is_ok()]);
    }
}
