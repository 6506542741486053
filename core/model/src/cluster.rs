//! Documents about the cluster: namespaces, node pools, submissions of jobs.

use crate::document::{Any, GoMap};
use crate::{Nanos, document};

document! {
    /// A division of jobs and permissions.
    Namespace / NamespaceDraft {
        /// Its name.
        name: String = "Name" val show,
        /// Shown to people.
        description: String = "Description" val show,
        /// Quota that it is held to.
        quota: String = "Quota" val show,
        /// Drivers and network modes it may use.
        capabilities: Option<NamespaceCapabilities> = "Capabilities" ptr show,
        /// Node pools it may use.
        node_pool: Option<NamespaceNodePool> = "NodePoolConfiguration" ptr show,
        /// Nomad's Vault settings; stored unchanged.
        vault: Option<Any> = "VaultConfiguration" ptr show,
        /// Nomad's Consul settings; stored unchanged.
        consul: Option<Any> = "ConsulConfiguration" ptr show,
        /// Claims that identities of its jobs may add; kept as it is.
        optional_claims: Option<Any> = "OptionalExtraClaims" ptr show,
        /// Claims that identities of its jobs have to add; kept as it is.
        required_claims: Option<Any> = "RequiredExtraClaims" ptr show,
        /// Free-form metadata.
        meta: GoMap = "Meta" val show,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

document! {
    /// Drivers and network modes that a namespace may use.
    NamespaceCapabilities / NamespaceCapabilitiesDraft {
        /// Only these drivers.
        enabled_task_drivers: Vec<String> = "EnabledTaskDrivers" val show,
        /// Not these drivers.
        disabled_task_drivers: Vec<String> = "DisabledTaskDrivers" val show,
        /// Only these network modes.
        enabled_network_modes: Vec<String> = "EnabledNetworkModes" val show,
        /// Not these network modes.
        disabled_network_modes: Vec<String> = "DisabledNetworkModes" val show,
    }
}

document! {
    /// Node pools that a namespace may use.
    NamespaceNodePool / NamespaceNodePoolDraft {
        /// Pool of jobs that name none.
        default: String = "Default" val show,
        /// Only these pools.
        allowed: Vec<String> = "Allowed" val show,
        /// Not these pools.
        denied: Vec<String> = "Denied" val show,
    }
}

document! {
    /// A division of nodes.
    NodePool / NodePoolDraft {
        /// Its name.
        name: String = "Name" val show,
        /// Shown to people.
        description: String = "Description" val show,
        /// Free-form metadata.
        meta: GoMap = "Meta" val show,
        /// The scheduler settings for its nodes.
        scheduler: Option<NodePoolScheduler> = "SchedulerConfiguration" ptr show,
        /// The lifetime of its nodes' identities.
        node_identity_ttl: Nanos = "NodeIdentityTTL" val show,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

document! {
    /// The scheduler settings for the nodes of a pool.
    NodePoolScheduler / NodePoolSchedulerDraft {
        /// `pack`, `binpack` or `spread`; empty means the cluster's. Clients see it by [`NodePool::shown`].
        algorithm: String = "SchedulerAlgorithm" val show,
        /// The score of `binpack`, where the algorithm does not say it.
        binpack_score: String = "BinpackScore" omit omit,
        /// Lets memory_max go beyond what is free.
        memory_oversubscription: Option<bool> = "MemoryOversubscriptionEnabled" ptr show,
    }
}

impl NodePool {
    /// The lifetime of identities in pools that set none.
    pub const IDENTITY_TTL: Nanos = Nanos::from_mins(24 * 60);
}

document! {
    /// The text a job version was submitted as.
    JobSubmission / JobSubmissionDraft {
        /// The text.
        source: String = "Source" val show,
        /// `hcl2` or `json`.
        format: String = "Format" val show,
        /// Simple variables by name.
        variable_flags: GoMap = "VariableFlags" val show,
        /// Other variables as text.
        variables: String = "Variables" val show,
        /// Namespace of the job.
        namespace: String = "Namespace" val show,
        /// The job.
        job_id: String = "JobID" val show,
        /// Its version.
        version: u64 = "Version" val show,
        /// Index of the job's specification.
        job_modify_index: u64 = "JobModifyIndex" val show,
    }
}

/// A number of children or allocations of a job by status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, serde::Serialize, lean_serde::LeanDeserialize)]
#[serde(default)]
pub struct GroupSummary {
    /// Wait to be placed.
    pub queued: u32,
    /// Ended well.
    pub complete: u32,
    /// Ended badly.
    pub failed: u32,
    /// Run.
    pub running: u32,
    /// Placed and not started yet.
    pub starting: u32,
    /// Their node is down.
    pub lost: u32,
    /// Their node is disconnected.
    pub unknown: u32,
}

/// A number of children of a parent job by status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, serde::Serialize, lean_serde::LeanDeserialize)]
#[serde(default)]
pub struct ChildrenSummary {
    /// Not running yet.
    pub pending: u32,
    /// Running.
    pub running: u32,
    /// Ended.
    pub dead: u32,
}
