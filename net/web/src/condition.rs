//! The condition of a job: one mark, its word, and one sentence with the reason.
//!
//! Limits: one function decides, and every page uses it, so that no two contradict each other.

use model::{
    Alloc, ClientStatus, Deployment, DeploymentStatus, Job, JobKey, JobKind, JobStatus, Nanos, RunState,
    Service, TaskEventKind, TaskState, Timestamp,
};
use scheduler::DependencyChecker;
use state::State;
use state::tables::{JobWork, Outcome};

use crate::look::{Mark, many};
use crate::why;

/// The time for which a restart counts as trouble.
const RECENT: Nanos = Nanos::from_mins(10);

/// The word for a job whose current version could not be deployed.
pub(crate) const DEPLOYMENT_FAILED: &str = "deployment failed";

/// Numbers of a job's allocations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) wanted: u64,
    pub(crate) queued: u64,
    pub(crate) starting: u64,
    pub(crate) running: u64,
    pub(crate) unknown: u64,
    pub(crate) complete: u64,
    /// Children of a periodic or parameterized job that are not over.
    pub(crate) children: u64,
}

/// Counts the allocations of a job.
pub(crate) fn counts(state: &State, job: &Job) -> Counts {
    counts_of(state.work_of(job))
}

fn counts_of(work: JobWork<'_>) -> Counts {
    let (job, mut counts) = (work.job, Counts::default());
    if let Some(summary) = work.summary {
        for group in summary.groups.values() {
            counts.queued += u64::from(group.queued);
            counts.starting += u64::from(group.starting);
            counts.running += u64::from(group.running);
            counts.unknown += u64::from(group.unknown);
            counts.complete += u64::from(group.complete);
        }
        counts.children = u64::from(summary.children.running) + u64::from(summary.children.pending);
    }
    let placed = counts.queued + counts.starting + counts.running + counts.unknown;
    let asked = job.task_groups.iter().map(|group| u64::try_from(group.count).unwrap_or(0)).sum();
    counts.wanted = if job.kind().is_system() { placed } else { asked };
    counts
}

/// Returns how a job is, with the word for it.
pub(crate) fn condition(state: &State, job: &Job, now: Timestamp) -> (Mark, &'static str) {
    condition_of(state, state.work_of(job), now)
}

/// The same for a job whose records are at hand, as they are in a list of all jobs.
pub(crate) fn condition_of(state: &State, work: JobWork<'_>, now: Timestamp) -> (Mark, &'static str) {
    let (job, counts) = (work.job, counts_of(work));
    if job.stop {
        return if counts.running > 0 { (Mark::Busy, "stopping") } else { (Mark::Done, "stopped") };
    }
    if last_launch(state, job).is_some_and(|launch| condition(state, launch, now).0 == Mark::Bad)
        || last_failure(state, job).is_some()
    {
        return (Mark::Bad, if job.is_periodic() { "last launch failed" } else { "last dispatch failed" });
    }
    if job.is_periodic() || job.is_parameterized() {
        return if counts.children > 0 { (Mark::Ok, "running") } else { (Mark::Ok, "waiting for launch") };
    }
    if work.allocs().any(|alloc| fails(job, alloc, now)) {
        if work.latest_deployment().is_some_and(|one| has_failed_for(one, job)) {
            return (Mark::Bad, DEPLOYMENT_FAILED);
        }
        let is_over = job.kind().is_batch() && job.status == JobStatus::Dead.as_str();
        return (Mark::Bad, if is_over { "failed" } else { "failing" });
    }
    let held = work.held_groups();
    if held.is_some_and(|held| !held.failed.is_empty()) {
        return (Mark::Bad, "dependency failed");
    }
    let lacks = counts.queued > 0 || counts.running + counts.starting < counts.wanted;
    if lacks && work.is_blocked() {
        return (Mark::Wait, "waiting for capacity");
    }
    let runs_version = || work.allocs().any(|alloc| !alloc.is_terminal() && alloc.job.version == job.version);
    match work.latest_deployment() {
        Some(deployment) if has_failed_for(deployment, job) => return (Mark::Bad, DEPLOYMENT_FAILED),
        _ if held.is_some() && !runs_version() => return (Mark::Wait, "waiting for a dependency"),
        Some(deployment) if deployment.status.is_active() => return (Mark::Busy, "deploying"),
        Some(_) | None => {}
    }
    if work.allocs().any(|alloc| is_unhealthy(alloc)) {
        return (Mark::Bad, "unhealthy");
    }
    if work.allocs().any(|alloc| failing_check(state, alloc).is_some()) {
        return (Mark::Bad, "check failing");
    }
    if job.job_type == JobKind::System && counts.wanted == 0 && job.status != JobStatus::Pending.as_str() {
        return (Mark::Wait, "waiting for a client");
    }
    if job.status == JobStatus::Dead.as_str() {
        return (Mark::Done, "ended");
    }
    if counts.unknown > 0 {
        return (Mark::Lost, "disconnected");
    }
    if counts.starting > 0
        || (counts.queued > 0 && held.is_none())
        || job.status == JobStatus::Pending.as_str()
    {
        return (Mark::Busy, "starting");
    }
    (Mark::Ok, "running")
}

