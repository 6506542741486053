//! QUIC in a TCP stream, for networks that block UDP.
//!
//! A stream carries one connection, and has a QUIC endpoint of its own. So consensus never waits behind a log, a peer keeps its real
//! address, and no connection can move between TCP and UDP. Everything above the packets is the same on both.
//! Limits: a connection ends with its stream, since a load balancer may lead the next one to another server.

mod fallback;
mod framing;
mod listen;
mod socket;
mod tunnel;

pub use fallback::probe_tcp;
pub(super) use fallback::{Fallback, connect};
pub(super) use listen::accept_streams;
pub(super) use tunnel::{Tunnel, Tunnels};
