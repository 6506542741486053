//! Benchmarks of the real binary, beside the goals of the design and what Nomad needs.
//!
//! Limits: one binary on this machine, over loopback. A figure is the median of a few runs; nothing is averaged
//! over machines, and a missed goal is shown but is not a failure.

mod client;
mod cluster;
mod connections;
mod control;
mod day;
mod dev;
pub(crate) mod dev_cluster;
mod disk;
mod fleet;
mod history;
pub(crate) mod http;
mod job;
mod jobspec;
mod load;
mod mesh;
mod probe;
mod process;
mod programs;
mod readers;
mod scheduler;
mod server;
mod table;
mod wait;

pub(crate) use client::client;
pub(crate) use cluster::cluster;
pub(crate) use connections::connections;
pub(crate) use control::control;
pub(crate) use day::day;
pub(crate) use dev::dev;
pub(crate) use history::history;
pub(crate) use jobspec::jobspec;
pub(crate) use mesh::mesh;
pub(crate) use readers::readers;
pub(crate) use scheduler::{queue, scheduler, trace};
