//! Addresses that an agent binds and those that it tells others.

use std::net::SocketAddr;
use std::time::Duration;

use crate::address_template::{expand, is_here};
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
        text.parse().map_err(|_| ConfigError::Invalid(format!("cannot bind {host:?}: it is no IP address")))
    };
    let addresses: Vec<SocketAddr> = hosts.split_whitespace().map(address).collect::<Result<_, _>>()?;
    match addresses.len() {
        0 => Err(ConfigError::Invalid(format!("addresses.{listener} is empty"))),
        1 => Ok(addresses),
        _ if listener == "http" => Ok(addresses),
        _ => Err(ConfigError::Invalid(format!("addresses.{listener}: one address is needed, not {hosts:?}"))),
    }
}

/// Address that others are told for a listener that is bound to `bound`.
pub fn advertise(config: &AgentConfig, listener: &str, bound: SocketAddr) -> Result<String, ConfigError> {
    if let Some(given) = config.advertise.get(listener) {
        let given = expand(given)?;
        let has_port = given.parse::<SocketAddr>().is_ok()
            || given.split_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        if has_port {
            return Ok(given);
        }
        let is_bare_v6 = given.contains(':') && !given.starts_with('[');
        let host = if is_bare_v6 { format!("[{given}]") } else { given };
        return Ok(format!("{host}:{}", bound.port()));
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
pub async fn watch(told: String) {
    let Ok(ip) = told.parse::<SocketAddr>().map(|address| address.ip()) else { return };
    let mut was_here = is_here(ip);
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
        was_here = here;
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
        assert_eq!(bound("http", "here"), Err("cannot bind \"here\": it is no IP address".to_owned()));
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
}
