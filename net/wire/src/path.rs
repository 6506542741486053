//! The network path to another agent: likely causes of silence, and probes that need no certificate.
//!
//! Limits: the routing table knows only this host's interfaces and what routers have reported; other obstacles take a [`probe`].

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

/// The UDP payload that every QUIC path must carry unfragmented (RFC 9000, section 14).
pub const QUIC_PAYLOAD: u16 = 1_200;
/// A UDP payload that fits through any link and is still answered.
pub const SMALL_PAYLOAD: u16 = 64;

const PROBE_ATTEMPTS: u32 = 6;
const PROBE_INTERVAL: Duration = Duration::from_millis(500);
/// The first byte of a packet of an established QUIC connection.
pub(crate) const SHORT_HEADER: u8 = 0x40;

/// A reason, visible on this host, why packets cannot reach a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    /// The local socket and the peer use different versions of IP.
    #[error("this agent listens on {}, which is {} only; bind_addr = \"::\" serves both IPv4 and IPv6", .0, family(*.0))]
    AddressFamily(IpAddr),
    /// The local socket cannot send to other hosts.
    #[error("this agent listens on loopback ({0}) and cannot reach other hosts; change bind_addr")]
    Loopback(IpAddr),
    /// The routing table has no entry for the peer.
    #[error("this host has no {} route to {}", family(*.0), .0)]
    NoRoute(IpAddr),
    /// The route does not carry QUIC's smallest handshake packets.
    #[error("the MTU of the route is {mtu} bytes, and QUIC needs at least {required}")]
    SmallMtu {
        /// The route's MTU.
        mtu: u32,
        /// The smallest one that works.
        required: u32,
    },
}

impl Obstacle {
    /// Checks the route to `peer` from a socket bound to `local`, or to any address. Sends nothing.
    #[must_use]
    pub fn find(local: Option<IpAddr>, peer: SocketAddr) -> Option<Self> {
        let peer = canonical(peer);
        let is_other_family =
            |local: &IpAddr| *local != Ipv6Addr::UNSPECIFIED && local.is_ipv4() != peer.is_ipv4();
        if let Some(local) = local.filter(is_other_family) {
            return Some(Self::AddressFamily(local));
        }

        // Only an address of this host can be bound.
        let is_other_host = || UdpSocket::bind((peer.ip(), 0)).is_err();
        if let Some(local) = local.filter(|local| local.is_loopback() && is_other_host()) {
            return Some(Self::Loopback(local));
        }

        let required = required_mtu(peer);
        match connect(local, peer).and_then(|socket| os::net::route_mtu(&socket)) {
            Ok(mtu) => (mtu < required).then_some(Self::SmallMtu { mtu, required }),
            Err(error) => {
                matches!(error.kind(), io::ErrorKind::NetworkUnreachable | io::ErrorKind::HostUnreachable)
                    .then_some(Self::NoRoute(peer.ip()))
            }
        }
    }
}

/// The failure of a [`probe`].
#[derive(Debug, thiserror::Error)]
pub enum ProbeError {
    /// Nothing came back.
    #[error("no answer: the host is down, or a firewall drops UDP to this port")]
    Silent,
    /// An ICMP error came back.
    #[error("the UDP port is closed: no agent listens there, or a firewall rejects it")]
    Closed,
    /// The packet did not leave this host.
    #[error("the firewall of this host blocks outgoing UDP")]
    BlockedLocally,
    /// Any other error of the socket.
    #[error(transparent)]
    Socket(io::Error),
}

impl From<io::Error> for ProbeError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::ConnectionRefused | io::ErrorKind::ConnectionReset => Self::Closed,
            io::ErrorKind::PermissionDenied => Self::BlockedLocally,
            _ => Self::Socket(error),
        }
    }
}

/// Tests whether an unfragmented datagram of `payload` bytes reaches the agent at `peer`.
///
/// The datagram looks like a packet of an unknown connection, which an agent answers with a stateless reset.
pub async fn probe(local: Option<IpAddr>, peer: SocketAddr, payload: u16) -> Result<(), ProbeError> {
    let socket = tokio::net::UdpSocket::from_std(connect(local, canonical(peer))?)?;
    let packet = vec![SHORT_HEADER; payload.into()];

    // A reset is shorter than its cause. Windows reports a datagram that does not fit as an error.
    let mut answer = packet.clone();
    for _ in 0..PROBE_ATTEMPTS {
        socket.send(&packet).await?;
        if let Ok(received) = tokio::time::timeout(PROBE_INTERVAL, socket.recv(&mut answer)).await {
            received?;
            return Ok(());
        }
    }
    Err(ProbeError::Silent)
}

/// Returns the smallest MTU over which QUIC reaches `peer`.
#[must_use]
pub fn required_mtu(peer: SocketAddr) -> u32 {
    let ip_and_udp_headers = if peer.is_ipv4() { 28 } else { 48 };
    u32::from(QUIC_PAYLOAD) + ip_and_udp_headers
}

/// Returns the address to bind for reaching `peer`: `local` if that names one interface, else the wildcard of the peer's family.
#[must_use]
pub fn source_address(local: Option<IpAddr>, peer: SocketAddr) -> SocketAddr {
    let wildcard = if peer.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    SocketAddr::new(local.filter(|local| !local.is_unspecified()).unwrap_or(wildcard), 0)
}

/// Undoes the mapping by which a dual-stack socket shows IPv4 peers as IPv6.
pub(crate) fn canonical(mut address: SocketAddr) -> SocketAddr {
    address.set_ip(address.ip().to_canonical());
    address
}

/// Opens a socket that, like QUIC's, never fragments.
fn connect(local: Option<IpAddr>, peer: SocketAddr) -> io::Result<UdpSocket> {
    let socket = UdpSocket::bind(source_address(local, peer))?;
    os::net::forbid_fragments(&socket)?;
    socket.set_nonblocking(true)?;
    socket.connect(peer)?;
    Ok(socket)
}

const fn family(address: IpAddr) -> &'static str {
    if address.is_ipv4() { "IPv4" } else { "IPv6" }
}
