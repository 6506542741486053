//! Load shedding at the socket.
//!
//! Purpose: consensus shares its socket with every client, and packets are read in the order in which they came. A server that
//! falls behind with reading hears its leader seconds late. The gate tells how far behind it is, and keeps it from falling
//! further: while the server is behind or enough others wait, first packets of new connections are dropped unread. Even a
//! refusal needs keys, and has the dialler try the next server at once; a dropped packet is sent again a second later.
//! Other servers are known by their addresses, and always let through.
//! Limits: [`MAX_SERVERS`] addresses; a server behind address translation is known only after its first connection.

use std::collections::BTreeSet;
use std::io::IoSliceMut;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use quinn::udp::RecvMeta;

use super::reset::ID_BYTES;
use crate::Alpn;
use crate::path::canonical;

/// Addresses of servers that are remembered; with one more, all are learned anew.
const MAX_SERVERS: usize = 1_024;
/// How far behind a server may be before it drops new connections.
pub(super) const LATE: Duration = Duration::from_millis(100);

/// Decides which new connections an endpoint looks at. Clones share it.
#[derive(Clone, Debug, Default)]
pub(super) struct Gate(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    servers: BTreeSet<SocketAddr>,
    /// The time since which the socket was never found empty.
    behind_since: Option<Instant>,
    is_crowded: bool,
}

impl State {
    fn is_shut(&self, now: Instant) -> bool {
        self.is_crowded || self.behind(now) > LATE
    }

    fn behind(&self, now: Instant) -> Duration {
        self.behind_since.map_or(Duration::ZERO, |since| now.saturating_duration_since(since))
    }
}

impl Gate {
    /// Notes that a protocol is spoken with an address. Servers dial from the port at which they are dialled.
    pub(super) fn note(&self, addr: SocketAddr, alpn: Alpn) {
        if matches!(alpn, Alpn::Raft | Alpn::Peer) {
            let mut state = self.0.lock();
            if state.servers.len() >= MAX_SERVERS {
                state.servers.clear();
            }
            state.servers.insert(canonical(addr));
        }
    }

    /// Whether another server of the region was met at this address. It proves nothing: the handshake does.
    pub(super) fn is_server(&self, addr: SocketAddr) -> bool {
        self.0.lock().servers.contains(&canonical(addr))
    }

    /// The same for a TCP stream, whose port says nothing.
    pub(super) fn has_server_on(&self, ip: IpAddr) -> bool {
        self.0.lock().servers.iter().any(|server| server.ip() == ip.to_canonical())
    }

    /// Whether new connections are dropped.
    pub(super) fn is_shut(&self) -> bool {
        self.0.lock().is_shut(Instant::now())
    }

    /// Returns an upper bound on the time that the next packet to be read has waited.
    pub(super) fn behind(&self, now: Instant) -> Duration {
        self.0.lock().behind(now)
    }

    /// Says whether enough newcomers wait for their handshake.
    pub(super) fn set_crowded(&self, is_crowded: bool) {
        self.0.lock().is_crowded = is_crowded;
    }

    /// Empties the datagrams that are not let through, among the first `count` that a read has put into `bufs`.
    pub(super) fn filter(&self, bufs: &[IoSliceMut<'_>], meta: &mut [RecvMeta], count: usize) {
        if self.read(count < bufs.len(), Instant::now()) {
            for (buf, meta) in bufs.iter().zip(meta).take(count) {
                // The kernel may have joined datagrams of one sender.
                let are_first = buf[..meta.len].chunks(meta.stride.max(1)).all(is_first);
                if are_first && !self.is_server(meta.addr) {
                    meta.len = 0;
                }
            }
        }
    }

    /// Notes a read of the socket, and returns whether new connections are dropped.
    fn read(&self, is_empty: bool, now: Instant) -> bool {
        let mut state = self.0.lock();
        state.behind_since = if is_empty { None } else { state.behind_since.or(Some(now)) };
        state.is_shut(now)
    }
}

/// Whether a datagram begins a connection: an Initial packet (RFC 9000, section 17.2.2) to an id that was not made here.
fn is_first(datagram: &[u8]) -> bool {
    matches!(datagram, [flags, _, _, _, _, id, ..] if *flags & 0xb0 == 0x80 && usize::from(*id) != ID_BYTES)
}

#[cfg(test)]
mod tests {
    use quinn::{AsyncUdpSocket as _, Runtime as _};

    use super::*;
    use crate::endpoint::socket::FilteredSocket;

    #[test]
    fn new_connections_are_dropped_while_the_socket_has_not_been_empty_for_long() {
        let (gate, start) = (Gate::default(), Instant::now());
        assert!(!gate.read(false, start));
        assert!(!gate.read(false, start + LATE));
        assert!(gate.read(false, start + LATE * 2));
        assert_eq!(gate.behind(start + LATE * 3), LATE * 3);
        assert!(!gate.read(true, start + LATE * 3));
        assert_eq!(gate.behind(start + LATE * 4), Duration::ZERO);
    }

    #[tokio::test]
    async fn a_crowded_server_drops_first_packets_except_those_of_servers() {
        let bind = || std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
        let (client, server, gate) = (bind(), bind(), Gate::default());
        gate.note(client.local_addr().unwrap(), Alpn::Client);
        gate.note(server.local_addr().unwrap(), Alpn::Raft);
        let socket = quinn::TokioRuntime.wrap_udp_socket(bind()).unwrap();
        let socket = FilteredSocket::new(socket, None, Some(gate.clone()));
        let first: [u8; 6] = [0xc3, 0, 0, 0, 1, 20];
        let (answer, established) = ([0xc3, 0, 0, 0, 1, 8], [0x43, 0, 0, 0, 1, 20]);
        for (is_crowded, from, datagram, passes) in [
            (true, &client, first, false),
            (true, &client, answer, true),
            (true, &client, established, true),
            (true, &server, first, true),
            (false, &client, first, true),
        ] {
            gate.set_crowded(is_crowded);
            from.send_to(&datagram, socket.local_addr().unwrap()).unwrap();
            let (mut one, mut other) = ([0; 64], [0; 64]);
            let mut bufs = [IoSliceMut::new(&mut one), IoSliceMut::new(&mut other)];
            let mut meta = [RecvMeta::default(); 2];
            let count = std::future::poll_fn(|cx| socket.poll_recv(cx, &mut bufs, &mut meta)).await;
            assert_eq!((count.unwrap(), meta[0].len > 0), (1, passes), "{datagram:?}");
        }
    }
}
