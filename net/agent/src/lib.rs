//! Assembles servers, clients and the HTTP API into one agent or a dev cluster.
//!
//! Here and in `agent_config`, `net` and `drivers` meet. Must never do: decide about jobs or nodes; print.

#![forbid(unsafe_code)]

mod alarm_gauges;
mod api_errors;
mod assemble;
mod backend;
mod certificates;
mod client_gauges;
mod contact;
mod csi_publisher;
pub mod dev;
mod diagnostics;
mod discovery;
mod election;
mod error;
mod expiry;
mod federation;
mod gauges;
mod host;
pub mod job_parser;
mod join_tokens;
mod listeners;
mod local_client;
mod new_hosts;
mod operations;
mod own_conditions;
mod queue_gauges;
mod region_paths;
mod reload;
mod renewal;
mod replicate;
mod run;
mod secrets;
pub mod self_stats;
pub mod server_link;
mod show_stats;
mod shutdown;
mod statsd;
mod task_command;
mod tokens;

pub use client::remove_tree;
pub use error::AgentError;
pub use host::HostError;
pub use host::signals::StopSignal;
pub use reload::Reload;
pub use run::{AgentReport, run_agent};
pub use shutdown::halt_detached_tasks;
pub use telemetry::log;
