//! The HTTP API: Nomad's routes, so that its clients work unchanged, and ours.
//!
//! Purpose: the routes, in one file a noun, and the views that they answer with. They run in `http_server`, all of which this
//! crate exports too.
//!
//! Limits: holds no state; what it needs of the agent comes through [`cluster::Cluster`].
#![forbid(unsafe_code)]

pub mod access;
pub mod cluster;
pub mod csi;
mod diagnostics;
mod job_growth;
mod job_parser;
mod lane;
pub mod namespace_purge;
mod operations;
mod propose;
mod read;
mod reader;
pub mod routes;
mod screen;
mod secrets;
pub mod stats;
pub mod views;
pub mod what_if;

pub use diagnostics::{Diagnostics, Schedulers};
pub use http_server::*;
pub use job_parser::{ParseJobError, ParseRequest};
pub use operations::{Departure, Joined, Membership, Operations, RegionAuthority, Renewal, Rollover};
pub use secrets::{Rotation, Secrets};
