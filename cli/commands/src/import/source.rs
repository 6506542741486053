//! The other cluster: its address, token and TLS files.
//!
//! Limits: none of it is taken from the flags and variables of this cluster, so that no token goes to the wrong one.

use std::path::PathBuf;

use api::{Client, ClientConfig};
use frontend::{CommandError, Environment, GlobalArgs};

/// Beginning of the variables that say something of the other cluster: `NOMAD_FROM_TOKEN` is its `NOMAD_TOKEN`.
const PREFIX: &str = "NOMAD_FROM_";

/// Flags for connecting to the other cluster.
#[derive(clap::Args, Clone, Debug)]
pub(super) struct SourceArgs {
    /// Address of an agent of the other cluster: http://, https://, unix:// or quic://
    #[arg(long, value_name = "addr", required = true)]
    from: Option<String>,

    /// Region of the other cluster to read. NOMAD_FROM_REGION does the same. Default: the agent's
    #[arg(long, value_name = "region")]
    from_region: Option<String>,

    /// Secret ID of a token of the other cluster. Prefer NOMAD_FROM_TOKEN, which other users of this host cannot see
    #[arg(long, value_name = "token")]
    from_token: Option<String>,

    /// CA certificate for verifying the other agent. NOMAD_FROM_CACERT does the same
    #[arg(long, value_name = "path")]
    from_ca_cert: Option<PathBuf>,

    /// Directory of CA certificates for verifying the other agent. NOMAD_FROM_CAPATH does the same
    #[arg(long, value_name = "path")]
    from_ca_path: Option<PathBuf>,

    /// Client certificate for the other cluster. NOMAD_FROM_CLIENT_CERT does the same
    #[arg(long, value_name = "path")]
    from_client_cert: Option<PathBuf>,

    /// Private key of the client certificate. NOMAD_FROM_CLIENT_KEY does the same
    #[arg(long, value_name = "path")]
    from_client_key: Option<PathBuf>,

    /// Name to expect in the other agent's certificate. NOMAD_FROM_TLS_SERVER_NAME does the same
    #[arg(long, value_name = "name")]
    from_tls_server_name: Option<String>,

    /// Do not verify the other agent's certificate. NOMAD_FROM_SKIP_VERIFY does the same
    #[arg(long)]
    from_tls_skip_verify: bool,
}

impl SourceArgs {
    /// Makes the client of the other cluster.
    pub(super) fn client(&self, env: &Environment) -> Result<Client, CommandError> {
        let of_there = env.iter().filter_map(|(name, value)| {
            Some((format!("NOMAD_{}", name.strip_prefix(PREFIX)?), value.to_owned()))
        });
        let flags = GlobalArgs {
            address: self.from.clone(),
            region: self.from_region.clone(),
            token: self.from_token.clone(),
            ca_cert: self.from_ca_cert.clone(),
            ca_path: self.from_ca_path.clone(),
            client_cert: self.from_client_cert.clone(),
            client_key: self.from_client_key.clone(),
            tls_server_name: self.from_tls_server_name.clone(),
            tls_skip_verify: self.from_tls_skip_verify,
            ..GlobalArgs::default()
        };
        let config = flags.client_config(&Environment::of(of_there))?;
        GlobalArgs::connect(ClientConfig { connector: env.connector(), ..config })
    }
}