/// Tells whether a deployment is that of the job's current version, and has failed.
fn has_failed_for(deployment: &Deployment, job: &Job) -> bool {
    deployment.status == DeploymentStatus::Failed && deployment.job_version == job.version
}

/// Tells whether the condition of a job may change by the clock alone.
pub(crate) fn has_restarted_lately(work: JobWork<'_>, now: Timestamp) -> bool {
    let mut tasks = work.allocs().flat_map(|alloc| alloc.tasks.values());
    tasks.any(|task| task.restarts > 0 && now.since(task.last_restart) < RECENT)
}

/// The newest job that a periodic one has launched; their ids end with the time.
fn last_launch<'a>(state: &'a State, job: &Job) -> Option<&'a Job> {
    if !job.is_periodic() {
        return None;
    }
    let key = job.key();
    let newest = state.job_children(&key).max()?.clone();
    state.job(&newest).map(|launch| &**launch)
}

/// The reason why the newest of a job's children that have ended has failed. It stands until a later one succeeds.
fn last_failure<'a>(state: &'a State, job: &Job) -> Option<&'a str> {
    if !job.is_periodic() && !job.is_parameterized() {
        return None;
    }
    let last =
        state.child_outcomes(&job.key())?.recent.iter().find(|child| child.outcome != Outcome::Stopped)?;
    if let Outcome::Failed(reason) = &last.outcome { Some(reason) } else { None }
}

/// Tells whether an allocation that is wanted fails now: it did and was not replaced, or its tasks are restarted.
fn fails(job: &Job, alloc: &Alloc, now: Timestamp) -> bool {
    if alloc.desired.is_terminal() || !alloc.next.is_none() {
        return false;
    }
    let restarts = || {
        alloc.tasks.values().any(|task| {
            let waits = task.state == RunState::Pending;
            task.restarts > 0 && (waits || now.since(task.last_restart) < RECENT) && task.has_crashed()
        })
    };
    match alloc.client {
        // A new version of batch work runs anew, and neither stops nor replaces what failed before.
        ClientStatus::Failed => {
            !job.kind().is_batch()
                || (alloc.job.create_index, alloc.job.version) == (job.create_index, job.version)
        }
        ClientStatus::Pending | ClientStatus::Running => restarts(),
        ClientStatus::Complete | ClientStatus::Lost | ClientStatus::Unknown => false,
    }
}

/// Returns why a job is as it is, if there is more to say than its word.
pub(crate) fn sentence(state: &State, job: &Job, mark: Mark, now: Timestamp) -> Option<String> {
    if let Some(reason) = last_failure(state, job).filter(|_| mark == Mark::Bad) {
        return Some(reason.to_owned());
    }
    let job = last_launch(state, job).unwrap_or(job);
    let key = job.key();
    let held = || state.allocs_of_job(&key).find_map(|alloc| holdup(alloc).or_else(|| missed_checks(alloc)));
    let dependency = || DependencyChecker::new(state).unmet_of_job(&key).first().map(ToString::to_string);
    let and_held = || held().or_else(dependency).map(|text| format!("; {text}")).unwrap_or_default();
    match mark {
        Mark::Bad => {
            let mut failing = state.allocs_of_job(&key).filter(|alloc| fails(job, alloc, now));
            let deployment = || {
                let failed =
                    state.latest_deployment(&key).filter(|one| one.status == DeploymentStatus::Failed)?;
                Some(format!("version {}: {}{}", failed.job_version, failed.description, and_held()))
            };
            let check = || failing_instances(state, &key);
            let failure = failing.find_map(|alloc| alloc.trouble()).or_else(deployment);
            failure.or_else(held).or_else(check).or_else(dependency)
        }
        Mark::Wait if state.awaits_dependencies(&key) && !state.work_of(job).is_blocked() => dependency(),
        Mark::Wait => why::of_job(state, &key),
        Mark::Busy => {
            let Some(deployment) = state.latest_deployment(&key).filter(|one| one.status.is_active()) else {
                return held();
            };
            let held = and_held();
            let (healthy, total) = deployment.groups.values().fold((0, 0), |(healthy, total), group| {
                (healthy + group.healthy, total + group.desired_total)
            });
            let is_failing =
                |alloc: &Alloc| failing_check(state, alloc).is_some() || crashed_task(alloc).is_some();
            let waits = canaries(
                deployment,
                state.allocs_of_deployment(deployment.id).any(|alloc| is_failing(alloc)),
            );
            Some(format!("version {}: {healthy} of {total} healthy{waits}{held}", deployment.job_version))
        }
        Mark::Lost => Some("a client is not responding".to_owned()),
        Mark::Ok | Mark::Done => None,
    }
}

