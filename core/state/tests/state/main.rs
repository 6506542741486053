//! Promises of `apply`, table by table, and invariants after any sequence of commands.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod acl;
mod adoption;
mod allocs;
mod cluster;
mod codec;
mod columns;
mod csi;
mod deployments;
mod excerpt;
mod garbage;
mod hostile;
mod intentions;
mod jobs;
mod launches;
mod nodes;
mod plans;
mod quotas;
mod random;
mod restore;
mod rolling_restart;
mod services;
mod snapshot;
mod variables;
mod volumes;
mod watches;
mod world;
