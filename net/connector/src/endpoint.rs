//! The address of a server.

use std::net::IpAddr;
use std::path::PathBuf;

/// The place where a server listens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Endpoint {
    /// `host:port`, with an IPv6 address in brackets.
    Tcp(String),
    /// The path of a unix socket.
    Unix(PathBuf),
}

impl Endpoint {
    /// Returns the value of a `Host` header.
    #[must_use]
    pub fn authority(&self) -> &str {
        match self {
            Self::Tcp(address) => address,
            Self::Unix(_) => "localhost",
        }
    }

    /// Returns the host name or IP address, without port and brackets.
    pub(crate) fn host(&self) -> &str {
        split_port(self.authority()).0
    }

    /// Whether the server is on this host, where a proxy could not reach it.
    pub(crate) fn is_local(&self) -> bool {
        let host = self.host().trim_end_matches('.').to_ascii_lowercase();
        match host.parse::<IpAddr>() {
            Ok(ip) => ip.to_canonical().is_loopback() || ip.is_unspecified(),
            Err(_) => host == "localhost" || host.ends_with(".localhost"),
        }
    }
}

/// Splits `host`, `host:port`, `::1`, `[::1]` or `[::1]:port`.
pub(crate) fn split_port(address: &str) -> (&str, Option<&str>) {
    let (host, port) = match address.rsplit_once(':') {
        Some((host, port)) if host.ends_with(']') || !host.contains(':') => (host, Some(port)),
        _ => (address, None),
    };
    (host.trim_matches(['[', ']']), port)
}
