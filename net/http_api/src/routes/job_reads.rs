//! Reading one job: itself, its evaluations, deployments, source.

use std::cmp::Reverse;
use std::sync::Arc;

use api::view::UnmetDependency;
use model::{Deployment, Eval, Job, JobKey, JobSubmission};
use scheduler::DependencyChecker;
use state::{State, Table};

use super::reading::{found, job_key};
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::read::{self, List, Records, Seek, at_index};
use crate::views::{self, DeploymentDetails, Doc, Evaluation, JobCounts};
use crate::{ApiError, Call, Json};

/// The most records that are sorted on the runtime. A system job may have an evaluation for each node.
pub(super) const MAX_SORTED_AT_ONCE: usize = 1_000;

/// `GET /v1/job/*id`
pub(super) async fn job<C: Cluster>(call: Call<C>) -> Result<Json<Doc<'static, Job>>, ApiError> {
    let key = job_key(&call);
    read::object(&call, &[Table::Jobs], |state| {
        let job = found(&call, state.job(&key), state.indexes.of(Table::Jobs), "job not found")?;
        at_index(job.modify_index, &views::job_document(state, job))
    })
    .await
}

/// `GET /v1/job/*id/unmet-dependencies`. Nomad has no such endpoint.
pub(super) async fn unmet_dependencies<C: Cluster>(
    call: Call<C>,
) -> Result<Json<Vec<UnmetDependency>>, ApiError> {
    let key = job_key(&call);
    read::derived(&call, &[Table::Jobs, Table::Allocs, Table::Deployments], |state| {
        found(&call, state.job(&key), state.indexes.of(Table::Jobs), "job not found")?;
        let unmet = DependencyChecker::new(state).unmet_of_job(&key);
        Json::new(&unmet.iter().map(views::describe_dependency).collect())
    })
    .await
}

/// `GET /v1/job/*id/evaluations`
pub(super) async fn evaluations<C: Cluster>(
    call: Call<C>,
) -> Result<Json<Vec<Evaluation<'static>>>, ApiError> {
    let key = job_key(&call);
    let is_long = call.backend.snapshot().evals_of_job(&key).nth(MAX_SORTED_AT_ONCE).is_some();
    read::whole(&call, EvalsOfJob { key, is_long }).await
}

struct EvalsOfJob {
    key: JobKey,
    is_long: bool,
}

impl List for EvalsOfJob {
    type Record = Arc<Eval>;
    type Entry<'a> = Evaluation<'a>;
    const TABLES: &'static [Table] = &[Table::Evals];
    const IS_SELECTION: bool = true;

    fn records<'a>(&'a self, state: &'a State, _: Seek<'_>) -> Result<Records<'a, Arc<Eval>>, ApiError> {
        let mut evals: Vec<_> = state.evals_of_job(&self.key).collect();
        evals.sort_by_key(|eval| Reverse((eval.create_index, eval.id)));
        Ok(Box::new(evals.into_iter().cloned()))
    }

    fn needs_scan(&self, _: Seek<'_>) -> bool {
        self.is_long
    }

    fn scope(eval: &Arc<Eval>) -> On<'_> {
        On::Namespace(&eval.job.namespace)
    }

    fn revision(&self, _: &State, eval: &Arc<Eval>) -> u64 {
        eval.modify_index
    }

    fn entry<'a>(&'a self, _: &'a State, eval: &'a Arc<Eval>) -> Self::Entry<'a> {
        Evaluation::from(&**eval)
    }
}

/// `/v1/job/*id/summary`
pub(super) async fn summary<C: Cluster>(call: Call<C>) -> Result<Json<JobCounts<'static>>, ApiError> {
    let key = job_key(&call);
    read::object(&call, &[Table::JobSummaries], |state| {
        let table = state.indexes.of(Table::JobSummaries);
        let summary = found(&call, state.job_summary(&key), table, "job not found")?;
        at_index(summary.modify_index, &JobCounts::new(&key, summary))
    })
    .await
}

/// `GET /v1/job/*id/deployment`: the newest one, or null.
pub(super) async fn deployment<C: Cluster>(
    call: Call<C>,
) -> Result<Json<Option<DeploymentDetails<'static>>>, ApiError> {
    let key = job_key(&call);
    read::derived(&call, &[Table::Deployments], |state| {
        Json::new(&state.latest_deployment(&key).map(|latest| DeploymentDetails::with_wait(state, latest)))
    })
    .await
}

/// `GET /v1/job/*id/deployments`: those of the present incarnation of the job, or all.
pub(super) async fn deployments<C: Cluster>(
    call: Call<C>,
) -> Result<Json<Vec<DeploymentDetails<'static>>>, ApiError> {
    let key = job_key(&call);
    let all = call.query.raw.boolean("all")?.unwrap_or(false);
    read::whole(&call, DeploymentsOfJob { key, all }).await
}

struct DeploymentsOfJob {
    key: JobKey,
    all: bool,
}

impl List for DeploymentsOfJob {
    type Record = Arc<Deployment>;
    type Entry<'a> = DeploymentDetails<'a>;
    const TABLES: &'static [Table] = &[Table::Deployments, Table::Jobs];
    const IS_SELECTION: bool = true;

    fn records<'a>(
        &'a self,
        state: &'a State,
        _: Seek<'_>,
    ) -> Result<Records<'a, Arc<Deployment>>, ApiError> {
        let mut deployments: Vec<_> = state.deployments_of_job(&self.key).collect();
        deployments.sort_by_key(|deployment| Reverse((deployment.create_index, deployment.id)));
        Ok(Box::new(deployments.into_iter().cloned()))
    }

    fn includes(&self, state: &State, _: Seek<'_>, deployment: &Arc<Deployment>) -> bool {
        self.all || state.job(&self.key).is_none_or(|job| job.create_index == deployment.job_create_index)
    }

    fn scope(deployment: &Arc<Deployment>) -> On<'_> {
        On::Namespace(&deployment.job.namespace)
    }

    fn revision(&self, _: &State, deployment: &Arc<Deployment>) -> u64 {
        deployment.modify_index
    }

    fn entry<'a>(&'a self, _: &'a State, deployment: &'a Arc<Deployment>) -> Self::Entry<'a> {
        DeploymentDetails::from(&**deployment)
    }
}

/// `GET /v1/job/*id/submission?version=N`
pub(super) async fn submission<C: Cluster>(
    call: Call<C>,
) -> Result<Json<Doc<'static, JobSubmission>>, ApiError> {
    let key = job_key(&call);
    let version: u64 = call
        .query
        .raw
        .get("version")
        .and_then(|text| text.parse().ok())
        .ok_or_else(|| ApiError::bad_request("Unable to parse job submission version parameter"))?;
    read::derived(&call, &[Table::Jobs], |state| {
        let table = state.indexes.of(Table::Jobs);
        let missing = "job source not found";
        let job = found(&call, state.job_version(&key, version), table, missing)?;
        let mut submission = found(&call, state.source_of(job), table, missing)?.as_ref().clone();
        if submission.version != version {
            submission.version = version;
            submission.job_modify_index = job.job_modify_index;
        }
        for value in submission.variable_flags.values_mut() {
            unescape(value);
        }
        Json::new(&Doc::Borrowed(&submission))
    })
    .await
}

/// Undoes the percent escapes that clients send variables with; what has none or broken ones stays.
fn unescape(value: &mut String) {
    if let Some(decoded) = text::percent_decode(value, true) {
        *value = decoded;
    }
}
