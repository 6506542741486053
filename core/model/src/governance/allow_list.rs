//! A namespace's allow lists for node pools, Vault clusters and Consul clusters, which share one shape and one meaning.

use text::matches_wildcard;

use crate::document::{Any, DecodeError};
use crate::governance::{Namespace, NamespaceDraft, NamespaceNodePool, NamespaceNodePoolDraft};

/// The pools or clusters that a namespace may use. The default value allows all.
pub type AllowList = NamespaceNodePool;

/// A namespace's Vault or Consul configuration is malformed.
#[derive(Debug, thiserror::Error)]
#[error("invalid {field}: {problem}")]
pub struct ClusterRulesError {
    field: &'static str,
    problem: DecodeError,
}

impl AllowList {
    /// Returns whether the namespace may use the pool or cluster `name`.
    #[must_use]
    pub fn allows(&self, name: &str) -> bool {
        let is_listed = self.allowed.is_empty() || name == self.default || matches_any(&self.allowed, name);
        is_listed && !self.denies(name)
    }

    /// Returns whether the deny list covers `name`. Wildcards spare the default, so `*` denies everything else.
    #[must_use]
    pub fn denies(&self, name: &str) -> bool {
        if name == self.default {
            self.denied.contains(&self.default)
        } else {
            matches_any(&self.denied, name)
        }
    }
}

impl Namespace {
    /// Returns the node pools that its jobs and host volumes may use.
    #[must_use]
    pub fn node_pools(&self) -> AllowList {
        self.node_pool.clone().unwrap_or_default()
    }

    /// Returns the Vault clusters that its jobs may use.
    #[must_use]
    pub fn vault_clusters(&self) -> AllowList {
        parse_clusters(self.vault.as_ref()).unwrap_or_default()
    }

    /// Returns the Consul clusters that its jobs may use.
    #[must_use]
    pub fn consul_clusters(&self) -> AllowList {
        parse_clusters(self.consul.as_ref()).unwrap_or_default()
    }

    /// Checks the Vault and Consul configuration, which is stored as free-form JSON.
    ///
    /// # Errors
    /// One of them is not an allow list.
    pub fn check_cluster_rules(&self) -> Result<(), ClusterRulesError> {
        for (field, rules) in [("VaultConfiguration", &self.vault), ("ConsulConfiguration", &self.consul)] {
            parse_clusters(rules.as_ref()).map_err(|problem| ClusterRulesError { field, problem })?;
        }
        Ok(())
    }
}

impl NamespaceDraft {
    /// Returns the namespace to store. Unlike `resolve`, it keeps the meaning of an empty list of allowed pools.
    #[must_use]
    pub fn into_namespace(mut self) -> Namespace {
        let node_pool = self.node_pool.take().map(resolve_list);
        Namespace { node_pool, ..self.resolve() }
    }
}

fn parse_clusters(rules: Option<&Any>) -> Result<AllowList, DecodeError> {
    let Some(Any(json)) = rules else { return Ok(AllowList::default()) };
    NamespaceNodePoolDraft::from_json(json).map(resolve_list)
}

/// Spells out `Allowed: []` as "the default only", since the stored form cannot tell an empty list from a missing one.
fn resolve_list(draft: NamespaceNodePoolDraft) -> AllowList {
    // Up to 0.2.0, `namespace apply` sends both lists, with `[]` for one that the file leaves out.
    let default_only = draft.allowed.as_ref().is_some_and(Vec::is_empty) && draft.denied.is_none();

    let mut list = draft.resolve();
    if default_only {
        list.allowed.push(if list.default.is_empty() { "default".to_owned() } else { list.default.clone() });
    }
    list
}

fn matches_any(patterns: &[String], name: &str) -> bool {
    patterns.iter().any(|pattern| matches_wildcard(pattern, name))
}
