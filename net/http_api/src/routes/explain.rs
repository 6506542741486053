//! `…/explain` of jobs, allocations and evaluations, and `/v1/whatif`: ours, not Nomad's.
//!
//! Limits: answers are worked out and encoded in lanes. Unless `all` or a page is asked for, [`NODES`] nodes of each group are
//! shown, and never more than [`MAX_NODES`].

use std::sync::Arc;

use api::request::WhatIfRequest;
use api::view::{ExplainView, GroupExplainedView, WhatIfView};
use control::explain::{ExplainError, Explained, GroupAnswer, Subject, explain};
use model::{Job, JobKey};
use scheduler::NodeVerdict;
use state::Snapshot;

use super::reading::{self, job_key};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::lane::Lane;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::{self, Sent, Shown};
use crate::what_if::{DraftNamespace, WhatIfQuestion};
use crate::{ApiError, Authorized, Call, ErrorKind, Json, Meta, Route};

/// Nodes of a group that are shown unless more are asked for.
const NODES: usize = 20;
/// Nodes of a group that are shown at most.
const MAX_NODES: usize = 10_000;

static EXPLANATIONS: Lane = Lane::new("the scheduler panicked");
/// A simulation may take a minute, which no explanation should wait for.
static SIMULATIONS: Lane = Lane::new("the scheduler panicked");

const READ: &[Capability] = &[Capability::Namespace("read-job")];

/// The endpoints of explanations.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = |method, path, capability, scope, handler: Handler<C>| Route {
        method,
        path,
        capability,
        scope,
        filter: Filter::None,
        reach: Reach::Region,
        handler,
    };
    let explaining = |path, scope, handler: Handler<C>| {
        let handler = handler
            .texts(&["group", "node", "next_token"])
            .numbers(&["per_page"])
            .flags(&["all"])
            .never_blocks();
        route(Method::Get, path, READ, scope, handler)
    };
    vec![
        explaining("/v1/job/*id/explain", Scope::Namespace, handler(of_job::<C>)),
        explaining("/v1/allocation/:id/explain", Scope::Object, handler(of_alloc::<C>)),
        explaining("/v1/evaluation/:id/explain", Scope::Object, handler(of_eval::<C>)),
        route(
            Method::Write,
            "/v1/whatif",
            &[Capability::OperatorRead],
            Scope::Cluster,
            handler(would_happen::<C>).takes::<WhatIfRequest<Sent<Job>>>(),
        ),
    ]
}

/// `GET /v1/job/*id/explain?group=G&node=N`
async fn of_job<C: Cluster>(call: Call<C>) -> Result<Json<ExplainView>, ApiError> {
    let subject = Subject::Job(job_key(&call));
    answer(call, subject).await
}

/// `GET /v1/allocation/:id/explain?node=N`
async fn of_alloc<C: Cluster>(call: Call<C>) -> Result<Json<ExplainView>, ApiError> {
    let subject = Subject::Alloc(reading::id(call.param("id"), "alloc")?);
    answer(call, subject).await
}

/// `GET /v1/evaluation/:id/explain?group=G&node=N`
async fn of_eval<C: Cluster>(call: Call<C>) -> Result<Json<ExplainView>, ApiError> {
    let subject = Subject::Eval(reading::id(call.param("id"), "eval")?);
    answer(call, subject).await
}

async fn answer<C: Cluster>(call: Call<C>, subject: Subject) -> Result<Json<ExplainView>, ApiError> {
    let shown = shown(&call)?;
    let work = move || {
        let state = call.backend.snapshot();
        let group = call.query.raw.get("group").filter(|group| !group.is_empty());
        let explained = explain(&state, &subject, group).map_err(|error| match error {
            ExplainError::GroupNotFound { ref job, .. } if !may_read(&call.authorized, &job.namespace) => {
                ApiError::permission_denied()
            }
            ExplainError::GroupNotFound { .. } => {
                ApiError::bad_request(error.to_string()).with_kind(ErrorKind::NotFound)
            }
            ExplainError::JobNotFound | ExplainError::AllocNotFound | ExplainError::EvalNotFound => {
                ApiError::not_found(error.to_string()).with_meta(call.read_meta(state.index))
            }
        })?;
        call.authorized.require(On::Namespace(&explained.job.namespace))?;

        let view = whole(&call.authorized, &state, &explained, &shown);
        Ok(Json::new(&view)?.with_meta(call.read_meta(state.index)))
    };
    EXPLANATIONS.run_scheduler(work).await?
}

pub(super) fn may_read(authorized: &Authorized, namespace: &str) -> bool {
    authorized.allows(READ[0], On::Namespace(namespace))
}

