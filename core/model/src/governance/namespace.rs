//! Namespaces, and the drivers and node pools that their jobs may use.

use crate::document;
use crate::document::{Any, GoMap};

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
        /// Vault clusters it may use; see [`Namespace::vault_clusters`].
        vault: Option<Any> = "VaultConfiguration" ptr show,
        /// Consul clusters it may use; see [`Namespace::consul_clusters`].
        consul: Option<Any> = "ConsulConfiguration" ptr show,
        /// Claims that identities of its jobs may add; kept as it is.
        optional_claims: Option<Any> = "OptionalExtraClaims" ptr show,
        /// Claims that identities of its jobs have to add; kept as it is.
        required_claims: Option<Any> = "RequiredExtraClaims" ptr show,
        /// Drops bridge traffic from other namespaces, except to published ports.
        isolate_network: bool = "IsolateNetwork" omit omit,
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
        /// Only pools that match one of these patterns; empty means any.
        allowed: Vec<String> = "Allowed" val show,
        /// No pools that match one of these patterns.
        denied: Vec<String> = "Denied" val show,
    }
}
