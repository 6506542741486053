//! Vault and Consul as a server sees them.

use std::collections::BTreeMap;

use primitives::Nanos;

/// The parts of a server's `vault` and `consul` blocks that affect jobs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Integrations {
    /// Whether Vault is enabled.
    pub vault: bool,
    /// Whether there is a `consul` block.
    pub consul: bool,
    /// Whether the operator says that the cluster has no Consul, so that the registry answers in its place.
    pub no_consul: bool,
    /// Whether services of the provider `consul` may use the built-in mesh.
    pub mesh_for_consul: bool,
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
