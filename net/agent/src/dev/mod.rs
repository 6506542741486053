//! `nomadctl dev`: servers and clients of one cluster in one process, with the production code over QUIC on
//! loopback.
//!
//! `partition`, `kill`, `slow` and `heal` reach it from another terminal over a socket.
//!
//! Everything is kept below one directory, made for the cluster and removed with it unless it is to persist. A
//! start first sweeps what killed predecessors left. Limits: those of [`DevOptions::check`].

mod actor;
mod config;
mod faults;
mod fleet_file;
mod folder;
pub mod leftovers;
mod network;
mod options;
mod order;
pub mod owner;
mod redeploy;
mod shape;
mod share;
mod sim_runtime;
pub mod socket;
mod start;
mod suspend;
mod tasks;

pub use client::StartGate;
pub use config::load_config;
pub use fleet_file::{FleetFileError, load_fleet};
pub use options::{DevOptions, MAX_AGENTS, MAX_REGIONS, MAX_SIM_NODES};
pub use order::Order;
pub use redeploy::Redeployer;
pub use shape::{Shape, WantedShape};
pub use share::Share;
pub use start::{DevCluster, DevRegion, DevReport};
pub use tasks::Tasks;
