//! `/v1/agent/…`

use http::StatusCode;
use serde_json::json;

use super::members::member;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, Position, Reply, Route};

/// The endpoints about the agent itself.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let get = |path, capability, scope, handler: Handler<C>| Route {
        method: Method::Get,
        path,
        capability,
        scope,
        filter: Filter::None,
        reach: Reach::Agent,
        handler,
    };
    vec![
        get("/v1/agent/self", &[Capability::AgentRead], Scope::Cluster, handler(this::<C>)),
        get("/v1/agent/health", &[], Scope::Open, handler(health::<C>)),
        get("/v1/agent/servers", &[Capability::AgentRead], Scope::Cluster, handler(servers::<C>)),
        Route::of_cluster(
            Method::Write,
            "/v1/agent/servers",
            &[Capability::AgentWrite],
            Reach::Agent,
            handler(set_servers::<C>),
        ),
    ]
}

/// `GET /v1/agent/self`
async fn this<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let agent = call.backend.agent();
    let members = call.backend.members();
    let is_own = |one: &&gossip::Member| {
        *one.profile.name == *agent.name && *one.profile.region == *call.backend.region()
    };
    let member = match members.iter().find(is_own) {
        Some(own) => member(own, agent.version),
        None => json!({
            "Addr": "", "DelegateCur": 0, "DelegateMax": 0, "DelegateMin": 0, "Name": "", "Port": 0,
            "ProtocolCur": 0, "ProtocolMax": 0, "ProtocolMin": 0, "Status": "none", "Tags": null,
        }),
    };
    Reply::json(&json!({ "config": agent.config, "member": member, "stats": agent.stats }))
}

/// `GET /v1/agent/servers`: those that the client part of the agent knows
async fn servers<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    Reply::json(&call.backend.client_servers().ok_or_else(no_client)?)
}

/// `PUT /v1/agent/servers?address=…&address=…`
async fn set_servers<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    call.backend.client_servers().ok_or_else(no_client)?;
    let addresses: Vec<String> = call.query.raw.all("address").map(str::to_owned).collect();
    if addresses.is_empty() {
        return Err(ApiError::bad_request("missing server address"));
    }
    call.backend.set_client_servers(addresses).await?;
    Ok(Reply::empty())
}

fn no_client() -> ApiError {
    ApiError::new(StatusCode::NOT_IMPLEMENTED, "Invalid method")
}

/// `GET /v1/agent/health?type=server&type=client`
async fn health<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let wanted: Vec<&str> = call.query.raw.all("type").collect();
    let asks = |kind: &str| wanted.is_empty() || wanted.contains(&kind);
    let mut body = json!({});
    let mut healthy = true;
    if asks("server") && call.backend.position() != Position::Client {
        let ok = call.backend.contact().known_leader;
        healthy &= ok;
        body["server"] = json!({ "message": if ok { "ok" } else { "No cluster leader" }, "ok": ok });
    }
    if asks("client") && call.backend.local_client().is_some() {
        let ok = call.backend.client_servers().is_some_and(|servers| !servers.is_empty());
        healthy &= ok;
        body["client"] = json!({ "message": if ok { "ok" } else { "no known servers" }, "ok": ok });
    }
    if healthy { Reply::json(&body) } else { Err(ApiError::internal(body.to_string())) }
}
