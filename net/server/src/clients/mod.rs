//! The table of connected clients: their signs of life, and the wake-ups of their pushes.
//!
//! Limits: at most [`MAX_CLIENTS`] connections.

mod backlog;
mod catalog;
mod duplicates;
mod push_window;
mod pusher;
mod session;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use control::alloc_watch::{Dirty, changed_allocs};
use model::link::{QUICK_CLIENTS, ServerMessage};
use model::{Nanos, NodeId};
use parking_lot::Mutex;
use state::{Change, News, State};
use tokio::sync::Notify;
use wire::Connection;

use crate::authority::ConnectedClient;
use crate::forgotten::{NodePresence, Removals};
use crate::pings::{Signs, quick_places};
pub(crate) use catalog::CatalogStreams;
use duplicates::Host;
pub(crate) use push_window::PushWindow;
pub(crate) use session::{ClientContext, serve};

/// Clients connected to one server at a time.
pub(crate) const MAX_CLIENTS: usize = 65_536;

/// Slow clients that are hung up on at one look when the crowd has gone. They come back as quick ones, as the leader expects.
const HURRIED_AT_ONCE: usize = 8;

/// The reason given for closing the connection of a node that was purged or garbage-collected.
const FORGOTTEN: &str = "the node was forgotten: register again";

/// The reason given for closing a connection whose node has registered over another one.
const DISPLACED: &str = "another connection has registered this node";

/// Wakes the push of one client, which finds here what it has to look at.
struct Wake {
    arrived: Notify,
    dirty: Mutex<Dirty>,
    /// An additional message for the client; only the latest is kept.
    notice: Mutex<Option<ServerMessage>>,
    /// Whether the client has yet to be told to ping less often.
    slow_down: AtomicBool,
}

impl Wake {
    fn take_notices(&self) -> impl Iterator<Item = ServerMessage> + use<> {
        let slow_down = self.slow_down.swap(false, Ordering::Relaxed).then_some(ServerMessage::SlowDown);
        self.notice.lock().take().into_iter().chain(slow_down)
    }
}

/// A client that is connected to this server.
#[derive(Clone)]
struct Connected {
    connection: Connection<wire::Client>,
    wake: Arc<Wake>,
    signs: Signs,
    standing: NodePresence,
    host: Host,
    /// Whether the state named another host for this node at the last check.
    seems_displaced: bool,
    /// Tells this connection from a later one of the same node.
    number: u64,
}

/// A client's entry in the table, as its session knows it.
#[derive(Clone)]
struct Registered {
    node: NodeId,
    number: u64,
    wake: Arc<Wake>,
    /// The newest version of the protocol that the client knows.
    version: u16,
}

/// The clients connected to this server.
#[derive(Default)]
pub(crate) struct Clients {
    table: Mutex<Table>,
}

#[derive(Default)]
struct Table {
    by_node: BTreeMap<NodeId, Connected>,
    next_number: u64,
    removals: Removals,
}

impl Clients {
    /// The connection of a node, for requests in the other direction.
    pub(crate) fn connection(&self, node: NodeId) -> Option<Connection<wire::Client>> {
        self.table.lock().by_node.get(&node).map(|one| one.connection.clone())
    }

    /// Every connection with its node.
    pub(crate) fn connected(&self) -> Vec<ConnectedClient> {
        let table = self.table.lock();
        let client = |(node, one): (&NodeId, &Connected)| ConnectedClient {
            node: *node,
            number: one.number,
            connection: one.connection.clone(),
        };
        table.by_node.iter().map(client).collect()
    }

    /// Wakes the pushes of nodes that changed, or whose allocations did.
    pub(crate) fn notify(&self, state: &State, news: &News) {
        let mut table = self.table.lock();
        table.removals.note(state.index, news);
        let Some(changed) = changed_allocs(state, news) else {
            for one in table.by_node.values() {
                *one.wake.dirty.lock() = Dirty::Anything;
                one.wake.arrived.notify_one();
            }
            return;
        };
        for change in news.applied.iter().flat_map(|applied| &applied.changes) {
            if let Change::Node(node) = change
                && let Some(client) = table.by_node.get(node)
            {
                client.wake.arrived.notify_one();
            }
        }
        for (node, alloc) in changed {
            if let Some(one) = table.by_node.get(&node) {
                one.wake.dirty.lock().note(alloc);
                one.wake.arrived.notify_one();
            }
        }
    }

    /// The nodes from which something came since the last look. Hangs up on those that the state has forgotten: a
    /// client that still lives registers anew.
    pub(crate) fn alive(&self, state: &State) -> Vec<NodeId> {
        let mut alive = Vec::new();
        let mut table = self.table.lock();
        let are_due = table.removals.are_due(state.index);
        let mut to_hurry = if table.by_node.len() <= QUICK_CLIENTS { HURRIED_AT_ONCE } else { 0 };
        let mut places = quick_places(table.by_node.len());
        let now = Instant::now();
        for (node, one) in &mut table.by_node {
            if (are_due || !one.standing.known)
                && one.standing.is_forgotten(state.node(*node).is_some(), state.restored)
            {
                one.connection.close(FORGOTTEN);
                continue;
            }
            if one.signs.slows_down(&mut places) {
                one.connection.join_crowd();
                one.wake.slow_down.store(true, Ordering::Relaxed);
                one.wake.arrived.notify_one();
            }
            if one.signs.look(now, one.connection.was_active().then(|| one.connection.signs_of_life())) {
                alive.push(*node);
                // Right after a sign, so that it has the most time to come back.
                if one.signs.is_slow && to_hurry > 0 {
                    to_hurry -= 1;
                    one.connection.close("this server has few clients again: register again");
                }
            } else if one.signs.have_ceased() {
                one.connection.close("nothing was heard of the client");
            }
        }
        alive
    }

