//! Resource usage of the last day: the series that a client keeps, and a job's summary from its clients. Nomad has neither.
//!
//! Limits: a summary asks [`MAX_NODES`] clients, [`AT_ONCE`] at a time, and waits [`NODE_TIMEOUT`] for each.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use api::view::JobUsage;
use axum::extract::Request;
use futures::StreamExt as _;
use history::{About, Query};
use http::{StatusCode, Uri};
use model::{AllocId, JobKey, Nanos, NodeId, Timestamp, USAGE_HISTORY_ATTRIBUTE, UsageOf, UsageSummary};
use text::percent_encode;

use super::history::{first_visible_index, read, time};
use super::job_operations::named_job;
use super::locate::{CallTarget, alloc_id, forward_to_server, place_of_node, request};
use super::node_volumes::answer_of_node;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::lane::Lane;
use crate::route::{Method, Reach, handler};
use crate::views::{TasksUsage, UsageSeriesView, task_usages, used_view};
use crate::{ApiError, Call, Json, Position, Route};

const READ: &[Capability] = &[Capability::Namespace("read-job")];
const DAY: Nanos = Nanos::from_mins(24 * 60);
const MAX_NODES: usize = 100;
const AT_ONCE: usize = 25;
const NODE_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_ANSWER: usize = 1 << 20;
/// The series of one answer, unless they are summed up.
const MAX_SERIES: usize = 32;

static READINGS: Lane = Lane::new("the usage could not be read");

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let of_job = |path, reach, handler| Route {
        scope: Scope::Namespace,
        ..Route::of_cluster(Method::Get, path, READ, reach, handler)
    };
    vec![
        Route::of_cluster(
            Method::Get,
            "/v1/client/usage",
            &[Capability::NodeRead],
            Reach::Agent,
            handler(of_host::<C>).texts(&["node_id", "since"]),
        ),
        of_job(
            "/v1/client/usage/tasks",
            Reach::Agent,
            handler(of_tasks::<C>).texts(&["node_id", "job", "alloc", "since"]).flags(&["summary"]),
        ),
        of_job(
            "/v1/jobs/usage",
            Reach::Region,
            handler(summary::<C>).never_blocks().texts(&["job", "alloc", "since"]),
        ),
    ]
}

/// `GET /v1/client/usage?node_id=&since=`
async fn of_host<C: Cluster>(mut call: Call<C>) -> Result<Json<Vec<UsageSeriesView>>, ApiError> {
    match place_of_node(&mut call, StatusCode::NOT_FOUND).await? {
        CallTarget::Elsewhere(reply) => Ok(Json::assume(reply)),
        CallTarget::Here(local) => {
            let since = since(&call)?;
            let series = move || local.usage(&UsageOf::Host, since).into_iter().map(UsageSeriesView::from);
            READINGS.run(move || Json::new(&series().collect())).await?
        }
    }
}

/// A question about a job's tasks, as a server puts it to a client.
struct TasksQuery {
    job: JobKey,
    alloc: Option<AllocId>,
    since: Timestamp,
    summary: bool,
    /// Leaves out jobs that were registered before this index.
    min_job_index: u64,
}

impl TasksQuery {
    fn of<C: Cluster>(call: &Call<C>) -> Result<Self, ApiError> {
        let (job, parameters) = (named_job(call)?, &call.query.raw);
        let min_job_index = if call.backend.position() == Position::Client {
            parameters.text("min_job_index").parse().unwrap_or(0)
        } else {
            first_visible_index(&call.authorized, &call.backend.snapshot(), &job.namespace)
        };
        Ok(Self {
            job,
            alloc: parameters.get("alloc").map(alloc_id).transpose()?,
            since: since(call)?,
            summary: parameters.boolean("summary")?.unwrap_or(false),
            min_job_index,
        })
    }

    fn uri(&self, node: &str) -> Result<Uri, ApiError> {
        let Self { job, alloc, since, summary, min_job_index } = self;
        let [node, namespace, job, since] =
            [node, &job.namespace, &job.id, &since.to_string()].map(percent_encode);
        let alloc = alloc.map(|alloc| format!("&alloc={alloc}")).unwrap_or_default();
        let uri = format!(
            "/v1/client/usage/tasks?node_id={node}&namespace={namespace}&job={job}{alloc}\
             &since={since}&summary={summary}&min_job_index={min_job_index}"
        );
        uri.parse().map_err(|_| ApiError::bad_request("invalid job"))
    }
}