/// Returns a clause on the canaries of a deployment that is not yet promoted.
fn canaries(deployment: &Deployment, is_failing: bool) -> &'static str {
    if !deployment.requires_promotion() {
        return "";
    }
    let unready =
        deployment.groups.values().filter(|group| !group.promoted && group.healthy < group.desired_canaries);
    match unready.map(|group| group.unhealthy).max() {
        None => ", canaries await promotion",
        Some(0) if is_failing => ", canaries are failing",
        Some(0) => ", canaries are starting",
        Some(_) => ", canaries are unhealthy",
    }
}

/// Tells whether an allocation runs on although its client has found it unhealthy.
fn is_unhealthy(alloc: &Alloc) -> bool {
    alloc.client == ClientStatus::Running
        && !alloc.desired.is_terminal()
        && alloc.health.is_some_and(|health| health.healthy == Some(false))
}

/// Names the first check of a running allocation that fails now.
pub(crate) fn failing_check(state: &State, alloc: &Alloc) -> Option<String> {
    if alloc.client != ClientStatus::Running || alloc.desired.is_terminal() {
        return None;
    }
    state.services_of_alloc(alloc.id).iter().find_map(|service| service.instance.failing_check())
}

/// Names a failing check of a job, with the number of the group's instances in which it fails.
fn failing_instances(state: &State, job: &JobKey) -> Option<String> {
    let (alloc, check) =
        state.allocs_of_job(job).find_map(|alloc| Some((alloc, failing_check(state, alloc)?)))?;
    let instances =
        || state.allocs_of_job(job).filter(|other| other.group == alloc.group && !other.is_terminal());
    let failing = instances().filter(|other| failing_check(state, other).as_ref() == Some(&check)).count();
    Some(format!("{check} in {failing} of {}", many(instances().count() as u64, "instance")))
}

/// The services of an allocation that have health checks.
pub(crate) fn checked_services(alloc: &Alloc) -> impl Iterator<Item = &Service> {
    let services = alloc
        .task_group()
        .into_iter()
        .flat_map(|group| group.services.iter().chain(group.tasks.iter().flat_map(|task| &task.services)));
    services.filter(|service| !service.checks.is_empty())
}

/// Blames the checks of an unhealthy allocation whose tasks have given no cause.
fn missed_checks(alloc: &Alloc) -> Option<String> {
    let is_up = |task: &TaskState| task.state != RunState::Pending && task.restarts == 0 && !task.failed;
    (is_unhealthy(alloc) && alloc.tasks.values().all(is_up) && checked_services(alloc).next().is_some())
        .then(|| format!("the health checks of {} did not pass in time", alloc.name()))
}

/// Says what a task waits for before it starts: the data of a template, a token, an image.
pub(crate) fn holdup(alloc: &Alloc) -> Option<String> {
    if alloc.is_terminal() {
        return None;
    }
    alloc.tasks.iter().filter(|(_, task)| task.state == RunState::Pending).find_map(|(name, task)| {
        // Missing its deadline does not change what it waits for.
        let mut kinds = task.events.iter().map(|event| &event.kind);
        let last = kinds.rfind(|kind| !matches!(kind, TaskEventKind::AllocUnhealthy { .. }))?;
        let (TaskEventKind::Hook { message, .. } | TaskEventKind::Driver { message }) = last else {
            return None;
        };
        Some(format!("task {name:?} has not started: {message}"))
    })
}

/// The first task of an allocation that has crashed.
pub(crate) fn crashed_task(alloc: &Alloc) -> Option<&str> {
    alloc.tasks.iter().find(|(_, task)| task.has_crashed()).map(|(name, _)| &**name)
}
