//! Assembles servers, clients and the HTTP API into one agent or a dev cluster.
//!
//! The only place where `net` and `drivers` meet. Must never do: decide about jobs or nodes; print.

#![forbid(unsafe_code)]

mod address_template;
mod addresses;
mod alarm_gauges;
mod assemble;
mod authority_folder;
mod backend;
mod call_failure;
mod certificates;
mod client_gauges;
mod client_options;
mod client_settings;
mod clock_check;
pub mod config;
mod contact;
mod csi_publisher;
pub mod dev;
mod diagnostics;
mod directories;
mod discovery;
mod error;
mod expiry;
mod federation;
mod gauges;
mod generations;
mod host_facts;
mod host_names;
mod journal;
mod known_servers;
mod leaving;
mod listeners;
mod local_client;
mod member_log;
mod new_hosts;
mod notify;
mod operations;
mod ports;
mod push_pieces;
pub mod recovery;
mod region_paths;
mod reload;
mod renewal;
mod replicate;
mod reset_file;
mod run;
mod secrets;
mod server_link;
mod show_config;
mod show_stats;
mod shutdown;
mod signals;
pub mod simulated;
mod task_command;
mod tokens;
mod trust;

pub use address_template::host_addresses;
pub use authority_folder::AuthorityFolder;
pub use certificates::authority_in;
pub use client::{COMPATIBLE_WITH, kept_state, remove_tree};
pub use error::AgentError;
pub use expiry::expiries;
pub use reload::Reload;
pub use run::{AgentReport, run_agent};
pub use signals::StopSignal;
pub use telemetry::log;
pub use trust::redeem::{QUIC, redeem};
