//! The operations that write a job, and the rules that hold for each.

use std::ops::Deref;

use model::{Eval, Job};
use state::State;
use state::apply::{JobRegistration, RegisteredBy};

use super::{Submitter, dependencies, extensions, isolation, namespace_rules, run_duration, server_fields};
use crate::csi::check_canaries;
use crate::request::RequestError;

/// The way in which a job is about to be written.
#[derive(Debug, Clone, Copy)]
pub enum Operation<'a> {
    /// A caller submits the job: `job run`, `job start`, `import`.
    Register(&'a Submitter<'a>),
    /// A caller asks what registering the job would do.
    Plan(&'a Submitter<'a>),
    /// A caller makes a stored version the newest.
    Revert(&'a Submitter<'a>),
    /// An operator takes over a job that clients run for a lost cluster.
    Adopt(&'a Submitter<'a>),
    /// A validated job is tried against the state without anybody's rights. The result is never proposed to a cluster.
    Simulate {
        /// Region of the state.
        region: &'a str,
    },
    /// A stored job gets another count.
    Scale {
        /// Whether the caller has a management token.
        management: bool,
    },
    /// A stored parameterized job gets a child.
    Dispatch {
        /// Whether the caller has a management token.
        management: bool,
    },
    /// A stored periodic job gets a child, on schedule or forced.
    Launch,
    /// A failed deployment restores the last stable version.
    AutoRevert,
    /// A cluster that is suspended stops and starts a stored job.
    Redeploy,
}

/// A job that has passed [`admit`].
#[derive(Debug, Clone)]
pub struct AdmittedJob {
    job: Job,
    warnings: Vec<String>,
}

impl AdmittedJob {
    /// Returns what its submitter should be told.
    #[must_use]
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    pub(crate) fn into_job(self) -> Job {
        self.job
    }

    pub(crate) fn into_registration(self, by: RegisteredBy, eval: Option<Eval>) -> JobRegistration {
        JobRegistration { job: self.job, submission: None, enforce_index: None, eval, by }
    }
}

impl Deref for AdmittedJob {
    type Target = Job;

    fn deref(&self) -> &Job {
        &self.job
    }
}

/// Applies the rules of `operation` to a canonical job, and resets the fields that only servers set.
///
/// # Errors
/// The first rule that refuses the job.
pub fn admit(state: &State, mut job: Job, operation: Operation<'_>) -> Result<AdmittedJob, RequestError> {
    if state.config.reject_job_registration && operation.needs_open_registration() {
        return Err(RequestError::RegistrationRejected);
    }

    let stored = state.job(&job.key()).map(|stored| &**stored);
    let warnings = match operation {
        Operation::Register(submitter) | Operation::Plan(submitter) => {
            extensions::keep_on_start(&mut job, stored);
            let mut warnings = check(state, &mut job, submitter)?;
            warnings.extend(extensions::warn_of_loss(&job, stored));
            warnings.extend(run_duration::warn_of_shortening(state, &job));
            run_duration::check_backfill(state, &job)?;
            check_canaries(&job)?;
            server_fields::check_child(&job, stored, &submitter.limits.integrations)?;
            server_fields::reset(&mut job, stored, submitter.accessor);
            warnings
        }
        Operation::Revert(submitter) => {
            let warnings = check(state, &mut job, submitter)?;
            run_duration::check_backfill(state, &job)?;
            check_canaries(&job)?;
            server_fields::reset(&mut job, stored, submitter.accessor);
            warnings
        }
        Operation::Adopt(submitter) => {
            server_fields::inherit(&mut job, stored);
            check(state, &mut job, submitter)?
        }
        Operation::Simulate { region } => {
            run_duration::check_backfill(state, &job)?;
            check_canaries(&job)?;
            server_fields::reset(&mut job, stored, "");
            check_destination(state, &mut job, region)?
        }
        Operation::AutoRevert => {
            isolation::check_rollback(state, &job)?;
            Vec::new()
        }
        // These repeat a specification that was admitted before. A rule made since then must not stop what runs.
        Operation::Scale { .. } | Operation::Dispatch { .. } | Operation::Launch | Operation::Redeploy => {
            Vec::new()
        }
    };
    Ok(AdmittedJob { job, warnings })
}

impl Operation<'_> {
    /// Returns whether the scheduler's setting `reject_job_registration` forbids it.
    fn needs_open_registration(self) -> bool {
        match self {
            Self::Register(submitter) | Self::Revert(submitter) | Self::Adopt(submitter) => {
                !submitter.permit.is_management()
            }
            Self::Scale { management } | Self::Dispatch { management } => !management,
            Self::Plan(_) | Self::Simulate { .. } | Self::Launch | Self::AutoRevert | Self::Redeploy => false,
        }
    }
}

/// Checks a specification that a caller chose, and returns its warnings.
fn check(state: &State, job: &mut Job, submitter: &Submitter<'_>) -> Result<Vec<String>, RequestError> {
    submitter.check_rights(state, job)?;
    if let Some(stable) = auto_revert_target(state, job) {
        submitter.check_rights(state, stable)?;
    }

    let mut report = submitter.validate(state, job);
    if let Some(text) = report.error_text() {
        return Err(RequestError::InvalidJob(text));
    }

    report.warnings.extend(check_destination(state, job, submitter.region)?);
    Ok(report.warnings)
}

/// Returns the version that the job's failure would bring back. Its submitter can cause that failure at will.
fn auto_revert_target<'a>(state: &'a State, job: &Job) -> Option<&'a Job> {
    let mut updates = job.task_groups.iter().filter_map(|group| group.update.as_ref());
    if !updates.any(|update| update.auto_revert) {
        return None;
    }
    state.job_versions(&job.key()).rfind(|version| version.stable).map(|version| &**version)
}

/// Checks the job's region, namespace, node pool and dependencies, and returns warnings about them.
fn check_destination(state: &State, job: &mut Job, region: &str) -> Result<Vec<String>, RequestError> {
    if job.id.is_empty() {
        return Err(RequestError::NoJobId);
    }

    if job.region.is_empty() || job.region == "global" {
        job.region = region.to_owned();
    }
    if job.region != region {
        return Err(RequestError::OtherRegion { wanted: job.region.clone(), here: region.to_owned() });
    }

    let Some(namespace) = state.namespace(&job.namespace) else {
        return Err(RequestError::NoNamespace { job: job.id.clone(), namespace: job.namespace.clone() });
    };
    if state.node_pool(&job.node_pool).is_none() {
        return Err(RequestError::NoNodePool { job: job.id.clone(), pool: job.node_pool.clone() });
    }
    dependencies::check(state, job)?;
    namespace_rules::check(state, namespace, job)
}
