//! Two hosts with one node ID, as after a client's data directory was copied.
//!
//! The host that is connected keeps the ID for as long as it answers, and the other one is refused. A client closes its connection
//! before it opens the next, so one that reconnects, restarts or moves never finds its earlier self answering. The conflict is stored
//! as a node event, which lets every server keep the duplicate out while the holder is briefly away.
//!
//! Limits: other servers are asked only about a host that differs from the registered one, so that a crowd reconnects at no cost.
//! Copies with the same name and addresses are therefore noticed only at one server.

use std::net::SocketAddr;
use std::time::Duration;

use futures::future::join_all;
use model::{Name, Node, NodeEvent, NodeId, NodeStatus};
use state::State;
use wire::Connection;

use super::Clients;
use crate::leader_call::Calls;
use crate::protocol::{Claimant, PeerRequest, PeerResponse};
use crate::seed::now;

/// The time that a connected host has to show that it is still there.
const HOLDER_TIMEOUT: Duration = Duration::from_secs(2);
/// The time that another server has to find that out. It is well within the grace of a node that has merely moved.
const PEER_TIMEOUT: Duration = Duration::from_secs(3);
/// The feature level from which servers answer [`PeerRequest::NodeHolder`].
const NODE_HOLDER_LEVEL: u8 = 2;

/// Keys in the details of the node event.
const HOLDER: &str = "holder";
const DUPLICATE: &str = "duplicate";

const REMEDY: &str = "On the copy, stop the agent, empty its data_dir and start it again";

/// The parts of a registration that tell one host from another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Host {
    name: Name,
    http_address: Name,
    ip: Option<Name>,
}

impl Host {
    pub(super) fn of(node: &Node) -> Self {
        let ip = node.attributes.get("unique.network.ip-address").cloned();
        Self { name: node.name.clone(), http_address: node.http_addr.clone(), ip }
    }

    fn label(&self) -> String {
        let Self { name, http_address, ip } = self;
        match ip.as_deref().filter(|ip| !http_address.contains(ip)) {
            Some(ip) => format!("{name} at {http_address} on {ip}"),
            None => format!("{name} at {http_address}"),
        }
    }

    fn claimant(&self, source: SocketAddr) -> Claimant {
        Claimant { host: self.label(), source: source.to_string() }
    }
}

impl Clients {
    /// Returns the host that is connected here as `node`, if it answers.
    pub(crate) async fn live_holder(&self, node: NodeId) -> Option<Claimant> {
        let client = self.table.lock().by_node.get(&node).cloned()?;
        let answers = client.connection.answers_within(HOLDER_TIMEOUT).await;
        answers.then(|| client.host.claimant(client.connection.remote_address()))
    }

    /// Disconnects hosts whose node was registered by another host, as when two arrive at different servers at once. They register
    /// again, which settles who keeps the ID. It takes two calls, since `state` may lag behind a registration.
    pub(crate) fn disconnect_displaced(&self, state: &State) {
        for (id, client) in &mut self.table.lock().by_node {
            let is_displaced = state.node(*id).is_some_and(|node| Host::of(node) != client.host);
            if std::mem::replace(&mut client.seems_displaced, is_displaced) && is_displaced {
                client.connection.close(super::DISPLACED);
            }
        }
    }
}

/// Returns the reason to refuse a new connection's registration if another host uses its ID, and reports the conflict.
pub(super) async fn refusal(
    calls: &Calls,
    node: &Node,
    connection: &Connection<wire::Client>,
) -> Option<String> {
    // A wrong secret is refused by the leader, and must not leave events on somebody else's node.
    let known =
        calls.local.store.snapshot().node(node.id).filter(|known| known.secret == node.secret)?.clone();
    let (registered, host) = (Host::of(&known), Host::of(node));
    let is_other_host = host != registered;
    let is_expected = known.status == NodeStatus::Ready || known.awaited;

    let earlier = recorded_conflict(&known, &registered, &host);
    let conflict = match earlier {
        Some(event) if is_other_host && is_expected => event.message.clone(),
        Some(_) | None => {
            let mut holder = holder_here(&calls.local.clients, node.id, connection).await;
            if holder.is_none() && is_other_host {
                connection.settled();
                holder = holder_elsewhere(calls, node.id).await;
            }

            let event = conflict_event(&holder?, &host.claimant(connection.remote_address()));
            let message = event.message.clone();
            if earlier.is_none() {
                // If this fails, the duplicate's next attempt records it.
                let _ = calls.leader(PeerRequest::NodeEvents { node: node.id, events: vec![event] }).await;
            }
            message
        }
    };

    let reason = format!("{conflict}. {REMEDY}");
    tracing::warn!(node = %node.id, "{reason}");
    Some(reason)
}

