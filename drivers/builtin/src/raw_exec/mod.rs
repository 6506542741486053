//! `raw_exec`: a program of the host, without isolation, in a cgroup and a session of its own.
//!
//! Off unless the agent's configuration enables it.

pub(crate) mod config;
mod driver;
mod fingerprint;
mod options;
pub(crate) mod settings;
mod spec;
#[cfg(test)]
pub(crate) mod tests;

pub use driver::{RawExec, RawExecKind};
pub use options::RawExecOptions;
pub use settings::RawExecSettings;

/// The keys that the driver takes.
pub const KEYS: ::driver::config::DriverKeys =
    ::driver::config::DriverKeys { driver: "raw_exec", task: config::FIELDS, plugin: settings::FIELDS };
