//! Accepting streams, up to the first packet of their connection.
//!
//! Limits: an address gets a few times as many streams as connections, and all take at most half of the process's descriptors. At most
//! `max_half_open` wait for their first packet, each for the time of a handshake. Other servers have a few places of their own.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use socket2::SockRef;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::Endpoint;
use crate::endpoint::accept::Arrival;
use crate::limit::{Counter, Limits, Permit};

/// The streams from a server's address that count as the server's. A load balancer may run on its host.
const STREAMS_OF_SERVER: usize = 16;
/// Streams for each allowed connection: probes take some, and a peer at its limit is to hear why it is refused.
const HEADROOM: usize = 3;
const BACKLOG: u32 = 4_096;
/// The pause after a failed `accept`, as when descriptors have run out.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// The packets that are kept for a connection that waits for its handshake.
const MAX_WAITING_BYTES: u64 = 16 << 10;

/// Binds a port, and returns the work of accepting on it.
pub(in crate::endpoint) fn accept_streams(
    endpoint: Endpoint,
    addr: SocketAddr,
    counter: Counter,
    arrivals: mpsc::Sender<Arrival>,
) -> io::Result<impl Future<Output = ()>> {
    let socket = if addr.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    if addr.is_ipv6() {
        SockRef::from(&socket).set_only_v6(false)?;
    }
    socket.set_reuseaddr(true)?;
    socket.bind(addr)?;
    Ok(serve(endpoint, socket.listen(BACKLOG)?, counter, arrivals))
}

async fn serve(endpoint: Endpoint, listener: TcpListener, counter: Counter, arrivals: mpsc::Sender<Arrival>) {
    let descriptors = os::process::open_file_limit().and_then(|limit| usize::try_from(limit).ok());
    let limits = endpoint.config.limits;
    let of_servers = Limits { per_address: STREAMS_OF_SERVER, ..limits };
    let of_others = Limits {
        per_address: limits.per_address.saturating_mul(HEADROOM),
        per_second: limits.per_second.saturating_mul(HEADROOM),
        total: limits.total.min(descriptors.unwrap_or(usize::MAX) / 2),
        ..limits
    };

    let (servers, mut silent) = (Counter::default(), JoinSet::new());
    loop {
        let Ok((stream, peer)) = listener.accept().await else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        while silent.try_join_next().is_some() {}

        let ip = peer.ip().to_canonical();
        let reserved = endpoint.gate.has_server_on(ip).then(|| servers.admit(ip, of_servers)).flatten();
        let is_server = reserved.is_some();
        if !is_server && (endpoint.gate.is_shut() || silent.len() >= endpoint.config.max_half_open) {
            continue;
        }
        let Some(permit) = reserved.or_else(|| counter.admit(ip, of_others)) else {
            tracing::warn!(%ip, "a TCP connection is refused: there are too many (limits.rpc_max_conns_per_client, or open files)");
            continue;
        };
        silent.spawn(timeout(
            of_others.handshake,
            hand_over(endpoint.clone(), stream, permit, is_server, arrivals.clone()),
        ));
    }
}

async fn hand_over(
    endpoint: Endpoint,
    stream: TcpStream,
    permit: Permit,
    is_server: bool,
    arrivals: mpsc::Sender<Arrival>,
) -> Option<()> {
    // A load balancer's check closes without a word.
    stream.peek(&mut [0]).await.ok().filter(|length| *length > 0)?;

    let mut settings = endpoint.secrets().server.clone()?;
    settings.max_incoming(1).incoming_buffer_size(MAX_WAITING_BYTES);
    let tunnel = endpoint.tunnels.open(stream, Some((settings, permit))).ok()?;
    let incoming = tunnel.quic.accept().await?;
    arrivals.send(Arrival { incoming, tunnel: Some(tunnel), is_server }).await.ok()
}
