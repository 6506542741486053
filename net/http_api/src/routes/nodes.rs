//! `/v1/nodes` and `/v1/node/:id`.

use std::collections::BTreeMap;
use std::sync::Arc;

use control::EvalIds;
use control::request::{self, DrainNode};
use model::{DrainNote, Name, Nanos, Node, NodeId};
use serde_json::{Value, json};
use state::{Command, Snapshot, Table};

use super::allocations_of;
use super::body::field;
use super::errors::{not_applied, refused};
use super::reading::{self, Entry, Listing, found, object, uuid_prefix};
use crate::authorize::{Capability, Scope};
use crate::cluster::{Cluster, ServerInfo, leader_address};
use crate::propose::Propose as _;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, Meta, Order, PageKey, Read, Reply, Route, views};

/// Things that may be said of one drain.
const MAX_META: usize = 64;

/// The endpoints of nodes.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let get = |path, filter, handler: Handler<C>| Route {
        method: Method::Get,
        path,
        capability: &[Capability::NodeRead],
        scope: Scope::Cluster,
        filter,
        reach: Reach::Region,
        handler,
    };
    let write = |path, handler: Handler<C>| Route {
        method: Method::Write,
        path,
        capability: &[Capability::NodeWrite],
        scope: Scope::Cluster,
        filter: Filter::None,
        reach: Reach::Leader,
        handler,
    };
    vec![
        get("/v1/nodes", Filter::Entries, handler(list::<C>)),
        get("/v1/node/:id", Filter::None, handler(one::<C>)),
        get("/v1/node/:id/allocations", Filter::Entries, handler(allocations_of::node::<C>)),
        get("/v1/node/:id/devices", Filter::None, handler(devices::<C>)),
        write("/v1/node/:id/drain", handler(drain::<C>)),
        write("/v1/node/:id/eligibility", handler(eligibility::<C>)),
        write("/v1/node/:id/evaluate", handler(evaluate::<C>)),
        write("/v1/node/:id/purge", handler(purge::<C>)),
    ]
}

/// `GET /v1/nodes`
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    answer_with(&call, |_| true).await
}

/// Lists the nodes that `wanted` takes.
pub(super) async fn answer_with<C: Cluster>(
    call: &Call<C>,
    wanted: impl Fn(&Node) -> bool + Sync,
) -> Result<Reply, ApiError> {
    let prefix = uuid_prefix(&call.query.prefix, "node")?;
    let with_resources = call.query.raw.boolean("resources")?.unwrap_or(false);
    let with_os = call.query.raw.boolean("os")?.unwrap_or(false);
    let listing = Listing { call, tables: &[Table::Nodes], order: Order::Rising };
    listing
        .answer(|state| {
            let nodes = state.nodes().filter(|node| {
                wanted(node) && (prefix.is_empty() || node.id.to_string().starts_with(&prefix))
            });
            let entry = |node: &Arc<Node>| Entry {
                namespace: None,
                key: PageKey::Id(node.id.to_string()),
                document: if call.query.filter.is_empty() { Value::Null } else { views::node(node) },
                stub: views::node_stub(node, with_resources, with_os),
            };
            Ok(nodes.map(entry).collect())
        })
        .await
}

/// A node with what its allocations say about it.
pub(super) fn whole(state: &state::State, node: &model::Node) -> Value {
    let mut value = views::node(node);
    let reported = state.allocs_on_node(node.id).map(|alloc| alloc.modify_index).max();
    value["LastAllocUpdateIndex"] = reported.unwrap_or(0).into();
    value
}

/// `GET /v1/node/:id`
async fn one<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let id: NodeId = reading::id(call.param("id"), "node")?;
    object(&call, &[Table::Nodes], |state| {
        let node = found(&call, state.node(id), state.indexes.of(Table::Nodes), "node not found")?;
        Ok(Read { index: node.modify_index, value: whole(state, node) })
    })
    .await
}

/// `GET /v1/node/:id/devices`: used, free and stranded devices. Nomad does not have it.
async fn devices<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    // Whether a device is stranded depends on the jobs of the whole cluster.
    const TABLES: &[Table] = &[Table::Nodes, Table::Allocs, Table::Jobs];

    let id: NodeId = reading::id(call.param("id"), "node")?;
    object(&call, TABLES, |state| {
        let index = state.indexes.newest(TABLES).max(1);
        let node = found(&call, state.node(id), index, "node not found")?;
        Ok(Read { index, value: views::node_devices(state, node) })
    })
    .await
}

/// `PUT /v1/node/:id/drain`
async fn drain<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id: NodeId = reading::id(call.param("id"), "node")?;
    let body = call.take_json().await?;
    let spec = field(&body, "DrainSpec").filter(|spec| !spec.is_null()).map(|spec| {
        let deadline = field(spec, "Deadline").and_then(Value::as_i64).unwrap_or(0);
        let ignore_system_jobs = field(spec, "IgnoreSystemJobs").and_then(Value::as_bool).unwrap_or(false);
        (Nanos(deadline), ignore_system_jobs)
    });
    let mark_eligible = field(&body, "MarkEligible").and_then(Value::as_bool).unwrap_or(false);
    let accessor = call.authorized.access().map_or("token:acls-disabled", |access| &access.accessor);
    let note = DrainNote { accessor: accessor.into(), meta: meta(&body)? };
    let drain = DrainNode { id, spec, mark_eligible, by_itself: false, note };
    change(&call, id, |state, now, ids| request::drain_node(state, now, ids, &drain)).await
}

