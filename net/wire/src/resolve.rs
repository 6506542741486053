//! From a name to its addresses.
//!
//! Limits: [`MAX_ADDRESSES`] of a name; [`LIMIT`] for the lookup, which runs beside the runtime's threads.

use std::net::{Ipv6Addr, SocketAddr};
use std::time::Duration;

/// The port that servers listen on (UDP) unless told otherwise.
const DEFAULT_PORT: u16 = 4647;
/// The timeout for a lookup.
const LIMIT: Duration = Duration::from_secs(5);

/// Addresses of one name that are looked at.
const MAX_ADDRESSES: usize = 16;

/// An error from resolving a name.
#[derive(Debug, thiserror::Error)]
pub enum ResolveError {
    /// The system does not know it.
    #[error("cannot resolve {name}")]
    Lookup {
        /// The name.
        name: String,
        /// The system's complaint.
        source: std::io::Error,
    },
    /// The lookup took too long.
    #[error("cannot resolve {name} within {} s", LIMIT.as_secs())]
    Slow {
        /// The name.
        name: String,
    },
    /// It is known and has no address.
    #[error("{name} has no address")]
    NoAddress {
        /// The name.
        name: String,
    },
}

/// Returns the first address of `host:port`; without a port, the one that servers listen on.
pub async fn resolve(name: &str) -> Result<SocketAddr, ResolveError> {
    let found = resolve_all(name).await?;
    found.first().copied().ok_or_else(|| ResolveError::NoAddress { name: name.to_owned() })
}

/// Returns the addresses of `host:port`; without a port, the one that servers listen on.
pub async fn resolve_all(name: &str) -> Result<Vec<SocketAddr>, ResolveError> {
    let named = || name.to_owned();
    match tokio::time::timeout(LIMIT, tokio::net::lookup_host(with_port(name))).await {
        Ok(Ok(addresses)) => Ok(addresses.take(MAX_ADDRESSES).collect()),
        Ok(Err(source)) => Err(ResolveError::Lookup { name: named(), source }),
        Err(_) => Err(ResolveError::Slow { name: named() }),
    }
}

/// Adds the port that servers listen on to a name that has none.
#[must_use]
pub fn with_port(name: &str) -> String {
    with_default_port(name, DEFAULT_PORT)
}

/// Adds a port to a host name or IP address that has none. An IPv6 address has a port only if it is in brackets.
#[must_use]
pub fn with_default_port(name: &str, port: u16) -> String {
    let without_zone = name.split_once('%').map_or(name, |(address, _)| address);
    if without_zone.parse::<Ipv6Addr>().is_ok() {
        return format!("[{name}]:{port}");
    }

    let has_port = name.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    if has_port { name.to_owned() } else { format!("{name}:{port}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_address_without_a_port_is_that_of_a_server() {
        assert_eq!(resolve("127.0.0.1").await.unwrap().to_string(), "127.0.0.1:4647");
        assert_eq!(resolve("127.0.0.1:99").await.unwrap().to_string(), "127.0.0.1:99");
        assert_eq!(resolve("[::1]:99").await.unwrap().to_string(), "[::1]:99");
    }

    #[tokio::test]
    async fn a_name_that_cannot_be_one_is_named_in_the_error() {
        let error = resolve("no such host:1").await.unwrap_err();
        assert_eq!(error.to_string(), "cannot resolve no such host:1");
    }

    #[tokio::test]
    async fn the_last_group_of_an_ipv6_address_is_not_a_port() {
        for (name, address) in [
            ("fd00:7::11", "[fd00:7::11]:4647"),
            ("fd00:7::ab", "[fd00:7::ab]:4647"),
            ("[fd00:7::11]", "[fd00:7::11]:4647"),
            ("fe80::1%2", "[fe80::1%2]:4647"),
        ] {
            assert_eq!(resolve(name).await.unwrap().to_string(), address);
        }
    }
}
