//! `/v1/client/allocation/:id/snapshot`: the data that an allocation leaves to the one that replaces it.
//!
//! Whoever may read its files may ask, and so may the node of the allocation that replaces it: it proves by its secret
//! which node it is. The proof is made for one allocation, so that it is of no use to those who pass it on.
//!
//! Such an heir is told where the data is, and whether a node that cannot be reached is worth waiting for (409) or not (410).

use std::sync::Arc;

use http::{HeaderName, HeaderValue, StatusCode};
use model::{Alloc, AllocId};
use state::storage::DiskOutlook;

use super::files::{on_disk, pieces};
use super::locate::{CallTarget, alloc_id, place, place_for_heir, unknown_alloc};
use crate::answer::ReplyBody;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::{
    ApiError, Call, DATA_AWAITED, DATA_NODE, DATA_PATH, DATA_UNREACHABLE, HEIR, Position, Reply, Route,
    heir_proof,
};

/// The endpoint.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![Route {
        method: Method::Get,
        path: "/v1/client/allocation/:id/snapshot",
        capability: &[Capability::Namespace("read-fs")],
        scope: Scope::Object,
        filter: Filter::None,
        reach: Reach::Agent,
        handler: handler(snapshot::<C>).produces("application/x-tar"),
    }]
}

async fn snapshot<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    match asking_heir(&call, id) {
        // Its client has yet to hear of the stop. With a disk, or a reason to do without, it would start its tasks.
        Some(heir) if heir.desired.is_terminal() => return Ok(out_of_reach(DiskOutlook::Expected)),
        Some(_) => return answer_heir(&mut call, id).await,
        None => {}
    }
    let target = place(&mut call, id).await?;
    // On a client, the server that passed the request on has checked the proof.
    let is_for_heir = call.parts.headers.contains_key(HEIR);
    archive(target, id, is_for_heir).await
}

async fn answer_heir<C: Cluster>(call: &mut Call<C>, id: AllocId) -> Result<Reply, ApiError> {
    let target = place_for_heir(call, id).await;
    let state = call.backend.snapshot();
    let alloc = state.alloc(id).ok_or_else(|| unknown_alloc(id))?;
    let is_own_node = call.backend.local_client().is_some_and(|client| client.node() == alloc.node);

    let reply = match target {
        Ok(target) => archive(target, id, true).await?,
        Err(error) if is_own_node => return Err(error),
        Err(_) => out_of_reach(state.disk_outlook(call.backend.now(), alloc)),
    };
    Ok(with_text(reply, DATA_NODE, &alloc.node_name))
}

fn out_of_reach(outlook: DiskOutlook) -> Reply {
    let cause = match outlook {
        DiskOutlook::Expected => DATA_UNREACHABLE,
        DiskOutlook::Awaited => DATA_AWAITED,
        DiskOutlook::GivenUp => return Reply::empty().with_status(StatusCode::GONE),
    };
    // After ten seconds of any other status, clients of 0.2 and 0.3 start without the data.
    Reply::empty().with_status(StatusCode::CONFLICT).with_header(cause, HeaderValue::from_static("true"))
}

async fn archive(target: CallTarget, id: AllocId, names_path: bool) -> Result<Reply, ApiError> {
    let local = match target {
        CallTarget::Elsewhere(reply) => return Ok(reply),
        CallTarget::Here(local) => local,
    };
    let (archive, dir) = on_disk(move || local.data(id)).await?.ok_or_else(|| {
        ApiError::new(StatusCode::CONFLICT, format!("allocation {id} has not ended, or its node is busy"))
    })?;
    let reply = Reply::new(ReplyBody::Stream("application/x-tar", pieces(archive)));
    Ok(if names_path { with_text(reply, DATA_PATH, &dir.to_string_lossy()) } else { reply })
}

/// Adds a percent-encoded header, also to the answer of another agent.
fn with_text(mut reply: Reply, name: HeaderName, text: &str) -> Reply {
    let Ok(value) = HeaderValue::try_from(text::percent_encode(text)) else { return reply };
    if let ReplyBody::Response(response) = &mut reply.body {
        response.headers_mut().insert(name, value);
        return reply;
    }
    reply.with_header(name, value)
}

/// Returns the allocation whose node asks, if it replaces this one and its disk migrates.
fn asking_heir<C: Cluster>(call: &Call<C>, previous: AllocId) -> Option<Arc<Alloc>> {
    if call.backend.position() == Position::Client {
        return None;
    }
    let state = call.backend.snapshot();
    let given = call.parts.headers.get(HEIR)?.to_str().ok()?;
    let heir = state.alloc(given.split(' ').next()?.parse().ok()?)?;
    let disk = heir.job.group(&heir.group)?.ephemeral_disk.as_ref()?;
    let node = state.node(heir.node)?;

    let replaces = state.lineage(heir.previous).any(|alloc| alloc.id == previous);
    let is_proven = replaces && disk.migrate && given == heir_proof(heir.id, previous, node.secret);
    is_proven.then(|| Arc::clone(heir))
}
