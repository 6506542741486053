//! `docker`: a task is a container of a Docker daemon, or of anything else that speaks its API. The driver in
//! [`podman`] shares most of this code.
//!
//! The daemon owns the containers: they outlive the agent, and so do the limits and timeouts that it was given. What the
//! driver has to remember of a task is one small file (`record.rs`). Output goes through the daemon's log and from there
//! into the task's own log files (`logs.rs`), without a byte lost or doubled when the agent is restarted.
//!
//! Limits: Linux daemons; a daemon tells the end by a signal only by the exit code 128 + n, so a program that exits with
//! such a code counts as killed.

#![forbid(unsafe_code)]

mod address;
mod answer;
mod api;
mod auth;
mod config;
mod container;
mod daemon;
pub mod dev;
mod driver;
mod etc_files;
mod events;
mod exec;
mod exit;
mod fingerprint;
#[cfg(feature = "fixture")]
pub mod fixture;
mod gaps;
mod image;
mod image_gc;
mod json_log;
mod launch;
mod layers;
mod leftovers;
mod limits;
mod logs;
mod monitor;
mod mounts;
mod named_volumes;
#[cfg(test)]
mod names;
mod network;
mod overrun;
mod pause;
pub mod podman;
mod port_target;
mod position;
mod pull;
mod record;
mod recorded_settings;
mod seccomp;
mod settings;
mod stats;
mod tasks;
#[cfg(test)]
mod tests;

pub use self::driver::Docker;
pub use config::registry_of;
pub use leftovers::remove_leftovers;
pub use settings::DockerSettings;

/// The keys that the driver takes.
pub const KEYS: ::driver::config::DriverKeys =
    ::driver::config::DriverKeys { driver: "docker", task: config::FIELDS, plugin: settings::FIELDS };
