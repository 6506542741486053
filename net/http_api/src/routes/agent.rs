//! `/v1/agent/…`

use api::view::{ConditionView, Member};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::members::member_view;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::condition::condition_view;
use crate::{ApiError, Call, ErrorKind, Json, Position, Reply, Route};

/// An agent's description of itself.
#[derive(Serialize, JsonSchema)]
struct AgentSelf<'a> {
    config: &'a Value,
    member: Member,
    stats: &'a Value,
}

/// The health of the parts that an agent runs.
#[derive(Serialize, JsonSchema)]
struct AgentHealth {
    #[serde(skip_serializing_if = "Option::is_none")]
    server: Option<AgentPartHealth>,
    #[serde(skip_serializing_if = "Option::is_none")]
    client: Option<AgentPartHealth>,
}

/// The health of an agent's server or client.
#[derive(Serialize, JsonSchema)]
struct AgentPartHealth {
    message: &'static str,
    ok: bool,
}

impl AgentPartHealth {
    const fn new(ok: bool, problem: &'static str) -> Self {
        Self { message: if ok { "ok" } else { problem }, ok }
    }
}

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
        get("/v1/agent/conditions", &[Capability::AgentRead], Scope::Cluster, handler(conditions::<C>)),
        get("/v1/agent/health", &[], Scope::Open, handler(health::<C>).lists(&["type"])),
        get("/v1/agent/servers", &[Capability::AgentRead], Scope::Cluster, handler(servers::<C>)),
        Route::of_cluster(
            Method::Write,
            "/v1/agent/servers",
            &[Capability::AgentWrite],
            Reach::Agent,
            handler(set_servers::<C>).lists(&["address"]).requires(&["address"]),
        ),
    ]
}

/// `GET /v1/agent/self`
async fn this<C: Cluster>(call: Call<C>) -> Result<Json<AgentSelf<'static>>, ApiError> {
    let agent = call.backend.agent();
    let members = call.backend.members();
    let is_own = |member: &&gossip::Member| {
        *member.profile.name == *agent.name && *member.profile.region == *call.backend.region()
    };
    let member = match members.iter().find(is_own) {
        Some(own) => member_view(own, agent.version),
        None => Member { status: "none".to_owned(), ..Member::default() },
    };
    Json::new(&AgentSelf { config: &agent.config, member, stats: &agent.stats })
}

/// `GET /v1/agent/servers`: those that the client part of the agent knows
async fn servers<C: Cluster>(call: Call<C>) -> Result<Json<Vec<String>>, ApiError> {
    Json::new(&call.backend.client_servers().ok_or_else(no_client)?)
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

/// `GET /v1/agent/conditions`
async fn conditions<C: Cluster>(call: Call<C>) -> Result<Json<Vec<ConditionView>>, ApiError> {
    Json::new(&call.backend.conditions().iter().map(condition_view).collect())
}

/// `GET /v1/agent/health?type=server&type=client`
async fn health<C: Cluster>(call: Call<C>) -> Result<Json<AgentHealth>, ApiError> {
    let wanted: Vec<&str> = call.query.raw.all("type").collect();
    let asks = |kind: &str| wanted.is_empty() || wanted.contains(&kind);
    let server = (asks("server") && call.backend.position() != Position::Client)
        .then(|| AgentPartHealth::new(call.backend.contact().known_leader, "No cluster leader"));
    let client = (asks("client") && call.backend.local_client().is_some()).then(|| {
        let has_servers = call.backend.client_servers().is_some_and(|servers| !servers.is_empty());
        AgentPartHealth::new(has_servers, "no known servers")
    });

    let health = AgentHealth { server, client };
    if health.server.iter().chain(&health.client).all(|part| part.ok) {
        return Json::new(&health);
    }
    let text = serde_json::to_string(&health).map_err(|error| ApiError::internal(error.to_string()))?;
    Err(ApiError::internal(text).with_kind(ErrorKind::Unavailable))
}
