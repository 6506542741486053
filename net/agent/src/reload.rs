//! Reading the configuration again while the agent runs.
//!
//! Three things change without a restart: the level of the log, the contents of the files of the `tls` block, and how a client
//! reaches Vault. Everything else is said to need one.

use std::sync::{Arc, OnceLock, Weak};

use client::Client;
use parking_lot::Mutex;
use tokio::sync::watch;
use wire::{Endpoint, with_causes};

use crate::config::{AgentConfig, ConfigError, TlsSection};
use crate::error::AgentError;
use crate::run::{credentials, http_tls};

/// Reads the files and flags of the agent again.
pub(crate) type Source = dyn Fn() -> Result<AgentConfig, ConfigError> + Send + Sync;

/// The handle with which an agent reloads its configuration.
#[derive(Clone, Default)]
pub struct Reload {
    source: Option<Arc<Source>>,
    client: Arc<OnceLock<Weak<Client>>>,
    certificates: Arc<OnceLock<Certificates>>,
    in_force: Arc<Mutex<InForce>>,
}

/// The settings that have changed since the agent started.
#[derive(Default)]
struct InForce {
    /// The `tls` block that was read last, once one was read again.
    tls: Option<TlsSection>,
    /// The configuration with that block, once it was asked for.
    config: Option<Arc<AgentConfig>>,
}

/// The listeners that use an agent's certificates.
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
        Self { source: Some(Arc::new(source)), ..Self::default() }
    }

    /// Tells which client runs in the agent; once, when it has started.
    pub(crate) fn configures(&self, client: &Arc<Client>) {
        let _ = self.client.set(Arc::downgrade(client));
    }

    /// Tells where the certificates are used; once, when the agent is assembled.
    pub(crate) fn renews(&self, certificates: Certificates) {
        let _ = self.certificates.set(certificates);
    }

    /// The configuration that an agent started with, but with the certificate files that it uses now.
    pub(crate) fn in_force(&self, first: &AgentConfig) -> Arc<AgentConfig> {
        let mut in_force = self.in_force.lock();
        let InForce { tls, config } = &mut *in_force;
        Arc::clone(config.get_or_insert_with(|| {
            Arc::new(AgentConfig { tls: tls.as_ref().unwrap_or(&first.tls).clone(), ..first.clone() })
        }))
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
        if config.has_certificates() {
            *self.in_force.lock() = InForce { tls: Some(config.tls.clone()), config: None };
        }
        if let Some((client, vault)) =
            self.client.get().and_then(Weak::upgrade).zip(config.vault.for_client())
        {
            client.configure_vault(vault);
        }
        tracing::info!(
            level = config.log_level,
            "the configuration was read again: log level, certificates and the way to Vault count now, all else after a restart"
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificates_in_other_files_are_the_ones_that_are_looked_after() {
        let naming = |folder: &str| {
            let [ca_file, cert_file, key_file] = ["ca", "cert", "key"].map(|name| format!("{folder}/{name}"));
            let tls = TlsSection { ca_file, cert_file, key_file, ..TlsSection::default() };
            AgentConfig { tls, ..AgentConfig::default() }
        };
        let (first, next) = (naming("old"), naming("new"));
        let reload = Reload::new(move || Ok(next.clone()));
        let in_backend = reload.clone();
        assert_eq!(in_backend.in_force(&first).tls.cert_file, "old/cert");
        reload.run().unwrap();
        assert_eq!(in_backend.in_force(&first).tls.cert_file, "new/cert");
        assert!(
            Arc::ptr_eq(&in_backend.in_force(&first), &reload.in_force(&first)),
            "it is put together once"
        );
    }
}
