//! `depends_on` blocks against the other jobs of the namespace.
//!
//! Limits: a job or group that does not exist may still come, and is waited for. The state checks for cycles again, since
//! two jobs can be admitted at the same time.

use model::{Job, JobKey};
use state::State;

use crate::request::RequestError;

pub(super) fn check(state: &State, job: &Job) -> Result<(), RequestError> {
    for dependency in job.dependencies().filter(|dependency| dependency.job_id(job) != job.id) {
        let key = JobKey::new(job.namespace.as_str(), dependency.job.as_str());
        if let Some(target) = state.job(&key)
            && let Err(error) = dependency.check_target(job, target)
        {
            return Err(RequestError::InvalidJob(format!("depends_on {dependency}: {error}")));
        }
    }

    state.check_dependency_cycles(job).map_err(|cycle| RequestError::InvalidJob(cycle.to_string()))
}
