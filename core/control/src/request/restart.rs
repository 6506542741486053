//! Requests to restart a job's allocations a batch at a time.

use model::{Alloc, ClientStatus, JobKey, Name, ROLLING_RESTART_ATTRIBUTE};
use state::apply::RestartCommand;
use state::{Command, State};

use super::RequestError;

/// The reason for refusing a rolling restart.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RestartError {
    /// The job has no such group.
    #[error("the job has no group {0:?}")]
    UnknownGroup(String),
    /// There is nothing to restart.
    #[error("the job has no running allocations")]
    NothingRuns,
    /// A client would never report the end of its turn.
    #[error(
        "client {0} must be upgraded for a rolling restart; 'nomadctl job restart' without -rolling works with it"
    )]
    OldClient(Name),
}

/// A job to restart.
#[derive(Debug, Clone)]
pub struct RestartJob {
    /// The job.
    pub key: JobKey,
    /// The groups; none means all.
    pub groups: Vec<String>,
    /// The number of allocations that restart at a time.
    pub batch_size: usize,
}

/// The command that begins a rolling restart. Instances that get no traffic go first, since restarting them costs nothing.
///
/// # Errors
/// The job or a group is not there, nothing runs, or a client is too old.
pub fn restart_job(state: &State, request: RestartJob) -> Result<Command, RequestError> {
    let RestartJob { key, groups, batch_size } = request;
    let job = state.job(&key).ok_or_else(|| RequestError::JobNotFound(key.clone()))?;
    if let Some(unknown) = groups.iter().find(|group| job.group(group).is_none()) {
        return Err(RestartError::UnknownGroup(unknown.clone()).into());
    }

    let is_chosen = |alloc: &&Alloc| groups.is_empty() || groups.iter().any(|group| **group == *alloc.group);
    let runs = |alloc: &&Alloc| alloc.client == ClientStatus::Running && !alloc.is_terminal();
    let mut allocs: Vec<&Alloc> =
        state.allocs_of_job(&key).map(AsRef::as_ref).filter(runs).filter(is_chosen).collect();
    if allocs.is_empty() {
        return Err(RestartError::NothingRuns.into());
    }

    let mut nodes = allocs.iter().filter_map(|alloc| state.node(alloc.node));
    if let Some(old) = nodes.find(|node| !node.attributes.contains_key(ROLLING_RESTART_ATTRIBUTE)) {
        return Err(RestartError::OldClient(old.name.clone()).into());
    }

    allocs.sort_by_cached_key(|alloc| {
        let serves =
            state.services_of_alloc(alloc.id).iter().all(|service| service.instance.health().gets_traffic());
        (serves, alloc.index, Name::clone(&alloc.group))
    });
    let allocs = allocs.iter().map(|alloc| alloc.id).collect();
    Ok(Command::Restart(RestartCommand::Begin { key, allocs, batch_size }))
}
