//! Tests of the link, with servers that only say whether they have a leader.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::SystemTime;

use client::ServerLink as _;
use model::link::SLOW_PING;
use wire::ca::{CaRequest, ClusterCa, LeafRequest};
use wire::frame::{Handler, Refusal, ResponseSender};
use wire::{Accepted, Credentials, EndpointConfig, Role};

use super::*;

#[derive(Default)]
struct FakeServer {
    has_leader: AtomicBool,
    handshakes: AtomicUsize,
}

impl Handler<ToServer> for FakeServer {
    async fn handle(&self, _: ToServer, answer: &mut ResponseSender<FromServer>) -> Result<(), Refusal> {
        let has_leader = self.has_leader.load(Ordering::SeqCst);
        let message = FromServer(if has_leader { ServerMessage::Pong } else { no_leader() });
        answer.send(&message).await.map_err(|error| Refusal::new(500, error.to_string()))
    }
}

fn no_leader() -> ServerMessage {
    ServerMessage::NoLeader("1 of 3 voters answers".into())
}

fn region() -> Region {
    Region::new("global").unwrap()
}

/// Starts two servers; returns them, their addresses and an endpoint for clients.
fn two_servers() -> (Vec<Arc<FakeServer>>, Vec<String>, Endpoint) {
    let ca = ClusterCa::create(&CaRequest::default(), SystemTime::now()).unwrap();
    let issue = |role| Credentials::issue(&ca, &LeafRequest::new(role, region()), SystemTime::now()).unwrap();
    let any_port = || EndpointConfig::new("127.0.0.1:0".parse().unwrap());
    let (mut servers, mut addresses) = (Vec::new(), Vec::new());
    for _ in 0..2 {
        let (endpoint, mut listener) = Endpoint::bind(any_port(), &issue(Role::Server)).unwrap();
        let server = Arc::new(FakeServer::default());
        servers.push(Arc::clone(&server));
        addresses.push(endpoint.local_addr().unwrap().to_string());
        tokio::spawn(async move {
            while let Some(Accepted::Client(connection)) = listener.next().await {
                connection.settled();
                server.handshakes.fetch_add(1, Ordering::SeqCst);
                let handler = Arc::clone(&server);
                tokio::spawn(wire::frame::serve::<ToServer, FakeServer>(connection, CLIENT_FRAME, handler));
            }
        });
    }
    (servers, addresses, Endpoint::dial_only(any_port(), &issue(Role::Client)).unwrap())
}

#[tokio::test]
async fn clients_with_the_same_list_start_at_different_servers() {
    let (_servers, addresses, endpoint) = two_servers();
    let mut reached = BTreeSet::new();
    for number in 0..16 {
        let link = QuicLink::new(endpoint.clone(), region(), addresses.clone());
        let link = link.spread_by(&format!("client-{number}"));
        reached.insert(link.connection().await.unwrap().remote_address());
    }
    assert_eq!(reached.len(), 2);
}

#[tokio::test]
async fn a_client_that_lost_its_server_tries_another_one_first() {
    let (_servers, addresses, endpoint) = two_servers();
    let link = QuicLink::new(endpoint, region(), addresses);
    for _ in 0..4 {
        let lost = link.connection().await.unwrap().remote_address();
        // Servers name each other in an order of their own.
        link.state().servers.reverse();
        link.hang_up("its server is silent");
        assert_ne!(link.connection().await.unwrap().remote_address(), lost);
    }
}

#[tokio::test]
async fn a_client_without_a_leader_shakes_hands_with_another_server_once() {
    let (servers, addresses, endpoint) = two_servers();
    let link = QuicLink::new(endpoint, region(), addresses.clone());
    let present = link.connection().await.unwrap();
    let other = usize::from(present.remote_address().to_string() == addresses[0]);
    let mut candidates = Candidates::default();
    for _ in 0..3 {
        link.notice(&present, no_leader(), &mut candidates).await;
    }
    assert!(!present.is_closed());

    servers[other].has_leader.store(true, Ordering::SeqCst);
    link.notice(&present, no_leader(), &mut candidates).await;
    assert_eq!(link.connection().await.unwrap().remote_address().to_string(), addresses[other]);
    assert_eq!(servers[other].handshakes.load(Ordering::SeqCst), 1);
}

#[tokio::test]
async fn a_client_that_is_told_to_slow_down_looks_at_its_connection_less_often() {
    let (_servers, addresses, endpoint) = two_servers();
    let link = Link(Arc::new(QuicLink::new(endpoint, region(), addresses)));
    let connection = link.0.connection().await.unwrap();
    link.0.notice(&connection, ServerMessage::SlowDown, &mut Candidates::default()).await;
    assert_eq!(link.ping().await.unwrap(), SLOW_PING.to_duration());
}

#[tokio::test]
async fn a_client_that_was_told_of_one_server_only_looks_for_a_leader_among_the_configured_ones() {
    let (servers, addresses, endpoint) = two_servers();
    let link = QuicLink::new(endpoint, region(), addresses.clone());
    link.state().servers.truncate(1);
    let present = link.connection().await.unwrap();
    servers[1].has_leader.store(true, Ordering::SeqCst);
    link.notice(&present, no_leader(), &mut Candidates::default()).await;
    assert_eq!(link.connection().await.unwrap().remote_address().to_string(), addresses[1]);
}
