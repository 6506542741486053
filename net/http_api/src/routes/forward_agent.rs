//! Forwarding of requests to the agent that `node_id` or `server_id` names.

use model::NodeId;

use super::locate::{forward_to_server, request};
use crate::answer::ReplyBody;
use crate::cluster::Cluster;
use crate::{ApiError, Call, ErrorKind, Position, Reply};

/// The query parameters that name another agent.
pub(super) const AGENT_PARAMETERS: &[&str] = &["node_id", "server_id"];

/// Passes the call on when it names another agent; none when this one is to answer.
pub(super) async fn answered_elsewhere<C: Cluster>(call: &mut Call<C>) -> Result<Option<Reply>, ApiError> {
    let node = call.query.raw.text("node_id").to_owned();
    let server = call.query.raw.text("server_id").to_owned();
    let response = match (node.as_str(), server.as_str()) {
        ("", "") => return Ok(None),
        (node, "") if is_local(call, node) => return Ok(None),
        // A client knows no other agent. What a server has sent here is not sent back.
        (_, "") | ("", _)
            if call.backend.position() == Position::Client
                && call.authorized.caller().forwarded.is_none() =>
        {
            return forward_to_server(call).await.map(Some);
        }
        ("", server) => {
            let own = call.backend.agent().name;
            let servers = call.backend.servers();
            let leader = server == "leader";
            let region = call.backend.region();
            let server = super::members::unspelled(server, &call.backend.members());
            let found = servers.iter().find(|peer| {
                if leader { peer.leader } else { is_named(&peer.name, &peer.id, region, &server) }
            });
            let found = found.ok_or_else(|| {
                ApiError::internal(format!("unknown Nomad server {server}")).with_kind(ErrorKind::NotFound)
            })?;
            if found.name == own {
                return Ok(None);
            }
            let address = found.address.clone();
            let request = request(call);
            call.backend.to_server(&address, request).await?
        }
        (node, "") => {
            let unknown = || ApiError::not_found(format!("Unknown node {node:?}"));
            let id: NodeId = node.parse().map_err(|_| unknown())?;
            call.backend.snapshot().node(id).ok_or_else(unknown)?;
            let request = request(call);
            call.backend.to_node(id, request).await?
        }
        _ => return Err(ApiError::bad_request("Cannot target node and server simultaneously")),
    };
    Ok(Some(Reply::new(ReplyBody::Response(Box::new(response)))))
}

fn is_local<C: Cluster>(call: &Call<C>, node: &str) -> bool {
    call.backend.local_client().is_some_and(|local| local.node().to_string() == node)
}

/// Whether `wanted` is a server's id, its name, or its name with the region.
fn is_named(name: &str, id: &str, region: &str, wanted: &str) -> bool {
    wanted == id
        || wanted == name
        || wanted.strip_suffix(region).and_then(|rest| rest.strip_suffix('.')) == Some(name)
}