/// Renders the explanation of all groups.
fn whole(authorized: &Authorized, state: &Snapshot, explained: &Explained, shown: &Shown) -> ExplainView {
    let group = |group: &GroupAnswer| GroupExplainedView {
        count: Some(group.count),
        live: Some(group.live.into()),
        complete: Some(group.complete.into()),
        queued: Some(group.queued.into()),
        ..views::group_explained(state, &group.explained, shown, &|namespace| may_read(authorized, namespace))
    };
    let job = &explained.job;
    ExplainView {
        job_id: job.id.clone(),
        namespace: job.namespace.clone(),
        version: job.version,
        kind: job.job_type.to_string(),
        runs_on: explained.runs_on.map_or_else(String::new, |id| id.to_string()),
        groups: explained.groups.iter().map(group).collect(),
        groups_left_out: explained.left_out as u64,
        index: state.index,
    }
}

/// Returns a job's explanation for a page, with up to `nodes` nodes for each group; none if the job has since been removed.
pub(super) async fn for_page<C: Cluster>(
    call: &Call<C>,
    state: &Snapshot,
    job: &JobKey,
    nodes: usize,
) -> Result<Option<ExplainView>, ApiError> {
    let (authorized, state, subject) =
        (call.authorized.clone(), Arc::clone(state), Subject::Job(job.clone()));
    let shown = Shown { node: String::new(), skip: 0, nodes };
    let work = move || Some(whole(&authorized, &state, &explain(&state, &subject, None).ok()?, &shown));
    EXPLANATIONS.run_scheduler(work).await
}

/// Returns a job's explanation for the map: each node's reason for the first waiting group, or else for the first group.
pub(super) async fn for_map(state: &Snapshot, job: JobKey) -> Result<Option<web::Reasons>, ApiError> {
    let state = Arc::clone(state);
    let work = move || {
        let groups = explain(&state, &Subject::Job(job), None).ok()?.groups;
        let group = groups.into_iter().min_by_key(|group| group.queued == 0)?.explained;
        let nodes = group.nodes.into_iter().map(|node| match node.verdict {
            NodeVerdict::Scored(_) => (node.node, None),
            NodeVerdict::Filtered(reason) | NodeVerdict::Exhausted(reason) => (node.node, Some(reason)),
        });
        Some(web::Reasons { group: group.group.to_string(), nodes: nodes.collect() })
    };
    EXPLANATIONS.run_scheduler(work).await
}

/// Explains where the groups of a planned job would be placed, given a state in which it is registered.
pub(super) async fn planned_groups<C: Cluster>(
    call: &Call<C>,
    state: &Snapshot,
    job: &JobKey,
) -> Result<Vec<GroupExplainedView>, ApiError> {
    let view = for_page(call, state, job, NODES).await?;
    Ok(view.ok_or_else(|| ApiError::internal(ExplainError::JobNotFound.to_string()))?.groups)
}

/// Returns the selection of nodes that a query asks for.
fn shown<C: Cluster>(call: &Call<C>) -> Result<Shown, ApiError> {
    let raw = &call.query.raw;
    let all = raw.boolean("all")?.unwrap_or(false);
    let node = raw.text("node").to_owned();
    let skip = match call.query.next_token.as_str() {
        "" => 0,
        token => token.parse().map_err(|_| ApiError::bad_request("next_token must be a number of nodes"))?,
    };
    let nodes = match call.query.per_page {
        0 if all || !node.is_empty() => MAX_NODES,
        0 => NODES,
        per_page => per_page.min(MAX_NODES),
    };
    Ok(Shown { node, skip, nodes })
}

/// `PUT /v1/whatif`
async fn would_happen<C: Cluster>(mut call: Call<C>) -> Result<Json<WhatIfView>, ApiError> {
    let request = call.take::<WhatIfRequest>().await?;
    let namespace = DraftNamespace { name: &call.query.namespace, given: call.query.namespace_given };
    let question =
        WhatIfQuestion::parse(request, namespace, &call.backend.snapshot(), call.backend.region())?;
    let encode = |view, index| {
        Ok(Json::new(&WhatIfView { index: Some(index), ..view })?.with_meta(Meta::write(index)))
    };
    simulate(&call, question, encode).await?
}

/// Answers a what-if question with what the caller may see. `finish` runs in the lane too, and is given the state's index.
pub(super) async fn simulate<C: Cluster, T: Send + 'static>(
    call: &Call<C>,
    question: WhatIfQuestion,
    finish: fn(WhatIfView, u64) -> T,
) -> Result<T, ApiError> {
    let (backend, authorized) = (Arc::clone(&call.backend), call.authorized.clone());
    in_simulation_lane(move |is_wanted| {
        let state = backend.snapshot();
        let what =
            question.answer(&state, backend.now(), backend.region(), backend.random_id(), is_wanted)?;
        Ok(finish(views::what_if(&what, &|namespace| may_read(&authorized, namespace)), state.index))
    })
    .await
}

/// Runs long work of the scheduler, which can ask whether its caller still waits.
pub(super) async fn in_simulation_lane<T: Send + 'static>(
    work: impl FnOnce(&dyn Fn() -> bool) -> Result<T, ApiError> + Send + 'static,
) -> Result<T, ApiError> {
    // A caller who leaves drops this future, and with it the last strong reference.
    let presence = Arc::new(());
    let caller = Arc::downgrade(&presence);
    SIMULATIONS.run_scheduler(move || work(&|| caller.strong_count() > 0)).await?
}
