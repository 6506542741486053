//! Values that follow from several settings, or from parsing one.

use std::path::{Path, PathBuf};

use http::{HeaderName, HeaderValue};
use wire::Region;

use crate::{AgentConfig, ConfigError};

impl AgentConfig {
    /// The region that decides about what all regions share, if it is not the agent's own.
    pub fn authoritative_region(&self) -> Result<Option<Region>, ConfigError> {
        let name = &self.server.authoritative_region;
        if !self.server.enabled || name.is_empty() || name.eq_ignore_ascii_case(&self.region) {
            return Ok(None);
        }
        let region = Region::new(name)
            .map_err(|error| ConfigError::Invalid(format!("server.authoritative_region: {error}")))?;
        Ok(Some(region))
    }

    /// Headers that the configuration puts on every answer.
    pub fn response_headers(&self) -> Result<Vec<(HeaderName, HeaderValue)>, ConfigError> {
        let header = |(name, value): (&String, &String)| {
            let wrong =
                || ConfigError::Invalid(format!("http_api_response_headers: {name:?} is not a valid header"));
            let name = HeaderName::try_from(name).map_err(|_| wrong())?;
            Ok((name, HeaderValue::from_bytes(value.as_bytes()).map_err(|_| wrong())?))
        };
        self.http_api_response_headers.iter().map(header).collect()
    }

    /// The directory of an agent's server.
    pub fn server_dir(&self, data_dir: &Path) -> PathBuf {
        self.server.data_dir.clone().unwrap_or_else(|| data_dir.join("server"))
    }

    /// Returns the directory of the log of this agent's server.
    ///
    /// # Errors
    /// The configuration has no server, or no data directory.
    pub fn raft_dir(&self) -> Result<PathBuf, ConfigError> {
        if !self.server.enabled {
            return Err(ConfigError::Invalid("the agent of this configuration is not a server".to_owned()));
        }
        match &self.data_dir {
            Some(data_dir) => Ok(self.server_dir(data_dir).join("raft")),
            None => Err(ConfigError::Invalid("data_dir is missing".to_owned())),
        }
    }
}
