//! The shell that runs the control machines on tokio.
//!
//! ```text
//!  clients ──▶ clients ─┐                        ┌─▶ consensus (raft) ──▶ store ──▶ news ─┐
//!  servers ──▶ peers ───┼─▶ shell: control::Server ─┘                                    │
//!  workers ─────────────┘        ▲───────────────────────────────────────────────────────┘
//! ```
//!
//! The shell carries out what the machines decide and feeds results back; anything with a branch about jobs,
//! nodes or plans belongs into `core/control`. Limits: every queue here is bounded, a full one answers "busy".
//!
//! Must never do: decide; touch the state but through the log.

#![forbid(unsafe_code)]

mod address_book;
pub mod archive;
mod authority;
mod autopilot;
mod clients;
mod config;
mod csi;
mod event_log;
mod forgotten;
mod history_upkeep;
mod identities;
mod introductions;
mod join;
mod keys;
mod leader_call;
mod levels;
mod log_throttle;
mod look_up;
mod membership;
mod mesh_certificates;
#[cfg(test)]
mod names;
mod offline;
mod peer_conditions;
mod peers;
mod pings;
mod protocol;
mod quorum;
mod recovery;
mod restore;
mod saved_keys;
mod search;
mod seed;
mod server_handle;
mod shell;
mod small_evals;
mod start;
mod store;
mod transport;
mod watchers;
mod worker;
mod write_batches;

pub use authority::ConnectedClient;
pub use config::ServerConfig;
pub use event_log::{EventLog, EventReader};
pub use identities::SignError;
pub use introductions::IntroduceError;
pub use keys::{KeyError, NewKey};
pub use membership::MembershipFailure;
pub use offline::{OfflineError, OfflineLog};
pub use protocol::{CLIENT_FRAME, FromServer, RotationProgress, ToServer};
pub use recovery::{AskedPeer, PeersFileError, ProbeResult, Recovery, RecoveryError};
pub use restore::{RestoreError, Restored, SaveError};
pub use server_handle::{NodePath, Server, ServerView, WriteError};
pub use start::StartError;
pub use worker::WorkerSettings;
