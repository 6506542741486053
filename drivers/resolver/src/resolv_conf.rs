//! The host's `resolv.conf`, as the C library reads it.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV6};
use std::time::Duration;

const DNS_PORT: u16 = 53;

#[derive(Debug, Default)]
pub(crate) struct ResolvConf {
    /// As written, since the number of an interface may change.
    servers: Vec<String>,
    timeout_seconds: Option<u64>,
}

impl ResolvConf {
    pub(crate) fn parse(bytes: &[u8]) -> Self {
        let mut conf = Self::default();
        for line in String::from_utf8_lossy(bytes).lines() {
            let mut words = line.split(['#', ';']).next().unwrap_or_default().split_whitespace();
            match words.next() {
                Some("nameserver") => conf.servers.extend(words.next().map(str::to_owned)),
                Some("options") => {
                    let timeout =
                        words.rev().find_map(|option| option.strip_prefix("timeout:")?.parse().ok());
                    conf.timeout_seconds = timeout.or(conf.timeout_seconds);
                }
                _ => {}
            }
        }
        conf
    }

    pub(crate) fn servers(&self) -> Vec<SocketAddr> {
        let servers: Vec<SocketAddr> = self.servers.iter().filter_map(|server| address(server)).collect();
        if servers.is_empty() { vec![(Ipv4Addr::LOCALHOST, DNS_PORT).into()] } else { servers }
    }

    /// Returns how long the host waits for one server. Tasks inherit it.
    pub(crate) fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout_seconds.unwrap_or(5).clamp(1, 30))
    }
}

fn address(text: &str) -> Option<SocketAddr> {
    let Some((ip, zone)) = text.split_once('%') else {
        return Some(SocketAddr::new(text.parse().ok()?, DNS_PORT));
    };
    let interface = nix::net::if_::if_nametoindex(zone).ok().or_else(|| zone.parse().ok())?;
    Some(SocketAddrV6::new(ip.parse().ok()?, DNS_PORT, 0, interface).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zones_comments_and_the_timeout_are_read() {
        let conf = ResolvConf::parse(b"nameserver\tfe80::1%lo\r\n#nameserver 10.0.0.9\nnameserver 10.0.0.1#x\noptions rotate timeout:1");
        assert_eq!(format!("{:?} {:?}", conf.servers(), conf.timeout()), "[[fe80::1%1]:53, 10.0.0.1:53] 1s");
    }
}
