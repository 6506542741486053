//! Recovery of a cluster that lost most of its servers for good, on a server that is left and does not run.
//!
//! `nomadctl operator raft recover` and Nomad's `peers.json` come down to the same: who the whole group is from now on.
mod ask;
mod peers_file;
mod plan;

pub use ask::{AskedPeer, ProbeResult};
pub use peers_file::PeersFileError;
pub(crate) use peers_file::apply_peers_file;
pub use plan::{Recovery, RecoveryError};
