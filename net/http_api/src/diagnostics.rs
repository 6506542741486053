//! The interface of the diagnostic routes to the agent behind them.
//!
//! Limits: no route logic here; the agent says what it knows, the routes decide who may read it.

use axum::extract::Request;
use axum::response::Response;
use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use model::{JobKind, Timestamp};
use telemetry::journal::JournalQuery;
use telemetry::metrics::{Gauge, Report};

use crate::ApiError;
use crate::stats::HostFacts;

/// The status of a server's workers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schedulers {
    /// Evaluations scheduled at a time.
    pub count: usize,
    /// The most that this host allows.
    pub most: usize,
    /// The number that are scheduling at the moment.
    pub busy: usize,
    /// Kinds of jobs whose evaluations are taken.
    pub kinds: Vec<JobKind>,
    /// The time at which they were started.
    pub started: Timestamp,
}

/// Everything the routes that look into an agent need.
pub trait Diagnostics: Send + Sync {
    /// Reads the gauges of its running parts, whose number does not grow with the cluster.
    fn live_gauges(&self) -> BoxFuture<'_, Vec<Gauge>>;

    /// Returns all its figures, with `live_gauges` among them. This scans the state, so it must not run on the runtime.
    fn metrics(&self, live_gauges: Vec<Gauge>) -> Report;

    /// Whether the configuration lets Prometheus read them.
    fn serves_prometheus(&self) -> bool;

    /// Whether the configuration lets anybody look into the process and its host (`enable_debug`).
    fn debug_allowed(&self) -> bool;

    /// Returns what the host is, as `/v1/agent/host` shows it, without secrets.
    fn host(&self) -> HostFacts;

    /// Reads the log files of the agent, the oldest lines first; none when it writes no file.
    fn log_files(&self) -> BoxFuture<'_, std::io::Result<Option<String>>>;

    /// Reads what the system's journal has of a unit, as it comes.
    fn journal(
        &self,
        query: JournalQuery,
    ) -> BoxFuture<'_, std::io::Result<BoxStream<'static, std::io::Result<Bytes>>>>;

    /// Reads the configuration again, as SIGHUP does.
    fn reload(&self) -> BoxFuture<'_, Result<(), ApiError>>;

    /// Returns what this server's workers do; none on a client.
    fn schedulers(&self) -> Option<Schedulers>;

    /// Changes what this server's workers do until it ends.
    fn set_schedulers(&self, count: usize, kinds: Vec<JobKind>);

    /// Passes a request on to another server of this region, by its address.
    fn to_server<'a>(
        &'a self,
        address: &'a str,
        request: Request,
    ) -> BoxFuture<'a, Result<Response, ApiError>>;
}
