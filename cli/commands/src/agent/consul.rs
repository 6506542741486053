//! Flags of `agent` that say how to reach Consul: the block `consul` of the configuration, word by word.

use std::path::PathBuf;

use agent_config::{ConsulSection, DiscoverySection};
use primitives::Secret;

/// Flags for connecting to the Consul agent that services are registered with.
#[derive(clap::Args, Clone, Debug, Default)]
pub(super) struct ConsulFlags {
    /// Address of the Consul agent that services are registered with
    #[arg(long, value_name = "addr")]
    consul_address: Option<String>,

    /// Token for Consul
    #[arg(long, value_name = "token")]
    consul_token: Option<String>,

    /// HTTP basic authentication for Consul, as user:password
    #[arg(long, value_name = "auth")]
    consul_auth: Option<String>,

    /// Use TLS to connect to Consul
    #[arg(long)]
    consul_ssl: bool,

    /// Verify Consul's certificate
    #[arg(long, value_name = "bool")]
    consul_verify_ssl: Option<bool>,

    /// CA certificate for verifying Consul
    #[arg(long, value_name = "path")]
    consul_ca_file: Option<PathBuf>,

    /// Client certificate for Consul
    #[arg(long, value_name = "path")]
    consul_cert_file: Option<PathBuf>,

    /// Private key of the client certificate
    #[arg(long, value_name = "path")]
    consul_key_file: Option<PathBuf>,

    /// Register this agent in Consul
    #[arg(long, value_name = "bool")]
    consul_auto_advertise: Option<bool>,

    /// As a server, discover other servers through Consul
    #[arg(long, value_name = "bool")]
    consul_server_auto_join: Option<bool>,

    /// As a client, discover servers through Consul
    #[arg(long, value_name = "bool")]
    consul_client_auto_join: Option<bool>,

    /// Name of the servers' service in Consul
    #[arg(long, value_name = "name")]
    consul_server_service_name: Option<String>,

    /// Name of the clients' service in Consul
    #[arg(long, value_name = "name")]
    consul_client_service_name: Option<String>,

    /// Name of a server's HTTP check in Consul
    #[arg(long, value_name = "name")]
    consul_server_http_check_name: Option<String>,

    /// Name of a server's RPC check in Consul
    #[arg(long, value_name = "name")]
    consul_server_rpc_check_name: Option<String>,

    /// Name of a server's gossip check in Consul
    #[arg(long, value_name = "name")]
    consul_server_serf_check_name: Option<String>,

    /// Name of a client's HTTP check in Consul
    #[arg(long, value_name = "name")]
    consul_client_http_check_name: Option<String>,
}

impl ConsulFlags {
    /// Puts the flags that were given over what files say.
    pub(super) fn apply(&self, section: &mut Option<ConsulSection>) {
        let known = section.clone().unwrap_or_default();
        let secret = |given: &Option<String>, known: Secret| given.clone().map_or(known, Secret::new);
        let merged = ConsulSection {
            address: self.consul_address.clone().unwrap_or(known.address),
            token: secret(&self.consul_token, known.token),
            auth: secret(&self.consul_auth, known.auth),
            ssl: self.consul_ssl || known.ssl,
            verify_ssl: self.consul_verify_ssl.or(known.verify_ssl),
            ca_file: self.consul_ca_file.clone().or(known.ca_file),
            cert_file: self.consul_cert_file.clone().or(known.cert_file),
            key_file: self.consul_key_file.clone().or(known.key_file),
            ..known
        };
        // Switching a part of the discovery off does not say that there is a Consul.
        let discovers =
            [self.consul_auto_advertise, self.consul_server_auto_join, self.consul_client_auto_join]
                .contains(&Some(true));
        if section.is_some() || discovers || merged != ConsulSection::default() {
            self.apply_discovery(&mut section.insert(merged).discovery);
        }
    }

    fn apply_discovery(&self, discovery: &mut DiscoverySection) {
        discovery.auto_advertise = self.consul_auto_advertise.unwrap_or(discovery.auto_advertise);
        discovery.server_auto_join = self.consul_server_auto_join.or(discovery.server_auto_join);
        discovery.client_auto_join = self.consul_client_auto_join.or(discovery.client_auto_join);
        for (name, given) in [
            (&mut discovery.server_service_name, &self.consul_server_service_name),
            (&mut discovery.client_service_name, &self.consul_client_service_name),
            (&mut discovery.server_http_check_name, &self.consul_server_http_check_name),
            (&mut discovery.server_rpc_check_name, &self.consul_server_rpc_check_name),
            (&mut discovery.server_serf_check_name, &self.consul_server_serf_check_name),
            (&mut discovery.client_http_check_name, &self.consul_client_http_check_name),
        ] {
            given.iter().for_each(|given| name.clone_from(given));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_win_over_files_and_nothing_stays_nothing() {
        let mut section = None;
        ConsulFlags::default().apply(&mut section);
        assert_eq!(section, None);
        let flags =
            ConsulFlags { consul_address: Some("10.0.0.1:8500".to_owned()), ..ConsulFlags::default() };
        section = Some(ConsulSection { address: "old".to_owned(), ssl: true, ..ConsulSection::default() });
        flags.apply(&mut section);
        let merged = section.unwrap();
        assert_eq!((merged.address.as_str(), merged.ssl), ("10.0.0.1:8500", true));
    }
}
