//! Postponed removal of allocation directories that had something mounted in them.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use crate::alloc_dir::{AllocPaths, remove_alloc};
use crate::shared::Shared;

/// Time between two attempts.
const INTERVAL: Duration = Duration::from_secs(5);

/// Removes the directory of an allocation, now or once nothing is mounted in it. A sticky disk of `dev -persist` is parked instead.
pub(crate) async fn remove_or_postpone(shared: &Shared, paths: AllocPaths) -> io::Result<()> {
    let (own, store) = (paths.clone(), shared.config.disks.clone());
    let remove = move || {
        if let Some(store) = store {
            store.lock()?.park(&own)?;
        }
        remove_alloc(&own)
    };
    let removed = shared.block(remove).await.unwrap_or(Ok(()));
    if removed.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::ResourceBusy) {
        shared.postponed.send_modify(|postponed| postponed.push(paths));
    }
    removed
}

/// Retries postponed removals for as long as the client runs.
pub(crate) async fn remove_postponed(shared: Arc<Shared>) {
    let mut postponed = shared.postponed.subscribe();
    while postponed.wait_for(|all| !all.is_empty()).await.is_ok() {
        tokio::time::sleep(INTERVAL).await;
        for paths in shared.postponed.send_replace(Vec::new()) {
            // The first failure was logged.
            let _ = remove_or_postpone(&shared, paths).await;
        }
    }
}
