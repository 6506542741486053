//! Suspension of a whole cluster whose tasks are about to be stopped, so that its next start resumes their work.
//!
//! Limits: nothing may be scheduled until the clients are back. The evaluations of these commands wait for that.

use model::{
    AllocStop, ClientStatus, Deployment, DeploymentStatus, DesiredStatus, EvalId, EvalTrigger, Job, JobKey,
    JobSubmission, Plan, StopReason, Timestamp,
};
use state::apply::{JobRegistration, PlanCommit, PlanGroup, RegisteredBy};
use state::{Command, State};

use super::job::eval_of;
use super::{Operation, admit};
use crate::EvalIds;

/// The `meta` key that marks the version between a failed deployment and its repetition.
const RETRY_KEY: &str = "dev_retry_of_version";

/// Marks unfinished batch work as lost; none if there is none. Its clients would report it as complete.
pub fn interrupt_batch_work(state: &State, now: Timestamp, ids: &mut EvalIds) -> Option<Command> {
    let lost = |id| AllocStop {
        id,
        desired: DesiredStatus::Stop,
        reason: StopReason::Lost,
        client: Some(ClientStatus::Lost),
        state: None,
        followup: EvalId::NONE,
        reschedule_failed: false,
    };

    let mut commits = Vec::new();
    for job in state.jobs().filter(|job| job.kind().is_batch()) {
        let key = job.key();
        let unfinished = state.allocs_of_job(&key).filter(|alloc| !alloc.is_terminal());
        let stops: Vec<AllocStop> = unfinished.map(|alloc| lost(alloc.id)).collect();
        if !stops.is_empty() {
            let eval = eval_of(now, ids.next_id(), job, EvalTrigger::AllocStop);
            let plan = Plan { stops, ..Plan::new(&eval, state.index) };
            commits.push(PlanCommit { plan, evals: vec![eval] });
        }
    }
    (!commits.is_empty()).then(|| Command::ApplyPlans(PlanGroup::on(state, commits)))
}

/// Stops and starts the services that need a new version to come back properly; none if there are none.
///
/// `depends_on` orders only the first placement of a version, and a deployment counts what the stop interrupts as unhealthy.
pub fn redeploy_services(state: &State, now: Timestamp, ids: &mut EvalIds) -> Option<Command> {
    let services = || state.jobs().filter(|job| !job.kind().is_batch() && !job.stop);
    let has_start_order = services().any(|job| job.has_dependencies());

    let registrations: Vec<_> = services()
        .filter(|job| has_start_order || unfinished_deployment(state, job).is_some())
        // A new version would promote them in effect.
        .filter(|job| groups_with_canaries(state, job).is_empty())
        .filter_map(|job| new_version(state, job, Job { stop: true, ..Job::clone(job) }, now, ids))
        .flatten()
        .collect();
    (!registrations.is_empty()).then_some(Command::RegisterJobs(registrations))
}

/// Gives a new version to a job whose deployment has failed, since that verdict is final for its version.
///
/// It is an update like any other: what runs keeps its allocations and disks, and new canaries await their promotion.
pub fn redeploy_failed(state: &State, key: &JobKey, now: Timestamp, ids: &mut EvalIds) -> Option<Command> {
    let job = state.job(key).filter(|job| !job.stop)?;
    // Until a resumed cluster has placed the older version again, a new one would skip its canaries.
    let has_older_version = |group: &str| {
        state.allocs_of_job(key).any(|alloc| {
            &*alloc.group == group
                && !alloc.is_canary()
                && alloc.desired == DesiredStatus::Run
                && alloc.client != ClientStatus::Complete
        })
    };
    if unfinished_deployment(state, job)?.status != DeploymentStatus::Failed
        || !groups_with_canaries(state, job).into_iter().all(has_older_version)
    {
        return None;
    }

    let mut marked = Job::clone(job);
    marked.meta.insert(RETRY_KEY.to_owned(), job.version.to_string());
    Some(Command::RegisterJobs(new_version(state, job, marked, now, ids)?.into()))
}

fn unfinished_deployment<'a>(state: &'a State, job: &Job) -> Option<&'a Deployment> {
    let deployment: &Deployment = state.latest_deployment(&job.key())?;
    (deployment.job_version == job.version && deployment.status != DeploymentStatus::Successful)
        .then_some(deployment)
}

/// Returns the groups whose canaries of the current version were not promoted.
fn groups_with_canaries<'a>(state: &'a State, job: &Job) -> Vec<&'a str> {
    let groups = unfinished_deployment(state, job).into_iter().flat_map(|deployment| &deployment.groups);
    groups
        .filter(|(_, group)| group.desired_canaries > 0 && !group.promoted)
        .map(|(name, _)| &**name)
        .collect()
}

/// Registers `interim` and then the job again, since only a change makes a version. No scheduler sees the former.
fn new_version(
    state: &State,
    job: &Job,
    interim: Job,
    now: Timestamp,
    ids: &mut EvalIds,
) -> Option<[JobRegistration; 2]> {
    let registration = |version, eval| {
        let admitted = admit(state, version, Operation::Redeploy).ok()?;
        let submission = state.source_of(job).map(|text| JobSubmission::clone(text));
        Some(JobRegistration { submission, ..admitted.into_registration(RegisteredBy::default(), eval) })
    };
    let eval = eval_of(now, ids.next_id(), job, EvalTrigger::JobRegister);
    Some([registration(interim, None)?, registration(job.clone(), Some(eval))?])
}
