//! Namespaces, and the drivers and node pools that their jobs may use.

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
        /// The `max_run_duration` of batch work that names none.
        default_run_duration: Option<Nanos> = "DefaultRunDuration" omit omit,
        /// The longest `max_run_duration` of batch work.
        max_run_duration: Option<Nanos> = "MaxRunDuration" omit omit,
        /// The highest priority of its jobs.
        max_priority: Option<i64> = "MaxPriority" omit omit,
        /// Free-form metadata.
        meta: GoMap = "Meta" val show,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

/// A mistake in the limits of a namespace.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NamespaceLimitError {
    /// A limit is below zero.
    #[error("{0} cannot be negative; 0 removes it")]
    Negative(&'static str),
    /// Every job that takes the default would be refused.
    #[error("default_run_duration {default} is above max_run_duration {max}")]
    DefaultAboveMaximum {
        /// The default.
        default: Nanos,
        /// The maximum.
        max: Nanos,
    },
}

impl Namespace {
    /// Whether it limits the run time or the priority of its jobs.
    #[must_use]
    pub const fn has_job_limits(&self) -> bool {
        self.default_run_duration.is_some() || self.max_run_duration.is_some() || self.max_priority.is_some()
    }

    /// Keeps the limits of the stored version that this one leaves out, as Nomad's tools do, and removes those that are 0.
    ///
    /// # Errors
    /// A limit is negative, or they contradict each other.
    pub fn merge_job_limits(&mut self, stored: Option<&Self>) -> Result<(), NamespaceLimitError> {
        fn merged<T: Default + Ord>(
            name: &'static str,
            new: Option<T>,
            old: Option<T>,
        ) -> Result<Option<T>, NamespaceLimitError> {
            match new.or(old) {
                Some(limit) if limit < T::default() => Err(NamespaceLimitError::Negative(name)),
                limit => Ok(limit.filter(|limit| *limit != T::default())),
            }
        }

        let (default, max, priority) = stored
            .map(|old| (old.default_run_duration, old.max_run_duration, old.max_priority))
            .unwrap_or_default();
        self.default_run_duration = merged("default_run_duration", self.default_run_duration, default)?;
        self.max_run_duration = merged("max_run_duration", self.max_run_duration, max)?;
        self.max_priority = merged("max_priority", self.max_priority, priority)?;
        match self.default_run_duration.zip(self.max_run_duration) {
            Some((default, max)) if default > max => {
                Err(NamespaceLimitError::DefaultAboveMaximum { default, max })
            }
            _ => Ok(()),
        }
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
