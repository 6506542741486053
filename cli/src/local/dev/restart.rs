//! `-watch-path`: the tasks that a changed path restarts.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use agent::dev::Redeployer;
use api::view::{AllocStub, JobView};
use api::{ApiError, JobQuery, Query, StopQuery};
use frontend::{CommandError, Ui};
use model::JobKey;
use tokio::time::{Instant, sleep};

use super::job_status::{JobHandle, is_live};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const CONNECT_POLL: Duration = Duration::from_millis(100);

/// One `-watch-path`.
pub(super) struct RestartRule {
    /// The name of a job, group or task. Without one, all tasks except batch work are meant.
    pub(super) target: Option<String>,
    pub(super) path: PathBuf,
}

/// Tasks of one job, as names of group and task.
pub(super) type Tasks = BTreeSet<(String, String)>;

impl RestartRule {
    /// Reads `path` or `name=path`.
    pub(super) fn parse(flag: &str) -> Result<Self, CommandError> {
        let (target, path) = match flag.split_once('=') {
            Some((target, path)) if !Path::new(flag).exists() => (Some(target.to_owned()), path),
            _ => (None, flag),
        };

        std::fs::metadata(path)
            .map_err(|error| CommandError::io(format!("Error watching {path:?}: {error}")))?;
        Ok(Self { target, path: path.into() })
    }

    /// Returns the tasks of a job that the rule restarts.
    pub(super) fn tasks(&self, job: &JobView) -> Tasks {
        tasks_called(self.target.as_ref(), job)
    }
}

/// Returns the tasks of a job, group or task with this name. Without a name, those of any job but batch work.
pub(super) fn tasks_called(name: Option<&String>, job: &JobView) -> Tasks {
    let mut tasks = Tasks::new();
    for group in &job.task_groups {
        let matching = group.tasks.iter().filter(|task| match name {
            Some(name) => [&job.id, &group.name, &task.name].contains(&name),
            None => !job.job_type.ends_with("batch"),
        });
        tasks.extend(matching.map(|task| (group.name.clone(), task.name.clone())));
    }
    tasks
}

/// Makes tasks run their edited code, whether they run, have failed or have finished.
pub(super) async fn restart(
    job: &JobHandle,
    tasks: &Tasks,
    redeployer: &Redeployer,
    ui: &Ui,
) -> Result<(), ApiError> {
    let jobs = job.client.jobs();
    let current = jobs.info(&job.id, Query::default()).await?.value;
    let allocs = jobs.allocations(&job.id, JobQuery::Current).await?.value;
    let is_edited = |name: &str| tasks.iter().any(|(group, _)| group == name);
    let has_finished = allocs.iter().any(|alloc| {
        alloc.client_status == "complete"
            && alloc.job_version == current.version
            && is_edited(&alloc.task_group)
    });

    let outcome = restart_live(job, tasks).await;
    if has_finished && current.job_type.ends_with("batch") && !current.stop {
        // Only a new version repeats finished work, and it does so in every group.
        if current.task_groups.iter().all(|group| is_edited(&group.name)) {
            jobs.stop(&job.id, StopQuery::default()).await?;
            return jobs.revert(&job.id, current.version).await.map(drop);
        }
        ui.warn(&format!(
            "Warning: finished work runs again only with its whole job: use -watch-path {}=<path>",
            job.id
        ));
    }
    outcome.and(retry_failed(job, redeployer, ui).await)
}

/// Restarts tasks in place. Those that have crashed start at once, since the edit may be the fix.
pub(super) async fn restart_live(job: &JobHandle, tasks: &Tasks) -> Result<(), ApiError> {
    let allocs = job.client.jobs().allocations(&job.id, JobQuery::Current).await?.value;
    let mut outcome = Ok(());
    for alloc in allocs.iter().filter(|alloc| alloc.desired_status == "run" && is_live(alloc)) {
        outcome = outcome.and(restart_once_connected(job, alloc, tasks).await);
    }
    outcome
}

/// Returns the job if the deployment of its current version has failed.
async fn with_failed_deployment(job: &JobHandle) -> Result<Option<JobView>, ApiError> {
    let jobs = job.client.jobs();
    let deployment = jobs.latest_deployment(&job.id).await?.value;
    let Some(failed) = deployment.filter(|deployment| deployment.status == "failed") else { return Ok(None) };
    let current = jobs.info(&job.id, Query::default()).await?.value;
    Ok((current.version == failed.job_version).then_some(current))
}

/// Repeats a failed deployment, and replaces failed allocations without their reschedule delay.
pub(super) async fn retry_failed(job: &JobHandle, redeployer: &Redeployer, ui: &Ui) -> Result<(), ApiError> {
    if let Some(JobView { region, namespace, .. }) = with_failed_deployment(job).await? {
        redeployer.redeploy_failed(region, JobKey::new(namespace.as_str(), job.id.as_str())).await;
        if with_failed_deployment(job).await?.is_some() {
            ui.warn(&format!(
                "Warning: the deployment of job {:?} stays failed until you save its file again",
                job.id
            ));
        }
    }

    let allocs = job.client.jobs().allocations(&job.id, JobQuery::Current).await?.value;
    if allocs.iter().any(|alloc| alloc.desired_status == "run" && alloc.client_status == "failed") {
        job.client.jobs().evaluate(&job.id, true).await?;
    }
    Ok(())
}

/// The clients of a kept cluster connect a moment after its start.
async fn restart_once_connected(job: &JobHandle, alloc: &AllocStub, tasks: &Tasks) -> Result<(), ApiError> {
    let limit = Instant::now() + CONNECT_TIMEOUT;
    loop {
        match restart_in(job, alloc, tasks).await {
            Err(error) if error.is_node_unreachable() && Instant::now() < limit => sleep(CONNECT_POLL).await,
            outcome => return outcome,
        }
    }
}

async fn restart_in(job: &JobHandle, alloc: &AllocStub, tasks: &Tasks) -> Result<(), ApiError> {
    let node = job.client.client();
    let names = tasks.iter().filter(|(group, _)| *group == alloc.task_group).map(|(_, task)| task);
    let states: Vec<_> = names.filter_map(|name| alloc.task_states.get_key_value(name)).collect();

    // Only a restart of the whole allocation reaches a task that has ended.
    if states.iter().any(|(_, task)| task.state == "dead") {
        return node.restart(&alloc.id, None, true).await.map(drop);
    }

    for (name, _) in states.iter().filter(|(_, task)| task.state == "running" || task.restarts > 0) {
        if node.restart(&alloc.id, Some(name.as_str()), false).await.is_err() {
            // It has ended since it was listed.
            return node.restart(&alloc.id, None, true).await.map(drop);
        }
    }
    Ok(())
}
