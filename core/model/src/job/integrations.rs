//! The identities and constraints that a server adds to jobs which use Vault and Consul.

use super::server_defaults::{constraint, imply_constraints};
use crate::{
    DefaultIdentity, Identity, Integrations, Job, Operator, Service, ServiceProvider, Task, TaskGroup,
};

/// Name of the identity with which a task logs in to Vault.
pub const VAULT_IDENTITY: &str = "vault_default";
/// Name of the identity with which a task logs in to Consul.
pub const CONSUL_IDENTITY: &str = "consul_default";

impl Task {
    /// Whether it has an identity of this name besides its default one.
    #[must_use]
    pub fn has_identity(&self, name: &str) -> bool {
        self.identities.iter().any(|identity| identity.name == name)
    }
}

impl Job {
    /// Adds the mesh proxies and default identities that it lacks, and keeps its groups off nodes that cannot get their secrets.
    pub fn integrate(&mut self, integrations: &Integrations) {
        self.resolve_mesh_names();
        for group in &mut self.task_groups {
            group.add_mesh_proxies();
            constrain(integrations, group);
            for service in &mut group.services {
                identify(integrations, service, "");
            }
            for task in group.tasks.iter_mut().filter(|task| !task.is_mesh_proxy()) {
                let defaults = [
                    (VAULT_IDENTITY, &integrations.vault_identity, task.vault.is_some()),
                    (
                        CONSUL_IDENTITY,
                        &integrations.task_identity,
                        task.consul.is_some() || group.consul.is_some(),
                    ),
                ];
                for (name, default, wanted) in defaults {
                    if wanted && !task.has_identity(name) {
                        task.identities.extend(default.iter().map(|default| named(default, name)));
                    }
                }
                for service in &mut task.services {
                    identify(integrations, service, &task.name);
                }
            }
            // Identities imply one too, and a stored job has to stay the same when it is submitted again.
            imply_constraints(group);
        }
    }
}

fn identify(integrations: &Integrations, service: &mut Service, task: &str) {
    let Some(default) = &integrations.service_identity else { return };
    if service.provider == ServiceProvider::Nomad || service.identity.is_some() {
        return;
    }
    let parts = [task, &service.name, &service.port_label];
    let parts: Vec<&str> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    let identity = named(default, &format!("consul-service_{}", parts.join("-")));
    service.identity = Some(Identity { service_name: service.name.clone(), ..identity });
}

fn constrain(integrations: &Integrations, group: &mut TaskGroup) {
    // Not `vault.version`, which a client lacks until Vault has answered: tasks are placed during an outage, and wait.
    let vault = integrations.vault && group.tasks.iter().any(|task| task.vault.is_some());
    let vault = vault.then(|| constraint("${attr.vault.enabled}", Operator::Equal, "true"));
    let providers = group.tasks.iter().flat_map(|task| &task.secrets).map(|secret| secret.provider.as_str());
    let plugins = providers.filter(|provider| !["", "nomad", "vault"].contains(provider)).map(|plugin| {
        constraint(&format!("${{attr.plugins.secrets.{plugin}.version}}"), Operator::IsSet, "")
    });
    for implied in vault.into_iter().chain(plugins) {
        if !group.constraints.contains(&implied) {
            group.constraints.push(implied);
        }
    }
}

fn named(default: &DefaultIdentity, name: &str) -> Identity {
    Identity {
        name: name.to_owned(),
        audience: default.audience.clone(),
        ttl: default.ttl,
        env: default.env,
        file: default.file,
        filepath: default.filepath.clone(),
        ..Identity::default()
    }
}
