//! Accepting connections.
//!
//! Purpose: handshakes run beside each other, in turn ([`Queue`]); what comes out is admitted and typed by protocol.
//! Other servers have a queue of their own: a request of consensus gives up long before thousands of clients are through.
//! Limits: at most `max_half_open` peers wait for their handshake, each of which takes `limits.handshake` at most; a refused
//! peer is told why and closed.

use std::net::SocketAddr;
use std::time::Instant;

use quinn::crypto::rustls::HandshakeData;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use super::bind::Secrets;
use super::gate::Gate;
use super::hello;
use super::queue::{Queue, Turn};
use super::tcp::{Tunnel, accept_streams};
use super::{ConnectionTask, Endpoint, Newcomer};
use crate::connection::{CLOSE_DONE, CLOSE_REFUSED};
use crate::limit::{Counter, Permit};
use crate::{Accepted, AdmissionError, Alpn, Carrier, IdentityError, PeerIdentity, admit};

/// Yields the connections that peers open. Dropping it ends handshakes in progress.
#[derive(Debug)]
pub struct Listener {
    endpoint: Endpoint,
    waiting: Queue<Arrival>,
    /// Those who come from the address of another server.
    servers: Queue<Arrival>,
    handshakes: JoinSet<Option<Accepted>>,
    counter: Counter,
    tcp_ports: JoinSet<()>,
    streams: Counter,
    by_tcp: (mpsc::Sender<Arrival>, mpsc::Receiver<Arrival>),
}

/// A peer that has sent its first packet.
#[derive(Debug)]
pub(super) struct Arrival {
    pub(super) incoming: quinn::Incoming,
    /// Its stream, if it comes by TCP.
    pub(super) tunnel: Option<Tunnel>,
    pub(super) is_server: bool,
}

impl Arrival {
    fn has_proved_address(&self) -> bool {
        self.tunnel.is_some() || self.incoming.remote_address_validated()
    }

    fn refuse(self) {
        self.incoming.refuse();
    }
}

