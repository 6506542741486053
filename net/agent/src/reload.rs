//! Reading the configuration again while the agent runs.
//!
//! Three things change without a restart: the level of the log, the contents of the files of the `tls` block, and how a client
//! reaches Vault. The log names every other key that has changed since the start.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::SystemTime;

use agent_config::{AgentConfig, ConfigError, TlsSection};
use client::{Client, VaultSettings};
use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::watch;
use trust::certificate_error;
use wire::Endpoint;

use crate::error::AgentError;
use crate::run::http_tls;

/// Reads the files and flags of the agent again.
pub(crate) type Source = dyn Fn() -> Result<AgentConfig, ConfigError> + Send + Sync;

/// The handle with which an agent reloads its configuration.
#[derive(Clone, Default)]
pub struct Reload {
    source: Option<Arc<Source>>,
    client: Arc<OnceLock<Weak<Client>>>,
    certificates: Arc<OnceLock<Certificates>>,
    in_force: Arc<Mutex<InForce>>,
    attempts: Arc<AtomicU64>,
}

/// The settings that have changed since the agent started.
#[derive(Default)]
struct InForce {
    /// The `tls` block that was read last, once one was read again.
    tls: Option<TlsSection>,
    /// The level of the log that was read last.
    log_level: Option<String>,
    /// The way to Vault that was read last.
    vault: Option<VaultSettings>,
    /// The configuration with these settings, once it was asked for.
    config: Option<Arc<AgentConfig>>,
    /// Its JSON, once that was asked for: every page of the web interface reads it.
    shown: Option<Arc<Value>>,
}

impl InForce {
    fn config(&mut self, first: &AgentConfig) -> Arc<AgentConfig> {
        Arc::clone(self.config.get_or_insert_with(|| {
            let mut config = first.clone();
            config.tls = self.tls.clone().unwrap_or(config.tls);
            config.log_level = self.log_level.clone().unwrap_or(config.log_level);
            config.vault.settings = self.vault.clone().unwrap_or(config.vault.settings);
            Arc::new(config)
        }))
    }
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
        let (fresh, https) = (config.credentials()?, http_tls(config)?);
        self.endpoint.replace_credentials(&fresh).map_err(certificate_error)?;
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

    /// The configuration that an agent started with, with the settings that were reloaded since.
    pub(crate) fn in_force(&self, first: &AgentConfig) -> Arc<AgentConfig> {
        self.in_force.lock().config(first)
    }

    /// The configuration in force as `/v1/agent/self` shows it.
    pub(crate) fn shown(&self, first: &AgentConfig, dev: bool) -> Arc<Value> {
        let mut in_force = self.in_force.lock();
        let config = in_force.config(first);
        Arc::clone(in_force.shown.get_or_insert_with(|| Arc::new(config.to_json(dev))))
    }

    /// Uses what the files of a `tls` block hold now.
    pub(crate) fn use_certificates(&self, config: &AgentConfig) -> Result<(), AgentError> {
        let used = self.certificates.get().filter(|_| config.has_certificates());
        used.map_or(Ok(()), |certificates| certificates.renew(config))
    }

    /// The number of reloads so far. Lines about one have it, since the log leaves out a line that it has just written.
    pub(crate) fn attempts(&self) -> u64 {
        self.attempts.load(Ordering::Relaxed)
    }

    /// Reads the configuration and applies what can differ from `first`, which the agent started with. A configuration that is
    /// wrong changes nothing.
    ///
    /// # Errors
    /// What is wrong with the configuration.
    pub(crate) fn run(&self, first: &AgentConfig) -> Result<(), AgentError> {
        let Some(source) = &self.source else { return Ok(()) };
        let reload = self.attempts.fetch_add(1, Ordering::Relaxed) + 1;
        let config = source()?;
        config.vault.check()?;
        let level = config.log_settings()?.level;
        // The last step that can fail, and the first that changes something.
        self.use_certificates(&config)?;
        telemetry::log::set_level(level);
        if let Some(warning) = config.foreign_certificate_warning(SystemTime::now()) {
            tracing::warn!(reload, "{warning}");
        }
        let mut in_force = self.in_force.lock();
        (in_force.config, in_force.shown) = (None, None);
        in_force.log_level = Some(config.log_level.clone());
        if config.has_certificates() {
            in_force.tls = Some(config.tls.clone());
        }
        if let Some((client, vault)) =
            self.client.get().and_then(Weak::upgrade).zip(config.vault.for_client())
        {
            in_force.vault = Some(vault.clone());
            client.configure_vault(vault);
        }
        drop(in_force);

        tracing::info!(level = config.log_level, reload, "the configuration was read again");
        let keys = first.keys_needing_restart(&config).join(", ");
        if !keys.is_empty() {
            tracing::warn!(
                reload,
                "these changed keys take effect only after a restart of the agent: {keys}"
            );
        }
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
        reload.run(&first).unwrap();
        assert_eq!(in_backend.in_force(&first).tls.cert_file, "new/cert");
        assert!(
            Arc::ptr_eq(&in_backend.in_force(&first), &reload.in_force(&first)),
            "it is put together once"
        );
    }

    #[test]
    fn vault_settings_that_would_keep_the_agent_from_starting_change_nothing() {
        let first = AgentConfig::default();
        let mut next = AgentConfig { log_level: "WARN".to_owned(), ..first.clone() };
        next.vault.enabled = true;
        next.vault.settings.cert_file = Some("client.pem".into());
        let reload = Reload::new(move || Ok(next.clone()));
        let refused = reload.run(&first).unwrap_err().to_string();
        assert_eq!(refused, "vault.cert_file and vault.key_file belong together");
        assert_eq!(reload.in_force(&first).log_level, first.log_level);
    }

    #[test]
    fn a_reloaded_log_level_is_shown_and_a_new_datacenter_is_not() {
        let first = AgentConfig::default();
        let next =
            AgentConfig { log_level: "WARN".to_owned(), datacenter: "east".to_owned(), ..first.clone() };
        let reload = Reload::new(move || Ok(next.clone()));
        assert_eq!(reload.shown(&first, false)["LogLevel"], "INFO");
        reload.run(&first).unwrap();
        let shown = reload.shown(&first, false);
        assert_eq!((shown["LogLevel"].as_str(), shown["Datacenter"].as_str()), (Some("WARN"), Some("dc1")));
    }
}
