//! Purging of deleted namespaces, for requests and for replication: `control::namespace_purge` decides, this waits.

use std::sync::Arc;
use std::time::Duration;

use control::namespace_purge::{commands, leftovers};
use state::{Applied, Command, State};
use tokio::time::Instant;

use crate::cluster::Cluster;
use crate::{ApiError, ErrorKind};

/// The longest wait for tasks to stop: more than the default `max_kill_timeout`, less than the usual timeout of proxies.
const STOP_TIMEOUT: Duration = Duration::from_secs(45);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Lists the jobs that [`has_idle_jobs`] looks for, in a region of any release.
pub(crate) const IDLE_JOBS: &str =
    "jobs?filter=Status==dead+and+Stop==false+and+Type!=batch+and+Type!=sysbatch&";

/// Whether a namespace has a service or system job without instances that nobody has stopped. It counts as dead, so the log would
/// delete the namespace, and the job would be purged.
#[must_use]
pub fn has_idle_jobs(state: &State, namespace: &str) -> bool {
    state
        .jobs()
        .any(|job| job.namespace == namespace && job.status == "dead" && !job.stop && !job.kind().is_batch())
}

/// Forgets the ended jobs of a namespace that has just been deleted. What remains is left to [`before_write`].
pub(crate) async fn after_delete<C: Cluster>(cluster: &C, namespace: &str) {
    if let Err(error) = purge(cluster, namespace).await {
        tracing::warn!(namespace, %error, "the jobs of a deleted namespace were not all purged");
    }
}

/// Makes sure that a new namespace inherits no job from a deleted one of its name. One that exists is left alone.
///
/// # Errors
/// Such a job does not end in time, or the log takes no entries.
pub(crate) async fn before_write<C: Cluster>(cluster: &C, namespace: &str) -> Result<(), ApiError> {
    purge_all(cluster, namespace, STOP_TIMEOUT).await
}

/// Proposes a command that follows the authoritative region, with the purge that it needs.
///
/// # Errors
/// A job of a deleted namespace is in the way, or the log takes no entries. Waiting would hold up other namespaces.
pub async fn replicate<C: Cluster>(cluster: &C, command: Command) -> Result<Arc<Applied>, ApiError> {
    if let Command::UpsertNamespace(namespace) = &command {
        purge_all(cluster, &namespace.name, Duration::ZERO).await?;
    }
    let deleted = if let Command::DeleteNamespace(name) = &command { Some(Arc::clone(name)) } else { None };

    let applied = cluster.propose(None, command).await?;
    if let Some(name) = deleted
        && applied.reply.is_ok()
    {
        after_delete(cluster, &name).await;
    }
    Ok(applied)
}

async fn purge_all<C: Cluster>(cluster: &C, namespace: &str, timeout: Duration) -> Result<(), ApiError> {
    let deadline = Instant::now() + timeout;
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
        // Another request may have finished the purge and created the namespace, whose jobs may have the same IDs.
        if cluster.snapshot().namespace(namespace).is_some() {
            break;
        }
        cluster.propose(None, command).await?;
    }
    Ok(())
}
