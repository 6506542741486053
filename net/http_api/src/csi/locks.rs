//! Locks that allow one operation on a volume at a time, as the CSI specification asks.

use std::collections::HashMap;
use std::sync::Arc;

use model::NodeId;
use state::tables::CsiKey;
use tokio::sync::{Mutex, OwnedMutexGuard};

/// Marks the keys of locks that are not for a single volume.
const NO_NAMESPACE: &str = "";

/// A lock for each volume that somebody works on or waits for.
#[derive(Debug, Default)]
pub struct VolumeLocks(Mutex<HashMap<CsiKey, Arc<Mutex<()>>>>);

impl VolumeLocks {
    /// Waits until earlier operations on a volume have ended.
    pub async fn lock(&self, volume: &CsiKey) -> OwnedMutexGuard<()> {
        let mut locks = self.0.lock().await;
        locks.retain(|_, lock| Arc::strong_count(lock) > 1);
        let lock = Arc::clone(locks.entry(volume.clone()).or_default());
        drop(locks);
        lock.lock_owned().await
    }

    /// Serializes the requests that create, update or adopt one host volume.
    pub(crate) async fn lock_host_volume(&self, id: &str) -> OwnedMutexGuard<()> {
        self.lock(&(NO_NAMESPACE.into(), format!("host/{id}").into())).await
    }

    /// Serializes the writes and the deletion of a namespace, so that none comes between a deletion and its purge.
    pub(crate) async fn lock_namespace(&self, name: &str) -> OwnedMutexGuard<()> {
        self.lock(&(NO_NAMESPACE.into(), format!("namespace/{name}").into())).await
    }

    /// Serializes claims to CSI storage, so that two namespaces cannot both find it unowned.
    pub(crate) async fn lock_claims(&self) -> OwnedMutexGuard<()> {
        self.lock(&(NO_NAMESPACE.into(), "claims".into())).await
    }

    /// Serializes claims to the directories of a node, for the same reason.
    pub(crate) async fn lock_node(&self, node: NodeId) -> OwnedMutexGuard<()> {
        self.lock(&(NO_NAMESPACE.into(), node.to_string().into())).await
    }
}
