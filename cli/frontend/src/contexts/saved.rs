//! The settings of one context, as `context add` takes them and as they are stored.

use std::path::PathBuf;

use api::Address;
use serde::{Deserialize, Serialize};

/// The settings for reaching one cluster.
#[derive(clap::Args, Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
pub struct SavedContext {
    /// Address of an agent: http://, https://, unix:// or quic://. Required
    #[arg(long, value_name = "addr")]
    pub address: String,

    /// Region to send requests to
    #[arg(long, value_name = "region")]
    pub region: Option<String>,

    /// Namespace of requests
    #[arg(long, value_name = "namespace")]
    pub namespace: Option<String>,

    /// Secret ID of the ACL token; '-' reads it from standard input
    #[arg(long, value_name = "token")]
    pub token: Option<String>,

    /// CA certificate for verifying the agent
    #[arg(long, value_name = "path")]
    #[serde(rename = "CACert")]
    pub ca_cert: Option<PathBuf>,

    /// Directory of CA certificates
    #[arg(long, value_name = "path")]
    #[serde(rename = "CAPath")]
    pub ca_path: Option<PathBuf>,

    /// Client certificate for TLS
    #[arg(long, value_name = "path")]
    pub client_cert: Option<PathBuf>,

    /// Private key of the client certificate
    #[arg(long, value_name = "path")]
    pub client_key: Option<PathBuf>,

    /// Name to expect in the agent's certificate
    #[arg(long, value_name = "name")]
    #[serde(rename = "TLSServerName")]
    pub tls_server_name: Option<String>,

    /// Do not verify the agent's certificate
    #[arg(long)]
    #[serde(rename = "TLSSkipVerify", default)]
    pub tls_skip_verify: bool,
}

impl SavedContext {
    /// Tells whether scheme, host and port are those of `address`.
    pub(super) fn is_for(&self, address: &Address) -> bool {
        Address::parse(&self.address).is_ok_and(|own| own == *address)
    }
}
