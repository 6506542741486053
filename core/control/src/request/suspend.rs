//! Suspension of a whole cluster whose tasks are about to be stopped, so that its next start resumes their work.
//!
//! Limits: nothing may be scheduled until the clients are back. The evaluations of these commands wait for that.

use model::{
    AllocStop, ClientStatus, DeploymentStatus, DesiredStatus, EvalId, EvalTrigger, Job, JobSubmission, Plan,
    StopReason, Timestamp,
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

    let mut registrations = Vec::new();
    for job in services() {
        let key = job.key();
        let unfinished = state
            .latest_deployment(&key)
            .filter(|deployment| deployment.job_version == job.version)
            .filter(|deployment| deployment.status != DeploymentStatus::Successful);
        // A new version would promote them in effect.
        let has_canaries = unfinished.is_some_and(|deployment| {
            deployment.groups.values().any(|group| group.desired_canaries > 0 && !group.promoted)
        });
        if has_canaries || !(has_start_order || unfinished.is_some()) {
            continue;
        }

        let registration = |stop, eval| {
            let admitted = admit(state, Job { stop, ..Job::clone(job) }, Operation::Redeploy).ok()?;
            let submission = state.submission(&key, job.version).map(|text| JobSubmission::clone(text));
            Some(JobRegistration { submission, ..admitted.into_registration(RegisteredBy::default(), eval) })
        };
        let eval = eval_of(now, ids.next_id(), job, EvalTrigger::JobRegister);
        if let (Some(stop), Some(start)) = (registration(true, None), registration(false, Some(eval))) {
            registrations.extend([stop, start]);
        }
    }
    (!registrations.is_empty()).then_some(Command::RegisterJobs(registrations))
}
