//! `/v1/job/*id/plan`: what registering a job would change.
//!
//! Limits: the size of a diff depends on the stored job, which the memory of the request's body does not cover, so diffs take turns.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::request::JobPlanRequest;
use api::view::{GroupExplainedView, UnmetDependency};
use control::request::{self, Operation};
use model::diff::{JobDiff, job_diff};
use model::{Job, JobSubmission, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;

use super::errors::refused;
use super::job_writes::{draft_with_id, join_warnings, submitter, take_job, with_defaults};
use super::{explain, job_region};
use crate::authorize::{Capability, On};
use crate::cluster::Cluster;
use crate::lane::Lane;
use crate::query::Consistency;
use crate::views::{self, Annotations, Evaluation, Metric, Sent, non_empty};
use crate::{ApiError, Call, Json, Meta, Reply};

static PLANS: Lane = Lane::new("the scheduler panicked");

pub(super) type PlanBody = JobPlanRequest<Sent<Job>>;

/// The changes that registering a job would make.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct PlanAnswer<'a> {
    annotations: Option<Annotations<'a>>,
    created_evals: Option<Vec<Evaluation<'a>>>,
    #[schemars(with = "Option<api::view::JobDiff>")]
    diff: Option<JobDiff>,
    #[serde(rename = "FailedTGAllocs")]
    failed_groups: Option<BTreeMap<&'a str, Metric<'a>>>,
    index: u64,
    job_modify_index: u64,
    next_periodic_launch: Option<String>,
    warnings: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    explained: Option<Vec<GroupExplainedView>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    dependencies: Vec<UnmetDependency>,
    /// The source of the stored job, if the caller may read it, and the one that came with the request.
    #[serde(skip)]
    pub(super) sources: Option<(Arc<JobSubmission>, String)>,
    /// Whether the planned job has `Stop` set.
    #[serde(skip)]
    pub(super) is_stopped: bool,
}

/// `PUT /v1/job/*id/plan`
pub(super) async fn plan<C: Cluster>(call: Call<C>) -> Result<Json<PlanAnswer<'static>>, ApiError> {
    plan_with(call, |answer| Json::new(&answer).map(Reply::from)).await.map(Json::assume)
}

/// Plans the job of a request and replies with what `encode` makes of the result, unless another region answers.
pub(super) async fn plan_with<C: Cluster>(
    mut call: Call<C>,
    encode: fn(PlanAnswer<'_>) -> Result<Reply, ApiError>,
) -> Result<Reply, ApiError> {
    let body: PlanBody = take_job(&mut call).await?;
    let mut draft = draft_with_id(body.job.as_ref())?;
    if draft.id.as_deref() != Some(call.param("id")) {
        return Err(ApiError::bad_request("Job ID does not match"));
    }
    if let Some(reply) = job_region::elsewhere(&mut call, &mut draft, &body).await? {
        return Ok(reply);
    }

    // Nothing is committed, so a leader that has been replaced would not notice.
    call.backend.prepare_read(Consistency::Default).await?;
    let state = call.backend.snapshot();
    let job = with_defaults(&call, draft)?;
    call.authorized.require(On::Namespace(&job.namespace))?;
    let job = request::admit(&state, job, Operation::Plan(&submitter(&call))).map_err(refused)?;

    let (now, seed, index) = (call.backend.now(), call.backend.random_id(), state.index);
    let dry_run = {
        let (state, job, explains) = (Arc::clone(&state), job.clone(), body.explain);
        move || {
            let planned = explains.then(|| request::planned_state(&state, now, job.clone())).transpose()?;
            Ok((request::plan_job(&state, now, job, seed)?, planned))
        }
    };
    let (report, planned) = PLANS.run_scheduler(dry_run).await?.map_err(refused)?;
    let explained = match planned {
        Some(planned) => Some(explain::planned_groups(&call, &planned, &job.key()).await?),
        None => None,
    };

    let old = state.job(&job.key()).cloned();
    let may_read = call.authorized.allows(Capability::Namespace("read-job"), On::Namespace(&job.namespace));
    let stored = old.as_ref().filter(|_| may_read).and_then(|old| state.source_of(old)).cloned();
    let sources = stored.zip(body.submission.and_then(|sent| sent.source));

    let refusal =
        report.scale_in_refusal.iter().map(|error| format!("Running this job would be refused: {error}"));
    let warnings: Vec<String> = refusal.chain(job.warnings().iter().cloned()).collect();

    let with_diff = body.diff;
    let answer = move || {
        let annotations = report.annotations.as_ref();
        let failed = report.failed.iter().map(|(group, metric)| (&**group, Metric::from(metric)));
        encode(PlanAnswer {
            annotations: annotations.map(Annotations::from),
            created_evals: non_empty(report.created.iter().map(Evaluation::from)),
            diff: with_diff.then(|| job_diff(old.as_deref(), Some(&*job), annotations)),
            failed_groups: non_empty(failed),
            index,
            job_modify_index: old.as_ref().map_or(0, |old| old.job_modify_index),
            next_periodic_launch: next_launch(&job, now),
            warnings: join_warnings(&warnings),
            explained,
            dependencies: report.dependencies.iter().map(views::describe_dependency).collect(),
            sources,
            is_stopped: job.stop,
        })
    };
    let reply = if with_diff { call.account.compute_in_turn(answer).await? } else { answer()? };
    Ok(reply.with_meta(Meta::write(index)))
}

fn next_launch(job: &Job, now: Timestamp) -> Option<String> {
    let periodic = job.periodic.as_ref().filter(|periodic| periodic.enabled)?;
    // Times of day without a zone of their own are those of UTC, on every server alike.
    let schedule = periodic.schedule("").ok()?;
    schedule.show(schedule.next_after(now)?)
}
