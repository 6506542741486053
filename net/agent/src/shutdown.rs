//! Reasons and ways to stop: a node that is emptied before it leaves, and servers that never answer.

use std::time::Duration;

use agent_config::client_settings::client_config;
use agent_config::{AgentConfig, DrainSection, JoinSection};
use client::{Client, Registration};
use gossip::Status;
use model::Nanos;

use crate::assemble::Agent;
use crate::error::AgentError;
use crate::host::signals::stop_requested;
use crate::host::task_unit::is_host_stopping;

/// Has the allocations of this agent's node moved elsewhere, if the configuration wants that. A second signal ends the
/// wait.
pub(crate) async fn drain(agent: &Agent, wanted: Option<DrainSection>) {
    let (Some(drain), Some(client)) = (wanted, &agent.client) else { return };
    let deadline = if drain.force { Nanos(-1) } else { drain.deadline };
    tracing::info!(%deadline, "the node is emptied before it leaves");
    tokio::select! {
        drained = client.drain(deadline, drain.ignore_system_jobs) => {
            if let Err(error) = drained {
                tracing::warn!(%error, "the node leaves without having been emptied");
            }
        }
        _ = stop_requested() => tracing::warn!("told again to stop: the node leaves as it is"),
    }
}

/// Ends the tasks that a stopped agent has left running, if the host is shutting down.
///
/// # Errors
/// The configuration is wrong, or the agent runs.
pub async fn halt_detached_tasks(config: &AgentConfig) -> Result<(), AgentError> {
    if let Some(data_dir) = config.data_dir.as_ref().filter(|_| config.client.enabled)
        && is_host_stopping().await
    {
        Box::pin(Client::halt_detached(client_config(config, data_dir)?))
            .await
            .map_err(AgentError::Client)?;
    }
    Ok(())
}

/// Returns once the servers that were to be joined have not answered within `retry_max` tries; never without that.
pub(crate) async fn in_vain(agent: &Agent, config: &AgentConfig) -> String {
    let patience = |join: &JoinSection| {
        let interval = join.retry_interval.to_duration().max(Duration::from_secs(1));
        (join.retry_max > 0).then(|| interval.saturating_mul(join.retry_max))
    };
    let tried = |mut addresses: Vec<String>, join: &JoinSection| {
        let programs = join.commands().filter_map(|line| line.split_whitespace().next());
        addresses.extend(programs.map(|program| format!("exec={program}")));
        addresses.join(", ")
    };
    if let (Some(gossip), Some(limit)) = (&agent.gossip, patience(&config.server.join))
        && !config.server.join.is_empty()
    {
        let mut members = gossip.watch();
        let met = members.wait_for(|all| all.iter().filter(|one| one.status == Status::Alive).count() > 1);
        if tokio::time::timeout(limit, met).await.is_err() {
            return tried(config.to_join(), &config.server.join);
        }
    }
    if let (Some(local), Some(limit)) = (&agent.client, patience(&config.client.join)) {
        let mut registration = local.registration();
        let registered = registration.wait_for(|now| matches!(now, Registration::Registered(_)));
        if tokio::time::timeout(limit, registered).await.is_err() {
            return tried(config.client.all_servers(), &config.client.join);
        }
    }
    std::future::pending().await
}
