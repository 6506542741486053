//! Settings for the recovery of a server, from its agent's configuration: where its log lies, and certificates to ask
//! the others.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};

use server::{AskedPeer, Recovery};
use wire::{Credentials, Endpoint, EndpointConfig, Region, Role};

use crate::config::{AgentConfig, ConfigError};
use crate::error::AgentError;
use crate::{certificates, run};

/// The directory of an agent's server.
pub(crate) fn server_dir(config: &AgentConfig, data_dir: &Path) -> PathBuf {
    config.server.data_dir.clone().unwrap_or_else(|| data_dir.join("server"))
}

/// Returns the directory of the log of this agent's server.
///
/// # Errors
/// The configuration has no server, or no data directory.
pub fn log_dir(config: &AgentConfig) -> Result<PathBuf, ConfigError> {
    if !config.server.enabled {
        return Err(ConfigError::Invalid("the agent of this configuration is no server".to_owned()));
    }
    match &config.data_dir {
        Some(data_dir) => Ok(server_dir(config, data_dir).join("raft")),
        None => Err(ConfigError::Invalid("data_dir is missing".to_owned())),
    }
}

/// Returns the size of the snapshot that this agent's server would load; 0 without one.
#[must_use]
pub fn snapshot_bytes(config: &AgentConfig) -> u64 {
    log_dir(config).map_or(0, |dir| raft::offline::snapshot_bytes(&dir))
}

/// Looks which other servers of a group answer. Without a configuration they can be met, but not asked who they are unless
/// they take anybody's certificate.
///
/// # Errors
/// The certificates cannot be used, or no socket can be opened.
pub async fn look_around(
    recovery: &Recovery,
    config: Option<&AgentConfig>,
) -> Result<Vec<AskedPeer>, AgentError> {
    let region = Region::new(&recovery.region).map_err(|error| ConfigError::Invalid(error.to_string()))?;
    let credentials: Credentials = match config {
        Some(config) => run::credentials(config)?,
        None => certificates::issue(&certificates::everybodys_ca()?, Role::Server, &region)?,
    };
    let is_v6 = |address: &str| address.parse::<SocketAddr>().is_ok_and(|address| address.is_ipv6());
    let any: SocketAddr = if is_v6(&recovery.this.info.address) {
        (Ipv6Addr::UNSPECIFIED, 0).into()
    } else {
        (Ipv4Addr::UNSPECIFIED, 0).into()
    };
    let endpoint = Endpoint::dial_only(EndpointConfig::new(any), &credentials)
        .map_err(|source| AgentError::Endpoint { address: any, source: Box::new(source) })?;
    Ok(recovery.look_around(&endpoint, &region).await)
}
