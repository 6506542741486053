//! Gossip: the servers of this region and of others, and which of them answer.
//!
//! ```text
//!  datagrams ─┐                       ┌─▶ datagrams
//!  streams  ──┼─▶ loop: Machine × 2 ──┼─▶ streams (whole views)
//!  clock    ──┘   (LAN and WAN)       └─▶ the list of members
//! ```
//!
//! Two pools: LAN has the servers of this region and notices a silent one within seconds; WAN has the servers of all
//! regions and is slower to judge. Both run the same [`Machine`]: SWIM by `foca`, and our layer on top (who has left and
//! who has failed, what a server says about itself, whole views on a stream).
//!
//! Limits: a datagram has [`MAX_DATAGRAM`] bytes, a view [`MAX_MEMBERS`] servers; all queues are bounded. Must never do:
//! decide about consensus; trust a name in a message more than a certificate.

#![forbid(unsafe_code)]

mod identity;
mod keyring;
pub mod leaving;
mod links;
mod machine;
pub mod member_log;
#[cfg(test)]
mod names;
mod profile;
mod running;
mod service;
mod shared_keys;
mod swap;
mod timers;
mod timing;

pub use identity::{Identity, IdentityError};
pub use keyring::{KeyError, KeyOrder, Keyring};
pub use machine::{Action, Event, Machine, Member, Status};
pub use profile::Profile;
pub use service::{Gossip, GossipConfig, JoinError, KeyReport};
pub use shared_keys::SharedKeys;
pub use swap::View;
pub use timing::Timing;

/// Longest datagram in bytes: QUIC promises 1,200 a packet, less its own headers.
pub const MAX_DATAGRAM: usize = 1_100;
/// Servers that one pool knows at most.
pub const MAX_MEMBERS: usize = 4_096;
