//! `/v1/nodes` and `/v1/node/:id`.

use std::collections::BTreeMap;

use api::request::{DrainNodeRequest, NodeEligibilityRequest};
use control::EvalIds;
use control::request::{self, DrainNode};
use model::{DrainNote, Name, Nanos, NodeId};
use state::{Command, Snapshot, Table};

use super::allocations_of;
use super::errors::{not_applied, refused};
use super::node_list::list;
use super::reading::{self, found};
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::read::{self, at_index};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::{NodeChanged, NodeDetails, NodeEvals, NodeEvaluated};
use crate::{ApiError, Call, ErrorKind, Json, Meta, Route, views};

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
        get("/v1/nodes", Filter::Entries, handler(list::<C>).paged().flags(&["resources", "os"])),
        get("/v1/node/:id", Filter::None, handler(one::<C>)),
        get("/v1/node/:id/allocations", Filter::Entries, handler(allocations_of::node::<C>)),
        get("/v1/node/:id/devices", Filter::None, handler(devices::<C>)),
        write("/v1/node/:id/drain", handler(drain::<C>).takes::<DrainNodeRequest>()),
        write("/v1/node/:id/eligibility", handler(eligibility::<C>).takes::<NodeEligibilityRequest>()),
        write("/v1/node/:id/evaluate", handler(evaluate::<C>)),
        write("/v1/node/:id/purge", handler(purge::<C>)),
    ]
}

/// `GET /v1/node/:id`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<NodeDetails<'static>>, ApiError> {
    let id: NodeId = reading::id(call.param("id"), "node")?;
    read::object(&call, &[Table::Nodes], |state| {
        let node = found(&call, state.node(id), state.indexes.of(Table::Nodes), "node not found")?;
        at_index(node.modify_index, &NodeDetails::with_stopping_allocs(state, node))
    })
    .await
}

/// `GET /v1/node/:id/devices`: used, free and stranded devices. Nomad does not have it.
async fn devices<C: Cluster>(call: Call<C>) -> Result<Json<Vec<api::view::DeviceGroupView>>, ApiError> {
    // Whether a device is stranded depends on the jobs of the whole cluster.
    const TABLES: &[Table] = &[Table::Nodes, Table::Allocs, Table::Jobs];

    let id: NodeId = reading::id(call.param("id"), "node")?;
    read::scanned(&call, TABLES, |state, index| {
        let node = found(&call, state.node(id), index, "node not found")?;
        Json::new(&views::device_groups(state, node))
    })
    .await
}

/// `PUT /v1/node/:id/drain`
async fn drain<C: Cluster>(mut call: Call<C>) -> Result<Json<NodeChanged>, ApiError> {
    let id: NodeId = reading::id(call.param("id"), "node")?;
    let body: DrainNodeRequest = call.take().await?;
    let spec = body.drain_spec.map(|spec| (Nanos(spec.deadline_ns), spec.ignore_system_jobs));
    let accessor = call.authorized.access().map_or("token:acls-disabled", |access| &access.accessor);
    let note = DrainNote { accessor: accessor.into(), meta: meta(body.meta)? };
    let drain = DrainNode { id, spec, mark_eligible: body.mark_eligible, by_itself: false, note };
    if drain.needs_cordon(&call.backend.snapshot()) {
        commit(&call, |state, now, ids| request::set_eligibility(state, now, ids, id, false)).await?;
    }
    change(&call, id, |state, now, ids| request::drain_node(state, now, ids, &drain)).await
}

/// Reads the metadata that a request attaches to a drain.
fn meta(pairs: BTreeMap<String, String>) -> Result<BTreeMap<Name, Name>, ApiError> {
    if pairs.len() > MAX_META {
        return Err(ApiError::bad_request(format!("Meta must be an object of at most {MAX_META} texts")));
    }
    Ok(pairs.into_iter().map(|(key, value)| (key.into(), value.into())).collect())
}

/// `PUT /v1/node/:id/eligibility`
async fn eligibility<C: Cluster>(mut call: Call<C>) -> Result<Json<NodeChanged>, ApiError> {
    let id: NodeId = reading::id(call.param("id"), "node")?;
    let body: NodeEligibilityRequest = call.take().await?;
    let eligible = match body.eligibility.as_deref() {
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
async fn purge<C: Cluster>(call: Call<C>) -> Result<Json<NodeChanged>, ApiError> {
    let id: NodeId = reading::id(call.param("id"), "node")?;
    // Other changes of a node that is not there are answered with 404.
    call.backend
        .snapshot()
        .node(id)
        .ok_or_else(|| ApiError::internal("node not found").with_kind(ErrorKind::NotFound))?;
    change(&call, id, |state, now, ids| request::purge_node(state, now, ids, id)).await
}

/// `PUT /v1/node/:id/evaluate`
///
/// The answer is the one that client agents of old got for a heartbeat, with the servers they may turn to.
async fn evaluate<C: Cluster>(call: Call<C>) -> Result<Json<NodeEvaluated<'static>>, ApiError> {
    let id: NodeId = reading::id(call.param("id"), "node")?;
    let evals = commit(&call, |state, now, ids| request::evaluate_node(state, now, ids, id)).await?;
    let state = call.backend.snapshot();
    let datacenter = call.backend.agent().datacenter;
    let servers = call.backend.servers();
    let meta = Meta::write(evals.index);
    Ok(Json::new(&NodeEvaluated::new(&state, id, evals, &servers, &datacenter))?.with_meta(meta))
}

/// Commits a change of a node and names the evaluations that follow.
async fn change<C: Cluster>(
    call: &Call<C>,
    id: NodeId,
    request: impl FnOnce(&Snapshot, model::Timestamp, &mut EvalIds) -> Result<Command, request::RequestError>,
) -> Result<Json<NodeChanged>, ApiError> {
    let evals = commit(call, request).await?;
    let state = call.backend.snapshot();
    let meta = Meta::write(evals.index);
    Ok(Json::new(&NodeChanged::new(&state, id, evals))?.with_meta(meta))
}

/// Commits what a request becomes.
async fn commit<C: Cluster>(
    call: &Call<C>,
    request: impl FnOnce(&Snapshot, model::Timestamp, &mut EvalIds) -> Result<Command, request::RequestError>,
) -> Result<NodeEvals, ApiError> {
    let state = call.backend.snapshot();
    let mut ids = EvalIds::new(call.backend.random_id());
    let command = request(&state, call.backend.now(), &mut ids).map_err(refused)?;
    let evals: Vec<_> = evals_of(&command).iter().map(|eval| eval.id).collect();
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    Ok(NodeEvals::new(&evals, applied.index))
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
