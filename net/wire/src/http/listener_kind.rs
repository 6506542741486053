//! The listener through which a request came in.
//!
//! Purpose: put as an extension on every request, so that guards and handlers can tell a browser on the network
//! from a server of the cluster.
//! Limits: says who is connected, not who asks; that is the token's business.

use std::net::SocketAddr;
use std::sync::Arc;

use crate::PeerIdentity;

/// The kind of listener through which a request entered the agent, with its peer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ListenerKind {
    /// The TCP listener.
    Tcp {
        /// The other end.
        peer: SocketAddr,
    },
    /// A unix socket.
    Unix,
    /// A QUIC connection of an authenticated peer.
    Quic(Arc<PeerIdentity>),
}

impl ListenerKind {
    /// Returns the peer's identity when it came over QUIC.
    #[must_use]
    pub fn quic_peer(&self) -> Option<&PeerIdentity> {
        match self {
            ListenerKind::Quic(peer) => Some(peer),
            ListenerKind::Tcp { .. } | ListenerKind::Unix => None,
        }
    }
}
