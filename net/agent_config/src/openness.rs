//! Openness of an agent: who can join it without a `tls` block, and who can use its API.

use std::fmt;

use trust::certificates::OWN_CA;

use super::AgentConfig;
use crate::address_template::expand;
use crate::addresses;

/// The range of hosts that can join an agent without a `tls` block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Openness {
    /// Everybody on a private network.
    Networks,
    /// Everybody on this host, as the configuration says.
    Loopback,
    /// The same, since the first release made its data directory and listened there.
    AsBefore,
    /// The same, since the host has no private address that others could be told.
    NoAddress,
}

impl fmt::Display for Openness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Networks => {
                "there is no tls block: anyone on a private network, and any task, may join as a client and is given work; \
                 'nomadctl tls init' ends that"
            }
            Self::Loopback => {
                "there is no tls block, and the agent listens on loopback only: anyone on this host, and any task, may join as \
                 a client"
            }
            Self::AsBefore => {
                "there is no tls block: the agent listens on loopback only, as the version did that made its data_dir; \
                 bind_addr = \"0.0.0.0\" lets others join"
            }
            Self::NoAddress => {
                "there is no tls block, and this host has no private address: the API, and a server's other ports, are on loopback \
                 only; bind_addr and advertise say where others reach the agent"
            }
        })
    }
}

impl AgentConfig {
    /// Returns the range of hosts that can join the agent if it has no certificates.
    #[must_use]
    pub fn openness(&self) -> Option<Openness> {
        if self.has_certificates() || self.tls.insecure {
            return None;
        }
        if self.bind_addr.is_empty() && !self.addresses.contains_key("rpc") {
            return Some(self.by_itself());
        }
        let rpc = addresses::bind(self, "rpc", 0).unwrap_or_default();
        let is_loopback = rpc.iter().all(|address| address.ip().is_loopback());
        Some(if is_loopback { Openness::Loopback } else { Openness::Networks })
    }

    /// The same where nothing says which address it binds.
    fn by_itself(&self) -> Openness {
        let told = |listener| self.advertise.contains_key(listener);
        if self.data_dir.as_ref().is_some_and(|dir| dir.join(OWN_CA).exists()) {
            Openness::AsBefore
        } else if !(told("rpc") && told("http")) && expand("{{ GetPrivateIP }}").is_err() {
            Openness::NoAddress
        } else {
            Openness::Networks
        }
    }

    /// Returns whether a server's HTTP API obeys other hosts without a token or a certificate.
    #[must_use]
    pub fn has_open_api(&self) -> bool {
        let is_guarded = self.acl.enabled || (self.tls.http && self.tls.verify_https_client);
        let http = addresses::bind(self, "http", 0).unwrap_or_default();
        self.server.enabled && !is_guarded && http.iter().any(|address| !address.ip().is_loopback())
    }

    /// Binds loopback where nothing says otherwise and nobody else is meant to reach the agent.
    pub fn settle_address(&mut self) {
        if self.bind_addr.is_empty() && !self.has_certificates() && !self.tls.insecure {
            self.confine(self.by_itself());
        }
    }

    fn confine(&mut self, openness: Openness) {
        if openness != Openness::Networks {
            self.bind_addr = "127.0.0.1".to_owned();
        }
        // A client dials from this socket, and its address may only be late. Nobody can join through a client.
        if openness == Openness::NoAddress && !self.server.enabled && !self.addresses.contains_key("rpc") {
            self.addresses.insert("rpc".to_owned(), "0.0.0.0".to_owned());
            self.advertise.entry("rpc".to_owned()).or_insert_with(|| "127.0.0.1".to_owned());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_that_starts_without_an_address_can_dial_once_it_has_one() {
        for (is_server, expected) in [(false, "0.0.0.0:7"), (true, "127.0.0.1:7")] {
            let mut config = AgentConfig::default();
            config.server.enabled = is_server;
            config.confine(Openness::NoAddress);

            let [rpc, http] =
                ["rpc", "http"].map(|listener| addresses::bind(&config, listener, 7).unwrap()[0]);
            assert_eq!(rpc.to_string(), expected);
            assert_eq!(addresses::advertise(&config, "rpc", rpc).unwrap(), "127.0.0.1:7");
            assert!(http.ip().is_loopback());
        }
    }
}
