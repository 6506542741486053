//! Counters, measured times and gauges by name and labels.
//!
//! Counters and times are gathered in intervals of [`INTERVAL`]; a report has those of the last whole one, as Nomad's
//! has, and the sums since the start for Prometheus. Gauges are read when somebody asks.
//!
//! Limits: [`MAX_SERIES`] series; a further one is counted as `nomad.telemetry.dropped`.

mod gauge;
mod prometheus;
mod registry;
mod report;
mod sample;
mod series;
pub mod statsd;
mod summary;

pub use gauge::{Gauge, Gauges};
pub use registry::{
    INTERVAL, MAX_SERIES, Registry, count, count_of, report, subscribe, time, time_all, took,
};
pub use report::{Measured, Report};
pub use sample::{Sample, SampleKind};
pub use series::Series;
pub use summary::MetricsSummary;
