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
                "there is no tls block, and this host has no private address: the agent listens on loopback only; bind_addr and \
                 advertise say where others reach it"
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
        if self.bind_addr.is_empty()
            && !self.has_certificates()
            && !self.tls.insecure
            && self.by_itself() != Openness::Networks
        {
            self.bind_addr = "127.0.0.1".to_owned();
        }
    }
}
