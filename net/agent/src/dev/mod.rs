//! `nomadctl dev`: servers and clients of one cluster in one process, with the production code over QUIC on
//! loopback.
//!
//! `partition`, `kill`, `slow` and `heal` reach it from another terminal over a socket.
//!
//! Everything is kept below one directory, made for the cluster and removed with it unless it is to persist. A
//! start first sweeps what killed predecessors left. Limits: those of [`dev_control::DevOptions::check`].

mod actor;
mod faults;
mod start;

pub use start::{DevCluster, DevRegion, DevReport};
