//! Refusals of what would end the wait for a silent client to stop an allocation (`stop_on_client_after`), and so let two copies run.

use std::sync::Arc;

use model::{Alloc, Job, JobKey, Name};
use state::State;

/// A request has to wait until a client has stopped an allocation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("cannot {refused} yet: client {node} may still run {alloc}; try again {until}")]
pub struct OwnStopError {
    refused: &'static str,
    until: &'static str,
    alloc: String,
    node: Name,
}

/// Refuses to forget the version that the length of a wait comes from, until the allocation's loss has recorded that length.
pub(super) fn check_purge(state: &State, key: &JobKey) -> Result<(), OwnStopError> {
    let depends_on_versions = |alloc: &Alloc| {
        !alloc.client_terminal() && state.awaits_own_stop(alloc) && state.may_have_missed_shorter_time(alloc)
    };
    let alloc = state.allocs_of_job(key).find(|alloc| depends_on_versions(alloc));
    refuse_for(
        alloc,
        "purge the job",
        "when that silent client is back or down, or stop the job without purging it",
    )
}

/// Refuses system and sysbatch jobs, which would not wait.
pub(super) fn check_type(state: &State, job: &Job) -> Result<(), OwnStopError> {
    if !job.kind().is_system() {
        return Ok(());
    }
    let may_run = |alloc: &Alloc| state.awaits_own_stop(alloc) || state.may_be_cut_off(alloc);
    let alloc = state.allocs_of_job(&job.key()).find(|alloc| may_run(alloc));
    refuse_for(
        alloc,
        "run a system or sysbatch job of this name",
        "when that has stopped, or its stop_on_client_after has passed",
    )
}

fn refuse_for(
    alloc: Option<&Arc<Alloc>>,
    refused: &'static str,
    until: &'static str,
) -> Result<(), OwnStopError> {
    let Some(alloc) = alloc else { return Ok(()) };
    Err(OwnStopError { refused, until, alloc: alloc.name(), node: Name::clone(&alloc.node_name) })
}
