//! Telemetry of an agent: metrics, and its log as files, to the system's log and to whoever follows it.
//!
//! [`metrics::Registry`] counts and measures; [`metrics::Report`] is what is known at one moment, as JSON or as
//! Prometheus text. [`log::start`] sends the events of `tracing` everywhere they should go.
//!
//! Must never do: send anything to another host, know jobs or nodes, hold up whoever logs or counts.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

pub mod journal;
pub mod log;
pub mod metrics;
pub mod profile;
