//! Requests about versions of a job: go back to one, start a stopped one, mark one as good.

use std::sync::Arc;

use model::{EvalId, Job, JobKey, JobSubmission, Timestamp};
use state::{Command, State};

use super::job::register_job;
use super::{AdmittedJob, Operation, RegisterJob, RequestError, Submitter, admit};

/// A job to register once more as it was.
#[derive(Debug, Clone)]
pub struct RevertJob {
    /// The job.
    pub key: JobKey,
    /// The version to go back to.
    pub version: u64,
    /// Only if the job is at this version now.
    pub enforce_prior_version: Option<u64>,
    /// Id for the evaluation.
    pub eval: EvalId,
}

/// The command that registers an old version of a job, with its text, as the newest.
///
/// # Errors
/// The job or the version is not there, the job is at another version than the caller believes, or the version is not admitted.
pub fn revert_job(
    state: &State,
    now: Timestamp,
    submitter: &Submitter<'_>,
    request: &RevertJob,
) -> Result<Command, RequestError> {
    let RevertJob { key, version, enforce_prior_version, eval } = request;
    let current = state.job(key).ok_or_else(|| RequestError::JobNotFound(key.clone()))?;
    if let Some(wanted) = enforce_prior_version.filter(|wanted| *wanted != current.version) {
        return Err(RequestError::PriorVersion { current: current.version, wanted });
    }
    if *version == current.version {
        return Err(RequestError::RevertToCurrent);
    }
    let old = version_of(state, key, *version)?;
    let job = admit(state, old.clone(), Operation::Revert(submitter))?;
    register_job(state, now, again(job, state.source_of(old), current, *eval))
}

/// The command that registers a stopped job again, with its text; none if the job is not stopped.
///
/// # Errors
/// The job is not there, or is not admitted.
pub fn start_job(
    state: &State,
    now: Timestamp,
    submitter: &Submitter<'_>,
    key: &JobKey,
    eval: EvalId,
) -> Result<Option<Command>, RequestError> {
    let current = state.job(key).ok_or_else(|| RequestError::JobNotFound(key.clone()))?;
    if !current.stop {
        return Ok(None);
    }
    let job = admit(state, Job { stop: false, ..Job::clone(current) }, Operation::Register(submitter))?;
    register_job(state, now, again(job, state.source_of(current), current, eval)).map(Some)
}

fn again(job: AdmittedJob, text: Option<&Arc<JobSubmission>>, current: &Job, eval: EvalId) -> RegisterJob {
    RegisterJob {
        job,
        submission: text.map(|text| JobSubmission::clone(text)),
        enforce_index: Some(current.job_modify_index),
        preserve_counts: false,
        preserve_resources: false,
        eval_priority: None,
        eval,
    }
}

/// The command that marks a version as deployed successfully, or not.
///
/// # Errors
/// The version is not there, or `auto_revert` would then restore one whose volumes the caller may not use.
pub fn set_stability(
    state: &State,
    submitter: &Submitter<'_>,
    key: JobKey,
    version: u64,
    stable: bool,
) -> Result<Command, RequestError> {
    let marked = version_of(state, &key, version)?;
    let revert_target = if stable {
        Some(marked)
    } else {
        let earlier = state.job_versions(&key).filter(|job| job.stable && job.version < version);
        earlier.max_by_key(|job| job.version).map(|job| &**job)
    };
    if let Some(job) = revert_target {
        submitter.check_rights(state, job)?;
    }

    Ok(Command::SetJobStability { key, version, stable })
}

fn version_of<'a>(state: &'a State, key: &JobKey, version: u64) -> Result<&'a Job, RequestError> {
    let job = state.job_version(key, version);
    job.map(|job| &**job).ok_or_else(|| RequestError::VersionNotFound { job: key.clone(), version })
}