async fn holder_here(
    clients: &Clients,
    node: NodeId,
    newcomer: &Connection<wire::Client>,
) -> Option<Claimant> {
    if clients.connection(node)?.remote_address() == newcomer.remote_address() {
        return None;
    }

    // Others can shake hands while this one waits.
    newcomer.settled();
    clients.live_holder(node).await
}

async fn holder_elsewhere(calls: &Calls, node: NodeId) -> Option<Claimant> {
    let others = calls.addresses().into_iter().filter(|address| *address != calls.local.this.address);
    let requests = others.map(|address| tokio::time::timeout(PEER_TIMEOUT, holder_at(calls, address, node)));
    join_all(requests).await.into_iter().find_map(|answer| answer.ok()?)
}

async fn holder_at(calls: &Calls, server: String, node: NodeId) -> Option<Claimant> {
    let hello = calls.peer(&server, &PeerRequest::Hello(calls.local.this.clone())).await;
    if !matches!(hello, Ok(PeerResponse::Hello { this, .. }) if this.level >= NODE_HOLDER_LEVEL) {
        return None;
    }

    let answer = calls.peer(&server, &PeerRequest::NodeHolder(node)).await;
    if let Ok(PeerResponse::NodeHolder(holder)) = answer { holder } else { None }
}

fn recorded_conflict<'a>(node: &'a Node, holder: &Host, duplicate: &Host) -> Option<&'a NodeEvent> {
    node.events.iter().rfind(|event| {
        let names =
            |key: &str, host: &Host| event.details.get(key).is_some_and(|label| **label == host.label());
        names(HOLDER, holder) && names(DUPLICATE, duplicate)
    })
}

fn conflict_event(holder: &Claimant, duplicate: &Claimant) -> NodeEvent {
    let message = format!(
        "Two hosts share this node ID: {} (from {}) keeps it, and the duplicate {} (from {}) is refused",
        holder.host, holder.source, duplicate.host, duplicate.source
    );
    let details = [(HOLDER, holder), (DUPLICATE, duplicate)];
    NodeEvent {
        time: now(),
        subsystem: "Cluster".into(),
        message: message.into(),
        details: details.map(|(key, claimant)| (key.into(), claimant.host.as_str().into())).into(),
        create_index: 0,
    }
}

#[cfg(test)]
mod tests {
    use model::link::LINK_VERSION;

    use super::*;
    use crate::clients::tests::client_connection;

    #[tokio::test]
    async fn a_host_holds_its_id_until_it_closes_its_connection() {
        let (clients, node) = (Clients::default(), testkit::node(1));
        let (dialled, accepted) = client_connection().await;
        clients.add(node.id, Host::of(&node), accepted, LINK_VERSION, 0);
        assert!(clients.live_holder(node.id).await.is_some());

        dialled.close("the client reconnects");
        assert!(clients.live_holder(node.id).await.is_none());
    }

    #[tokio::test]
    async fn a_displaced_host_is_disconnected_whichever_server_took_the_other() {
        let (clients, node) = (Clients::default(), testkit::node(1));
        let (first, second) = (client_connection().await, client_connection().await);
        for (_, accepted) in [&first, &second] {
            clients.add(node.id, Host::of(&node), accepted.clone(), LINK_VERSION, 0);
        }
        assert!(first.1.is_closed());

        let copy = Node { name: "copy".into(), ..node.clone() };
        let closed = [&copy, &node, &node, &copy, &copy].map(|registered| {
            clients.disconnect_displaced(&state::Builder::new().node(registered.clone()).build());
            second.1.is_closed()
        });
        assert_eq!(closed, [false, false, false, false, true]);
    }
}