/// `GET /v1/client/usage/tasks?node_id=&job=&alloc=&since=&summary=`
async fn of_tasks<C: Cluster>(mut call: Call<C>) -> Result<Json<TasksUsage>, ApiError> {
    // Only a server knows when the namespace was created. It sends the request back with that index.
    if call.backend.delegates_authorization() && call.authorized.caller().forwarded.is_none() {
        return forward_to_server(&mut call).await.map(Json::assume);
    }
    let query = TasksQuery::of(&call)?;
    call.parts.uri = query.uri(call.query.raw.text("node_id"))?;
    let local = match place_of_node(&mut call, StatusCode::NOT_FOUND).await? {
        CallTarget::Elsewhere(reply) => return Ok(Json::assume(reply)),
        CallTarget::Here(local) => local,
    };

    let work = move || {
        let all = local.usage(&UsageOf::Job(query.job, query.alloc), query.since).into_iter();
        let visible = all.filter(|series| series.job_modify_index >= query.min_job_index);
        Json::new(&if query.summary {
            let summaries = summed_up(visible.map(|series| UsageSummary::of(&series)));
            TasksUsage::Summaries(summaries.iter().map(used_view).collect())
        } else {
            TasksUsage::Series(visible.take(MAX_SERIES).map(UsageSeriesView::from).collect())
        })
    };
    READINGS.run(work).await?
}

fn since<C: Cluster>(call: &Call<C>) -> Result<Timestamp, ApiError> {
    let earliest = call.backend.now() - DAY;
    Ok(time(call, "since")?.map_or(earliest, |since| since.max(earliest)))
}

fn summed_up(parts: impl Iterator<Item = UsageSummary>) -> Vec<UsageSummary> {
    let mut all = Vec::new();
    parts.for_each(|part| part.add_to(&mut all));
    all
}

/// `GET /v1/jobs/usage?job=&since=`
async fn summary<C: Cluster>(mut call: Call<C>) -> Result<Json<JobUsage>, ApiError> {
    let mut query = TasksQuery { summary: true, ..TasksQuery::of(&call)? };
    let job = call
        .backend
        .snapshot()
        .job(&query.job)
        .cloned()
        .ok_or_else(|| ApiError::not_found("job not found"))?;
    if !job.parent_id.is_empty() {
        query.job.id = job.parent_id.as_str().into();
    }

    let nodes = nodes_of(&call, &query.job, query.since).await?;
    let mut requests = Vec::new();
    for node in nodes.iter().take(MAX_NODES) {
        let mut request = request(&mut call);
        *request.uri_mut() = query.uri(&node.to_string())?;
        request.headers_mut().remove(http::header::ACCEPT_ENCODING);
        requests.push(ask(Arc::clone(&call.backend), *node, request));
    }

    let answers: Vec<_> = futures::stream::iter(requests).buffer_unordered(AT_ONCE).collect().await;
    let answers: Vec<Vec<UsageSummary>> = answers.into_iter().flatten().collect();
    let (answered, used) = (answers.len(), summed_up(answers.into_iter().flatten()));
    Json::new(&JobUsage {
        job_id: job.id.clone(),
        namespace: job.namespace.clone(),
        since: query.since.0,
        nodes: nodes.len() as u64,
        nodes_answered: answered as u64,
        tasks: task_usages(&job, &used),
    })
}

/// The nodes that run a job or its children, then those that did.
async fn nodes_of<C: Cluster>(
    call: &Call<C>,
    key: &JobKey,
    since: Timestamp,
) -> Result<Vec<NodeId>, ApiError> {
    let job = key.clone();
    let past = read(call, move |source, viewer| {
        let query = Query {
            namespace: Some(&job.namespace),
            since,
            ..Query::new(About::Job(&job.id), MAX_NODES * 10)
        };
        query.run(source, viewer).records
    });
    let past = past.await.unwrap_or_default();

    let state = call.backend.snapshot();
    let (mut present, mut pace) = (BTreeSet::new(), call.account.pace());
    for key in std::iter::once(key).chain(state.job_children(key)) {
        pace.step().await?;
        for alloc in state.allocs_of_job(key) {
            pace.step().await?;
            present.insert(alloc.node);
        }
    }

    let past: BTreeSet<NodeId> =
        past.iter().flat_map(|record| &record.allocs).map(|alloc| alloc.node).collect();
    Ok(present.iter().chain(past.difference(&present)).copied().collect())
}

async fn ask<C: Cluster>(backend: Arc<C>, node: NodeId, request: Request) -> Option<Vec<UsageSummary>> {
    backend.snapshot().node(node)?.attributes.get(USAGE_HISTORY_ATTRIBUTE)?;
    let answer =
        tokio::time::timeout(NODE_TIMEOUT, answer_of_node(&*backend, node, request, MAX_ANSWER)).await;
    serde_json::from_slice(&answer.ok()?.ok()?).ok()
}
