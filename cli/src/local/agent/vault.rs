//! Flags of `agent` that stand for the keys of the `vault` block.

use std::path::PathBuf;

use agent_config::VaultSection;

use super::overlay;

/// Flags for connecting to Vault.
#[derive(clap::Args, Clone, Debug, Default)]
pub(super) struct VaultFlags {
    /// Let tasks log in to Vault
    #[arg(long, value_name = "bool")]
    vault_enabled: Option<bool>,

    /// URL of Vault or OpenBao
    #[arg(long, value_name = "addr")]
    vault_address: Option<String>,

    /// Default Vault namespace of tasks
    #[arg(long, value_name = "name")]
    vault_namespace: Option<String>,

    /// Default Vault role of tasks
    #[arg(long, value_name = "role")]
    vault_create_from_role: Option<String>,

    /// Name to expect in Vault's certificate
    #[arg(long, value_name = "name")]
    vault_tls_server_name: Option<String>,

    /// CA certificate for verifying Vault
    #[arg(long, value_name = "path")]
    vault_ca_file: Option<PathBuf>,

    /// Directory of CA certificates for verifying Vault
    #[arg(long, value_name = "path")]
    vault_ca_path: Option<PathBuf>,

    /// Client certificate for Vault
    #[arg(long, value_name = "path")]
    vault_cert_file: Option<PathBuf>,

    /// Private key of the client certificate
    #[arg(long, value_name = "path")]
    vault_key_file: Option<PathBuf>,

    /// Do not verify Vault's certificate
    #[arg(long, value_name = "bool")]
    vault_tls_skip_verify: Option<bool>,
}

impl VaultFlags {
    /// Puts the flags that were given over what files say.
    pub(super) fn apply(&self, section: &mut VaultSection) {
        overlay(&mut section.enabled, self.vault_enabled.as_ref());
        let vault = &mut section.settings;
        overlay(&mut vault.tls_skip_verify, self.vault_tls_skip_verify.as_ref());
        for (text, given) in [
            (&mut vault.address, &self.vault_address),
            (&mut vault.namespace, &self.vault_namespace),
            (&mut vault.role, &self.vault_create_from_role),
            (&mut vault.tls_server_name, &self.vault_tls_server_name),
        ] {
            overlay(text, given.as_ref());
        }
        for (file, given) in [
            (&mut vault.ca_file, &self.vault_ca_file),
            (&mut vault.ca_path, &self.vault_ca_path),
            (&mut vault.cert_file, &self.vault_cert_file),
            (&mut vault.key_file, &self.vault_key_file),
        ] {
            overlay(file, given.as_ref());
        }
    }
}
