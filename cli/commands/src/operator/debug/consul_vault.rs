//! State of Consul and Vault, when flags or their own variables name them.
//!
//! Limits: nothing that holds secrets is asked for; both get only their own tokens.

use std::path::PathBuf;

use api::{Query, Request};
use frontend::{CommandError, Environment};

use super::shared_bundle::SharedBundle;
use crate::external_service::{ConnectionFlags, ExternalService};

/// The Consul endpoints that are read, as (name in the bundle, path).
const CONSUL: [(&str, &str); 5] = [
    ("consul/agent-host.json", "/v1/agent/host"),
    ("consul/agent-members.json", "/v1/agent/members"),
    ("consul/agent-metrics.json", "/v1/agent/metrics"),
    ("consul/leader.json", "/v1/status/leader"),
    ("consul/peers.json", "/v1/status/peers"),
];
/// The Vault endpoints that are read.
const VAULT: [(&str, &str); 1] = [("vault/sys-health.json", "/v1/sys/health?standbyok=true&sealedcode=200")];

/// Flags for connecting to Consul and Vault.
#[derive(clap::Args, Clone, Debug, Default)]
pub(super) struct ConsulVaultArgs {
    /// Address of Consul's HTTP API. Overrides CONSUL_HTTP_ADDR; if neither is set, Consul is skipped
    #[arg(long, value_name = "addr")]
    consul_http_addr: Option<String>,

    /// Token for Consul. Overrides CONSUL_HTTP_TOKEN
    #[arg(long, value_name = "token")]
    consul_token: Option<String>,

    /// File that holds the token. Overrides CONSUL_HTTP_TOKEN_FILE
    #[arg(long, value_name = "path")]
    consul_token_file: Option<PathBuf>,

    /// HTTP basic authentication for Consul, as user:password. Overrides CONSUL_HTTP_AUTH
    #[arg(long, value_name = "auth")]
    consul_auth: Option<String>,

    /// Use TLS to connect to Consul. Overrides CONSUL_HTTP_SSL
    #[arg(long)]
    consul_http_ssl: bool,

    /// Verify Consul's certificate. Overrides CONSUL_HTTP_SSL_VERIFY. Default: true
    #[arg(long, value_name = "bool")]
    consul_http_ssl_verify: Option<bool>,

    /// CA certificate for verifying Consul. Overrides CONSUL_CACERT
    #[arg(long, value_name = "path")]
    consul_ca_cert: Option<PathBuf>,

    /// Directory of CA certificates for verifying Consul. Overrides CONSUL_CAPATH
    #[arg(long, value_name = "path")]
    consul_ca_path: Option<PathBuf>,

    /// Client certificate for Consul. Overrides CONSUL_CLIENT_CERT
    #[arg(long, value_name = "path")]
    consul_client_cert: Option<PathBuf>,

    /// Private key of the client certificate. Overrides CONSUL_CLIENT_KEY
    #[arg(long, value_name = "path")]
    consul_client_key: Option<PathBuf>,

    /// Address of Vault. Overrides VAULT_ADDR; if neither is set, Vault is skipped
    #[arg(long, value_name = "addr")]
    vault_address: Option<String>,

    /// Token for Vault. Overrides VAULT_TOKEN
    #[arg(long, value_name = "token")]
    vault_token: Option<String>,

    /// CA certificate for verifying Vault. Overrides VAULT_CACERT
    #[arg(long, value_name = "path")]
    vault_ca_cert: Option<PathBuf>,

    /// Directory of CA certificates for verifying Vault. Overrides VAULT_CAPATH
    #[arg(long, value_name = "path")]
    vault_ca_path: Option<PathBuf>,

    /// Client certificate for Vault. Overrides VAULT_CLIENT_CERT
    #[arg(long, value_name = "path")]
    vault_client_cert: Option<PathBuf>,

    /// Private key of the client certificate. Overrides VAULT_CLIENT_KEY
    #[arg(long, value_name = "path")]
    vault_client_key: Option<PathBuf>,
}

/// One of them, with what is read of it.
pub(super) struct Outside {
    program: ExternalService,
    paths: &'static [(&'static str, &'static str)],
}

impl ConsulVaultArgs {
    /// Returns those that are named.
    pub(super) fn named(&self, env: &Environment) -> Result<Vec<Outside>, CommandError> {
        let mut named = Vec::new();
        if self.consul_http_addr.is_some() || env.get("CONSUL_HTTP_ADDR").is_some() {
            let told = ConnectionFlags {
                address: self.consul_http_addr.clone(),
                token: self.consul_token.clone(),
                token_file: self.consul_token_file.clone(),
                auth: self.consul_auth.clone(),
                is_tls: self.consul_http_ssl,
                verify: self.consul_http_ssl_verify,
                ca_cert: self.consul_ca_cert.clone(),
                ca_path: self.consul_ca_path.clone(),
                client_cert: self.consul_client_cert.clone(),
                client_key: self.consul_client_key.clone(),
            };
            named.push(Outside { program: ExternalService::consul(&told, env)?, paths: &CONSUL });
        }
        if self.vault_address.is_some() || env.get("VAULT_ADDR").is_some() {
            let told = ConnectionFlags {
                address: self.vault_address.clone(),
                token: self.vault_token.clone(),
                ca_cert: self.vault_ca_cert.clone(),
                ca_path: self.vault_ca_path.clone(),
                client_cert: self.vault_client_cert.clone(),
                client_key: self.vault_client_key.clone(),
                ..ConnectionFlags::default()
            };
            named.push(Outside { program: ExternalService::vault(&told, env)?, paths: &VAULT });
        }
        Ok(named)
    }
}

impl Outside {
    /// Reads what it says of itself.
    pub(super) async fn read(&self, gathered: &SharedBundle<'_>) {
        let ExternalService { client, headers } = &self.program;
        for (name, path) in self.paths {
            let request = Request { headers: headers.clone(), ..Request::get(*path, Query::default()) };
            gathered.read(client, name, request).await;
        }
    }
}
