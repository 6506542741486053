//! The state of a job in one word, with what holds it up and the addresses of its services.
//!
//! Limits: the first [`MAX_SERVICES`] instances of services with the provider `nomad`.

use std::time::{Duration, SystemTime};

use api::view::{AllocStub, DeploymentView, EvalView, JobView, ServiceView};
use api::{ApiError, Client, JobQuery, Query};
use frontend::format::metric_lines;
use model::{Nanos, Timestamp};
use serde::Serialize;

const MAX_SERVICES: usize = 50;
/// The time that a node has to answer with its checks.
const CHECKS_TIMEOUT: Duration = Duration::from_secs(1);
/// A service without checks counts as healthy once its tasks have run for this long.
const MIN_UPTIME: Nanos = Nanos::from_secs(1);

/// A registered job, with the client for its region and namespace.
#[derive(Clone)]
pub(super) struct JobHandle {
    pub(super) client: Client,
    pub(super) id: String,
}

impl JobHandle {
    /// Spells out the region and namespace that were left to defaults.
    pub(super) async fn resolved(self) -> Result<Self, ApiError> {
        let job = self.client.jobs().info(&self.id, Query::default()).await?.value;
        Ok(Self { client: self.client.scoped(Some(&job.region), Some(&job.namespace)), ..self })
    }

    /// Compares two resolved handles.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        let (own, theirs) = (self.client.config(), other.client.config());
        self.id == other.id && own.namespace == theirs.namespace && own.region == theirs.region
    }
}

/// The state of a job as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum JobState {
    Starting,
    Healthy,
    /// Batch work that is under way, or a job that launches others.
    Running,
    /// Batch work that waits for a dependency.
    Waiting,
    Complete,
    /// No node has room for some of it.
    Blocked,
    Failed,
    Stopped,
}

impl JobState {
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Self::Starting => "starting",
            Self::Healthy => "healthy",
            Self::Running => "running",
            Self::Waiting => "waiting",
            Self::Complete => "complete",
            Self::Blocked => "blocked",
            Self::Failed => "failed",
            Self::Stopped => "stopped",
        }
    }
}

/// One instance of a service.
#[derive(Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ServiceStatus {
    pub(super) name: String,
    pub(super) address: String,
    #[serde(rename = "AllocID")]
    alloc_id: String,
    pub(super) healthy: bool,
}

/// A job at one moment.
#[derive(Clone, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct JobStatus {
    #[serde(rename = "ID")]
    pub(super) id: String,
    pub(super) namespace: String,
    region: String,
    version: u64,
    pub(super) state: JobState,
    /// The reasons why parts of it are not placed.
    pub(super) details: Vec<String>,
    pub(super) services: Vec<ServiceStatus>,
    /// The allocations that the servers still want.
    #[serde(skip)]
    pub(super) allocs: Vec<AllocStub>,
}

impl JobStatus {
    pub(super) async fn read(handle: &JobHandle) -> Result<Self, ApiError> {
        let (jobs, id) = (handle.client.jobs(), handle.id.as_str());
        // Evaluations come first: what a finished one has placed is then in the other answers.
        let evals = jobs.evaluations(id).await?.value;
        let job = jobs.info(id, Query::default()).await?.value;
        let deployment = jobs
            .latest_deployment(id)
            .await?
            .value
            .filter(|deployment| deployment.job_version == job.version);
        let mut allocs = jobs.allocations(id, JobQuery::Current).await?.value;
        allocs.retain(|alloc| {
            alloc.desired_status == "run" && (is_live(alloc) || alloc.job_version == job.version)
        });
        let services = read_services(handle, &allocs).await?;

        let unmet = if job.status_description.is_empty() {
            Vec::new()
        } else {
            jobs.unmet_dependencies(id).await?.value
        };

        let unplaced = placement_failures(&evals);
        let is_evaluating =
            evals.iter().any(|eval| eval.status == "pending" && eval.triggered_by == "job-register");
        let state = match state_of(&job, deployment.as_ref(), &allocs, SystemTime::now().into()) {
            _ if is_evaluating => JobState::Starting,
            _ if unmet.iter().any(|dependency| dependency.failed) => JobState::Failed,
            JobState::Starting | JobState::Running if !unplaced.is_empty() => JobState::Blocked,
            JobState::Running if !unmet.is_empty() && !allocs.iter().any(is_live) => JobState::Waiting,
            JobState::Healthy if !unmet.is_empty() || services.iter().any(|service| !service.healthy) => {
                JobState::Starting
            }
            state => state,
        };
        let mut details = if state == JobState::Blocked { unplaced } else { Vec::new() };
        details.extend(unmet.into_iter().map(|dependency| dependency.description));

        let JobView { id, namespace, region, version, .. } = job;
        Ok(Self { id, namespace, region, version, state, details, services, allocs })
    }
}

