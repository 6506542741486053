//! Connections by protocol.
//!
//! Purpose: an established, admitted connection whose protocol is part of its type.
//! Limits: opens no streams by itself; `frame` and `http` do. At most [`EndpointConfig::max_streams`] streams a
//! peer may hold open; further ones wait.
//!
//! [`EndpointConfig::max_streams`]: crate::EndpointConfig::max_streams

use std::marker::PhantomData;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use quinn::{RecvStream, SendStream};
use rustls_pki_types::CertificateDer;

use crate::ca::{CertInfo, Presented};
use crate::endpoint::{CLIENT_PING, ConnectionTask, Newcomer, Turn};
use crate::limit::Permit;
use crate::stall::{StallLimit, WatchedStream};
use crate::streams::{self, Allowance, OpenStream};
use crate::{Alpn, Carrier, Client, Gossip, Http, Peer, PeerIdentity, Protocol, Raft};

/// Application code of an orderly close.
pub(crate) const CLOSE_DONE: u32 = 0;
/// Application code of a peer that was refused; the reason is text for people.
pub(crate) const CLOSE_REFUSED: u32 = 1;
/// The longest time between two pings of a client; well below the silence that QUIC bears on its connection.
const SLOWEST_PING: Duration = Duration::from_secs(10);
/// Time between two looks of a client at whether its server answers.
const LOOK: Duration = Duration::from_secs(1);
/// Looks without an answer after which it hangs up: a ping is due, and 5 s more.
const SILENT_LOOKS: u32 = 6;
/// The period over which packet loss is measured.
const LOSS_PERIOD: Duration = Duration::from_secs(5);
/// Lost bytes in a period that are more than a few pings: one full packet.
const LEAST_LOSS: u64 = 1_200;

/// An established connection that speaks protocol `P`. Clones share it; it closes when the last one is dropped.
pub struct Connection<P: Protocol> {
    quic: quinn::Connection,
    peer: Arc<PeerIdentity>,
    allowance: Arc<Allowance>,
    stall_limit: StallLimit,
    /// Counts the connection for as long as somebody holds it.
    permit: Option<Arc<Permit>>,
    /// Keeps the next newcomer waiting until this one has settled.
    turn: Option<Turn>,
    task: ConnectionTask,
    protocol: PhantomData<fn() -> P>,
}

impl<P: Protocol> Clone for Connection<P> {
    fn clone(&self) -> Connection<P> {
        Connection {
            quic: self.quic.clone(),
            peer: self.peer.clone(),
            allowance: self.allowance.clone(),
            stall_limit: self.stall_limit.clone(),
            permit: self.permit.clone(),
            turn: self.turn.clone(),
            task: self.task.clone(),
            protocol: PhantomData,
        }
    }
}

impl<P: Protocol> std::fmt::Debug for Connection<P> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Connection")
            .field("alpn", &P::ALPN.name())
            .field("peer", &self.peer.dns_name())
            .field("addr", &self.remote_address())
            .finish()
    }
}

impl<P: Protocol> Connection<P> {
    /// Wraps a connection after `admission` has let the peer in.
    pub(crate) fn new(
        quic: quinn::Connection,
        peer: PeerIdentity,
        max_streams: u32,
        task: ConnectionTask,
    ) -> Connection<P> {
        let first = if P::ALPN == Alpn::Client { streams::FIRST } else { streams::BUSY };
        if first > streams::FIRST {
            quic.set_max_concurrent_bi_streams(first.min(max_streams).into());
        }
        let allowance = Arc::new(Allowance::new(first, max_streams));
        Connection {
            quic,
            peer: Arc::new(peer),
            allowance,
            stall_limit: StallLimit::new(),
            permit: None,
            turn: None,
            task,
            protocol: PhantomData,
        }
    }

    /// The same connection, counted until its end.
    fn counted(self, permit: Permit) -> Connection<P> {
        Connection { permit: Some(Arc::new(permit)), ..self }
    }

