//! The refusal of a job that would not wait for a silent client to stop an allocation (`stop_on_client_after`), so that two copies would run.

use model::{Alloc, Job, Name};
use state::State;

/// A system or sysbatch job has to wait until a client has stopped an allocation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "cannot run a system or sysbatch job of this name yet: client {node} may still run {alloc}; \
     try again when that has stopped, or its stop_on_client_after has passed"
)]
pub struct OwnStopError {
    alloc: String,
    node: Name,
}

/// Refuses system and sysbatch jobs, which would not wait.
pub(super) fn check_type(state: &State, job: &Job) -> Result<(), OwnStopError> {
    if !job.kind().is_system() {
        return Ok(());
    }
    let may_run = |alloc: &Alloc| state.awaits_own_stop(alloc) || state.may_be_cut_off(alloc);
    let Some(alloc) = state.allocs_of_job(&job.key()).find(|alloc| may_run(alloc)) else { return Ok(()) };
    Err(OwnStopError { alloc: alloc.name(), node: Name::clone(&alloc.node_name) })
}
