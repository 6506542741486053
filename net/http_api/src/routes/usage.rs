//! Resource usage of the last day: the series that a client keeps, and a job's summary from its clients. Nomad has neither.
//!
//! Limits: a summary asks [`MAX_NODES`] clients, [`AT_ONCE`] at a time, and waits [`NODE_TIMEOUT`] for each.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::Request;
use futures::StreamExt as _;
use history::{About, Query};
use http::{StatusCode, Uri};
use model::{
    AllocId, Job, JobKey, Nanos, NodeId, Task, TaskGroup, Timestamp, USAGE_HISTORY_ATTRIBUTE, UsageOf,
    UsageSeries, UsageSummary,
};
use serde_json::{Value, json};
use text::percent_encode;

use super::history::{first_visible_index, read, time};
use super::job_operations::named_job;
use super::locate::{CallTarget, alloc_id, forward_to_server, place_of_node, request};
use super::node_volumes::answer_of_node;
use crate::authorize::{Capability, Scope};
use crate::cluster::{Cluster, LocalClient};
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Call, Position, Reply, Route};

const READ: &[Capability] = &[Capability::Namespace("read-job")];
const DAY: Nanos = Nanos::from_mins(24 * 60);
const MAX_NODES: usize = 100;
const AT_ONCE: usize = 25;
const NODE_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_ANSWER: usize = 1 << 20;
/// The series of one answer, unless they are summed up.
const MAX_SERIES: usize = 32;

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
            handler(of_host::<C>),
        ),
        of_job("/v1/client/usage/tasks", Reach::Agent, handler(of_tasks::<C>)),
        of_job("/v1/jobs/usage", Reach::Region, handler(summary::<C>)),
    ]
}

/// `GET /v1/client/usage?node_id=&since=`
async fn of_host<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    match place_of_node(&mut call, StatusCode::NOT_FOUND).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(local) => Reply::json(&series(local, UsageOf::Host, since(&call)?).await),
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
async fn of_tasks<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    // Only a server knows when the namespace was created. It sends the request back with that index.
    if call.backend.delegates_authorization() && call.authorized.caller().forwarded.is_none() {
        return forward_to_server(&mut call).await;
    }
    let query = TasksQuery::of(&call)?;
    call.parts.uri = query.uri(call.query.raw.text("node_id"))?;
    let local = match place_of_node(&mut call, StatusCode::NOT_FOUND).await? {
        CallTarget::Elsewhere(reply) => return Ok(reply),
        CallTarget::Here(local) => local,
    };

    let mut all = series(local, UsageOf::Job(query.job, query.alloc), query.since).await;
    all.retain(|series| series.job_modify_index >= query.min_job_index);
    if query.summary {
        return Reply::json(&summed_up(all.iter().map(UsageSummary::of)));
    }
    all.truncate(MAX_SERIES);
    Reply::json(&all)
}

fn since<C: Cluster>(call: &Call<C>) -> Result<Timestamp, ApiError> {
    let earliest = call.backend.now() - DAY;
    Ok(time(call, "since")?.map_or(earliest, |since| since.max(earliest)))
}

async fn series(local: Arc<dyn LocalClient>, of: UsageOf, since: Timestamp) -> Vec<UsageSeries> {
    tokio::task::spawn_blocking(move || local.usage(&of, since)).await.unwrap_or_default()
}

fn summed_up(parts: impl Iterator<Item = UsageSummary>) -> Vec<UsageSummary> {
    let mut all = Vec::new();
    parts.for_each(|part| part.add_to(&mut all));
    all
}

/// `GET /v1/jobs/usage?job=&since=`
async fn summary<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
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

    let nodes = nodes_of(&call, &query.job, query.since).await;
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
    Reply::json(&json!({
        "JobID": job.id, "Namespace": job.namespace, "Since": query.since, "Nodes": nodes.len(), "NodesAnswered": answered,
        "Tasks": tasks(&job, &used),
    }))
}

/// The nodes that run a job or its children, then those that did.
async fn nodes_of<C: Cluster>(call: &Call<C>, key: &JobKey, since: Timestamp) -> Vec<NodeId> {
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
    let allocs = std::iter::once(key).chain(state.job_children(key)).flat_map(|key| state.allocs_of_job(key));
    let present: BTreeSet<NodeId> = allocs.map(|alloc| alloc.node).collect();
    let past: BTreeSet<NodeId> =
        past.iter().flat_map(|record| &record.allocs).map(|alloc| alloc.node).collect();
    present.iter().chain(past.difference(&present)).copied().collect()
}

async fn ask<C: Cluster>(backend: Arc<C>, node: NodeId, request: Request) -> Option<Vec<UsageSummary>> {
    backend.snapshot().node(node)?.attributes.get(USAGE_HISTORY_ATTRIBUTE)?;
    let answer =
        tokio::time::timeout(NODE_TIMEOUT, answer_of_node(&*backend, node, request, MAX_ANSWER)).await;
    serde_json::from_slice(&answer.ok()?.ok()?).ok()
}

fn tasks(job: &Job, used: &[UsageSummary]) -> Vec<Value> {
    let view = |group: &TaskGroup, task: &Task| {
        let used = used.iter().find(|used| *used.task_group == *group.name && *used.task == *task.name);
        let reserved = task.resources.clone().unwrap_or_default();
        json!({
            "TaskGroup": group.name, "Task": task.name, "Used": used,
            "Reserved": { "CPU": reserved.cpu, "Cores": reserved.cores, "MemoryMB": reserved.memory_mb },
            "Suggested": {
                "CPU": used.filter(|_| reserved.cores == 0).and_then(UsageSummary::suggested_cpu),
                "MemoryMB": used.and_then(UsageSummary::suggested_memory_mb),
            },
        })
    };
    job.task_groups.iter().flat_map(|group| group.tasks.iter().map(move |task| view(group, task))).collect()
}