    /// Opens a stream whose reader may stall.
    pub(crate) async fn open_watched(&self) -> Result<(SendStream, WatchedStream), quinn::ConnectionError> {
        let (send, recv) = self.quic.open_bi().await?;
        Ok((send, self.stall_limit.watch(&self.quic, recv)))
    }

    /// Waits for the peer to open a stream; `None` when the connection has ended. One task only may accept.
    pub(crate) async fn accept_stream(&self) -> Option<(SendStream, RecvStream, OpenStream)> {
        let (send, recv) = self.quic.accept_bi().await.ok()?;
        let (open, granted) = self.allowance.opened();
        if let Some(granted) = granted {
            self.quic.set_max_concurrent_bi_streams(granted);
        }
        Some((send, recv, open))
    }

    pub(crate) fn quic(&self) -> &quinn::Connection {
        &self.quic
    }

    /// Returns who the peer is.
    #[must_use]
    pub fn peer(&self) -> &PeerIdentity {
        &self.peer
    }

    /// Describes the peer's certificate.
    #[must_use]
    pub fn certificate(&self) -> Option<CertInfo> {
        self.presented()?.info().ok()
    }

    /// Returns the peer's certificate.
    #[must_use]
    pub fn presented(&self) -> Option<Presented> {
        let chain = self.quic.peer_identity()?.downcast::<Vec<CertificateDer<'static>>>().ok()?;
        Some(Presented(chain.first()?.to_vec()))
    }

    /// Returns the peer's present address.
    #[must_use]
    pub fn remote_address(&self) -> SocketAddr {
        crate::path::canonical(self.quic.remote_address())
    }

    /// Returns what carries its packets.
    #[must_use]
    pub fn carrier(&self) -> Carrier {
        self.task.carrier()
    }

    /// Returns the present estimate of the round trip time.
    #[must_use]
    pub fn round_trip(&self) -> Duration {
        self.quic.rtt()
    }

    /// Returns how many frames the peer has sent that prove that it is alive: pings, acknowledgements and data.
    #[must_use]
    pub fn signs_of_life(&self) -> u64 {
        let frames = self.quic.stats().frame_rx;
        frames.ping + frames.acks + frames.stream
    }

    /// Tells whether the connection has ended.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.quic.close_reason().is_some()
    }

    /// Waits for the end of the connection and returns its reason as text.
    pub async fn closed(&self) -> String {
        self.quic.closed().await.to_string()
    }

    /// Ends the connection; streams in flight fail on both sides with this reason.
    pub fn close(&self, reason: &str) {
        self.quic.close(CLOSE_DONE.into(), reason.as_bytes());
    }
}

impl Connection<Client> {
    /// Says that the client has all that it needs from its server for now: the next newcomer has its turn.
    pub fn settled(&self) {
        if let Some(turn) = &self.turn {
            turn.end();
        }
    }

    /// Sets the time between two pings of the dialling side, within 1.6 and 10 s. The longest is that of a crowd.
    pub fn ping_every(&self, interval: Duration) {
        self.task.delay_long_timers(interval.min(SLOWEST_PING).saturating_sub(CLIENT_PING));
        if interval >= SLOWEST_PING {
            self.join_crowd();
        }
    }

    /// Has this side wait half a second longer before it repeats a packet that was not answered. In a crowd the likely cause is a
    /// server that is behind, and thousands of repeated pings would leave it further behind until all connections time out.
    pub fn join_crowd(&self) {
        self.task.repeat_late();
    }

    /// Ends the connection when the server has left pings unanswered for 5 s; returns once it has ended, or pings are slow:
    /// then QUIC's own timeout comes first.
    pub async fn close_when_silent(self) {
        let (mut counted, mut silent) = (self.signs_of_life(), 0);
        // Not a mere sleep: this clone would keep the socket of a stopped agent, and so its port, until the next look.
        while tokio::time::timeout(LOOK, self.quic.closed()).await.is_err() && self.task.delay().is_zero() {
            let before = std::mem::replace(&mut counted, self.signs_of_life());
            silent = if counted == before { silent + 1 } else { 0 };
            if silent >= SILENT_LOOKS {
                self.close("the server does not answer");
            }
        }
    }

