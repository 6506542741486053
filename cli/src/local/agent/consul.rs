//! Flags of `agent` that say how to reach Consul: the block `consul` of the configuration, word by word.

use std::path::PathBuf;

use agent_config::{ConsulSection, DiscoverySection};
use primitives::Secret;

use super::overlay;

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
        let mut merged = section.clone().unwrap_or_default();
        overlay(&mut merged.address, self.consul_address.as_ref());
        overlay(&mut merged.token, self.consul_token.clone().map(Secret::new).as_ref());
        overlay(&mut merged.auth, self.consul_auth.clone().map(Secret::new).as_ref());
        merged.ssl |= self.consul_ssl;
        overlay(&mut merged.verify_ssl, self.consul_verify_ssl.as_ref());
        overlay(&mut merged.ca_file, self.consul_ca_file.as_ref());
        overlay(&mut merged.cert_file, self.consul_cert_file.as_ref());
        overlay(&mut merged.key_file, self.consul_key_file.as_ref());
        // Switching a part of the discovery off does not say that there is a Consul.
        let discovers =
            [self.consul_auto_advertise, self.consul_server_auto_join, self.consul_client_auto_join]
                .contains(&Some(true));
        if section.is_some() || discovers || merged != ConsulSection::default() {
            self.apply_discovery(&mut section.insert(merged).discovery);
        }
    }

    fn apply_discovery(&self, discovery: &mut DiscoverySection) {
        overlay(&mut discovery.auto_advertise, self.consul_auto_advertise.as_ref());
        overlay(&mut discovery.server_auto_join, self.consul_server_auto_join.as_ref());
        overlay(&mut discovery.client_auto_join, self.consul_client_auto_join.as_ref());
        for (name, given) in [
            (&mut discovery.server_service_name, &self.consul_server_service_name),
            (&mut discovery.client_service_name, &self.consul_client_service_name),
            (&mut discovery.server_http_check_name, &self.consul_server_http_check_name),
            (&mut discovery.server_rpc_check_name, &self.consul_server_rpc_check_name),
            (&mut discovery.server_serf_check_name, &self.consul_server_serf_check_name),
            (&mut discovery.client_http_check_name, &self.consul_client_http_check_name),
        ] {
            overlay(name, given.as_ref());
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
