//! `/v1/client/…` about a node: figures, metadata, tidying up. Answered by the node's own agent.

use std::collections::BTreeMap;

use http::StatusCode;
use serde_json::{Value, json};

use super::body::field;
use super::locate::{CallTarget, alloc_id, place_of_node};
use crate::authorize::{Capability, Scope};
use crate::cluster::{Cluster, NodeMetadata};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, Reply, Route};

const METADATA: &str = "/v1/client/metadata";
/// Seconds that an identity of a node is said to last.
const LIFETIME: i64 = 24 * 60 * 60;

/// The endpoints of one node's client.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = |method, path, capability, handler: Handler<C>| Route {
        method,
        path,
        capability,
        scope: Scope::Cluster,
        filter: Filter::None,
        reach: Reach::Agent,
        handler,
    };
    vec![
        route(Method::Get, "/v1/client/stats", &[Capability::NodeRead], handler(stats::<C>)),
        route(Method::Any, "/v1/client/gc", &[Capability::NodeWrite], handler(gc::<C>)),
        route(Method::Write, "/v1/client/foreign/stop", &[Capability::NodeWrite], handler(stop_foreign::<C>)),
        route(Method::Get, "/v1/client/identity", &[Capability::NodeRead], handler(identity::<C>)),
        route(
            Method::Write,
            "/v1/client/identity/renew",
            &[Capability::NodeWrite],
            handler(renew_identity::<C>),
        ),
        route(Method::Get, METADATA, &[Capability::NodeRead], handler(metadata::<C>)),
        route(Method::Post, METADATA, &[Capability::NodeWrite], handler(apply_metadata::<C>)),
    ]
}

/// `GET /v1/client/stats?node_id=…`
async fn stats<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    match place_of_node(&mut call, StatusCode::NOT_FOUND).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(local) => Reply::json(&local.host_stats()),
    }
}

/// `GET /v1/client/gc?node_id=…`, with any method
async fn gc<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    match place_of_node(&mut call, StatusCode::INTERNAL_SERVER_ERROR).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(local) => {
            local.collect_garbage(None).await.map_err(ApiError::internal)?;
            Ok(Reply::empty())
        }
    }
}

/// `PUT /v1/client/foreign/stop?node_id=…&alloc_id=…`: ends what the node runs for another cluster, or one allocation of it
async fn stop_foreign<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let alloc = call.query.raw.text("alloc_id").to_owned();
    let alloc = if alloc.is_empty() { None } else { Some(alloc_id(&alloc)?) };
    match place_of_node(&mut call, StatusCode::NOT_FOUND).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(local) => {
            let stopped = local.stop_foreign(alloc).await.map_err(ApiError::bad_request)?;
            Reply::json(&json!({ "Stopped": stopped }))
        }
    }
}

/// `GET /v1/client/identity?node_id=…`: the claims of the token that a node of Nomad has. A node here proves who it is by its
/// connection and its secret, so that these are as of now.
async fn identity<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let local = match place_of_node(&mut call, StatusCode::INTERNAL_SERVER_ERROR).await? {
        CallTarget::Elsewhere(reply) => return Ok(reply),
        CallTarget::Here(local) => local,
    };
    let (agent, region, node) = (call.backend.agent(), call.backend.region(), local.node());
    let pool = match agent.config["Client"]["NodePool"].as_str() {
        None | Some("") => "default",
        Some(pool) => pool,
    };
    let seconds = call.backend.now().0 / 1_000_000_000;
    let id = model::EvalId::derive(&[node.0, u128::from(seconds.unsigned_abs())]);
    let mut claims = json!({
        "aud": "nomadproject.io", "exp": seconds + LIFETIME, "iat": seconds, "jti": id.to_string(), "nbf": seconds,
        "nomad_node_datacenter": agent.datacenter, "nomad_node_id": node.to_string(), "nomad_node_pool": pool,
        "sub": format!("node:{region}:{pool}:{node}:default"),
    });
    if let Some(class) = agent.config["Client"]["NodeClass"].as_str().filter(|class| !class.is_empty()) {
        claims["nomad_node_class"] = class.into();
    }
    Reply::json(&json!({ "Claims": claims }))
}

/// `PUT /v1/client/identity/renew`: there is nothing that could grow old.
async fn renew_identity<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let bytes = call.take_body().await?;
    let body = call.decode_json(&bytes).await?;
    if call.query.raw.text("node_id").is_empty()
        && let Some(node) = field(&body, "NodeID").and_then(Value::as_str).filter(|node| !node.is_empty())
    {
        call.name_node(node)?;
    }
    call.put_back(bytes);
    match place_of_node(&mut call, StatusCode::INTERNAL_SERVER_ERROR).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(_) => Reply::json(&json!({})),
    }
}

/// `GET /v1/client/metadata?node_id=…`
async fn metadata<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    match place_of_node(&mut call, StatusCode::INTERNAL_SERVER_ERROR).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(local) => show(&local.metadata()),
    }
}

/// `POST /v1/client/metadata?node_id=…` with `{"NodeID": …, "Meta": {"key": "value", "other": null}}`
async fn apply_metadata<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let bytes = call.take_body().await?;
    let body = call.decode_json(&bytes).await?;
    let changes = changes(field(&body, "Meta"))?;
    if call.query.raw.text("node_id").is_empty()
        && let Some(node) = field(&body, "NodeID").and_then(Value::as_str).filter(|node| !node.is_empty())
    {
        call.name_node(node)?;
    }
    call.put_back(bytes);
    match place_of_node(&mut call, StatusCode::INTERNAL_SERVER_ERROR).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(local) => show(&local.apply_metadata(changes).await.map_err(ApiError::bad_request)?),
    }
}

fn show(metadata: &NodeMetadata) -> Result<Reply, ApiError> {
    let NodeMetadata { all, dynamic, fixed } = metadata;
    Reply::json(&json!({ "Dynamic": dynamic, "Meta": all, "Static": fixed }))
}

/// Reads what is to be changed; `null` takes a key away.
fn changes(meta: Option<&Value>) -> Result<BTreeMap<String, Option<String>>, ApiError> {
    let meta = meta.and_then(Value::as_object).filter(|meta| !meta.is_empty());
    let meta = meta.ok_or_else(|| ApiError::bad_request("missing required Meta object"))?;
    let mut changes = BTreeMap::new();
    for (key, value) in meta {
        if !is_key(key) {
            let text = format!("{key:?} is invalid; metadata keys must be valid dotted hcl identifiers");
            return Err(ApiError::bad_request(text));
        }
        let value = match value {
            Value::Null => None,
            Value::String(text) => Some(text.clone()),
            _ => return Err(ApiError::bad_request(format!("the value of {key:?} is not a string"))),
        };
        changes.insert(key.clone(), value);
    }
    Ok(changes)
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
        assert!(changes(Some(&json!({ "a": 1 }))).is_err() && changes(Some(&json!({}))).is_err());
        assert_eq!(changes(Some(&json!({ "a": null }))).unwrap().get("a"), Some(&None));
    }
}
