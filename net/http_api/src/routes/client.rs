//! `/v1/client/…` about a node: figures, metadata, tidying up. Answered by the node's own agent.

use std::collections::BTreeMap;

use api::request::{NodeMetadataRequest, RenewIdentityRequest};
use api::view::{ForeignStopped, NodeMetadataView};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;

use super::locate::{CallTarget, alloc_id, peek, place_of_node};
use crate::authorize::{Capability, Scope};
use crate::cluster::{Cluster, NodeMetadata};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::stats::HostStatistics;
use crate::{ApiError, Call, Json, Reply, Route};

const METADATA: &str = "/v1/client/metadata";
/// Seconds that an identity of a node is said to last.
const LIFETIME: i64 = 24 * 60 * 60;

/// The identity of a node.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeIdentity<'a> {
    claims: NodeIdentityClaims<'a>,
}

/// The claims of a node's identity; times are seconds since the epoch.
#[derive(Serialize, JsonSchema)]
struct NodeIdentityClaims<'a> {
    aud: &'a str,
    exp: i64,
    iat: i64,
    jti: String,
    nbf: i64,
    nomad_node_datacenter: &'a str,
    nomad_node_id: String,
    nomad_node_pool: &'a str,
    sub: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    nomad_node_class: Option<&'a str>,
}

/// Confirms the renewal of a node's identity.
#[derive(Serialize, JsonSchema)]
struct NodeIdentityRenewed {}

/// The endpoints of one node's client.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = |method, path, capability, handler: Handler<C>| Route {
        method,
        path,
        capability,
        scope: Scope::Cluster,
        filter: Filter::None,
        reach: Reach::Agent,
        handler: handler.texts(&["node_id"]),
    };
    vec![
        route(Method::Get, "/v1/client/stats", &[Capability::NodeRead], handler(stats::<C>)),
        route(Method::Any, "/v1/client/gc", &[Capability::NodeWrite], handler(gc::<C>)),
        route(
            Method::Write,
            "/v1/client/foreign/stop",
            &[Capability::NodeWrite],
            handler(stop_foreign::<C>).texts(&["alloc_id"]),
        ),
        route(Method::Get, "/v1/client/identity", &[Capability::NodeRead], handler(identity::<C>)),
        route(
            Method::Write,
            "/v1/client/identity/renew",
            &[Capability::NodeWrite],
            handler(renew_identity::<C>).takes::<RenewIdentityRequest>(),
        ),
        route(Method::Get, METADATA, &[Capability::NodeRead], handler(metadata::<C>)),
        route(
            Method::Post,
            METADATA,
            &[Capability::NodeWrite],
            handler(apply_metadata::<C>).takes::<NodeMetadataRequest>(),
        ),
    ]
}

/// `GET /v1/client/stats?node_id=…`
async fn stats<C: Cluster>(mut call: Call<C>) -> Result<Json<HostStatistics>, ApiError> {
    match place_of_node(&mut call, StatusCode::NOT_FOUND).await? {
        CallTarget::Elsewhere(reply) => Ok(Json::assume(reply)),
        CallTarget::Here(local) => Json::new(&local.host_stats()),
    }
}

/// `GET /v1/client/gc?node_id=…`, with any method
async fn gc<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    match place_of_node(&mut call, StatusCode::INTERNAL_SERVER_ERROR).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(local) => {
            local.collect_garbage(None).await?;
            Ok(Reply::empty())
        }
    }
}

/// `PUT /v1/client/foreign/stop?node_id=…&alloc_id=…`: ends what the node runs for another cluster, or one allocation of it
async fn stop_foreign<C: Cluster>(mut call: Call<C>) -> Result<Json<ForeignStopped>, ApiError> {
    let alloc = call.query.raw.text("alloc_id").to_owned();
    let alloc = if alloc.is_empty() { None } else { Some(alloc_id(&alloc)?) };
    match place_of_node(&mut call, StatusCode::NOT_FOUND).await? {
        CallTarget::Elsewhere(reply) => Ok(Json::assume(reply)),
        CallTarget::Here(local) => {
            let stopped = local.stop_foreign(alloc).await?;
            Json::new(&ForeignStopped { stopped: stopped as u64 })
        }
    }
}