    /// Sends all clients a notice between their pushes, as far as their version knows the message.
    pub(crate) fn tell(&self, notice: &ServerMessage) {
        for one in self.table.lock().by_node.values() {
            *one.wake.notice.lock() = Some(notice.clone());
            one.wake.arrived.notify_one();
        }
    }

    /// Hangs up on all clients.
    pub(crate) fn hang_up(&self) {
        for one in self.table.lock().by_node.values() {
            one.connection.close("this server hears of no leader");
        }
    }

    /// Takes a client on; `restored` is when the state was last restored, as its server knows it.
    fn add(
        &self,
        node: NodeId,
        host: Host,
        connection: Connection<wire::Client>,
        version: u16,
        restored: u64,
    ) -> Option<Registered> {
        let mut table = self.table.lock();
        if table.by_node.len() >= MAX_CLIENTS && !table.by_node.contains_key(&node) {
            return None;
        }
        table.next_number += 1;
        let number = table.next_number;
        let wake = Arc::new(Wake {
            arrived: Notify::new(),
            dirty: Mutex::new(Dirty::Anything),
            notice: Mutex::new(None),
            slow_down: AtomicBool::new(false),
        });
        let signs = Signs::new(version, table.by_node.len());
        if signs.is_slow {
            connection.join_crowd();
        }
        let one = Connected {
            connection,
            wake: Arc::clone(&wake),
            signs,
            standing: NodePresence { known: false, restored },
            host,
            seems_displaced: false,
            number,
        };
        if let Some(displaced) = table.by_node.insert(node, one) {
            displaced.connection.close(DISPLACED);
        }
        Some(Registered { node, number, wake, version })
    }

    /// Notes that a connected client has registered again, perhaps with another address.
    fn update_host(&self, registered: &Registered, host: Host) {
        if let Some(client) = self.table.lock().by_node.get_mut(&registered.node)
            && client.number == registered.number
        {
            client.host = host;
        }
    }

    fn ping_every(&self, node: NodeId) -> Option<Nanos> {
        self.table.lock().by_node.get(&node).map(|one| one.signs.ping_every())
    }

    fn signs_of_life(&self, node: NodeId) -> Option<u64> {
        self.table.lock().by_node.get(&node).map(|one| one.connection.signs_of_life())
    }

    fn note_leaving(&self, node: NodeId) {
        if let Some(one) = self.table.lock().by_node.get_mut(&node) {
            one.signs.leaves();
        }
    }

    fn remove(&self, node: NodeId, number: u64) {
        let mut table = self.table.lock();
        if table.by_node.get(&node).is_some_and(|one| one.number == number) {
            table.by_node.remove(&node);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use model::link::{LINK_VERSION, SLOW_PING};
    use wire::ca::{CaRequest, ClusterCa, LeafRequest};
    use wire::{Accepted, Credentials, Endpoint, EndpointConfig, Expect, Region, Role};

    use super::*;

    /// Returns the client's and the server's end of a connection.
    pub(super) async fn client_connection() -> (Connection<wire::Client>, Connection<wire::Client>) {
        let (ca, region) =
            (ClusterCa::create(&CaRequest::default(), SystemTime::now()), Region::new("global"));
        let (ca, region) = (ca.unwrap(), region.unwrap());
        let bind = |role| {
            let credentials =
                Credentials::issue(&ca, &LeafRequest::new(role, region.clone()), SystemTime::now());
            Endpoint::bind(EndpointConfig::new("127.0.0.1:0".parse().unwrap()), &credentials.unwrap())
                .unwrap()
        };
        let ((server, mut listener), (client, _)) = (bind(Role::Server), bind(Role::Client));
        let (address, expect) = (server.local_addr().unwrap(), Expect::server(region));
        let (dialled, accepted) = tokio::join!(client.dial(address, &expect), listener.next());
        let Some(Accepted::Client(accepted)) = accepted else { panic!("no client arrived") };
        (dialled.unwrap(), accepted)
    }

    #[tokio::test]
    async fn one_client_too_many_has_an_early_one_told_to_slow_down_once_whatever_else_it_is_told() {
        let (clients, connection) = (Clients::default(), client_connection().await.0);
        let host = Host::of(&testkit::node(1));
        let add =
            |node| clients.add(NodeId(node), host.clone(), connection.clone(), LINK_VERSION, 0).unwrap();
        let all: Vec<Registered> = (0..).take(QUICK_CLIENTS + 1).map(add).collect();
        let told_after_a_look = || -> Vec<NodeId> {
            clients.alive(&State::default());
            clients.tell(&ServerMessage::LeaderAgain);
            let is_told =
                |one: &&Registered| one.wake.take_notices().any(|notice| notice == ServerMessage::SlowDown);
            all.iter().filter(is_told).map(|one| one.node).collect()
        };
        let last_early = all[QUICK_CLIENTS - 1].node;
        assert_eq!(told_after_a_look(), [last_early]);
        assert_eq!(told_after_a_look(), []);
        assert_eq!(clients.ping_every(last_early), Some(SLOW_PING));
    }
}
