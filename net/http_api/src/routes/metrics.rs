//! `/v1/metrics`.
//!
//! A leader has gauges for every job and service, so they are gathered, encoded and dropped in one scan, apart from the runtime.

use std::time::Duration;

use http::StatusCode;
use telemetry::metrics::MetricsSummary;

use crate::answer::ReplyBody;
use crate::authorize::{Capability, On};
use crate::cluster::Cluster;
use crate::{ApiError, Call, ErrorKind, Json, Reply};

/// The time limit for finding out which metrics a caller may see.
const AUTHENTICATION_TIMEOUT: Duration = Duration::from_secs(2);
const PROMETHEUS: &str = "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";

/// `GET /v1/metrics?format=prometheus`
pub(super) async fn metrics<C: Cluster>(call: Call<C>) -> Result<Json<MetricsSummary<'static>>, ApiError> {
    let is_for_prometheus = call.query.raw.text("format") == "prometheus";
    if is_for_prometheus && !call.backend.serves_prometheus() {
        let error = ApiError::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "Prometheus is not enabled");
        return Err(error.with_kind(ErrorKind::Unsupported));
    }

    // A caller who cannot be identified now still gets the metrics that belong to no namespace.
    let caller =
        tokio::time::timeout(AUTHENTICATION_TIMEOUT, call.authorized.again(&*call.backend, None)).await;
    let caller = caller.ok().and_then(Result::ok);
    let may_read = |namespace: &str| {
        let read = Capability::Namespace("read-job");
        caller.as_ref().is_some_and(|caller| caller.allows(read, On::Namespace(namespace)))
    };

    let live_gauges = call.backend.live_gauges().await;
    let encode = || {
        let mut report = call.backend.metrics(live_gauges);
        report.retain(|series| series.label("namespace").is_none_or(may_read));
        if is_for_prometheus {
            return Ok(Json::assume(Reply::new(ReplyBody::Bytes(PROMETHEUS, report.to_prometheus().into()))));
        }
        Json::new(&report.summary(call.backend.now()))
    };
    call.account.urgent_scan(encode).await
}
