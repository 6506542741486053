//! Scaling: the count of one group, or a remark about it.

use model::document::Any;
use model::{DeploymentId, EvalId, EvalTrigger, Job, JobKey, JobKind, JobSubmission, Name, Timestamp};
use state::apply::{JobRegistration, RegisteredBy};
use state::tables::ScalingEvent;
use state::{Command, State};

use super::admission::check_growth;
use super::job::{check_index, eval_of};
use super::scale_in::check_scale_in;
use super::{Operation, RequestError, admit};

/// The reason for refusing to scale a group.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ScaleError {
    /// No group is named.
    #[error("missing task group name for scaling action")]
    NoGroup,
    /// The job has no such group.
    #[error("task group {0:?} specified for scaling does not exist in job")]
    UnknownGroup(String),
    /// A failure cannot set a count.
    #[error("scaling action should not contain count if error is true")]
    CountWithError,
    /// The count is below 0.
    #[error("scaling action count can't be negative")]
    NegativeCount,
    /// The job runs once on each node.
    #[error("scaling action count can't exceed 1: a {0} job runs once on each node")]
    OnEachNode(JobKind),
    /// The job would have too many allocations.
    #[error("total count was greater than configured job_max_count: {total} > {most}")]
    TooMany {
        /// Allocations of all groups.
        total: i64,
        /// The most that a job may have.
        most: i64,
    },
    /// Updates are being rolled out.
    #[error(
        "job scaling blocked due to active deployment {0}: wait until it is done, or end it by `nomadctl deployment \
         fail {0}`"
    )]
    ActiveDeployment(DeploymentId),
    /// The scaling policy forbids so few.
    #[error("group count was less than scaling policy minimum: {count} < {min}")]
    BelowMinimum {
        /// The requested count.
        count: i64,
        /// The policy's minimum.
        min: i64,
    },
    /// The scaling policy forbids so many.
    #[error("group count was greater than scaling policy maximum: {count} > {max}")]
    AboveMaximum {
        /// The requested count.
        count: i64,
        /// The policy's maximum.
        max: i64,
    },
    /// The numbers that would stay are all down, and each has data of its own.
    #[error(
        "a count of {count} would stop every working instance of group {group:?}: it has sticky disks or volumes, so it keeps its \
         lowest numbers, and none of those is healthy now. Wait for one of them, or first run a repaired or stable version \
         with the present count. Scale to 0 if the service may stop"
    )]
    NoneLeftUp {
        /// The group's name.
        group: String,
        /// The requested count.
        count: i64,
    },
    /// The instances that would stay would all get a version that has failed.
    #[error(
        "this change would replace every working instance of group {group:?} (count {count}) with a version that was unhealthy in its deployment. \
         Change the count once a deployment has succeeded: repair the job, or go back with `nomadctl job revert`"
    )]
    RetriesFailure {
        /// The group's name.
        group: String,
        /// The requested count.
        count: i64,
    },
}

/// A group to scale.
#[derive(Debug, Clone)]
pub struct ScaleJob {
    /// The job.
    pub key: JobKey,
    /// The group.
    pub group: String,
    /// The new count; none for a remark.
    pub count: Option<i64>,
    /// The caller's message.
    pub message: String,
    /// Whether a failure is reported.
    pub error: bool,
    /// More about it.
    pub meta: Option<Any>,
    /// Only if the specification was last changed at this index.
    pub enforce_index: Option<u64>,
    /// Most allocations that a job may have.
    pub max_count: i64,
    /// Whether the caller may scale jobs whatever the scheduler configuration says.
    pub management: bool,
    /// Id for the evaluation.
    pub eval: EvalId,
}

/// The command that scales a group.
///
/// # Errors
/// The group is not there, its policy, a deployment or its broken instances forbid the count, or the request contradicts itself.
pub fn scale_job(state: &State, now: Timestamp, request: ScaleJob) -> Result<Command, RequestError> {
    if request.group.is_empty() {
        return Err(ScaleError::NoGroup.into());
    }
    let job = state.job(&request.key).ok_or_else(|| RequestError::JobNotFound(request.key.clone()))?;
    let job = admit(state, Job::clone(job), Operation::Scale { management: request.management })?;
    // What is shown beside the counts of a job is the index of its record.
    if let Some(wanted) = request.enforce_index.filter(|wanted| *wanted != job.modify_index) {
        check_index(wanted, Some(job.job_modify_index))?;
    }
    check_scale(state, &job, &request)?;
    if request.count > job.group(&request.group).map(|group| group.count) {
        check_growth(state, &job, &request.group)?;
    }
    let registration = request.count.map(|count| {
        let mut job = job.into_job();
        job.task_groups.iter_mut().filter(|group| group.name == request.group).for_each(|group| {
            group.count = count;
        });
        let eval = (!job.is_parent()).then(|| eval_of(now, request.eval, &job, EvalTrigger::JobScaling));
        Box::new(JobRegistration {
            enforce_index: Some(job.job_modify_index),
            submission: state.source_of(&job).map(|source| JobSubmission::clone(source)),
            job,
            eval,
            by: RegisteredBy::Caller,
        })
    });
    if let Some(registration) = &registration {
        check_scale_in(state, now, &registration.job)?;
    }
    let event = Box::new(ScalingEvent {
        time: now,
        count: request.count,
        previous_count: 0,
        message: request.message,
        error: request.error,
        meta: request.meta,
        eval: registration.as_ref().and_then(|one| one.eval.as_ref()).map(|eval| eval.id),
        create_index: 0,
    });
    Ok(Command::ScaleJob { key: request.key, group: Name::from(request.group), event, registration })
}

fn check_scale(state: &State, job: &Job, request: &ScaleJob) -> Result<(), ScaleError> {
    let group = job.group(&request.group);
    let group = group.ok_or_else(|| ScaleError::UnknownGroup(request.group.clone()))?;
    let Some(count) = request.count else { return Ok(()) };
    if request.error {
        return Err(ScaleError::CountWithError);
    }
    if count < 0 {
        return Err(ScaleError::NegativeCount);
    }
    if job.kind().is_system() && count > 1 {
        return Err(ScaleError::OnEachNode(job.kind()));
    }
    let others = job.task_groups.iter().filter(|other| other.name != request.group);
    let total = others.fold(count, |total, other| total.saturating_add(other.count.max(0)));
    if total > request.max_count {
        return Err(ScaleError::TooMany { total, most: request.max_count });
    }
    if let Some(policy) = &group.scaling {
        if count < policy.min {
            return Err(ScaleError::BelowMinimum { count, min: policy.min });
        }
        if count > policy.max {
            return Err(ScaleError::AboveMaximum { count, max: policy.max });
        }
    }
    match state.latest_deployment(&request.key).filter(|deployment| deployment.status.is_active()) {
        Some(deployment) => Err(ScaleError::ActiveDeployment(deployment.id)),
        None => Ok(()),
    }
}