/// `GET /v1/client/identity?node_id=…`: the claims of the token that a node of Nomad has. A node here proves who it is by its
/// connection and its secret, so that these are as of now.
async fn identity<C: Cluster>(mut call: Call<C>) -> Result<Json<NodeIdentity<'static>>, ApiError> {
    let local = match place_of_node(&mut call, StatusCode::INTERNAL_SERVER_ERROR).await? {
        CallTarget::Elsewhere(reply) => return Ok(Json::assume(reply)),
        CallTarget::Here(local) => local,
    };
    let (agent, region, node) = (call.backend.agent(), call.backend.region(), local.node());
    let pool = match agent.config["Client"]["NodePool"].as_str() {
        None | Some("") => "default",
        Some(pool) => pool,
    };
    let seconds = call.backend.now().0 / 1_000_000_000;
    let id = model::EvalId::derive(&[node.0, u128::from(seconds.unsigned_abs())]);
    let claims = NodeIdentityClaims {
        aud: "nomadproject.io",
        exp: seconds + LIFETIME,
        iat: seconds,
        jti: id.to_string(),
        nbf: seconds,
        nomad_node_datacenter: &agent.datacenter,
        nomad_node_id: node.to_string(),
        nomad_node_pool: pool,
        sub: format!("node:{region}:{pool}:{node}:default"),
        nomad_node_class: agent.config["Client"]["NodeClass"].as_str().filter(|class| !class.is_empty()),
    };
    Json::new(&NodeIdentity { claims })
}

/// `PUT /v1/client/identity/renew`: there is nothing that could grow old.
async fn renew_identity<C: Cluster>(mut call: Call<C>) -> Result<Json<NodeIdentityRenewed>, ApiError> {
    let request: RenewIdentityRequest = peek(&mut call).await?;
    default_to_node(&mut call, &request.node_id)?;
    match place_of_node(&mut call, StatusCode::INTERNAL_SERVER_ERROR).await? {
        CallTarget::Elsewhere(reply) => Ok(Json::assume(reply)),
        CallTarget::Here(_) => Json::new(&NodeIdentityRenewed {}),
    }
}

/// `GET /v1/client/metadata?node_id=…`
async fn metadata<C: Cluster>(mut call: Call<C>) -> Result<Json<NodeMetadataView>, ApiError> {
    match place_of_node(&mut call, StatusCode::INTERNAL_SERVER_ERROR).await? {
        CallTarget::Elsewhere(reply) => Ok(Json::assume(reply)),
        CallTarget::Here(local) => show(local.metadata()),
    }
}

/// `POST /v1/client/metadata?node_id=…` with `{"NodeID": …, "Meta": {"key": "value", "other": null}}`
async fn apply_metadata<C: Cluster>(mut call: Call<C>) -> Result<Json<NodeMetadataView>, ApiError> {
    let request: NodeMetadataRequest = peek(&mut call).await?;
    check_changes(&request.meta)?;
    default_to_node(&mut call, &request.node_id)?;
    match place_of_node(&mut call, StatusCode::INTERNAL_SERVER_ERROR).await? {
        CallTarget::Elsewhere(reply) => Ok(Json::assume(reply)),
        CallTarget::Here(local) => show(local.apply_metadata(request.meta).await?),
    }
}

/// Directs the call to the node that its body names, unless the query names one.
fn default_to_node<C: Cluster>(call: &mut Call<C>, node: &str) -> Result<(), ApiError> {
    if call.query.raw.text("node_id").is_empty() && !node.is_empty() {
        call.name_node(node)?;
    }
    Ok(())
}

fn show(metadata: NodeMetadata) -> Result<Json<NodeMetadataView>, ApiError> {
    let NodeMetadata { all, dynamic, fixed } = metadata;
    Json::new(&NodeMetadataView { dynamic, meta: all, fixed })
}

fn check_changes(changes: &BTreeMap<String, Option<String>>) -> Result<(), ApiError> {
    if changes.is_empty() {
        return Err(ApiError::bad_request("missing required Meta object"));
    }
    if let Some(key) = changes.keys().find(|key| !is_key(key)) {
        let text = format!("{key:?} is invalid; metadata keys must be valid dotted hcl identifiers");
        return Err(ApiError::bad_request(text));
    }
    Ok(())
}

/// Whether a text is one or more identifiers of HCL with dots between them.
fn is_key(text: &str) -> bool {
    let identifier = |part: &str| {
        part.starts_with(|first: char| first.is_alphabetic() || first == '_')
            && part.chars().all(|letter| letter.is_alphanumeric() || matches!(letter, '_' | '-'))
    };
    text.split('.').all(identifier)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metadata_has_keys_that_job_files_can_name() {
        for (key, fits) in [
            ("rack", true),
            ("connect.log_level", true),
            ("a-b_c.d1", true),
            ("bad key!", false),
            ("1a", false),
            ("a..b", false),
            ("", false),
        ] {
            assert_eq!(is_key(key), fits, "{key:?}");
        }
        assert!(check_changes(&BTreeMap::new()).is_err());
        assert_eq!(check_changes(&BTreeMap::from([("a".to_owned(), None)])), Ok(()));
    }
}
