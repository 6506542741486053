//! QUIC transport settings.
//!
//! Purpose: windows and timers of a connection. Windows are caps, not allocations: an idle connection costs its
//! TLS and QUIC state only (about 30 KB on each side, half of it in quinn's connection and its queue of events).
//! Limits: memory that one peer can make this side hold is `RECEIVE_WINDOW` + `DATAGRAM_BUFFER` bytes, and
//! `SEND_WINDOW` bytes of answers that it does not acknowledge. Responses that this side leaves unread come on top (`stall`).

use std::sync::Arc;
use std::time::Duration;

use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use quinn::{AckFrequencyConfig, IdleTimeout, MtuDiscoveryConfig, TransportConfig, VarInt};

use super::EndpointConfig;
use super::runtime::GRID;
use crate::{Alpn, streams};

/// Unread bytes that a peer may send on one stream.
pub(crate) const STREAM_WINDOW: u32 = 1 << 20;
/// Unread bytes that a peer may send on one connection.
pub(crate) const RECEIVE_WINDOW: u32 = 8 << 20;
/// Unacknowledged bytes that this side keeps for one connection.
const SEND_WINDOW: u64 = 8 << 20;
/// Bytes of received datagrams kept for one connection; gossip messages have 1,100 bytes at most.
const DATAGRAM_BUFFER: usize = 256 << 10;
/// Unidirectional streams that a peer may hold open: the one of the hello.
const UNI_STREAMS: u32 = 1;
/// The smallest gain in packet size that is worth another probe. At half the gap between the smallest packet and Ethernet's size,
/// the latter is tried first and ends the search; smaller steps cost each new connection a dozen packets.
const PACKET_STEP: u16 = 127;
/// Buffers of handshake bytes; certificate chains are far smaller.
const CRYPTO_BUFFER: usize = 16 << 10;
/// Time between two pings of a client.
pub(crate) const CLIENT_PING: Duration = Duration::from_millis(1_600);
/// The longest silence that a connection survives. QUIC doubles its pause after each lost packet, so an outage of one minute
/// can keep a sender quiet for two.
pub(super) const MAX_SILENCE: Duration = Duration::from_secs(150);
/// Time between two pings of a roaming endpoint; each tells the peer its present address.
const ROAMING_PING: Duration = Duration::from_secs(1);

/// Returns the settings of the accepting side.
pub(super) fn server_config(config: &EndpointConfig, crypto: Arc<QuicServerConfig>) -> quinn::ServerConfig {
    let mut server = quinn::ServerConfig::with_crypto(crypto);
    server.transport_config(Arc::new(transport(config, config.idle_timeout)));
    // Those above the cap are refused by the listener; QUIC itself would leave them without an answer.
    server.max_incoming(config.max_half_open.saturating_mul(2).max(1));
    server
}

/// Returns the settings of the dialling side, which is the one that keeps the connection alive. QUIC takes the
/// shorter idle timeout of both sides, so the dialling side decides by protocol.
pub(super) fn client_config(
    config: &EndpointConfig,
    alpn: Alpn,
    crypto: Arc<QuicClientConfig>,
) -> quinn::ClientConfig {
    let (keep_alive, idle) = if config.roams { (ROAMING_PING, MAX_SILENCE) } else { timers(alpn) };
    let mut transport = transport(config, idle.min(config.idle_timeout));
    transport.keep_alive_interval(Some(keep_alive.min(config.keep_alive)));
    if alpn == Alpn::Client {
        // An answer that waits for further packets has a server wake up twice for each ping of thousands of clients.
        let mut answers = AckFrequencyConfig::default();
        answers.ack_eliciting_threshold(VarInt::from_u32(0)).reordering_threshold(VarInt::from_u32(1));
        transport.ack_frequency_config(Some(answers));
    }
    let mut client = quinn::ClientConfig::new(crypto);
    client.transport_config(Arc::new(transport));
    client
}

/// Interval of keep-alive packets, and silence after which the other side counts as dead. A killed agent says
/// nothing: requests to it fail after the silence, so what waits for a leader gets the shortest.
fn timers(alpn: Alpn) -> (Duration, Duration) {
    match alpn {
        Alpn::Raft | Alpn::Peer | Alpn::Http => (Duration::from_millis(500), Duration::from_secs(2)),
        // Servers count a client's pings to know that it is alive: one that is lost is repeated before the next is due.
        // The timer may be late by a step of the grid. The silence suits the slowest pings; with quick ones both sides hang
        // up sooner by themselves.
        Alpn::Client => (CLIENT_PING.saturating_sub(GRID), Duration::from_secs(15)),
        // Probes say who is alive; a connection to an agent that was killed must not stand in their way for long.
        Alpn::Gossip => (Duration::from_secs(2), Duration::from_secs(5)),
    }
}

fn transport(config: &EndpointConfig, idle: Duration) -> TransportConfig {
    let idle = IdleTimeout::try_from(idle).expect("an idle timeout below 2^62 ms");
    let mut packets = MtuDiscoveryConfig::default();
    packets.minimum_change(PACKET_STEP);
    let mut transport = TransportConfig::default();
    transport
        .max_concurrent_bidi_streams(VarInt::from_u32(config.max_streams.min(streams::FIRST)))
        .max_concurrent_uni_streams(VarInt::from_u32(UNI_STREAMS))
        .stream_receive_window(VarInt::from_u32(STREAM_WINDOW))
        .receive_window(VarInt::from_u32(RECEIVE_WINDOW))
        .send_window(SEND_WINDOW)
        .datagram_receive_buffer_size(Some(DATAGRAM_BUFFER))
        .datagram_send_buffer_size(DATAGRAM_BUFFER)
        .crypto_buffer_size(CRYPTO_BUFFER)
        .mtu_discovery_config(Some(packets))
        .max_idle_timeout(Some(idle));
    transport
}