pub(super) fn is_live(alloc: &AllocStub) -> bool {
    matches!(alloc.client_status.as_str(), "pending" | "running")
}

fn state_of(
    job: &JobView,
    deployment: Option<&DeploymentView>,
    allocs: &[AllocStub],
    now: Timestamp,
) -> JobState {
    let count = |status: &str| allocs.iter().filter(|alloc| alloc.client_status == status).count();
    let wanted = match job.job_type.as_str() {
        "system" | "sysbatch" => 1,
        _ => job.task_groups.iter().map(|group| usize::try_from(group.count).unwrap_or(0)).sum(),
    };

    if job.stop {
        return JobState::Stopped;
    }
    if job.job_type.ends_with("batch") {
        return match job.status.as_str() {
            "dead" if count("complete") >= wanted && count("failed") == 0 => JobState::Complete,
            "dead" => JobState::Failed,
            _ => JobState::Running,
        };
    }

    let all_run = count("running") >= wanted && count("pending") == 0;
    match deployment {
        Some(deployment) if deployment.status == "failed" => JobState::Failed,
        _ if !all_run && count("failed") > 0 => JobState::Failed,
        _ if !allocs.iter().filter(|alloc| is_live(alloc)).all(|alloc| has_started(job, alloc, now)) => {
            JobState::Starting
        }
        _ if all_run && deployment.is_none_or(DeploymentView::is_settled) => JobState::Healthy,
        _ => JobState::Starting,
    }
}

/// An allocation is already `running` while only its prestart tasks run, and no deployment watches one that has resumed.
fn has_started(job: &JobView, alloc: &AllocStub, now: Timestamp) -> bool {
    let groups = job.task_groups.iter().filter(|group| group.name == alloc.task_group);
    let main = groups.flat_map(|group| &group.tasks).filter(|task| task.lifecycle.is_none());
    let is_judged_healthy =
        alloc.deployment_status.as_ref().is_some_and(|status| status.healthy == Some(true));
    main.filter_map(|task| alloc.task_states.get(&task.name)).all(|task| task.state != "pending")
        && (is_judged_healthy || uptime(alloc, now).is_none_or(|uptime| uptime >= MIN_UPTIME))
}

/// Explains why the newest finished evaluation could not place some groups.
fn placement_failures(evals: &[EvalView]) -> Vec<String> {
    let newest = evals.iter().filter(|eval| eval.status == "complete").max_by_key(|eval| eval.modify_index);
    let failures = newest.into_iter().flat_map(|eval| &eval.failed_tg_allocs);
    failures
        .map(|(group, metric)| {
            let reason = metric_lines(metric, "").into_iter().next().unwrap_or_default();
            format!("Group {group:?} cannot be placed: {reason}")
        })
        .collect()
}

