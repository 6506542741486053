//! Reading one job: itself, its evaluations, deployments, source.

use scheduler::DependencyChecker;
use serde_json::Value;
use state::{Snapshot, Table};

use super::derived::derived;
use super::reading::{found, job_key, object};
use crate::cluster::Cluster;
use crate::{ApiError, Call, Read, Reply, views};

/// `GET /v1/job/*id`
pub(super) async fn job<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = job_key(&call);
    object(&call, &[Table::Jobs], |state| {
        let job = found(&call, state.job(&key), state.indexes.of(Table::Jobs), "job not found")?;
        let mut value = job.to_json();
        value["Status"] = views::job_status(state, job).into();
        Ok(Read { index: job.modify_index, value })
    })
    .await
}

/// `GET /v1/job/*id/unmet-dependencies`. Nomad has no such endpoint.
pub(super) async fn unmet_dependencies<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = job_key(&call);
    derived(&call, &[Table::Jobs, Table::Allocs, Table::Deployments], |state| {
        found(&call, state.job(&key), state.indexes.of(Table::Jobs), "job not found")?;
        Ok(DependencyChecker::new(state).unmet_of_job(&key).iter().map(views::unmet_dependency).collect())
    })
    .await
}

/// `GET /v1/job/*id/evaluations`
pub(super) async fn evaluations<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = job_key(&call);
    derived(&call, &[Table::Evals], |state| {
        let mut evals: Vec<_> = state.evals_of_job(&key).collect();
        evals.sort_by_key(|eval| std::cmp::Reverse((eval.create_index, eval.id)));
        Ok(evals.into_iter().map(|eval| views::eval(eval)).collect())
    })
    .await
}

/// `/v1/job/*id/summary`
pub(super) async fn summary<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = job_key(&call);
    object(&call, &[Table::JobSummaries], |state| {
        let table = state.indexes.of(Table::JobSummaries);
        let summary = found(&call, state.job_summary(&key), table, "job not found")?;
        Ok(Read { index: summary.modify_index, value: views::summary(&key, summary) })
    })
    .await
}

/// `GET /v1/job/*id/deployment`: the newest one, or null.
pub(super) async fn deployment<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = job_key(&call);
    derived(&call, &[Table::Deployments], |state| {
        Ok(state
            .latest_deployment(&key)
            .map_or(Value::Null, |latest| views::deployment_with_wait(state, latest)))
    })
    .await
}

/// `GET /v1/job/*id/deployments`: those of the present incarnation of the job, or all.
pub(super) async fn deployments<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = job_key(&call);
    let all = call.query.raw.boolean("all")?.unwrap_or(false);
    derived(&call, &[Table::Deployments, Table::Jobs], |state| {
        let created = state.job(&key).map(|job| job.create_index);
        let mut deployments: Vec<_> = state
            .deployments_of_job(&key)
            .filter(|one| all || created.is_none_or(|created| one.job_create_index == created))
            .collect();
        deployments.sort_by_key(|deployment| std::cmp::Reverse((deployment.create_index, deployment.id)));
        Ok(deployments.into_iter().map(|deployment| views::deployment(deployment)).collect())
    })
    .await
}

/// `GET /v1/job/*id/submission?version=N`
pub(super) async fn submission<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = job_key(&call);
    let version: u64 = call
        .query
        .raw
        .get("version")
        .and_then(|text| text.parse().ok())
        .ok_or_else(|| ApiError::bad_request("Unable to parse job submission version parameter"))?;
    derived(&call, &[Table::Jobs], |state: &Snapshot| {
        let table = state.indexes.of(Table::Jobs);
        let submission = found(&call, state.submission(&key, version), table, "job source not found")?;
        let mut submission = submission.as_ref().clone();
        for value in submission.variable_flags.values_mut() {
            unescape(value);
        }
        Ok(submission.to_json())
    })
    .await
}

/// Undoes the percent escapes that clients send variables with; what has none or broken ones stays.
fn unescape(value: &mut String) {
    if let Some(decoded) = text::percent_decode(value, true) {
        *value = decoded;
    }
}