/// The reason for rejecting a peer that reached the port.
#[derive(Debug, thiserror::Error)]
enum RejectError {
    #[error("the handshake failed: {0}")]
    Handshake(#[from] quinn::ConnectionError),
    #[error("the handshake timed out")]
    Slow,
    #[error("no protocol was negotiated")]
    NoProtocol,
    #[error(transparent)]
    Identity(#[from] IdentityError),
    #[error(transparent)]
    Admission(#[from] AdmissionError),
}

impl Listener {
    pub(super) fn new(endpoint: Endpoint) -> Listener {
        let waiting = Queue::new(endpoint.config.max_half_open);
        let servers = Queue::new(endpoint.config.max_half_open);
        Listener {
            endpoint,
            waiting,
            servers,
            handshakes: JoinSet::new(),
            counter: Counter::default(),
            tcp_ports: JoinSet::new(),
            streams: Counter::default(),
            by_tcp: mpsc::channel(1),
        }
    }

    /// Accepts by TCP too, at this address.
    pub fn listen_on_tcp(&mut self, addr: SocketAddr) -> std::io::Result<()> {
        self.tcp_ports.spawn(accept_streams(
            self.endpoint.clone(),
            addr,
            self.streams.clone(),
            self.by_tcp.0.clone(),
        )?);
        Ok(())
    }

    /// Returns the next admitted connection; `None` when the endpoint was closed. Cancel safe.
    pub async fn next(&mut self) -> Option<Accepted> {
        loop {
            // More than `retry_above` have proved their addresses: forged packets cannot shut the gate this way.
            let is_crowded = self.waiting.is_crowded(self.endpoint.config.retry_above, Instant::now());
            self.endpoint.gate.set_crowded(is_crowded);
            tokio::select! {
                Some(done) = self.handshakes.join_next() => {
                    if let Ok(Some(accepted)) = done {
                        return Some(accepted);
                    }
                }
                (turn, incoming) = self.waiting.next() => self.start(turn, incoming),
                (turn, incoming) = self.servers.next() => self.start(turn, incoming),
                incoming = self.endpoint.incoming() => {
                    let incoming = incoming?;
                    let is_server = self.endpoint.gate.is_server(incoming.remote_address());
                    self.queue(Arrival { incoming, tunnel: None, is_server });
                }
                Some(arrival) = self.by_tcp.1.recv() => self.queue(arrival),
            }
        }
    }

    fn queue(&mut self, arrival: Arrival) {
        let queue = if arrival.is_server { &mut self.servers } else { &mut self.waiting };
        if queue.len() >= self.endpoint.config.retry_above && !arrival.has_proved_address() {
            // An address without a token may always be asked to retry, so this cannot fail.
            let _ = arrival.incoming.retry();
            return;
        }
        queue.push(arrival, Instant::now()).into_iter().for_each(Arrival::refuse);
    }

    fn start(&mut self, turn: Option<Turn>, arrival: Arrival) {
        let Some(turn) = turn else { return arrival.refuse() };
        let addr = crate::path::canonical(arrival.incoming.remote_address());
        let Some(permit) = self.counter.admit(addr.ip(), self.endpoint.config.limits) else {
            if arrival.has_proved_address() {
                tracing::warn!(%addr, "an address has too many connections (limits.rpc_max_conns_per_client): a further one is refused");
                arrival.refuse();
            } else {
                // Whoever forges the address of another must not have that one refused.
                let _ = arrival.incoming.retry();
            }
            return;
        };
        let secrets = self.endpoint.secrets();
        let limit = self.endpoint.config.limits.handshake;
        let max_streams = self.endpoint.config.max_streams;
        let gate = self.endpoint.gate.clone();
        self.handshakes.spawn(async move {
            turn.begin(gate.behind(Instant::now())).await;
            let task =
                ConnectionTask::new(if arrival.tunnel.is_some() { Carrier::Tcp } else { Carrier::Udp });
            // Until it turns out to be no client: those are many, and are sent little.
            task.send_singly(true);
            let handshake = task.within(|| arrival.incoming.into_future());
            drop(arrival.tunnel);
            let connection = tokio::time::timeout(limit, handshake).await;
            let accepted = match connection {
                Ok(connection) => greet(connection, &secrets, &gate, max_streams, permit, turn, task).await,
                Err(_) => Err(RejectError::Slow),
            };
            accepted.inspect_err(|error| log_rejected(addr, error, secrets.is_provisional)).ok()
        });
    }
}

/// Admits a connection whose handshake is over.
async fn greet(
    connection: Result<quinn::Connection, quinn::ConnectionError>,
    secrets: &Secrets,
    gate: &Gate,
    max_streams: u32,
    permit: Permit,
    turn: Turn,
    task: ConnectionTask,
) -> Result<Accepted, RejectError> {
    let connection = connection?;
    if Newcomer::is_one(&connection) {
        return Ok(Accepted::Newcomer(Newcomer::new(connection, permit, turn)));
    }
    match identify(&connection, secrets) {
        Ok((alpn, peer)) => {
            let mut addr = connection.remote_address();
            if task.carrier() == Carrier::Tcp {
                // Each stream has another port.
                addr.set_port(0);
            }
            gate.note(addr, alpn);
            task.send_singly(alpn == Alpn::Client);
            hello::send(&connection).await?;
            turn.limit();
            Ok(Accepted::new(alpn, connection, peer, max_streams, permit, turn, task))
        }
        Err(error) => {
            connection.close(CLOSE_REFUSED.into(), error.to_string().as_bytes());
            Err(error)
        }
    }
}

fn identify(connection: &quinn::Connection, secrets: &Secrets) -> Result<(Alpn, PeerIdentity), RejectError> {
    let data = connection.handshake_data().and_then(|data| data.downcast::<HandshakeData>().ok());
    let alpn = data.and_then(|data| data.protocol).as_deref().and_then(Alpn::from_wire);
    let alpn = alpn.ok_or(RejectError::NoProtocol)?;
    let chain = PeerIdentity::chain_of(connection)?;
    let (peer, own) = (PeerIdentity::from_chain(&chain)?, &secrets.identity.region);
    admit(own, alpn, &peer)?;
    secrets.regions.check(own, &peer, &chain)?;
    Ok((alpn, peer))
}

/// One who goes away by itself while it connects was not refused.
fn log_rejected(addr: SocketAddr, error: &RejectError, is_provisional: bool) {
    if is_provisional && matches!(error, RejectError::Handshake(_)) {
        return tracing::debug!(%addr, %error, "a connection came before this agent had its certificate");
    }
    if matches!(error, RejectError::Handshake(error) if is_abandoned(error)) {
        return tracing::debug!(%addr, "a connection was given up by the other side");
    }
    let code = if let RejectError::Handshake(quinn::ConnectionError::TransportError(own)) = error {
        Some(own.code)
    } else if let RejectError::Handshake(quinn::ConnectionError::ConnectionClosed(theirs)) = error {
        Some(theirs.error_code)
    } else {
        None
    };
    let error = code.and_then(in_plain_words).map_or_else(|| without_times(error.to_string()), str::to_owned);
    tracing::warn!(%addr, %error, "a connection was refused");
}

/// Whether the dialler has closed the connection without a complaint, as a client does when another server was quicker.
fn is_abandoned(error: &quinn::ConnectionError) -> bool {
    match error {
        // Before it has the keys, QUIC cannot send the application's code.
        quinn::ConnectionError::ConnectionClosed(close) => {
            close.error_code == quinn::TransportErrorCode::APPLICATION_ERROR
        }
        quinn::ConnectionError::ApplicationClosed(close) => close.error_code == CLOSE_DONE.into(),
        // Its TCP stream has ended.
        quinn::ConnectionError::LocallyClosed => true,
        _ => false,
    }
}

/// Explains the alerts of TLS that a mistake in setting a host up causes.
fn in_plain_words(code: quinn::TransportErrorCode) -> Option<&'static str> {
    const UNKNOWN_CA: u8 = 48;
    const NO_APPLICATION_PROTOCOL: u8 = 120;
    if code == quinn::TransportErrorCode::crypto(UNKNOWN_CA) {
        Some("the two have certificates of different CAs; compare ca_file in the tls blocks of both")
    } else if code == quinn::TransportErrorCode::crypto(NO_APPLICATION_PROTOCOL) {
        Some("it asks for a protocol that is not spoken here, as an agent does whose tls block is missing")
    } else {
        None
    }
}

/// Cuts the Unix times out of a complaint about a certificate's dates: with them no line would count as a repetition.
pub(super) fn without_times(error: String) -> String {
    match error.split_once(": verification time") {
        Some((what, _)) => format!("{what}; check its dates and the clocks of both hosts"),
        None => error,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::SystemTime;

    use serde::{Deserialize, Serialize};

    use super::{Listener, Queue};
    use crate::ca::{CaRequest, ClusterCa, LeafRequest};
    use crate::frame::{CallError, Handler, Refusal, Request, ResponseSender};
    use crate::{
        Accepted, Client, Connection, Credentials, DialError, Endpoint, EndpointConfig, Expect, Peer, Raft,
        Region, Role, frame,
    };

    fn bind(ca: &ClusterCa, role: Role) -> (Endpoint, Listener) {
        let request = LeafRequest::new(role, Region::new("global").unwrap());
        let credentials = Credentials::issue(ca, &request, SystemTime::now()).unwrap();
        Endpoint::bind(EndpointConfig::new("127.0.0.1:0".parse().unwrap()), &credentials).unwrap()
    }

    /// Returns the client's and the server's end of a connection.
    async fn client_connection() -> (Connection<Client>, Connection<Client>) {
        let ca = ClusterCa::create(&CaRequest::default(), SystemTime::now()).unwrap();
        let ((server, mut listener), (client, _)) = (bind(&ca, Role::Server), bind(&ca, Role::Client));
        let (addr, expect) = (server.local_addr().unwrap(), Expect::server(Region::new("global").unwrap()));
        let (dialled, accepted) = tokio::join!(client.dial::<Client>(addr, &expect), listener.next());
        let Some(Accepted::Client(accepted)) = accepted else { panic!("no client arrived") };
        (dialled.unwrap(), accepted)
    }

    #[tokio::test]
    async fn a_client_is_sent_its_packets_one_by_one() {
        let (_dialled, accepted) = client_connection().await;
        let (mut send, _recv) = accepted.quic().open_bi().await.unwrap();
        send.write_all(&[0; 12_000]).await.unwrap();
        send.finish().unwrap();
        send.stopped().await.unwrap();
        let sent = accepted.quic().stats().udp_tx;
        assert_eq!(sent.ios, sent.datagrams);
    }

    #[tokio::test]
    async fn a_call_that_is_answered_stops_no_stream() {
        let ca = ClusterCa::create(&CaRequest::default(), SystemTime::now()).unwrap();
        let ((server, mut listener), (other, _)) = (bind(&ca, Role::Server), bind(&ca, Role::Server));
        let (addr, expect) = (server.local_addr().unwrap(), Expect::server(Region::new("global").unwrap()));
        let (dialled, accepted) = tokio::join!(other.dial::<Raft>(addr, &expect), listener.next());
        let (dialled, Some(Accepted::Raft(accepted))) = (dialled.unwrap(), accepted) else {
            panic!("nobody came")
        };
        tokio::spawn(frame::serve_bytes(accepted, 64, |body| std::future::ready(Ok(body))));
        for _ in 0..3 {
            assert_eq!(frame::call_bytes(&dialled, b"echo", 64).await.unwrap(), b"echo");
        }
        let stats = dialled.quic().stats();
        assert_eq!((stats.frame_tx.stop_sending, stats.frame_rx.stop_sending), (0, 0));
    }

    #[derive(Serialize, Deserialize)]
    enum Ask {
        Anything,
    }

    impl Request for Ask {
        type Protocol = Client;
        type Response = String;
    }

    struct Refuser;

    impl Handler<Ask> for Refuser {
        async fn handle(&self, _: Ask, _: &mut ResponseSender<String>) -> Result<(), Refusal> {
            Err(Refusal::new(503, "not today"))
        }
    }

    #[tokio::test]
    async fn a_typed_call_that_is_refused_stops_no_stream() {
        let (dialled, accepted) = client_connection().await;
        tokio::spawn(frame::serve::<Ask, Refuser>(accepted, 64, Arc::new(Refuser)));
        for _ in 0..3 {
            let error = frame::call(&dialled, &Ask::Anything, 64).await.unwrap_err();
            assert!(matches!(error, CallError::Refused(_)), "{error:?}");
        }
        assert_eq!(dialled.quic().stats().frame_tx.stop_sending, 0);
    }

    #[tokio::test]
    async fn a_known_server_gets_in_while_the_queue_of_clients_is_full() {
        let ca = ClusterCa::create(&CaRequest::default(), SystemTime::now()).unwrap();
        let region = Region::new("global").unwrap();
        let ((server, mut listener), (other, _), (client, _)) =
            (bind(&ca, Role::Server), bind(&ca, Role::Server), bind(&ca, Role::Client));
        let (addr, expect) = (server.local_addr().unwrap(), Expect::server(region.clone()));
        let (met, _accepted) = tokio::join!(other.dial::<Peer>(addr, &expect), listener.next());
        let _met = met.unwrap();

        listener.waiting = Queue::new(0);
        let accepting = tokio::spawn(async move {
            let mut open = Vec::new();
            while let Some(accepted) = listener.next().await {
                open.push(accepted);
            }
            open
        });
        let error = client.dial::<Client>(addr, &expect).await.unwrap_err();
        assert!(matches!(error, DialError::Busy { .. }), "{error:?}");
        other.dial::<Raft>(addr, &expect).await.unwrap();
        accepting.abort();
    }

    #[test]
    fn another_authority_and_a_missing_tls_block_are_named() {
        let said = |alert| super::in_plain_words(quinn::TransportErrorCode::crypto(alert));
        assert!(said(48).is_some_and(|text| text.contains("different CAs")));
        assert!(said(120).is_some_and(|text| text.contains("tls block is missing")));
        assert_eq!(said(45), None, "an expired certificate has its own words");
    }

    #[test]
    fn a_dialler_that_hangs_up_is_told_from_one_that_refuses() {
        let closed = |code: u32| {
            let close = quinn::ApplicationClose { error_code: code.into(), reason: bytes::Bytes::new() };
            super::is_abandoned(&quinn::ConnectionError::ApplicationClosed(close))
        };
        assert!(closed(super::CLOSE_DONE) && !closed(super::CLOSE_REFUSED));
    }

    #[test]
    fn complaints_about_dates_are_equal_at_any_time() {
        let at = |now: u32| {
            super::without_times(format!("certificate expired: verification time {now} (UNIX), but …"))
        };
        assert_eq!(at(1), at(2));
        assert_eq!(at(1), "certificate expired; check its dates and the clocks of both hosts");
    }
}
