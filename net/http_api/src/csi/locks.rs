//! Locks that allow one operation on a volume at a time, as the CSI specification asks.

use std::collections::HashMap;
use std::sync::Arc;

use state::tables::CsiKey;
use tokio::sync::{Mutex, OwnedMutexGuard};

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
}
