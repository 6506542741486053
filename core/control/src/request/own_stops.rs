//! Refusals of what would end the wait for a silent client to stop an allocation (`stop_on_client_after`), and so let two copies run.

use model::{Alloc, Job, JobKey, Name};
use state::State;

/// A request has to wait until a silent client has stopped an allocation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OwnStopError {
    /// A purge would forget the version that the length of the wait comes from.
    #[error(
        "cannot purge the job yet: silent client {node} may still run {alloc} by the stop_on_client_after of an earlier version; \
         stop the job without purging it, or try again when that time has passed"
    )]
    Purge {
        /// Name of the allocation.
        alloc: String,
        /// Name of its node.
        node: Name,
    },
    /// System and sysbatch jobs do not wait.
    #[error(
        "cannot run a system or sysbatch job of this name yet: silent client {node} may still run {alloc}; \
         try again when its stop_on_client_after has passed"
    )]
    SystemJob {
        /// Name of the allocation.
        alloc: String,
        /// Name of its node.
        node: Name,
    },
}

pub(super) fn check_purge(state: &State, key: &JobKey) -> Result<(), OwnStopError> {
    let depends_on_versions =
        |alloc: &Alloc| state.awaits_own_stop(alloc) && state.may_have_missed_shorter_time(alloc);
    match state.allocs_of_job(key).find(|alloc| depends_on_versions(alloc)) {
        Some(alloc) => Err(OwnStopError::Purge { alloc: alloc.name(), node: Name::clone(&alloc.node_name) }),
        None => Ok(()),
    }
}

pub(super) fn check_type(state: &State, job: &Job) -> Result<(), OwnStopError> {
    if !job.kind().is_system() {
        return Ok(());
    }
    match state.allocs_of_job(&job.key()).find(|alloc| state.awaits_own_stop(alloc)) {
        Some(alloc) => {
            Err(OwnStopError::SystemJob { alloc: alloc.name(), node: Name::clone(&alloc.node_name) })
        }
        None => Ok(()),
    }
}
