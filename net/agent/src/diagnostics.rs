//! The agent as the routes that look into it see it.

use std::fs;
use std::path::Path;

use axum::extract::Request;
use axum::response::Response;
use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use http_api::stats::HostFacts;
use http_api::{ApiError, Diagnostics, Schedulers};
use model::JobKind;
use serde_json::{Value, json};
use server::WorkerSettings;
use telemetry::journal::JournalQuery;
use telemetry::metrics::{self, Gauge, Report};

use crate::backend::AgentBackend;
use crate::gauges;
use crate::host::facts;

/// Most bytes of log files that are read at once.
const MAX_LOG: u64 = 64 << 20;

impl AgentBackend {
    /// Reads the gauges that summarize the state. This scans it, so it must not run on the runtime.
    pub(crate) fn state_gauges(&self) -> Vec<Gauge> {
        self.server.as_ref().map_or_else(Vec::new, |server| gauges::of_state(&self.config, server))
    }
}

impl Diagnostics for AgentBackend {
    fn live_gauges(&self) -> BoxFuture<'_, Vec<Gauge>> {
        async move {
            let client = self.local.get().map(|client| &**client);
            let certificates = self.certificates.expiries(&self.reload.in_force(&self.config));
            gauges::live(&self.config, &certificates, self.server.as_ref(), client).await
        }
        .boxed()
    }

    fn metrics(&self, live_gauges: Vec<Gauge>) -> Report {
        let mut report = metrics::report(live_gauges.into_iter().chain(self.state_gauges()).collect());
        report.retain(|series| self.config.telemetry.shows(&series.name));
        report.label(&gauges::host_label(&self.config));
        report
    }

    fn serves_prometheus(&self) -> bool {
        self.config.telemetry.prometheus_metrics
    }

    fn debug_allowed(&self) -> bool {
        self.config.enable_debug
    }

    fn host(&self) -> HostFacts {
        facts::read()
    }

    fn log_files(&self) -> BoxFuture<'_, std::io::Result<Option<String>>> {
        let settings = self.config.log_settings().ok().and_then(|settings| settings.file);
        async move {
            let Some(settings) = settings else { return Ok(None) };
            let read = tokio::task::spawn_blocking(move || read_logs(&settings.present_file()));
            read.await.map_err(std::io::Error::other)?.map(Some)
        }
        .boxed()
    }

    fn journal(
        &self,
        query: JournalQuery,
    ) -> BoxFuture<'_, std::io::Result<BoxStream<'static, std::io::Result<Bytes>>>> {
        telemetry::journal::read(query)
    }

    fn reload(&self) -> BoxFuture<'_, Result<(), ApiError>> {
        async move { self.reload.run(&self.config).map_err(|error| ApiError::internal(wire::with_causes(&error))) }
            .boxed()
    }

    fn schedulers(&self) -> Option<Schedulers> {
        let server = self.server.as_ref()?;
        let (WorkerSettings { seats, kinds }, busy) = server.workers();
        let most = std::thread::available_parallelism().map_or(1, std::num::NonZero::get).max(seats);
        Some(Schedulers { count: seats, most, busy, kinds, started: server.started() })
    }

    fn set_schedulers(&self, count: usize, kinds: Vec<JobKind>) {
        if let Some(server) = &self.server {
            server.set_workers(WorkerSettings { seats: count, kinds });
        }
    }

    fn to_server<'a>(
        &'a self,
        address: &'a str,
        request: Request,
    ) -> BoxFuture<'a, Result<Response, ApiError>> {
        self.pass_to(address, request).boxed()
    }
}

/// The older files of a log and the present one, the oldest first; of a long log the end.
fn read_logs(present: &Path) -> std::io::Result<String> {
    let stem = present.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    let folder = present.parent().unwrap_or(Path::new("."));
    let is_older = |path: &Path| {
        path.file_stem().is_some_and(|name| name.to_string_lossy().starts_with(&format!("{stem}-")))
            && path.extension() == present.extension()
    };
    let mut files: Vec<_> =
        fs::read_dir(folder)?.flatten().map(|entry| entry.path()).filter(|path| is_older(path)).collect();
    files.sort();
    files.push(present.to_owned());
    let mut room = MAX_LOG;
    let mut texts = Vec::new();
    for file in files.iter().rev() {
        let size = fs::metadata(file)?.len();
        if size > room {
            break;
        }
        room -= size;
        texts.push(fs::read_to_string(file)?);
    }
    Ok(texts.into_iter().rev().collect())
}

/// Returns the facts about the process that `/v1/agent/self` shows.
pub(crate) fn runtime() -> Value {
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get).to_string();
    json!({
        "arch": std::env::consts::ARCH, "cpu_count": cores, "kernel.name": std::env::consts::OS, "max_procs": cores,
        "version": concat!("nomadctl ", env!("CARGO_PKG_VERSION")),
    })
}
