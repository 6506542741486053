//! `mock_driver`: tasks that are only plans, with every way of failing. Simulated nodes run thousands of them.
//!
//! A task costs no process, and no timer unless somebody waits for it or it prints.

pub(crate) mod config;
mod driver;
mod exec;
mod fingerprint;
mod handle;
mod output;
mod plan;
#[cfg(test)]
mod tests;

pub use driver::{Mock, MockOptions};

/// The keys that the driver takes.
pub const KEYS: ::driver::config::DriverKeys =
    ::driver::config::DriverKeys { driver: "mock_driver", task: &config::FIELDS, plugin: &[] };
