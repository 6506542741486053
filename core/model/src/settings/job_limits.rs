//! The limits that operators set on jobs.

use crate::settings::Integrations;

/// The limits that a job is validated against.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JobLimits {
    /// Priority of jobs that name none.
    pub default_priority: i64,
    /// Highest priority.
    pub max_priority: i64,
    /// Most allocations of a job, all groups together.
    pub max_count: i64,
    /// Longest text that is kept with a version, in bytes.
    pub max_source_bytes: usize,
    /// Versions kept of each job, besides those that are tagged, stable or in use.
    pub tracked_versions: usize,
    /// Whether tasks may use more memory than they reserve.
    pub memory_oversubscription: bool,
    /// Whether vault blocks need an enabled Vault. Where no server is asked, nobody knows whether it has Vault.
    pub refuse_vault: bool,
    /// The server's settings for Vault and Consul.
    pub integrations: Integrations,
}

impl JobLimits {
    /// The highest priority that operators can allow.
    pub const HIGHEST_PRIORITY: i64 = 32_766;
    /// The number of tracked versions unless operators set another. Servers below feature level 2 always keep this many.
    pub const DEFAULT_TRACKED_VERSIONS: usize = 6;
}

impl Default for JobLimits {
    fn default() -> Self {
        Self {
            default_priority: 50,
            max_priority: 100,
            max_count: 50_000,
            max_source_bytes: 1_000_000,
            tracked_versions: Self::DEFAULT_TRACKED_VERSIONS,
            memory_oversubscription: false,
            refuse_vault: true,
            integrations: Integrations::default(),
        }
    }
}
