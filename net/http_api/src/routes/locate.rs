//! Forwarding of requests about an allocation or a node to the agent that can answer them.

use std::sync::Arc;

use axum::extract::Request;
use http::StatusCode;
use model::{AllocId, NodeId};
use serde::de::DeserializeOwned;

use crate::answer::ReplyBody;
use crate::authorize::On;
use crate::cluster::{Cluster, LocalClient};
use crate::{ApiError, Call, Destination, ErrorKind, Position, Reply, body};

/// The place where a call is answered.
pub(super) enum CallTarget {
    /// Here.
    Here(Arc<dyn LocalClient>),
    /// By another agent, whose answer this is.
    Elsewhere(Reply),
}

/// Finds the agent that has an allocation, and passes the call on unless it is this one.
pub(super) async fn place<C: Cluster>(call: &mut Call<C>, id: AllocId) -> Result<CallTarget, ApiError> {
    if call.backend.position() != Position::Client {
        let state = call.backend.snapshot();
        let alloc = state.alloc(id).ok_or_else(|| unknown_alloc(id))?;
        call.authorized.require(On::Namespace(&alloc.job.namespace))?;
    }
    place_for_heir(call, id).await
}

/// As [`place`], for a caller whose right was found out by other means than a token.
pub(super) async fn place_for_heir<C: Cluster>(
    call: &mut Call<C>,
    id: AllocId,
) -> Result<CallTarget, ApiError> {
    let local = call.backend.local_client().filter(|local| local.knows(id));
    if call.backend.position() == Position::Client {
        return match local {
            Some(local) => Ok(CallTarget::Here(local)),
            // A server asks only who had it.
            None if call.authorized.caller().forwarded.is_some() => Err(without_files(id)),
            None => ask_server(call, || unknown_alloc(id)).await,
        };
    }
    let state = call.backend.snapshot();
    let alloc = state.alloc(id).ok_or_else(|| unknown_alloc(id))?;
    let own_node = call.backend.local_client().is_some_and(|client| client.node() == alloc.node);
    match local {
        Some(local) => Ok(CallTarget::Here(local)),
        // A server that is also its client would only ask itself.
        None if own_node => Err(without_files(id)),
        None => ask_node(call, alloc.node).await,
    }
}

/// Finds the agent of the node that `node_id` names; without one it is this agent's own.
///
/// # Errors
/// No node is named and this agent is none; `unknown` is the status for a node that does not exist.
pub(super) async fn place_of_node<C: Cluster>(
    call: &mut Call<C>,
    unknown: StatusCode,
) -> Result<CallTarget, ApiError> {
    let local = call.backend.local_client();
    let wanted = call.query.raw.text("node_id").to_owned();
    match local {
        Some(local) if wanted.is_empty() || local.node().to_string() == wanted => {
            return Ok(CallTarget::Here(local));
        }
        _ if wanted.is_empty() => {
            return Err(ApiError::bad_request("No local Node and node_id not provided"));
        }
        _ => {}
    }
    let unknown = || ApiError::new(unknown, format!("Unknown node {wanted}")).with_kind(ErrorKind::NotFound);
    if call.backend.position() == Position::Client {
        return ask_server(call, unknown).await;
    }
    let node: NodeId = wanted.parse().map_err(|_| unknown())?;
    call.backend.snapshot().node(node).ok_or_else(unknown)?;
    ask_node(call, node).await
}

async fn ask_node<C: Cluster>(call: &mut Call<C>, node: NodeId) -> Result<CallTarget, ApiError> {
    let request = request(call);
    let response = call.backend.to_node(node, request).await?;
    Ok(CallTarget::Elsewhere(Reply::new(ReplyBody::Response(Box::new(response)))))
}

/// Has a server find it, unless a server has just asked this agent.
async fn ask_server<C: Cluster>(
    call: &mut Call<C>,
    unknown: impl FnOnce() -> ApiError,
) -> Result<CallTarget, ApiError> {
    if call.authorized.caller().forwarded.is_some() {
        return Err(unknown());
    }
    Ok(CallTarget::Elsewhere(forward_to_server(call).await?))
}

/// Passes a call that has come to a client on to its server.
pub(super) async fn forward_to_server<C: Cluster>(call: &mut Call<C>) -> Result<Reply, ApiError> {
    let request = request(call);
    let response = call.backend.forward(Destination::Server, request).await?;
    Ok(Reply::new(ReplyBody::Response(Box::new(response))))
}

/// Decodes the body and leaves it in the call, which may yet be passed on.
pub(super) async fn peek<C: Cluster, T: DeserializeOwned>(call: &mut Call<C>) -> Result<T, ApiError> {
    let bytes = call.take_body().await?;
    let request = body::typed(call.decode_json(&bytes).await?)?;
    call.put_back(bytes);
    Ok(request)
}

/// The request as it came, to be passed on.
pub(super) fn request<C: Cluster>(call: &mut Call<C>) -> Request {
    let mut request = Request::new(call.unread_body());
    *request.method_mut() = call.parts.method.clone();
    *request.uri_mut() = call.parts.uri.clone();
    *request.headers_mut() = call.parts.headers.clone();
    *request.extensions_mut() = call.parts.extensions.clone();
    request.extensions_mut().insert(call.authorized.caller().via.clone());
    if let Some(forwarded) = &call.authorized.caller().forwarded {
        request.extensions_mut().insert(forwarded.clone());
    }
    request
}

/// The allocation that a path names.
pub(super) fn alloc_id(text: &str) -> Result<AllocId, ApiError> {
    text.parse().map_err(|_| ApiError::not_found(format!("Unknown allocation {text:?}")))
}

/// 404 in the words that clients know.
pub(super) fn unknown_alloc(id: AllocId) -> ApiError {
    ApiError::not_found(format!("Unknown allocation \"{id}\""))
}

/// 404 of the client that an allocation was given to.
fn without_files(id: AllocId) -> ApiError {
    ApiError::not_found(format!(
        "Unknown allocation \"{id}\": its client has no files of it. Those of ended allocations are removed when there are \
         more of them than its gc_max_allocs, or when its disk is full"
    ))
}

/// The namespace of an allocation, as far as this agent knows.
pub(super) fn namespace_of<C: Cluster>(call: &Call<C>, id: AllocId) -> String {
    let state = call.backend.snapshot();
    state.alloc(id).map_or_else(|| call.query.namespace.clone(), |alloc| alloc.job.namespace.to_string())
}
