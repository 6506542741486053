//! Reading one job: itself, its allocations, evaluations, deployments, source.

use std::sync::Arc;

use model::Alloc;
use serde_json::Value;
use state::{Snapshot, Table};

use super::reading::{found, job_key, newest, object};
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

/// `GET /v1/job/*id/allocations`: those of the present incarnation of the job, or all.
pub(super) async fn allocations<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = job_key(&call);
    let all = call.query.raw.boolean("all")?.unwrap_or(false);
    object(&call, &[Table::Allocs], |state| {
        let created = state.job(&key).map(|job| job.create_index);
        let wanted = |alloc: &Alloc| all || created.is_none_or(|created| alloc.job.create_index == created);
        let allocs: Vec<_> = state.allocs_of_job(&key).filter(|alloc| wanted(alloc)).collect();
        let index = newest(allocs.iter().map(|alloc| alloc.modify_index), state.indexes.of(Table::Allocs));
        let mut placing = views::Placing::new(state);
        let stub = |alloc: &&Arc<Alloc>| placing.shown(alloc, views::alloc_stub(alloc, false, true));
        let stubs: Vec<Value> = allocs.iter().map(stub).collect();
        Ok(Read { index, value: stubs.into() })
    })
    .await
}

/// `GET /v1/job/*id/evaluations`
pub(super) async fn evaluations<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = job_key(&call);
    object(&call, &[Table::Evals], |state| {
        let mut evals: Vec<_> = state.evals_of_job(&key).collect();
        evals.sort_by_key(|eval| std::cmp::Reverse((eval.create_index, eval.id)));
        let index = newest(evals.iter().map(|eval| eval.modify_index), state.indexes.of(Table::Evals));
        Ok(Read { index, value: evals.into_iter().map(|eval| views::eval(eval)).collect() })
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
    object(&call, &[Table::Deployments], |state| {
        let latest = state.latest_deployment(&key);
        let index =
            newest(latest.iter().map(|one| one.modify_index), state.indexes.of(Table::Deployments)).max(1);
        Ok(Read { index, value: latest.map_or(Value::Null, |one| views::deployment(one)) })
    })
    .await
}

/// `GET /v1/job/*id/deployments`: those of the present incarnation of the job, or all.
pub(super) async fn deployments<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = job_key(&call);
    let all = call.query.raw.boolean("all")?.unwrap_or(false);
    object(&call, &[Table::Deployments], |state| {
        let created = state.job(&key).map(|job| job.create_index);
        let mut deployments: Vec<_> = state
            .deployments_of_job(&key)
            .filter(|one| all || created.is_none_or(|created| one.job_create_index == created))
            .collect();
        deployments.sort_by_key(|deployment| std::cmp::Reverse((deployment.create_index, deployment.id)));
        let index =
            newest(deployments.iter().map(|one| one.modify_index), state.indexes.of(Table::Deployments))
                .max(1);
        Ok(Read { index, value: deployments.into_iter().map(|one| views::deployment(one)).collect() })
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
    object(&call, &[Table::Jobs], |state: &Snapshot| {
        let submission = found(&call, state.submission(&key, version), 0, "job source not found")?;
        let mut submission = submission.as_ref().clone();
        for value in submission.variable_flags.values_mut() {
            unescape(value);
        }
        Ok(Read { index: submission.job_modify_index, value: submission.to_json() })
    })
    .await
}

/// Undoes the percent escapes that clients send variables with; what has none or broken ones stays.
fn unescape(value: &mut String) {
    if let Some(decoded) = text::percent_decode(value, true) {
        *value = decoded;
    }
}
