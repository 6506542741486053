//! `/v1/agent/members`, `join`, `force-leave` and `keyring/…`: the servers of all regions.

use gossip::leaving::Listed;
use gossip::{KeyOrder, KeyReport, Member};
use http::StatusCode;
use model::errors_occurred;
use serde_json::{Value, json};

use super::body::field;
use super::locate::forward_to_server;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Call, Departure, Position, Reply, Route};

/// The endpoints about who belongs to the cluster.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = Route::<C>::of_cluster;
    const READ: &[Capability] = &[Capability::NodeRead];
    const WRITE: &[Capability] = &[Capability::AgentWrite];
    vec![
        route(Method::Get, "/v1/agent/members", READ, Reach::Agent, handler(members::<C>)),
        route(Method::Write, "/v1/agent/join", WRITE, Reach::Agent, handler(join::<C>)),
        route(Method::Write, "/v1/agent/force-leave", WRITE, Reach::Leader, handler(force_leave::<C>)),
        Route {
            scope: Scope::Cluster,
            ..route(Method::Any, "/v1/agent/keyring/:order", WRITE, Reach::Agent, handler(keyring::<C>))
        },
    ]
}

/// `GET /v1/agent/members`
async fn members<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    if call.backend.position() == Position::Client {
        // Clients take no part in gossip: a server knows.
        return forward_to_server(&mut call).await;
    }
    let agent = call.backend.agent();
    let known = call.backend.members();
    let mut members: Vec<&Member> = known.iter().collect();
    members.sort_by_key(|member| (&member.profile.region, &member.profile.name, member.profile.id));
    let show = |one: &Member| {
        let mut shown = member(one, agent.version);
        if one.status == gossip::Status::Alive && call.backend.is_leaving(one.profile.id) {
            shown["Status"] = "leaving".into();
        }
        shown
    };
    let members: Vec<Value> = members.into_iter().map(show).collect();
    Reply::json(&json!({
        "Members": members, "ServerDC": agent.datacenter, "ServerName": agent.name,
        "ServerRegion": call.backend.spelled_region(),
    }))
}

/// A server as `/v1/agent/members` and `/v1/agent/self` show it: `version` is that of the API, since clients ask for a
/// least one of Nomad's; its own is the revision.
pub(super) fn member(member: &Member, version: &str) -> Value {
    let profile = &member.profile;
    let (host, port) = profile.address.rsplit_once(':').unwrap_or((&profile.address, "0"));
    let mut tags = json!({
        "role": "nomad", "region": profile.spelled_region(), "dc": &*profile.datacenter,
        "id": format!("{:016x}", profile.id), "port": port, "rpc_addr": host, "build": version,
        "revision": profile.release(),
        "vsn": "1", "raft_vsn": "3",
    });
    if profile.expect > 0 {
        tags["expect"] = profile.expect.to_string().into();
    }
    if profile.expect == 1 {
        tags["bootstrap"] = "1".into();
    }
    json!({
        "Addr": host, "DelegateCur": 4, "DelegateMax": 5, "DelegateMin": 2,
        "Name": format!("{}.{}", profile.name, profile.spelled_region()), "Port": port.parse::<u16>().unwrap_or(0),
        "ProtocolCur": 2, "ProtocolMax": 5, "ProtocolMin": 1, "Status": member.status.as_str(), "Tags": tags,
    })
}

/// The name of a server as the list of members shows it, with the region in lower case; any other name as it is.
pub(super) fn unspelled(name: &str, members: &[Member]) -> String {
    let plain = members.iter().find_map(|one| {
        let region = name.strip_prefix(&*one.profile.name)?.strip_prefix('.')?;
        region
            .eq_ignore_ascii_case(&one.profile.region)
            .then(|| format!("{}.{}", one.profile.name, one.profile.region))
    });
    plain.unwrap_or_else(|| name.to_owned())
}

/// `PUT /v1/agent/join?address=…&address=…`
async fn join<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    only_servers(&call)?;
    let addresses: Vec<String> = call.query.raw.all("address").map(str::to_owned).collect();
    if addresses.is_empty() {
        return Err(ApiError::bad_request("missing address to join"));
    }
    let joined = call.backend.join(addresses).await?;
    let lines: Vec<String> = joined
        .problems
        .iter()
        .map(|(address, problem)| format!("failed to join {address}: {problem}"))
        .collect();
    let error = if lines.is_empty() { String::new() } else { errors_occurred(&lines) };
    Reply::json(&json!({ "num_joined": joined.count, "error": error, "warning": "" }))
}

/// `PUT /v1/agent/force-leave?node=…&prune`
async fn force_leave<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let name = call.query.raw.text("node");
    if name.is_empty() {
        return Err(ApiError::bad_request("missing node to force leave"));
    }
    let listed = if call.query.raw.has("prune") { Listed::NoMore } else { Listed::AsLeft };
    let name = unspelled(name, &call.backend.members());
    match call.backend.force_leave(&name, listed).await? {
        Departure::Gone => Ok(Reply::empty()),
        Departure::Stays(reason) => Reply::json(&json!({ "Stays": reason })),
    }
}

/// `/v1/agent/keyring/list`, `install`, `use` and `remove`, with any method
async fn keyring<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    only_servers(&call)?;
    let body = call.take_optional_json().await?.unwrap_or(Value::Null);
    let key = field(&body, "Key").and_then(Value::as_str).unwrap_or_default().to_owned();
    let order = match call.param("order") {
        "list" => KeyOrder::List,
        "install" => KeyOrder::Install(key),
        "use" => KeyOrder::Use(key),
        "remove" => KeyOrder::Remove(key),
        _ => return Err(ApiError::resource_not_found()),
    };
    let lists = matches!(order, KeyOrder::List);
    let KeyReport { keys, complaints, servers } = call.backend.gossip_keys(order).await?;
    if !complaints.is_empty() {
        for (server, complaint) in &complaints {
            tracing::warn!("server {server} did not carry out a change of the gossip keys: {complaint}");
        }
        return Err(ApiError::internal(format!("{}/{servers} nodes reported failure", complaints.len())));
    }
    let keys = if lists { json!(keys) } else { json!({}) };
    Reply::json(&json!({ "Keys": keys, "Messages": {}, "NumNodes": servers }))
}

fn only_servers<C: Cluster>(call: &Call<C>) -> Result<(), ApiError> {
    if call.backend.position() == Position::Client {
        return Err(ApiError::new(StatusCode::NOT_IMPLEMENTED, "Invalid method"));
    }
    Ok(())
}
