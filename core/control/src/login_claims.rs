//! Additional claims of the identities with which workloads log in to Vault and Consul.

use model::{Alloc, CONSUL_IDENTITY, Integrations, Node, VAULT_IDENTITY};
use serde_json::Value;

use crate::identity::{IdentityRequest, name_of};

/// A workload that an identity is signed for.
#[derive(Clone, Copy)]
pub struct Subject<'a> {
    /// Its allocation.
    pub alloc: &'a Alloc,
    /// The node that runs it.
    pub node: &'a Node,
    /// Its task or service, and the identity.
    pub wanted: &'a IdentityRequest<'a>,
}

impl Subject<'_> {
    /// Adds the claims that roles and binding rules can select on.
    pub fn add_claims(&self, integrations: &Integrations, claims: &mut Value) {
        let job = &self.alloc.job;
        let Some(group) = job.group(&self.alloc.group) else { return };
        let task = group.task(self.wanted.task);
        let mut put = |name: &str, value: &str| {
            if !value.is_empty() {
                claims[name] = value.into();
            }
        };
        let is_service = !self.wanted.service.is_empty();
        let default = if is_service || self.wanted.identity == CONSUL_IDENTITY {
            let consul = task.and_then(|task| task.consul.as_ref()).or(group.consul.as_ref());
            put("consul_namespace", consul.map_or("", |consul| &consul.namespace));
            // Consul lets the token register exactly this name, so it has to be the final one.
            put("nomad_service", &self.interpolate(self.wanted.service));
            if is_service { &integrations.service_identity } else { &integrations.task_identity }
        } else if self.wanted.identity == VAULT_IDENTITY {
            put("vault_namespace", &job.vault_namespace);
            if let Some(vault) = task.and_then(|task| task.vault.as_ref()) {
                put("vault_role", &vault.role);
                put("vault_namespace", &vault.namespace);
            }
            &integrations.vault_identity
        } else {
            return;
        };
        for (name, value) in default.iter().flat_map(|default| &default.extra_claims) {
            claims["extra_claims"][name] = self.interpolate(value).into();
        }
    }

    /// Replaces each `${name}` that a server can resolve; the others stay.
    fn interpolate(&self, text: &str) -> String {
        let mut parts = text.split("${");
        let start = parts.next().unwrap_or_default().to_owned();
        parts.fold(start, |done, part| {
            let replaced = part.split_once('}').and_then(|(name, rest)| Some(self.variable(name)? + rest));
            done + &replaced.unwrap_or_else(|| format!("${{{part}"))
        })
    }

    fn variable(&self, name: &str) -> Option<String> {
        let Self { alloc, node, wanted } = self;
        let job = &alloc.job;
        if let Some(key) = name.strip_prefix("NOMAD_META_") {
            let group = job.group(&alloc.group)?;
            let mut levels =
                group.task(wanted.task).map(|task| &task.meta).into_iter().chain([&group.meta, &job.meta]);
            return levels.find_map(|meta| meta.get(key)).cloned();
        }
        Some(match name {
            "job.region" | "NOMAD_REGION" => job.region.clone(),
            "job.namespace" | "NOMAD_NAMESPACE" => job.namespace.clone(),
            "job.id" => name_of(job).to_owned(),
            "job.node_pool" => job.node_pool.clone(),
            "NOMAD_JOB_ID" => job.id.clone(),
            "NOMAD_JOB_NAME" => job.name.clone(),
            "group.name" | "NOMAD_GROUP_NAME" => alloc.group.to_string(),
            "task.name" | "NOMAD_TASK_NAME" => wanted.task.to_owned(),
            "alloc.id" | "NOMAD_ALLOC_ID" => alloc.id.to_string(),
            "NOMAD_ALLOC_INDEX" => alloc.index.to_string(),
            "node.id" | "node.unique.id" => node.id.to_string(),
            "node.unique.name" => node.name.to_string(),
            "node.datacenter" | "NOMAD_DC" => node.datacenter.to_string(),
            "node.pool" => node.pool.to_string(),
            "node.class" => node.class.to_string(),
            _ => return None,
        })
    }
}
