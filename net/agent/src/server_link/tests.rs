//! Tests of the link, with servers that only say whether they have a leader.

use std::collections::BTreeSet;
use std::net::UdpSocket;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::SystemTime;

use client::ServerLink as _;
use futures::future::join_all;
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

/// Returns sockets that never answer, as the hosts of dead servers, and their addresses.
fn dead_servers(count: usize) -> (Vec<UdpSocket>, Vec<String>) {
    let sockets: Vec<_> = (0..count).map(|_| UdpSocket::bind("127.0.0.1:0").unwrap()).collect();
    let addresses = sockets.iter().map(|socket| socket.local_addr().unwrap().to_string()).collect();
    (sockets, addresses)
}

#[tokio::test]
async fn dead_servers_hold_a_client_up_for_less_than_the_limit_of_one_handshake() {
    let (_servers, living, endpoint) = two_servers();
    let (_sockets, mut addresses) = dead_servers(2);
    addresses.push(living[0].clone());
    let in_any_order = (0..addresses.len()).map(|first| {
        let link = QuicLink::new(endpoint.clone(), region(), addresses.clone());
        link.state().next = first;
        async move { link.connection().await.unwrap().remote_address().to_string() }
    });
    let by_an_operator = QuicLink::new(endpoint.clone(), region(), Vec::new());
    let all = futures::future::join(join_all(in_any_order), by_an_operator.turn_to(addresses.clone()));
    let (reached, turned) = tokio::time::timeout(Duration::from_millis(4_900), all).await.unwrap();
    assert_eq!(reached, [living[0].as_str(); 3]);
    turned.unwrap();
}

#[tokio::test]
async fn requests_go_to_the_connected_server_before_a_dead_one() {
    let (_servers, living, endpoint) = two_servers();
    let (_sockets, dead) = dead_servers(1);
    let link = QuicLink::new(endpoint, region(), vec![dead[0].clone(), living[0].clone()]);
    link.connection().await.unwrap();
    assert_eq!(link.servers_connected_first(), [&*living[0], &*dead[0]]);
}

#[tokio::test]
async fn a_server_that_is_configured_without_its_port_is_dialled_once() {
    let (_servers, _, endpoint) = two_servers();
    let link = QuicLink::new(endpoint, region(), vec!["127.0.0.1".to_owned(), "127.0.0.2".to_owned()]);
    link.state().servers = vec!["127.0.0.1:4647".to_owned()];
    assert_eq!(link.state().in_turn(), ["127.0.0.1:4647", "127.0.0.2"]);
}

#[tokio::test]
async fn any_address_of_a_name_will_do() {
    let (_servers, living, endpoint) = two_servers();
    let (_sockets, dead) = dead_servers(1);
    let addresses = [&dead[0], &living[0]].map(|address| address.parse().unwrap());
    let link = QuicLink::new(endpoint, region(), Vec::new());
    let connection = link.dial_addresses("servers.example", addresses.to_vec()).await.unwrap();
    assert_eq!(connection.remote_address(), addresses[1]);
}

#[tokio::test]
async fn a_client_that_reaches_no_server_gives_the_reason_of_each() {
    let (_servers, _, endpoint) = two_servers();
    let (_of_another_authority, addresses, _) = two_servers();
    let link = QuicLink::new(endpoint, region(), addresses.clone());
    let reason = link.connection().await.unwrap_err().to_string();
    assert!(addresses.iter().all(|address| reason.contains(address)), "{reason}");
}

#[tokio::test]
async fn a_client_without_a_leader_shakes_hands_with_another_server_once() {
    let (servers, addresses, endpoint) = two_servers();
    let link = QuicLink::new(endpoint, region(), addresses.clone());
    let present = link.connection().await.unwrap();
    let other = usize::from(present.remote_address().to_string() == addresses[0]);
    let mut candidates = Candidates::default();
    for _ in 0..3 {
        let told = link.notice(&present, no_leader(), &mut candidates).await;
        assert!(matches!(told, Some(client::Watched::NoLeader)));
    }
    assert!(!present.is_closed());

    servers[other].has_leader.store(true, Ordering::SeqCst);
    assert!(link.notice(&present, no_leader(), &mut candidates).await.is_none());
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
