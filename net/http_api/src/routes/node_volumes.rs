//! Host volumes and CSI plugins of a node: what servers ask of its client, over the client's own connection.
//!
//! Limits: nobody but a server may ask; the path is no part of the public API.

use axum::body::Body;
use axum::extract::Request;
use bytes::Bytes;
use http::{HeaderValue, StatusCode, header};
use model::{CsiError, CsiResponse, DynamicVolume, NodeId};
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::forward_agent::answered_elsewhere;
use super::volume_paths::ForeignPaths;
use crate::authorize::Scope;
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::views::{Doc, Sent};
use crate::{ApiError, Call, ErrorKind, Json, Route, body};

/// Longest answer of a client, in bytes: a plugin may list thousands of volumes.
const MAX_ANSWER: usize = 16 << 20;

/// An operation on a volume on its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// Its plugin makes it.
    Create,
    /// It is there already.
    Register,
    /// Its plugin deletes it; one that was registered is only forgotten.
    Delete,
}

/// A volume that a node has created.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MadeVolume {
    /// Its path on the node.
    pub path: String,
    /// Its size; 0 where the plugin does not say.
    pub bytes: i64,
}

/// A server's request to the node of a host volume.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeVolumeRequest<Volume> {
    #[serde(flatten)]
    volume: Volume,
    /// The paths that a registration must avoid. Older clients ignore them.
    foreign_paths: Option<Vec<String>>,
}

/// A node's answer to a server. Calls to CSI plugins have a format that is private to agents.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
enum NodeVolumeAnswer {
    Host(MadeVolume),
    Csi(#[schemars(with = "serde_json::Value")] Result<CsiResponse, CsiError>),
}

impl Action {
    const ALL: [Self; 3] = [Self::Create, Self::Register, Self::Delete];

    const fn word(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Register => "register",
            Self::Delete => "delete",
        }
    }
}

/// The endpoint of one node's client.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![Route {
        method: Method::Put,
        path: "/v1/client/volume/:action",
        capability: &[],
        // Checked by the certificate of the connection.
        scope: Scope::Open,
        filter: Filter::None,
        reach: Reach::Agent,
        handler: handler(carry_out::<C>)
            .takes::<NodeVolumeRequest<Doc<'_, DynamicVolume>>>()
            .texts(&["node_id"]),
    }]
}

/// Has the node of a volume do something with it.
pub(super) async fn ask<C: Cluster>(
    call: &Call<C>,
    action: Action,
    volume: &DynamicVolume,
) -> Result<MadeVolume, ApiError> {
    ask_node(&*call.backend, volume.node(), action.word(), encode(&Doc::Borrowed(volume))?).await
}

/// Registers a volume on its node, unless its directory overlaps a foreign one.
pub(super) async fn register<C: Cluster>(
    call: &Call<C>,
    volume: &DynamicVolume,
    foreign: ForeignPaths,
) -> Result<MadeVolume, ApiError> {
    foreign.check(&volume.host_path)?;
    let request = NodeVolumeRequest { volume: Doc::Borrowed(volume), foreign_paths: Some(foreign.0) };
    ask_node(&*call.backend, volume.node(), Action::Register.word(), encode(&request)?).await
}

fn encode(request: &impl Serialize) -> Result<String, ApiError> {
    serde_json::to_string(request).map_err(|error| ApiError::internal(error.to_string()))
}

/// Sends JSON to the client of a node, through whichever server it is connected to.
pub(crate) async fn ask_node<C: Cluster, T: DeserializeOwned>(
    backend: &C,
    node: NodeId,
    action: &str,
    json: String,
) -> Result<T, ApiError> {
    let mut request = Request::new(Body::from(json));
    *request.method_mut() = http::Method::PUT;
    let uri = format!("/v1/client/volume/{action}?node_id={node}");
    *request.uri_mut() = uri.parse().map_err(|_| ApiError::internal("invalid URL"))?;
    request.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    serde_json::from_slice(&answer_of_node(backend, node, request, MAX_ANSWER).await?)
        .map_err(|error| ApiError::internal(format!("cannot read the answer of node {node}: {error}")))
}

/// Passes a request to the client of a node and reads its answer, of at most `limit` bytes.
pub(super) async fn answer_of_node<C: Cluster>(
    backend: &C,
    node: NodeId,
    request: Request,
    limit: usize,
) -> Result<Bytes, ApiError> {
    let response = backend.to_node(node, request).await?;
    let status = response.status();
    let kind = ErrorKind::from_headers(response.headers()).unwrap_or(ErrorKind::of_status(status));
    let answer = body::collect_at_most(response.into_body(), limit).await?;
    if status != StatusCode::OK {
        return Err(ApiError::internal(String::from_utf8_lossy(&answer).trim()).with_kind(kind));
    }
    Ok(answer)
}

/// `PUT /v1/client/volume/:action`
async fn carry_out<C: Cluster>(mut call: Call<C>) -> Result<Json<NodeVolumeAnswer>, ApiError> {
    if !call.authorized.caller().is_agent() {
        return Err(ApiError::permission_denied());
    }
    if let Some(reply) = answered_elsewhere(&mut call).await? {
        return Ok(Json::assume(reply));
    }
    let client = call
        .backend
        .local_client()
        .ok_or_else(|| ApiError::internal("this agent is not a client").with_kind(ErrorKind::Unsupported))?;
    if call.param("action") == "csi" {
        let request = serde_json::from_slice(&call.take_body().await?);
        let request = request.map_err(|error| ApiError::bad_request(error.to_string()))?;
        return Json::new(&NodeVolumeAnswer::Csi(client.call_csi(request).await));
    }
    let action = Action::ALL.into_iter().find(|action| action.word() == call.param("action"));
    let action = action.ok_or_else(ApiError::resource_not_found)?;
    let request = call.take::<NodeVolumeRequest<Sent<DynamicVolume>>>().await?;
    let draft = request.volume.draft().map_err(|error| ApiError::bad_request(error.to_string()))?;
    let volume = draft.unwrap_or_default().resolve();

    if let Some(foreign) = request.foreign_paths.map(ForeignPaths) {
        let path = volume.host_path.clone();
        let checked = tokio::task::spawn_blocking(move || foreign.check_on_disk(&path)).await;
        checked.map_err(|_| ApiError::internal("cannot resolve the host path"))??;
    }

    let made = match action {
        Action::Create => client.create_volume(volume).await,
        Action::Register => client.register_volume(volume).await,
        Action::Delete => client.delete_volume(volume).await.map(|()| MadeVolume::default()),
    };
    Json::new(&NodeVolumeAnswer::Host(made.map_err(ApiError::internal)?))
}
