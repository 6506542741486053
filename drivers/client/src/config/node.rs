//! Settings that describe the node.

use std::collections::BTreeMap;

/// The name of a node, its place in the cluster, and its address.
#[derive(Clone, Debug)]
pub struct NodeSettings {
    /// Name of the node; the host's name when empty.
    pub name: String,
    /// Datacenter.
    pub datacenter: String,
    /// Class that operators give; may be empty.
    pub class: String,
    /// Pool.
    pub pool: String,
    /// The metadata that operators set on the node.
    pub meta: BTreeMap<String, String>,
    /// Address of the agent's HTTP API, `host:port`.
    pub http_addr: String,
    /// Whether that API speaks TLS.
    pub tls_enabled: bool,
}

impl Default for NodeSettings {
    fn default() -> Self {
        Self {
            name: String::new(),
            datacenter: "dc1".to_owned(),
            class: String::new(),
            pool: "default".to_owned(),
            meta: BTreeMap::new(),
            http_addr: String::new(),
            tls_enabled: false,
        }
    }
}
