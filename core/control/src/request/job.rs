//! Requests about jobs: register, deregister, evaluate.

use model::{Eval, EvalId, EvalTrigger, Job, JobKey, JobKind, JobSubmission, Timestamp};
use state::apply::JobRegistration;
use state::{Command, State};

use super::admission::check_namespace_priority;
use super::own_stops::check_type;
use super::scale_in::check_scale_in;
use super::{AdmittedJob, RequestError};

/// Priority of an evaluation whose job says none.
const DEFAULT_PRIORITY: u8 = 50;

/// A job to register.
#[derive(Debug, Clone)]
pub struct RegisterJob {
    /// The job.
    pub job: AdmittedJob,
    /// The text it was submitted as.
    pub submission: Option<JobSubmission>,
    /// Only if the specification was last changed at this index; 0 means that it must be new.
    pub enforce_index: Option<u64>,
    /// Keeps the counts of groups that are registered already.
    pub preserve_counts: bool,
    /// Keeps the resources of tasks that are registered already.
    pub preserve_resources: bool,
    /// Priority of the evaluation; none means the job's.
    pub eval_priority: Option<u8>,
    /// Id for the evaluation.
    pub eval: EvalId,
}

/// A job to stop.
#[derive(Debug, Clone)]
pub struct DeregisterJob {
    /// The job.
    pub key: JobKey,
    /// Forgets it at once.
    pub purge: bool,
    /// Stops its tasks without waiting for shutdown delays.
    pub no_shutdown_delay: bool,
    /// Only if the specification was last changed at this index.
    pub enforce_index: Option<u64>,
    /// Priority of the evaluation; none means the job's.
    pub eval_priority: Option<u8>,
    /// Id for the evaluation.
    pub eval: EvalId,
}

/// A job to look at again.
#[derive(Debug, Clone)]
pub struct EvaluateJob {
    /// The job.
    pub key: JobKey,
    /// Reschedules its failed allocations whatever their policy says.
    pub force_reschedule: bool,
    /// Id for the evaluation.
    pub eval: EvalId,
}

/// The command that registers a job, with its evaluation.
///
/// # Errors
/// The priority is out of range, the stored job has another index than the caller expects, a lower count would take a service down,
/// or a system job would start beside what a silent client has yet to stop.
pub fn register_job(state: &State, now: Timestamp, request: RegisterJob) -> Result<Command, RequestError> {
    let RegisterJob { job, submission, enforce_index, eval_priority, eval, .. } = request;
    let mut job = job.into_job();
    check_priority(eval_priority)?;
    check_namespace_priority(state, &job.namespace, eval_priority.map(i64::from))?;
    let key = job.key();
    let existing = state.job(&key);
    if let Some(wanted) = enforce_index {
        check_index(wanted, existing.map(|job| job.job_modify_index))?;
    }
    for group in &mut job.task_groups {
        let Some(old) = existing.and_then(|existing| existing.group(&group.name)) else { continue };
        if request.preserve_counts {
            // A count beyond the new limits would make a version that cannot be started or reverted to.
            group.count =
                group.scaling.as_ref().map_or(old.count, |limits| old.count.min(limits.max).max(limits.min));
        }
        if request.preserve_resources {
            for task in &mut group.tasks {
                if let Some(old) = old.tasks.iter().find(|old| old.name == task.name) {
                    task.resources.clone_from(&old.resources);
                }
            }
        }
    }
    check_scale_in(state, now, &job)?;
    check_type(state, &job)?;
    job.submit_time = Some(now.0);
    let eval = (!job.is_parent()).then(|| {
        let priority = eval_priority.unwrap_or_else(|| priority_of(&job));
        new_eval(now, eval, key, job.kind(), priority, EvalTrigger::JobRegister)
    });
    Ok(Command::RegisterJob(Box::new(JobRegistration {
        job,
        submission,
        enforce_index,
        eval,
        by: state::apply::RegisteredBy::Caller,
    })))
}

