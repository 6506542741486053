//! The root keys that a server holds.
//!
//! ```text
//!  log and snapshots: id, state, public part │ variables, sealed
//!  ──────────────────────────────────────────┼───────────────────────────────
//!  <data dir>/keyring/door.key               │ this server's own key pair
//!  <data dir>/keyring/<id>.key               │ a root key, sealed to that pair
//! ```
//! A root key is a key of AES-256-GCM for variables and an RSA key for identities. It never enters the log, a snapshot
//! or a debug bundle. A server that lacks one asks another for it, which seals it to the asking server's own key (HPKE,
//! RFC 9180); what arrives is written to disk as it came. So a copy of the log is useless without a keyring, and a copy
//! of a root key's file without `door.key`. A saved state may carry them, sealed with a key that operators keep
//! ([`SnapshotKey`]).
//!
//! Must never do: decide when keys are made or forgotten (`core/control` does), or talk to another server.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod authority;
mod files;
mod keyring;
mod mesh_ca;
mod root;
mod saved;
mod sealing_key;
mod snapshot_key;
mod token;

pub use keyring::{Keyring, KeyringError};
pub use saved::SavedRoots;
pub use snapshot_key::{KeySource, SnapshotKey, SnapshotKeyError};
pub use token::{TokenError, key_of_token, verify_token};
