//! `/v1/job/*id/plan`: what registering a job would change.
//!
//! Limits: the size of a diff depends on the stored job, which the memory of the request's body does not cover, so diffs take turns.

use std::sync::Arc;

use control::request::{self, Operation};
use model::JobSubmission;
use model::diff::{JobDiff, job_diff};
use serde::Serialize;
use serde_json::{Map, Value};

use super::body::field;
use super::errors::refused;
use super::job_writes::{job_draft, join_warnings, submitter, take_job, with_defaults};
use super::{explain, job_region};
use crate::authorize::{Capability, On};
use crate::cluster::Cluster;
use crate::{ApiError, Call, Meta, Reply, views};

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct PlanAnswer {
    annotations: Option<Value>,
    created_evals: Option<Vec<Value>>,
    diff: Option<JobDiff>,
    #[serde(rename = "FailedTGAllocs")]
    failed_groups: Option<Map<String, Value>>,
    index: u64,
    job_modify_index: u64,
    next_periodic_launch: Option<String>,
    warnings: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    explained: Option<Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    dependencies: Vec<Value>,
    /// The source of the stored job, if the caller may read it, and the one that came with the request.
    #[serde(skip)]
    pub(super) sources: Option<(Arc<JobSubmission>, String)>,
}

/// `PUT /v1/job/*id/plan`
pub(super) async fn plan<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    plan_with(call, |answer| Reply::json(&answer)).await
}

/// Plans the job of a request and replies with what `encode` makes of the result, unless another region answers.
pub(super) async fn plan_with<C: Cluster>(
    mut call: Call<C>,
    encode: fn(PlanAnswer) -> Result<Reply, ApiError>,
) -> Result<Reply, ApiError> {
    let body = take_job(&mut call).await?;
    let mut draft = job_draft(&body)?;
    if draft.id.as_deref() != Some(call.param("id")) {
        return Err(ApiError::bad_request("Job ID does not match"));
    }
    if let Some(reply) = job_region::elsewhere(&mut call, &mut draft, &body).await? {
        return Ok(reply);
    }
    let with_diff = field(&body, "Diff").and_then(Value::as_bool).unwrap_or(false);
    let with_nodes = field(&body, "Explain").and_then(Value::as_bool).unwrap_or(false);

    let state = call.backend.snapshot();
    let job = with_defaults(&call, draft)?;
    call.authorized.require(On::Namespace(&job.namespace))?;
    let job = request::admit(&state, job, Operation::Plan(&submitter(&call))).map_err(refused)?;

    let seed = call.backend.random_id();
    let old = state.job(&job.key()).cloned();
    let report = request::plan_job(&state, call.backend.now(), job.clone(), seed).map_err(refused)?;
    let launch = job.periodic.as_ref().filter(|periodic| periodic.enabled).and_then(|periodic| {
        // Times of day without a zone of their own are those of UTC, on every server alike.
        let schedule = periodic.schedule("").ok()?;
        schedule.show(schedule.next_after(call.backend.now())?)
    });

    let explained = if with_nodes {
        let planned = request::planned_state(&state, call.backend.now(), job.clone()).map_err(refused)?;
        Some(explain::planned(&call, &planned, &job.key()).await?)
    } else {
        None
    };

    let may_read = call.authorized.allows(Capability::Namespace("read-job"), On::Namespace(&job.namespace));
    let stored = old.as_ref().filter(|_| may_read).and_then(|old| state.source_of(old)).cloned();
    let sent = field(&body, "Submission").and_then(|sent| field(sent, "Source")?.as_str());

    let failed = report
        .failed
        .iter()
        .map(|(group, metric)| (group.to_string(), serde_json::json!(views::Metric::from(metric))));
    let answer = PlanAnswer {
        annotations: report
            .annotations
            .as_ref()
            .map(|changes| serde_json::json!(views::Annotations::from(changes))),
        created_evals: (!report.created.is_empty()).then(|| report.created.iter().map(views::eval).collect()),
        diff: None,
        failed_groups: (!report.failed.is_empty()).then(|| failed.collect()),
        index: state.index,
        job_modify_index: old.as_ref().map_or(0, |old| old.job_modify_index),
        next_periodic_launch: launch,
        warnings: join_warnings(job.warnings()),
        explained,
        dependencies: report.dependencies.iter().map(views::unmet_dependency).collect(),
        sources: stored.zip(sent.map(str::to_owned)),
    };

    let reply = if with_diff {
        let encode_with_diff = move || {
            let diff = job_diff(old.as_deref(), Some(&*job), report.annotations.as_ref());
            encode(PlanAnswer { diff: Some(diff), ..answer })
        };
        call.account.compute_in_turn(encode_with_diff).await?
    } else {
        encode(answer)?
    };
    Ok(reply.with_meta(Meta::write(state.index)))
}
