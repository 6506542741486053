//! The `vault` and `consul` blocks as the API shows them, without tokens and passwords.

use model::DefaultIdentity;
use serde_json::{Value, json};

use crate::{AgentConfig, ConsulSection};

pub(super) fn vaults(config: &AgentConfig) -> Value {
    let shown = |vault: ::integrations::VaultSettings| {
        json!({
            "Name": "default", "Enabled": true, "Addr": vault.address, "JWTAuthBackendPath": vault.auth_path,
            "Role": vault.role, "Namespace": vault.namespace, "TLSServerName": vault.tls_server_name,
            "TLSCaFile": vault.ca_file.unwrap_or_default(), "TLSCaPath": vault.ca_path.unwrap_or_default(),
            "TLSCertFile": vault.cert_file.unwrap_or_default(), "TLSKeyFile": vault.key_file.unwrap_or_default(),
            "TLSSkipVerify": vault.tls_skip_verify,
            "DefaultIdentity": config.vault.default_identity.as_ref().map(identity),
        })
    };
    config.vault.for_client().into_iter().map(shown).collect()
}

pub(super) fn consuls(config: &AgentConfig) -> Value {
    let shown = |consul: &ConsulSection| {
        let (settings, discovery) = (consul.settings(), &consul.discovery);
        json!({
            "Name": "default", "Addr": settings.address, "EnableSSL": settings.tls, "VerifySSL": settings.verify,
            "AutoAdvertise": discovery.auto_advertise, "Tags": discovery.tags,
            "ServerAutoJoin": discovery.server_auto_join, "ClientAutoJoin": discovery.client_auto_join,
            "ServerServiceName": discovery.server_service_name, "ClientServiceName": discovery.client_service_name,
            "ServiceIdentity": consul.service_identity.as_ref().map(identity),
            "TaskIdentity": consul.task_identity.as_ref().map(identity),
        })
    };
    config.consul.iter().map(shown).collect()
}

fn identity(identity: &DefaultIdentity) -> Value {
    json!({
        "Audience": identity.audience, "TTL": identity.ttl.0, "Env": identity.env, "File": identity.file,
        "Filepath": identity.filepath, "ExtraClaims": identity.extra_claims,
    })
}