/// The command that stops a job, or forgets it. One that is not there is stopped without effect, as the API does.
///
/// # Errors
/// The priority is out of range, or the stored job has another index than the caller expects.
pub fn deregister_job(
    state: &State,
    now: Timestamp,
    request: DeregisterJob,
) -> Result<Command, RequestError> {
    let DeregisterJob { key, purge, no_shutdown_delay, enforce_index, eval_priority, eval } = request;
    check_priority(eval_priority)?;
    let job = state.job(&key);
    if let Some(wanted) = enforce_index {
        check_index(wanted, job.map(|job| job.job_modify_index))?;
    }
    // A parent can have allocations from a version that was neither periodic nor parameterized.
    let is_idle = || state.allocs_of_job(&key).all(|alloc| alloc.is_terminal());
    let eval = if job.is_some_and(|job| job.is_parent()) && is_idle() {
        None
    } else {
        let priority = eval_priority.or_else(|| job.map(|job| priority_of(job))).unwrap_or(DEFAULT_PRIORITY);
        // Its scheduler must be its own, so that the stop of a system job reaches the system scheduler.
        let kind = job.map_or(JobKind::Service, |job| job.kind());
        Some(Box::new(new_eval(now, eval, key.clone(), kind, priority, EvalTrigger::JobDeregister)))
    };
    Ok(Command::DeregisterJob { key, purge, no_shutdown_delay, enforce_index, eval })
}

/// The command that has the scheduler look at a job again.
///
/// # Errors
/// The job is not there, or is only a template of others.
pub fn evaluate_job(state: &State, now: Timestamp, request: &EvaluateJob) -> Result<Command, RequestError> {
    let Some(job) = state.job(&request.key) else {
        return Err(RequestError::JobNotFound(request.key.clone()));
    };
    if job.is_periodic() {
        return Err(RequestError::ParentJob { kind: "periodic" });
    }
    if job.is_parameterized() {
        return Err(RequestError::ParentJob { kind: "parameterized" });
    }
    let mut eval = new_eval(
        now,
        request.eval,
        request.key.clone(),
        job.kind(),
        priority_of(job),
        EvalTrigger::JobRegister,
    );
    eval.job_modify_index = job.job_modify_index;
    if !request.force_reschedule {
        return Ok(Command::UpsertEvals(vec![eval]));
    }
    let transition =
        model::AllocTransition { force_reschedule: Some(true), ..model::AllocTransition::default() };
    let transitions = state
        .allocs_of_job(&request.key)
        .filter(|alloc| alloc.client == model::ClientStatus::Failed && alloc.next.is_none())
        .map(|alloc| (alloc.id, transition))
        .collect();
    Ok(Command::SetAllocTransitions { transitions, evals: vec![eval] })
}

pub(super) fn check_index(wanted: u64, existing: Option<u64>) -> Result<(), RequestError> {
    let problem = state::apply::index_conflict(wanted, existing);
    problem.map_or(Ok(()), |problem| Err(RequestError::JobModifyIndex { wanted, problem }))
}

const fn check_priority(priority: Option<u8>) -> Result<(), RequestError> {
    match priority {
        Some(0) => Err(RequestError::EvalPriority),
        Some(_) | None => Ok(()),
    }
}

/// The priority of a job's evaluations, which are equal from 255 on.
pub(crate) fn priority_of(job: &Job) -> u8 {
    u8::try_from(job.priority.max(1)).unwrap_or(u8::MAX)
}

/// A pending evaluation made now.
pub(crate) fn new_eval(
    now: Timestamp,
    id: EvalId,
    key: JobKey,
    kind: JobKind,
    priority: u8,
    trigger: EvalTrigger,
) -> Eval {
    let mut eval = Eval::new(id, key, kind, priority, trigger);
    eval.create_time = now;
    eval.modify_time = now;
    eval
}

/// A pending evaluation of a job that is in the state.
pub(crate) fn eval_of(now: Timestamp, id: EvalId, job: &Job, trigger: EvalTrigger) -> Eval {
    let mut eval = new_eval(now, id, job.key(), job.kind(), priority_of(job), trigger);
    eval.job_modify_index = job.job_modify_index;
    eval
}
