//! Requests to restart a job's allocations a batch at a time.

use model::{Alloc, ClientStatus, JobKey, Name, ROLLING_RESTART_ATTRIBUTE, TaskState};
use state::apply::RestartCommand;
use state::availability::{Availability, Condition, HealthBlock, Wait};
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
    /// Older servers would restart healthy instances although another is down.
    #[error("until all servers are upgraded, a rolling restart cannot wait for {0}")]
    CannotWait(String),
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
    /// The feature level that all servers know.
    pub known: u8,
}

/// The command that begins a rolling restart. It takes in the allocations that run or have crashed.
///
/// # Errors
/// The job or a group is not there, nothing runs, or a client or server is too old.
pub fn restart_job(state: &State, request: RestartJob) -> Result<Command, RequestError> {
    let RestartJob { key, groups, batch_size, known } = request;
    let job = state.job(&key).ok_or_else(|| RequestError::JobNotFound(key.clone()))?;
    if let Some(unknown) = groups.iter().find(|group| job.group(group).is_none()) {
        return Err(RestartError::UnknownGroup(unknown.clone()).into());
    }

    let is_chosen = |alloc: &&Alloc| groups.is_empty() || groups.iter().any(|group| **group == *alloc.group);
    let runs = |alloc: &&Alloc| {
        let has_restarted = |task: &TaskState| task.restarts > 0;
        !alloc.is_terminal()
            && (alloc.client == ClientStatus::Running || alloc.tasks.values().any(has_restarted))
    };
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
        (Condition::of(state, state.now, alloc), alloc.index, Name::clone(&alloc.group))
    });
    let ids = || allocs.iter().map(|alloc| alloc.id).collect();
    let paced = Command::Restart(RestartCommand::BeginPaced { key: key.clone(), allocs: ids(), batch_size });
    if paced.level() <= known {
        return Ok(paced);
    }

    let availability = Availability::of_job(HealthBlock::Update, state, state.now, job);
    let chosen = availability.iter().filter(|(group, _)| allocs.iter().any(|alloc| alloc.group == **group));
    let goes_first =
        |wait: &Wait<'_>| matches!(wait, Wait::Instance(alloc, _) if alloc.client == ClientStatus::Running);
    match chosen.filter_map(|(_, group)| group.wait()).find(|wait| !goes_first(wait)) {
        Some(wait) => Err(RestartError::CannotWait(wait.to_string()).into()),
        None => Ok(Command::Restart(RestartCommand::Begin { key, allocs: ids(), batch_size })),
    }
}
