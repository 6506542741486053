//! Throttles of work that all allocations of a node compete for.

use std::sync::Arc;

use integrations::{MemoryUsage, Pacer};
use tokio::sync::Semaphore;

use super::chores::Chores;
use super::render_budget::RenderBudget;

/// Directories and lookups that block a thread at the same time.
const BLOCKING: usize = 8;

/// Allocations whose data is packed for other nodes at the same time.
const PACKING: usize = 4;

/// Secrets that are read from Vault at the same time.
const VAULT_READS: usize = 16;

/// Queues and permits.
pub(crate) struct Throttles {
    pub(crate) consul_logins: Pacer,
    pub(crate) vault_logins: Pacer,
    pub(crate) vault_reads: Semaphore,
    /// Allocations whose data is being packed.
    pub(crate) packing: Arc<Semaphore>,
    pub(crate) rendering: RenderBudget,
    /// The memory of what all tasks have read from Consul and Vault.
    pub(crate) response_memory: MemoryUsage,
    pub(super) blocking: Semaphore,
    pub(super) chores: Chores,
}

impl Default for Throttles {
    fn default() -> Self {
        Self {
            consul_logins: Pacer::default(),
            vault_logins: Pacer::default(),
            vault_reads: Semaphore::new(VAULT_READS),
            packing: Arc::new(Semaphore::new(PACKING)),
            rendering: RenderBudget::default(),
            response_memory: MemoryUsage::default(),
            blocking: Semaphore::new(BLOCKING),
            chores: Chores::default(),
        }
    }
}