    /// Ends the connection when most of what this side sends is lost for two periods in a row; returns once it has ended.
    ///
    /// An MTU black hole lets pings through, so the connection never falls silent. A new one falls back to TCP.
    pub async fn close_when_lossy(self) {
        let totals = || {
            let stats = self.quic.stats();
            (stats.udp_tx.bytes, stats.path.lost_bytes)
        };
        let (mut counted, mut was_lossy) = (totals(), false);
        while tokio::time::timeout(LOSS_PERIOD, self.quic.closed()).await.is_err() {
            let before = std::mem::replace(&mut counted, totals());
            let (sent, lost) = (counted.0.saturating_sub(before.0), counted.1.saturating_sub(before.1));
            let is_lossy = lost >= LEAST_LOSS.max(sent / 3 * 2);
            if std::mem::replace(&mut was_lossy, is_lossy) && is_lossy {
                let reason = "most packets are lost; check the MTU of the path";
                // On such a path the reason may never reach the peer.
                tracing::warn!(peer = %self.quic.remote_address(), "closing a connection: {reason}");
                self.close(reason);
            }
        }
    }

    /// Tests whether the peer still holds its end of the connection, by having it acknowledge an empty stream.
    pub async fn answers_within(&self, limit: Duration) -> bool {
        let acknowledged = async {
            let Ok((mut send, _receive)) = self.quic.open_bi().await else { return false };
            send.finish().is_ok() && send.stopped().await.is_ok()
        };
        tokio::time::timeout(limit, acknowledged).await.unwrap_or(false)
    }

    /// Tells whether [`Self::signs_of_life`] may have changed since the last call, at a fraction of its cost. One caller only.
    #[must_use]
    pub fn was_active(&self) -> bool {
        self.task.has_run()
    }
}

impl Connection<Gossip> {
    /// Largest datagram in bytes that fits into one packet now; `None` when the peer takes none.
    #[must_use]
    pub fn max_datagram_size(&self) -> Option<usize> {
        self.quic.max_datagram_size()
    }

    /// Sends an unreliable datagram; the oldest waiting one is dropped when the buffer is full.
    pub fn send_datagram(&self, data: Bytes) -> Result<(), quinn::SendDatagramError> {
        self.quic.send_datagram(data)
    }

    /// Waits for a datagram.
    pub async fn read_datagram(&self) -> Result<Bytes, quinn::ConnectionError> {
        self.quic.read_datagram().await
    }
}

/// A connection that a peer opened, by protocol.
#[derive(Debug)]
pub enum Accepted {
    /// A server of this region, for consensus.
    Raft(Connection<Raft>),
    /// A server of this region, for shared work.
    Peer(Connection<Peer>),
    /// A client agent of this region.
    Client(Connection<Client>),
    /// A server of any region, for membership.
    Gossip(Connection<Gossip>),
    /// Anybody with a certificate, for HTTP.
    Http(Connection<Http>),
    /// A host without a certificate, which wants one.
    Newcomer(Newcomer),
}

impl Accepted {
    /// Gives an admitted connection the type of its protocol.
    pub(crate) fn new(
        alpn: Alpn,
        quic: quinn::Connection,
        peer: PeerIdentity,
        max_streams: u32,
        permit: Permit,
        turn: Turn,
        task: ConnectionTask,
    ) -> Accepted {
        match alpn {
            Alpn::Raft => Accepted::Raft(Connection::new(quic, peer, max_streams, task).counted(permit)),
            Alpn::Peer => Accepted::Peer(Connection::new(quic, peer, max_streams, task).counted(permit)),
            Alpn::Client => {
                let connection = Connection::new(quic, peer, max_streams, task).counted(permit);
                Accepted::Client(Connection { turn: Some(turn), ..connection })
            }
            Alpn::Gossip => Accepted::Gossip(Connection::new(quic, peer, max_streams, task).counted(permit)),
            Alpn::Http => Accepted::Http(Connection::new(quic, peer, max_streams, task).counted(permit)),
        }
    }
}
