//! The settings for the networks of allocations.

/// Networks of allocations. Keys stand in the `client` block itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NetworkSection {
    /// Name of the bridge; `nomad` when empty.
    pub bridge_name: String,
    /// Its network, such as `172.26.64.0/20`, which is the default.
    pub bridge_subnet: String,
    /// Its network of IPv6, such as `fd00:26::/64`; none when empty.
    pub bridge_subnet_v6: String,
    /// Whether it sends packets back to where they came from.
    pub hairpin_mode: bool,
    /// Whether tasks get the client's DNS server; unless said, on a new client only.
    pub service_dns: Option<bool>,
    /// The servers that it asks for other names, instead of the host's.
    pub dns_forwarders: Vec<String>,
    /// Whether ports of the default host network are open on every address.
    pub bind_wildcard: bool,
    /// Directories of CNI plugins, separated by colons; `CNI_PATH` or the usual ones when empty.
    pub cni_path: String,
    /// Directory of CNI configurations; `/opt/cni/config` when empty.
    pub cni_config_dir: String,
}

impl Default for NetworkSection {
    fn default() -> Self {
        Self {
            bridge_name: String::new(),
            bridge_subnet: String::new(),
            bridge_subnet_v6: String::new(),
            hairpin_mode: false,
            service_dns: None,
            dns_forwarders: Vec::new(),
            bind_wildcard: true,
            cni_path: String::new(),
            cni_config_dir: String::new(),
        }
    }
}
