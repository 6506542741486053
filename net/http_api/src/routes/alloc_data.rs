//! `/v1/client/allocation/:id/snapshot`: the data that an allocation leaves to the one that replaces it.
//!
//! Whoever may read its files may ask, and so may the node of the allocation that replaces it: it proves by its secret
//! which node it is. The proof is made for one allocation, so that it is of no use to those who pass it on.

use model::AllocId;

use super::files::{on_disk, pieces};
use super::locate::{CallTarget, alloc_id, place, place_for_heir};
use crate::answer::ReplyBody;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::{ApiError, Call, HEIR, Position, Reply, Route, heir_proof};

/// The endpoint.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![Route {
        method: Method::Get,
        path: "/v1/client/allocation/:id/snapshot",
        capability: &[Capability::Namespace("read-fs")],
        scope: Scope::Object,
        filter: Filter::None,
        reach: Reach::Agent,
        handler: handler(snapshot::<C>),
    }]
}

async fn snapshot<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    let found = if asks_for_heir(&call, id) {
        place_for_heir(&mut call, id).await
    } else {
        place(&mut call, id).await
    };
    let local = match found? {
        CallTarget::Elsewhere(reply) => return Ok(reply),
        CallTarget::Here(local) => local,
    };
    let archive = on_disk(move || local.data(id)).await?;
    let archive = archive.ok_or_else(|| {
        ApiError::new(
            http::StatusCode::CONFLICT,
            format!("allocation {id} has not ended, or its node is busy"),
        )
    })?;
    Ok(Reply::new(ReplyBody::Stream("application/x-tar", pieces(archive))))
}

/// Whether the node of an allocation asks that replaces this one and is to take its data over.
fn asks_for_heir<C: Cluster>(call: &Call<C>, previous: AllocId) -> bool {
    if call.backend.position() == Position::Client {
        return false;
    }
    let state = call.backend.snapshot();
    let asked = || {
        let given = call.parts.headers.get(HEIR)?.to_str().ok()?;
        let heir = state.alloc(given.split(' ').next()?.parse().ok()?)?;
        let disk = heir.job.group(&heir.group)?.ephemeral_disk.as_ref()?;
        let node = state.node(heir.node)?;
        let replaces = state.lineage(heir.previous).any(|alloc| alloc.id == previous);
        let wanted = replaces && disk.migrate && !heir.desired.is_terminal();
        Some(wanted && given == heir_proof(heir.id, previous, node.secret))
    };
    asked().unwrap_or(false)
}
