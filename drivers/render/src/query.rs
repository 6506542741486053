//! Queries of Consul and Vault. Equal queries share one answer, so one need is one credential.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

/// The part of Consul's API that a query reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ConsulEndpoint {
    /// One key.
    Key,
    /// All keys below a prefix.
    Keys,
    /// The instances of a service, with their checks.
    Service,
    /// The same for its mesh endpoints.
    Connect,
    /// The names of all services.
    Services,
    /// One node with its services; the agent's own if there is no name.
    Node,
    /// All nodes.
    Nodes,
    /// All datacenters.
    Datacenters,
    /// The datacenters that answer.
    ReachableDatacenters,
    /// The root certificates of the mesh.
    CaRoots,
    /// A service's certificate and key for the mesh.
    CaLeaf,
}

/// A query of Consul.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ConsulQuery {
    /// The endpoint to read.
    pub endpoint: ConsulEndpoint,
    /// The key, prefix, service or node.
    pub name: String,
    /// Query parameters, by their names in Consul's API.
    pub parameters: BTreeMap<String, String>,
}

impl ConsulQuery {
    /// Parses `tag.name?parameters@datacenter~near`, as far as the endpoint has these parts.
    pub(crate) fn parse(endpoint: ConsulEndpoint, text: &str) -> Result<Self, &'static str> {
        use ConsulEndpoint::{CaLeaf, Connect, Key, Keys, Node, Nodes, Service};
        let is_service = matches!(endpoint, Service | Connect);
        let sorts = is_service || endpoint == Nodes;
        let (text, near) = text.split_once('~').filter(|_| sorts).unwrap_or((text, ""));
        let (text, datacenter) = text.split_once('@').unwrap_or((text, ""));
        let (text, query) = text.split_once('?').unwrap_or((text, ""));
        let (tag, name) = text.rsplit_once('.').filter(|_| is_service).unwrap_or(("", text));
        let mut parameters = vec![("near", near), ("dc", datacenter), ("tag", tag)];
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
            let known = ["ns", "partition", "peer", "sameness-group"].into_iter().find(|known| *known == key);
            parameters
                .push((known.ok_or("only ns, partition, peer and sameness-group may follow \"?\"")?, value));
        }
        if (is_service || endpoint == CaLeaf) && name.is_empty() {
            return Err("the name of the service is missing");
        }
        if !name.is_empty() && !matches!(endpoint, Key | Keys | Service | Connect | Node | CaLeaf) {
            return Err("it takes no name; a datacenter is written \"@name\"");
        }
        let given = parameters.into_iter().filter(|(_, value)| !value.is_empty());
        Ok(Self {
            endpoint,
            name: name.trim_start_matches('/').to_owned(),
            parameters: given.map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
        })
    }
}

impl fmt::Display for ConsulQuery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.endpoint {
            ConsulEndpoint::Key => "kv.block",
            ConsulEndpoint::Keys => "kv.list",
            ConsulEndpoint::Service => "health.service",
            ConsulEndpoint::Connect => "health.connect",
            ConsulEndpoint::Services => "catalog.services",
            ConsulEndpoint::Node => "catalog.node",
            ConsulEndpoint::Nodes => "catalog.nodes",
            ConsulEndpoint::Datacenters | ConsulEndpoint::ReachableDatacenters => "catalog.datacenters",
            ConsulEndpoint::CaRoots => "connect.caroots",
            ConsulEndpoint::CaLeaf => "connect.caleaf",
        })?;
        let tag = self.parameters.get("tag").map(|tag| format!("{tag}.")).unwrap_or_default();
        let datacenter = self.parameters.get("dc").map(|name| format!("@{name}")).unwrap_or_default();
        let subject = format!("{tag}{}{datacenter}", self.name);
        if subject.is_empty() { Ok(()) } else { write!(f, "({subject})") }
    }
}

/// The kind of a request to Vault.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum VaultOperation {
    /// Reads a secret.
    Read,
    /// Writes, and uses the response.
    Write,
    /// Lists names.
    List,
    /// Issues a certificate for the file with this destination; answered with `Cert`, `Key`, `CA` and `CAChain`.
    Certificate(String),
}

impl VaultOperation {
    /// Its name in events and in the client's state.
    #[must_use]
    pub const fn verb(&self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::List => "list",
            Self::Certificate(_) => "pki",
        }
    }
}

/// A query of Vault. Its data may be secret, and are never printed.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct VaultQuery {
    /// The operation to perform.
    pub operation: VaultOperation,
    /// The path, perhaps with parameters such as `?version=3`.
    pub path: String,
    /// The data to write.
    pub data: BTreeMap<String, String>,
}

impl fmt::Display for VaultQuery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "vault.{}({})", self.operation.verb(), self.path)
    }
}

impl fmt::Debug for VaultQuery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