/// Reads the metadata that a request attaches to a drain.
fn meta(body: &Value) -> Result<BTreeMap<Name, Name>, ApiError> {
    let pairs = match field(body, "Meta") {
        None | Some(Value::Null) => return Ok(BTreeMap::new()),
        Some(Value::Object(pairs)) if pairs.len() <= MAX_META => pairs,
        Some(_) => {
            return Err(ApiError::bad_request(format!("Meta must be an object of at most {MAX_META} texts")));
        }
    };
    let pair = |(key, value): (&String, &Value)| {
        let value =
            value.as_str().ok_or_else(|| ApiError::bad_request(format!("Meta {key:?} must be a text")))?;
        Ok((Name::from(key.as_str()), Name::from(value)))
    };
    pairs.iter().map(pair).collect()
}

/// `PUT /v1/node/:id/eligibility`
async fn eligibility<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id: NodeId = reading::id(call.param("id"), "node")?;
    let body = call.take_json().await?;
    let eligible = match field(&body, "Eligibility").and_then(Value::as_str) {
        Some("eligible") => true,
        Some("ineligible") => false,
        Some(other) => {
            return Err(ApiError::bad_request(format!("invalid scheduling eligibility {other:?}")));
        }
        None => return Err(ApiError::bad_request("missing Eligibility")),
    };
    change(&call, id, |state, now, ids| request::set_eligibility(state, now, ids, id, eligible)).await
}

/// `PUT /v1/node/:id/purge`
async fn purge<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let id: NodeId = reading::id(call.param("id"), "node")?;
    // Other changes of a node that is not there are answered with 404.
    call.backend.snapshot().node(id).ok_or_else(|| ApiError::internal("node not found"))?;
    change(&call, id, |state, now, ids| request::purge_node(state, now, ids, id)).await
}

/// `PUT /v1/node/:id/evaluate`
///
/// The answer is the one that client agents of old got for a heartbeat, with the servers they may turn to.
async fn evaluate<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let id: NodeId = reading::id(call.param("id"), "node")?;
    let (mut body, index) =
        commit(&call, |state, now, ids| request::evaluate_node(state, now, ids, id)).await?;
    let state = call.backend.snapshot();
    let datacenter = call.backend.agent().datacenter;
    let servers = call.backend.servers();
    let address = |server: &ServerInfo| {
        json!({
            "Datacenter": datacenter, "RPCAdvertiseAddr": server.address,
            "RPCMajorVersion": 0, "RPCMinorVersion": 0,
        })
    };
    for (key, value) in [
        ("Features", json!(0)),
        ("HeartbeatTTL", json!(0)),
        ("KnownLeader", json!(false)),
        ("LastContact", json!(0)),
        ("LeaderRPCAddr", json!(leader_address(&servers))),
        ("NextToken", json!("")),
        ("NodeModifyIndex", json!(0)),
        ("NumNodes", json!(state.nodes().count())),
        ("SchedulingEligibility", json!(state.node(id).map_or("", |node| views::eligibility(node)))),
        ("Servers", servers.iter().map(address).collect()),
        ("SignedIdentity", Value::Null),
    ] {
        body[key] = value;
    }
    Ok(Reply::json(&body)?.with_meta(Meta::write(index)))
}

/// Commits a change of a node and names the evaluations that follow.
async fn change<C: Cluster>(
    call: &Call<C>,
    id: NodeId,
    request: impl FnOnce(&Snapshot, model::Timestamp, &mut EvalIds) -> Result<Command, request::RequestError>,
) -> Result<Reply, ApiError> {
    let (mut body, index) = commit(call, request).await?;
    let state = call.backend.snapshot();
    body["NodeModifyIndex"] = state.node(id).map_or(index, |node| node.modify_index).into();
    Ok(Reply::json(&body)?.with_meta(Meta::write(index)))
}

/// Commits what a request becomes; returns the beginning of an answer, and the index.
async fn commit<C: Cluster>(
    call: &Call<C>,
    request: impl FnOnce(&Snapshot, model::Timestamp, &mut EvalIds) -> Result<Command, request::RequestError>,
) -> Result<(Value, u64), ApiError> {
    let state = call.backend.snapshot();
    let mut ids = EvalIds::new(call.backend.random_id());
    let command = request(&state, call.backend.now(), &mut ids).map_err(refused)?;
    let evals: Vec<String> = evals_of(&command).iter().map(|eval| eval.id.to_string()).collect();
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    let body = json!({
        "EvalCreateIndex": if evals.is_empty() { 0 } else { applied.index },
        "EvalIDs": if evals.is_empty() { Value::Null } else { evals.into() },
        "Index": applied.index,
    });
    Ok((body, applied.index))
}

fn evals_of(command: &Command) -> &[model::Eval] {
    match command {
        Command::SetNodeDrain { evals, .. }
        | Command::SetNodeEligibility { evals, .. }
        | Command::PurgeNodes { evals, .. }
        | Command::UpsertEvals(evals) => evals,
        _ => &[],
    }
}
