//! Consensus: openraft on our own write-ahead log.
//!
//! Commands are opaque bytes ([`Encoded`]); what they mean is the [`Machine`]'s business, how they travel the
//! [`Transport`]'s, where they are kept the [`Disk`]'s. Nothing of openraft shows in the public interface, so that
//! a change of its API concerns only this crate.
//!
//! Limits: a command is at most [`MAX_COMMAND_BYTES`] long, and travels in parts where one entry cannot hold it; proposals
//! in flight are bounded in bytes by [`Config::in_flight_bytes`], and every directory belongs to one region, one cluster and
//! one process at a time. This crate must never know the model: it decides nothing but the order of commands.
#![forbid(unsafe_code)]

mod command;
mod config;
mod consensus;
pub mod disk;
mod engine;
mod error;
mod group;
mod identity;
mod machine;
mod member;
pub mod offline;
mod parts;
mod recover;
mod rpc;
mod sequencer;
mod snapshot;
mod transport;
mod wal;

pub use command::{ENTRY_BYTES, Encoded, MAX_COMMAND_BYTES, Reply};
pub use config::{Config, Timing};
pub use consensus::{
    Barrier, Committed, Consensus, LeaderWatch, Leadership, MemberStatus, Role, Status, Voters,
};
pub use disk::{Disk, RealDisk};
pub use error::{FatalError, MembershipError, OpenError, ProposeError, ReadError, StartError};
pub use identity::{FORMAT, Identity};
pub use machine::{Frozen, Machine};
pub use member::{GroupMember, Member, NodeInfo, ServerId};
pub use recover::recover;
pub use sequencer::{Sequencer, Turn};
pub use transport::{Transport, Unreachable};
