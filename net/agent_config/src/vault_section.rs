//! The `vault` block, and the default identities that it has in common with `consul`.
//!
//! Limits: one cluster.

use std::path::PathBuf;

use integrations::VaultSettings;
use model::{DefaultIdentity, Integrations};

use super::address_template::expand;
use super::decode::path;
use super::section::Section;
use super::{AgentConfig, ConfigError};

/// The settings for Vault.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct VaultSection {
    /// Whether servers accept `vault` blocks, and clients log in for them.
    pub enabled: bool,
    /// The settings with which a client reaches it.
    pub settings: VaultSettings,
    /// The identity that a server gives to tasks that have none for Vault.
    pub default_identity: Option<DefaultIdentity>,
}

impl VaultSection {
    /// The settings of a client, with what the environment adds.
    pub fn for_client(&self) -> Option<VaultSettings> {
        self.enabled.then(|| self.completed(|name| std::env::var(name).ok()))
    }

    /// Evaluates the address, and fills what the configuration leaves open from the variables of Vault's own command.
    fn completed(&self, lookup: impl Fn(&str) -> Option<String>) -> VaultSettings {
        let mut settings = self.settings.clone();
        // `check` reports a template that fails.
        settings.address = expand(&settings.address).unwrap_or(settings.address);

        for (name, value) in [
            ("VAULT_NAMESPACE", &mut settings.namespace),
            ("VAULT_TLS_SERVER_NAME", &mut settings.tls_server_name),
        ] {
            if value.is_empty() {
                *value = lookup(name).unwrap_or_default();
            }
        }

        let file = |name: &str| lookup(name).filter(|path| !path.is_empty()).map(PathBuf::from);
        if settings.ca_file.is_none() && settings.ca_path.is_none() {
            (settings.ca_file, settings.ca_path) = (file("VAULT_CACERT"), file("VAULT_CAPATH"));
        }
        if settings.cert_file.is_none() {
            (settings.cert_file, settings.key_file) =
                file("VAULT_CLIENT_CERT").zip(file("VAULT_CLIENT_KEY")).unzip();
        }
        settings
    }

    /// Checks the settings of an enabled Vault.
    ///
    /// # Errors
    /// The address is no URL, or a certificate lacks its key.
    pub fn check(&self) -> Result<(), ConfigError> {
        if !self.enabled {
            return Ok(());
        }

        let expanded = VaultSettings { address: expand(&self.settings.address)?, ..self.settings.clone() };
        let problem = if !expanded.has_valid_address() {
            "vault.address must be a URL such as \"https://vault.example.com:8200\""
        } else if self.settings.cert_file.is_some() != self.settings.key_file.is_some() {
            "vault.cert_file and vault.key_file belong together"
        } else {
            return Ok(());
        };
        Err(ConfigError::Invalid(problem.to_owned()))
    }
}

impl AgentConfig {
    /// Returns the settings of the `vault` and `consul` blocks that affect the jobs that a server admits.
    pub fn integrations(&self) -> Integrations {
        let consul = self.consul.as_ref();
        let limits = &self.server.limits;
        let no_consul = limits.no_consul.unwrap_or(self.is_dev && consul.is_none());
        Integrations {
            no_consul,
            mesh_for_consul: no_consul || self.is_dev || limits.mesh_for_consul_services,
            vault: self.vault.enabled,
            consul: consul.is_some(),
            vault_identity: self.vault.default_identity.clone(),
            task_identity: consul.and_then(|consul| consul.task_identity.clone()),
            service_identity: consul.and_then(|consul| consul.service_identity.clone()),
        }
    }
}

/// Reads the block.
pub(crate) fn read(block: &mut Section<'_>, vault: &mut VaultSection) -> Result<(), ConfigError> {
    let mut name = "default".to_owned();
    block.text("name", &mut name)?;
    if name != "default" {
        block.skip("tasks log in to the cluster \"default\" only");
        return Ok(());
    }
    let settings = &mut vault.settings;
    block.choice("enabled", &mut vault.enabled)?;
    block.text("address", &mut settings.address)?;
    block.text("jwt_auth_backend_path", &mut settings.auth_path)?;
    block.text("create_from_role", &mut settings.role)?;
    block.text("namespace", &mut settings.namespace)?;
    path(block, "ca_file", &mut settings.ca_file)?;
    path(block, "ca_path", &mut settings.ca_path)?;
    path(block, "cert_file", &mut settings.cert_file)?;
    path(block, "key_file", &mut settings.key_file)?;
    block.text("tls_server_name", &mut settings.tls_server_name)?;
    block.choice("tls_skip_verify", &mut settings.tls_skip_verify)?;
    block.block("default_identity", |block| {
        task_identity(block, vault.default_identity.get_or_insert_default())
    })
}

/// Reads what is signed of a default identity.
pub(crate) fn identity(block: &mut Section<'_>, identity: &mut DefaultIdentity) -> Result<(), ConfigError> {
    if let Some(audience) = block.texts("aud")? {
        identity.audience = audience;
    }
    block.duration("ttl", &mut identity.ttl)?;
    block.map("extra_claims", &mut identity.extra_claims)
}

/// Reads a default identity of tasks, which can also be shown to them.
pub(crate) fn task_identity(block: &mut Section<'_>, into: &mut DefaultIdentity) -> Result<(), ConfigError> {
    block.choice("env", &mut into.env)?;
    block.choice("file", &mut into.file)?;
    block.text("filepath", &mut into.filepath)?;
    identity(block, into)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_environment_fills_in_tls_settings_that_are_not_configured() {
        let mut vault = VaultSection::default();
        let settings = vault.completed(|name| Some(name.to_owned()));
        assert_eq!(settings.ca_file, Some("VAULT_CACERT".into()));
        assert_eq!(settings.key_file, Some("VAULT_CLIENT_KEY".into()));
        assert_eq!(settings.tls_server_name, "VAULT_TLS_SERVER_NAME");

        vault.settings.ca_path = Some("/configured".into());
        let settings = vault.completed(|name| Some(name.to_owned()));
        assert_eq!((settings.ca_file, settings.ca_path), (None, vault.settings.ca_path));
    }

    #[test]
    fn the_address_may_be_a_template_or_a_socket() {
        for (address, expected) in [
            (
                "http://{{ GetAllInterfaces | include \"network\" \"127.0.0.1/32\" | attr \"address\" }}:8200",
                "http://127.0.0.1:8200",
            ),
            ("unix:///run/vault.sock", "unix:///run/vault.sock"),
        ] {
            let settings = VaultSettings { address: address.to_owned(), ..VaultSettings::default() };
            let vault = VaultSection { enabled: true, settings, default_identity: None };
            vault.check().unwrap();
            assert_eq!(vault.completed(|_| None).address, expected);
        }
    }
}
