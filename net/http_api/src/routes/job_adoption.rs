//! `/v1/jobs/adopt`: the leader asks clients what they run for another cluster, and makes those jobs its own.
//!
//! Limits: for management tokens only, since the jobs are taken on the clients' word.

use std::collections::BTreeMap;

use api::view::AdoptedJob;
use axum::body::Body;
use axum::extract::Request;
use control::request::ForeignJob;
use futures::{StreamExt, stream};
use model::link::AllocPush;
use model::{JobKey, NodeId};
use state::codec;

use super::forward_agent::answered_elsewhere;
use super::job_writes::{boolean, submitter};
use super::node_volumes::answer_of_node;
use crate::answer::ReplyBody;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Call, ErrorKind, Json, Reply, Route};

/// The path at which servers ask a client for its report; not part of the public API.
const REPORT: &str = "/v1/client/foreign/report";
/// Clients that are asked at a time.
const AT_ONCE: usize = 16;

/// The endpoint of operators, and the one of clients behind it.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = Route::<C>::of_cluster;
    vec![
        route(
            Method::Write,
            "/v1/jobs/adopt",
            &[Capability::Management],
            Reach::Leader,
            handler(adopt::<C>).texts(&["job"]).flags(&["dry_run"]),
        ),
        // Checked by the certificate of the connection.
        Route {
            scope: Scope::Open,
            ..route(
                Method::Get,
                REPORT,
                &[],
                Reach::Agent,
                handler(report::<C>).texts(&["node_id"]).produces("application/msgpack"),
            )
        },
    ]
}

/// `PUT /v1/jobs/adopt?job=…&dry_run=true`: one job of the namespace, or without `job` those of all namespaces
async fn adopt<C: Cluster>(call: Call<C>) -> Result<Json<Vec<AdoptedJob>>, ApiError> {
    let backend = &*call.backend;
    let (wanted, dry_run) = (call.query.raw.text("job"), boolean(&call, "dry_run")?);
    let mut jobs = foreign_jobs(backend, nodes_with_foreign_allocs(&call).await?).await?;
    jobs.retain(|key, _| {
        wanted.is_empty() || (*key.id == *wanted && *key.namespace == *call.query.namespace)
    });
    let mut rows = Vec::new();
    for (key, job) in jobs {
        // A dry run waits for nothing else.
        tokio::task::yield_now().await;
        let allocations = job.allocs() as u64;
        let command = job.adopt(&backend.snapshot(), backend.now(), &submitter(&call), backend.eval_id());
        let refusal = match command {
            Err(error) => Some(error.to_string()),
            Ok(_) if dry_run => None,
            Ok(command) => call.propose(command).await?.reply.as_ref().err().map(ToString::to_string),
        };
        rows.push(AdoptedJob {
            namespace: key.namespace.to_string(),
            job_id: key.id.to_string(),
            allocations,
            refusal: refusal.unwrap_or_default(),
        });
    }
    Json::new(&rows)
}

async fn nodes_with_foreign_allocs<C: Cluster>(call: &Call<C>) -> Result<Vec<NodeId>, ApiError> {
    let (state, mut pace) = (call.backend.snapshot(), call.account.pace());
    let mut nodes = Vec::new();
    for node in state.nodes() {
        pace.step().await?;
        if node.is_ready() && node.attributes.keys().any(|key| key.starts_with(model::FOREIGN_ALLOC)) {
            nodes.push(node.id);
        }
    }
    Ok(nodes)
}

/// Asks nodes for their foreign allocations. One that is silent fails it all: its instances would be started again.
async fn foreign_jobs<C: Cluster>(
    backend: &C,
    nodes: Vec<NodeId>,
) -> Result<BTreeMap<JobKey, ForeignJob>, ApiError> {
    let ask = |node| async move { (node, ask(backend, node).await) };
    let mut reports = stream::iter(nodes).map(ask).buffered(AT_ONCE);
    let mut jobs = BTreeMap::new();
    while let Some((node, report)) = reports.next().await {
        let silent = |error| {
            ApiError::internal(format!("node {node} does not say what it runs: {error}"))
                .with_kind(ErrorKind::Unavailable)
        };
        ForeignJob::collect(&mut jobs, node, report.map_err(silent)?);
    }
    Ok(jobs)
}

async fn ask<C: Cluster>(backend: &C, node: NodeId) -> Result<AllocPush, ApiError> {
    let mut request = Request::new(Body::empty());
    *request.uri_mut() =
        format!("{REPORT}?node_id={node}").parse().map_err(|_| ApiError::internal("invalid URL"))?;
    let answer = answer_of_node(backend, node, request, codec::MAX_ENTRY_BYTES).await?;
    codec::decode_allocs(&answer).map_err(|error| ApiError::internal(error.to_string()))
}

/// `GET /v1/client/foreign/report?node_id=…`: the jobs travel as the log has them, since the API's JSON leaves fields out
async fn report<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    if !call.authorized.caller().is_agent() {
        return Err(ApiError::permission_denied());
    }
    if let Some(reply) = answered_elsewhere(&mut call).await? {
        return Ok(reply);
    }
    let client = call
        .backend
        .local_client()
        .ok_or_else(|| ApiError::internal("this agent is not a client").with_kind(ErrorKind::Unsupported))?;
    let allocs = client.foreign_allocs().await.map_err(ApiError::internal)?;
    let bytes = codec::encode_allocs(&allocs).map_err(|error| ApiError::internal(error.to_string()))?;
    Ok(Reply::new(ReplyBody::Bytes("application/msgpack", bytes.into())))
}
