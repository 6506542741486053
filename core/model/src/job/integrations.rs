//! Vault and Consul as a server sees them: the identities and constraints that it adds to jobs which use them.

use std::collections::BTreeMap;

use super::server_defaults::{constraint, imply_constraints};
use crate::{Identity, Job, Nanos, Service, Task, TaskGroup};

/// Name of the identity with which a task logs in to Vault.
pub const VAULT_IDENTITY: &str = "vault_default";
/// Name of the identity with which a task logs in to Consul.
pub const CONSUL_IDENTITY: &str = "consul_default";

/// The parts of a server's `vault` and `consul` blocks that affect jobs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Integrations {
    /// Whether Vault is enabled.
    pub vault: bool,
    /// Whether there is a `consul` block.
    pub consul: bool,
    /// For tasks with a `vault` block.
    pub vault_identity: Option<DefaultIdentity>,
    /// For tasks with a `consul` block, their own or their group's.
    pub task_identity: Option<DefaultIdentity>,
    /// For services that are registered with Consul.
    pub service_identity: Option<DefaultIdentity>,
}

/// The identity that a task or service gets if its job declares none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DefaultIdentity {
    /// Audience of the token.
    pub audience: Vec<String>,
    /// Lifetime; 0 means until the allocation ends.
    pub ttl: Nanos,
    /// Puts it into the environment.
    pub env: bool,
    /// Writes it to a file.
    pub file: bool,
    /// Path of the file, relative to the task's directory.
    pub filepath: String,
    /// Further claims; references such as `${job.id}` are replaced when a token is signed.
    pub extra_claims: BTreeMap<String, String>,
}

impl DefaultIdentity {
    fn named(&self, name: &str) -> Identity {
        Identity {
            name: name.to_owned(),
            audience: self.audience.clone(),
            ttl: self.ttl,
            env: self.env,
            file: self.file,
            filepath: self.filepath.clone(),
            ..Identity::default()
        }
    }
}

impl Task {
    /// Whether it has an identity of this name besides its default one.
    #[must_use]
    pub fn has_identity(&self, name: &str) -> bool {
        self.identities.iter().any(|identity| identity.name == name)
    }
}

impl Integrations {
    /// Adds the default identities that a job lacks, and keeps its groups off nodes that cannot get their secrets.
    pub fn apply(&self, job: &mut Job) {
        for group in &mut job.task_groups {
            self.constrain(group);
            for service in &mut group.services {
                self.identify(service, "");
            }
            for task in &mut group.tasks {
                let defaults = [
                    (VAULT_IDENTITY, &self.vault_identity, task.vault.is_some()),
                    (CONSUL_IDENTITY, &self.task_identity, task.consul.is_some() || group.consul.is_some()),
                ];
                for (name, default, wanted) in defaults {
                    if wanted && !task.has_identity(name) {
                        task.identities.extend(default.iter().map(|default| default.named(name)));
                    }
                }
                for service in &mut task.services {
                    self.identify(service, &task.name);
                }
            }
            // Identities imply one too, and a stored job has to stay the same when it is submitted again.
            imply_constraints(group);
        }
    }

    fn identify(&self, service: &mut Service, task: &str) {
        let Some(default) = &self.service_identity else { return };
        if service.provider == "nomad" || service.identity.is_some() {
            return;
        }
        let parts = [task, &service.name, &service.port_label];
        let parts: Vec<&str> = parts.into_iter().filter(|part| !part.is_empty()).collect();
        let identity = default.named(&format!("consul-service_{}", parts.join("-")));
        service.identity = Some(Identity { service_name: service.name.clone(), ..identity });
    }

    fn constrain(&self, group: &mut TaskGroup) {
        // Not `vault.version`, which a client lacks until Vault has answered: tasks are placed during an outage, and wait.
        let vault = self.vault && group.tasks.iter().any(|task| task.vault.is_some());
        let vault = vault.then(|| constraint("${attr.vault.enabled}", "=", "true"));
        let providers =
            group.tasks.iter().flat_map(|task| &task.secrets).map(|secret| secret.provider.as_str());
        let plugins = providers
            .filter(|provider| !["", "nomad", "vault"].contains(provider))
            .map(|plugin| constraint(&format!("${{attr.plugins.secrets.{plugin}.version}}"), "is_set", ""));
        for implied in vault.into_iter().chain(plugins) {
            if !group.constraints.contains(&implied) {
                group.constraints.push(implied);
            }
        }
    }
}
