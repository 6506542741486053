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
        .filter_map(|job| stop_and_start(state, job, now, ids))
        .flatten()
        .collect();
    (!registrations.is_empty()).then_some(Command::RegisterJobs(registrations))
}

/// Stops and starts a job whose deployment has failed, since that verdict is final for its version.
///
/// Schedulers may run: they never see the stop, so only groups that wait for `depends_on` again lose their allocations.
/// The job is left alone if that would cost a sticky disk.
pub fn redeploy_failed(state: &State, key: &JobKey, now: Timestamp, ids: &mut EvalIds) -> Option<Command> {
    let job = state.job(key).filter(|job| !job.stop)?;
    let loses_data =
        job.task_groups.iter().any(|group| group.sticky_disk().is_some() && job.is_dependent(&group.name));
    if loses_data || unfinished_deployment(state, job)?.status != DeploymentStatus::Failed {
        return None;
    }
    Some(Command::RegisterJobs(stop_and_start(state, job, now, ids)?.into()))
}

fn unfinished_deployment<'a>(state: &'a State, job: &Job) -> Option<&'a Deployment> {
    let deployment: &Deployment = state.latest_deployment(&job.key())?;
    (deployment.job_version == job.version && deployment.status != DeploymentStatus::Successful)
        .then_some(deployment)
}

fn stop_and_start(
    state: &State,
    job: &Job,
    now: Timestamp,
    ids: &mut EvalIds,
) -> Option<[JobRegistration; 2]> {
    // A new version would promote them in effect.
    let has_canaries = unfinished_deployment(state, job).is_some_and(|deployment| {
        deployment.groups.values().any(|group| group.desired_canaries > 0 && !group.promoted)
    });
    if has_canaries {
        return None;
    }

    let key = job.key();
    let registration = |stop, eval| {
        let admitted = admit(state, Job { stop, ..Job::clone(job) }, Operation::Redeploy).ok()?;
        let submission = state.submission(&key, job.version).map(|text| JobSubmission::clone(text));
        Some(JobRegistration { submission, ..admitted.into_registration(RegisteredBy::default(), eval) })
    };
    let eval = eval_of(now, ids.next_id(), job, EvalTrigger::JobRegister);
    Some([registration(true, None)?, registration(false, Some(eval))?])
}
