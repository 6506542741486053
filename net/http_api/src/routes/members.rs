//! `/v1/agent/members`, `join`, `force-leave` and `keyring/…`: the servers of all regions.

use api::request::GossipKeyRequest;
use api::view::{self, GossipKeys, JoinAnswer, Members};
use gossip::leaving::Listed;
use gossip::{KeyOrder, KeyReport, Member};
use http::StatusCode;
use model::errors_occurred;
use serde::Serialize;

use super::locate::forward_to_server;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Call, Departure, Json, Position, Reply, Route};

/// The answer for a server that was told to leave, but still runs.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct ServerStays {
    /// The reason, with advice.
    stays: String,
}

/// The endpoints about who belongs to the cluster.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = Route::<C>::of_cluster;
    const READ: &[Capability] = &[Capability::NodeRead];
    const WRITE: &[Capability] = &[Capability::AgentWrite];
    vec![
        route(Method::Get, "/v1/agent/members", READ, Reach::Agent, handler(members::<C>)),
        route(
            Method::Write,
            "/v1/agent/join",
            WRITE,
            Reach::Agent,
            handler(join::<C>).lists(&["address"]).requires(&["address"]),
        ),
        route(
            Method::Write,
            "/v1/agent/force-leave",
            WRITE,
            Reach::Leader,
            handler(force_leave::<C>).texts(&["node"]).requires(&["node"]).flags(&["prune"]),
        ),
        Route {
            scope: Scope::Cluster,
            ..route(
                Method::Any,
                "/v1/agent/keyring/:order",
                WRITE,
                Reach::Agent,
                handler(keyring::<C>).takes::<GossipKeyRequest>(),
            )
        },
    ]
}

/// `GET /v1/agent/members`
async fn members<C: Cluster>(mut call: Call<C>) -> Result<Json<Members>, ApiError> {
    if call.backend.position() == Position::Client {
        // Clients take no part in gossip: a server knows.
        return forward_to_server(&mut call).await.map(Json::assume);
    }
    let agent = call.backend.agent();
    let known = call.backend.members();
    let mut members: Vec<&Member> = known.iter().collect();
    members.sort_by_key(|member| (&member.profile.region, &member.profile.name, member.profile.id));
    let show = |member: &Member| {
        let mut shown = member_view(member, agent.version);
        if member.status == gossip::Status::Alive && call.backend.is_leaving(member.profile.id) {
            shown.status = "leaving".into();
        }
        shown
    };
    let members = members.into_iter().map(show).collect();
    Json::new(&Members {
        members,
        server_dc: agent.datacenter,
        server_name: agent.name,
        server_region: call.backend.spelled_region().to_owned(),
    })
}

/// A server as `/v1/agent/members` and `/v1/agent/self` show it: `version` is that of the API, since clients ask for a
/// least one of Nomad's; its own is the revision.
pub(super) fn member_view(member: &Member, version: &str) -> view::Member {
    let profile = &member.profile;
    let (host, port) = profile.address.rsplit_once(':').unwrap_or((&profile.address, "0"));
    let (id, expect) = (format!("{:016x}", profile.id), profile.expect.to_string());
    let mut tags = vec![
        ("role", "nomad"),
        ("region", profile.spelled_region()),
        ("dc", &profile.datacenter),
        ("id", &id),
        ("port", port),
        ("rpc_addr", host),
        ("build", version),
        ("revision", profile.release()),
        ("vsn", "1"),
        ("raft_vsn", "3"),
    ];
    if profile.expect > 0 {
        tags.push(("expect", &expect));
    }
    if profile.expect == 1 {
        tags.push(("bootstrap", "1"));
    }
    let tags = tags.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();

    view::Member {
        addr: host.to_owned(),
        delegate_cur: 4,
        delegate_max: 5,
        delegate_min: 2,
        name: format!("{}.{}", profile.name, profile.spelled_region()),
        port: port.parse::<u16>().unwrap_or(0),
        protocol_cur: 2,
        protocol_max: 5,
        protocol_min: 1,
        status: member.status.as_str().to_owned(),
        tags,
    }
}

/// The name of a server as the list of members shows it, with the region in lower case; any other name as it is.
pub(super) fn unspelled(name: &str, members: &[Member]) -> String {
    let plain = members.iter().find_map(|member| {
        let region = name.strip_prefix(&*member.profile.name)?.strip_prefix('.')?;
        region
            .eq_ignore_ascii_case(&member.profile.region)
            .then(|| format!("{}.{}", member.profile.name, member.profile.region))
    });
    plain.unwrap_or_else(|| name.to_owned())
}

/// `PUT /v1/agent/join?address=…&address=…`
async fn join<C: Cluster>(call: Call<C>) -> Result<Json<JoinAnswer>, ApiError> {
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
    Json::new(&JoinAnswer { joined: joined.count as u64, error, warning: String::new() })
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
        Departure::Stays(reason) => Json::new(&ServerStays { stays: reason }).map(Reply::from),
    }
}

/// `/v1/agent/keyring/list`, `install`, `use` and `remove`, with any method
async fn keyring<C: Cluster>(mut call: Call<C>) -> Result<Json<GossipKeys>, ApiError> {
    only_servers(&call)?;
    let GossipKeyRequest { key } = call.take_optional().await?.unwrap_or_default();
    let order = match call.param("order") {
        "list" => KeyOrder::List,
        "install" => KeyOrder::Install(key),
        "use" => KeyOrder::Use(key),
        "remove" => KeyOrder::Remove(key),
        _ => return Err(ApiError::resource_not_found()),
    };
    let lists = matches!(order, KeyOrder::List);
    let KeyReport { keys, complaints, skipped, servers } = call.backend.gossip_keys(order).await?;
    if !complaints.is_empty() {
        for (server, complaint) in &complaints {
            tracing::warn!("server {server} did not carry out a change of the gossip keys: {complaint}");
        }
        return Err(ApiError::internal(format!("{}/{servers} nodes reported failure", complaints.len())));
    }
    let mut answer = GossipKeys { num_nodes: servers as u64, ..GossipKeys::default() };
    answer
        .messages
        .extend(skipped.into_iter().map(|server| (server, "it is down and was skipped".to_owned())));
    if lists {
        answer.keys = keys.into_iter().map(|(key, count)| (key, count as u64)).collect();
    }
    Json::new(&answer)
}

fn only_servers<C: Cluster>(call: &Call<C>) -> Result<(), ApiError> {
    if call.backend.position() == Position::Client {
        return Err(ApiError::new(StatusCode::NOT_IMPLEMENTED, "Invalid method"));
    }
    Ok(())
}
