//! `podman`: a task is a container of a Podman service, configured with the keys of nomad-driver-podman.
//!
//! Pulling, creating and inspecting use Podman's own API. Everything else uses its Docker-compatible API, and so the
//! code of the Docker driver. Output goes from conmon through a named pipe to a log collector.
//!
//! Limits: Podman 4 or later, on a Unix socket of this host.

mod api;
mod config;
mod driver;
#[cfg(feature = "fixture")]
pub mod fixture;
mod image;
mod joins;
mod network;
mod oom;
mod settings;
mod spec;
mod start;
#[cfg(test)]
mod tests;

pub use self::driver::{Podman, remove_leftovers};
pub(crate) use api::Libpod;
pub use settings::PodmanSettings;

const NAME: &str = "podman";

/// The keys that the driver takes.
pub const KEYS: ::driver::config::DriverKeys =
    ::driver::config::DriverKeys { driver: NAME, task: config::FIELDS, plugin: settings::FIELDS };
