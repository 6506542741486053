//! Purging of deleted namespaces, for requests and for replication: `control::namespace_purge` decides, this waits.

use std::time::Duration;

use control::namespace_purge::{commands, leftovers};
use tokio::time::Instant;

use crate::cluster::Cluster;
use crate::{ApiError, ErrorKind};

/// The longest wait for tasks to stop: more than the default `max_kill_timeout`, less than the usual timeout of proxies.
const STOP_TIMEOUT: Duration = Duration::from_secs(45);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Forgets the ended jobs of a namespace that has just been deleted. What remains is left to [`before_write`].
pub async fn after_delete<C: Cluster>(cluster: &C, namespace: &str) {
    if let Err(error) = purge(cluster, namespace).await {
        tracing::warn!(namespace, %error, "the jobs of a deleted namespace were not all purged");
    }
}

/// Makes sure that a new namespace inherits no job from a deleted one of its name. One that exists is left alone.
///
/// # Errors
/// Such a job does not end in time, or the log takes no entries.
pub async fn before_write<C: Cluster>(cluster: &C, namespace: &str) -> Result<(), ApiError> {
    let deadline = Instant::now() + STOP_TIMEOUT;
    loop {
        purge(cluster, namespace).await?;
        let left = leftovers(&cluster.snapshot(), namespace).pop().cloned();
        let Some(job) = left else { return Ok(()) };
        if Instant::now() >= deadline {
            let text = format!(
                "job {:?} of the deleted namespace {namespace:?} has not ended yet: try again once it is stopped \
                 and its allocations have ended",
                &*job.id
            );
            return Err(ApiError::internal(text).with_kind(ErrorKind::Conflict));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn purge<C: Cluster>(cluster: &C, namespace: &str) -> Result<(), ApiError> {
    let commands = commands(&cluster.snapshot(), namespace);
    for command in commands {
        cluster.propose(None, command).await?;
    }
    Ok(())
}
