//! Reading the configuration again while the agent runs.
//!
//! What can change without a restart: the level of the log, and the contents of the files of the `tls` block. Everything else
//! is said to need one.

use std::sync::{Arc, OnceLock};

use tokio::sync::watch;
use wire::{Endpoint, with_causes};

use crate::config::{AgentConfig, ConfigError};
use crate::error::AgentError;
use crate::run::{credentials, http_tls};

/// Reads the files and flags of the agent again.
pub(crate) type Source = dyn Fn() -> Result<AgentConfig, ConfigError> + Send + Sync;

/// How an agent reads its configuration again.
#[derive(Clone, Default)]
pub struct Reload {
    source: Option<Arc<Source>>,
    certificates: Arc<OnceLock<Certificates>>,
}

/// Where an agent uses its certificates.
pub(crate) struct Certificates {
    /// The port for agents.
    pub(crate) endpoint: Endpoint,
    /// The HTTP API, where it speaks TLS.
    pub(crate) https: Option<watch::Sender<Arc<rustls::ServerConfig>>>,
}

impl Certificates {
    /// Reads the files again. Connections and tasks go on; new connections use the new certificates.
    fn renew(&self, config: &AgentConfig) -> Result<(), AgentError> {
        let (fresh, https) = (credentials(config)?, http_tls(config)?);
        let unusable = |error: wire::CredentialsError| AgentError::Certificates(with_causes(&error));
        self.endpoint.replace_credentials(&fresh).map_err(unusable)?;
        if let (Some(used), Some(https)) = (&self.https, https) {
            used.send_replace(https);
        }
        Ok(())
    }
}

impl Reload {
    /// Reads the configuration by `source`.
    pub fn new(source: impl Fn() -> Result<AgentConfig, ConfigError> + Send + Sync + 'static) -> Self {
        Self { source: Some(Arc::new(source)), certificates: Arc::default() }
    }

    /// Tells where the certificates are used; once, when the agent is assembled.
    pub(crate) fn renews(&self, certificates: Certificates) {
        let _ = self.certificates.set(certificates);
    }

    /// Uses what the files of a `tls` block hold now.
    pub(crate) fn use_certificates(&self, config: &AgentConfig) -> Result<(), AgentError> {
        let used = self.certificates.get().filter(|_| config.has_certificates());
        used.map_or(Ok(()), |certificates| certificates.renew(config))
    }

    /// Reads the configuration and applies what can change. A configuration that is wrong changes nothing.
    ///
    /// # Errors
    /// What is wrong with the configuration.
    pub(crate) fn run(&self) -> Result<(), AgentError> {
        let Some(source) = &self.source else { return Ok(()) };
        let config = source()?;
        self.use_certificates(&config)?;
        telemetry::log::set_level(config.log_settings()?.level);
        tracing::info!(level = config.log_level, "the configuration was read again");
        Ok(())
    }
}