async fn read_services(handle: &JobHandle, allocs: &[AllocStub]) -> Result<Vec<ServiceStatus>, ApiError> {
    let path = format!("/v1/job/{}/services", api::segment(&handle.id));
    let mut instances = handle.client.list::<ServiceView>(&path, Query::default()).await?.value;
    instances.sort_by(|a, b| (&a.service_name, &a.id).cmp(&(&b.service_name, &b.id)));

    let mut services = Vec::new();
    for instance in instances.into_iter().take(MAX_SERVICES) {
        let Some(alloc) = allocs.iter().find(|alloc| alloc.id == instance.alloc_id) else { continue };
        let healthy = is_healthy(&handle.client, &instance.service_name, alloc).await;
        let address = match (instance.address, instance.port) {
            (host, 0) => host,
            (host, port) if host.contains(':') => format!("[{host}]:{port}"),
            (host, port) => format!("{host}:{port}"),
        };
        services.push(ServiceStatus {
            name: instance.service_name,
            address,
            alloc_id: instance.alloc_id,
            healthy,
        });
    }
    Ok(services)
}

async fn is_healthy(client: &Client, service: &str, alloc: &AllocStub) -> bool {
    let Ok(Ok(reply)) = tokio::time::timeout(CHECKS_TIMEOUT, client.client().alloc_checks(&alloc.id)).await
    else {
        return false;
    };

    let mut checks = reply.value.unwrap_or_default();
    checks.retain(|_, check| check.service == service && check.mode != "readiness");
    if !checks.is_empty() {
        return checks.values().all(|check| check.status == "success");
    }

    uptime(alloc, SystemTime::now().into()).is_some_and(|uptime| uptime >= MIN_UPTIME)
}

/// Returns the time since a task last started.
fn uptime(alloc: &AllocStub, now: Timestamp) -> Option<Nanos> {
    let events = alloc.task_states.values().flat_map(|task| &task.events);
    let last_start = events.filter(|event| event.kind == "Started").map(|event| event.time).max();
    last_start.map(|start| now.since(Timestamp(start)))
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    const NOW: Timestamp = Timestamp(60_000_000_000);

    #[test]
    fn a_job_starts_until_its_main_tasks_have_run_for_a_while() {
        let job = from_value(json!({ "TaskGroups": [{ "Count": 1, "Tasks": [{ "Name": "t" }] }] })).unwrap();
        for (state, start, expected) in [
            ("running", NOW.0, JobState::Starting),
            ("pending", 1, JobState::Starting),
            ("running", 1, JobState::Healthy),
        ] {
            let task = json!({ "State": state, "Events": [{ "Type": "Started", "Time": start }] });
            let alloc =
                from_value(json!({ "ClientStatus": "running", "TaskStates": { "t": task } })).unwrap();
            assert_eq!(state_of(&job, None, &[alloc], NOW), expected, "{state} {start}");
        }
    }

    #[test]
    fn the_state_follows_from_allocations_and_the_deployment() {
        for (kind, job_status, deployment, statuses, expected) in [
            ("service", "running", Some("running"), ["running", "running"], JobState::Starting),
            ("service", "running", Some("successful"), ["running", "running"], JobState::Healthy),
            ("service", "running", Some("successful"), ["running", "complete"], JobState::Starting),
            ("service", "running", Some("running"), ["running", "failed"], JobState::Failed),
            ("system", "running", None, ["running", "pending"], JobState::Starting),
            ("batch", "running", None, ["complete", "running"], JobState::Running),
            ("batch", "dead", None, ["complete", "complete"], JobState::Complete),
            ("batch", "dead", None, ["complete", "failed"], JobState::Failed),
        ] {
            let job =
                from_value(json!({ "Type": kind, "Status": job_status, "TaskGroups": [{ "Count": 2 }] }))
                    .unwrap();
            let deployment: Option<DeploymentView> =
                deployment.map(|status| from_value(json!({ "Status": status })).unwrap());
            let allocs: [AllocStub; 2] =
                statuses.map(|status| from_value(json!({ "ClientStatus": status })).unwrap());
            assert_eq!(state_of(&job, deployment.as_ref(), &allocs, NOW), expected, "{kind} {statuses:?}");
        }
    }
}
