//! Looking into an agent: metrics, its host, its process, its configuration.

use std::time::Duration;

use http::StatusCode;
use model::JobKind;
use serde_json::{Value, json};
use telemetry::metrics::Report;
use telemetry::profile;

use super::body::field;
use super::forward_agent::answered_elsewhere;
use crate::answer::ReplyBody;
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::route::{Handler, Method, Reach, handler};
use crate::{ApiError, Call, Reply, Route};

/// The scheduler of the servers' own work, which always runs.
const CORE: &str = "_core";
/// The maximum duration of a CPU profile.
const LONGEST_PROFILE: Duration = Duration::from_mins(5);
/// The type of a profile's content.
const PROFILE: &str = "application/octet-stream";
/// The time limit for finding out which metrics a caller may see.
const WHO_ASKS: Duration = Duration::from_secs(2);

/// The endpoints that look into one agent.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    const READ: &[Capability] = &[Capability::AgentRead];
    const WRITE: &[Capability] = &[Capability::AgentWrite];
    let route = |method, path, capability, handler: Handler<C>| {
        Route::of_cluster(method, path, capability, Reach::Agent, handler)
    };
    vec![
        Route { scope: Scope::Open, ..route(Method::Get, "/v1/metrics", &[], handler(metrics::<C>)) },
        route(Method::Get, "/v1/agent/host", READ, handler(host::<C>)),
        route(Method::Get, "/v1/agent/pprof/:name", WRITE, handler(pprof::<C>)),
        Route { scope: Scope::Open, ..route(Method::Get, "/debug/pprof/:name", &[], handler(debug::<C>)) },
        route(
            Method::Get,
            "/v1/operator/upgrade-check/:name",
            &[Capability::OperatorRead],
            handler(upgrade_check::<C>),
        ),
        route(Method::Write, "/v1/agent/reload", WRITE, handler(reload::<C>)),
        route(Method::Get, "/v1/agent/schedulers", READ, handler(schedulers::<C>)),
        route(Method::Get, "/v1/agent/schedulers/config", READ, handler(scheduler_config::<C>)),
        route(Method::Write, "/v1/agent/schedulers/config", WRITE, handler(set_schedulers::<C>)),
    ]
}

/// The metrics, of jobs only those that the caller may read. Whoever cannot be known now is told the others.
async fn seen_metrics<C: Cluster>(call: &Call<C>) -> Report {
    let mut report = call.backend.metrics().await;
    let caller = tokio::time::timeout(WHO_ASKS, call.authorized.again(&*call.backend, None)).await;
    let caller = caller.ok().and_then(Result::ok);
    let reads = |namespace: &str| {
        let read = Capability::Namespace("read-job");
        caller.as_ref().is_some_and(|caller| caller.allows(read, On::Namespace(namespace)))
    };
    report.retain(|series| series.label("namespace").is_none_or(reads));
    report
}

/// `GET /v1/metrics?format=prometheus`
async fn metrics<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    if call.query.raw.text("format") != "prometheus" {
        return Reply::json(&seen_metrics(&call).await.to_json(call.backend.now()));
    }
    if !call.backend.serves_prometheus() {
        return Err(ApiError::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "Prometheus is not enabled"));
    }
    let text = seen_metrics(&call).await.to_prometheus();
    Ok(Reply::new(ReplyBody::Bytes(
        "text/plain; version=0.0.4; charset=utf-8; escaping=underscores",
        text.into(),
    )))
}

/// `GET /v1/agent/host?node_id=…&server_id=…`
async fn host<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    if let Some(reply) = answered_elsewhere(&mut call).await? {
        return Ok(reply);
    }
    check_debug(&call)?;
    Reply::json(&call.backend.host())
}

/// `GET /v1/agent/pprof/:name`
async fn pprof<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    match answered_elsewhere(&mut call).await? {
        Some(reply) => Ok(reply),
        None => {
            check_debug(&call)?;
            profile(&call).await
        }
    }
}

/// With ACLs the caller's token has decided already; without them the configuration does (`enable_debug`).
fn check_debug<C: Cluster>(call: &Call<C>) -> Result<(), ApiError> {
    let allowed = call.backend.acl().enabled || call.backend.debug_allowed();
    if allowed { Ok(()) } else { Err(ApiError::permission_denied()) }
}

/// `GET /debug/pprof/:name`: only where the configuration allows it.
async fn debug<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    if call.backend.debug_allowed() { profile(&call).await } else { Err(ApiError::unknown_path()) }
}

/// Serves the data that this program can offer under the names of the Go runtime's profiles.
async fn profile<C: Cluster>(call: &Call<C>) -> Result<Reply, ApiError> {
    let name = call.param("name");
    let (kind, bytes) = match name {
        "cmdline" => {
            let words = std::env::args().collect::<Vec<_>>().join("\0");
            ("text/plain; charset=utf-8", words.into_bytes())
        }
        "profile" => {
            let seconds = call.query.raw.text("seconds").parse().unwrap_or(1);
            let took = Duration::from_secs(seconds).clamp(Duration::from_secs(1), LONGEST_PROFILE);
            let before = profile::cpu();
            tokio::time::sleep(took).await;
            (PROFILE, profile::used(&before, profile::cpu()).encode(took))
        }
        "heap" | "allocs" => (PROFILE, profile::memory().encode(Duration::ZERO)),
        "goroutine" | "threadcreate" => (PROFILE, profile::threads().encode(Duration::ZERO)),
        // Nothing is recorded of waiting, and a trace has no events.
        "block" | "mutex" => (PROFILE, profile::Profile::default().encode(Duration::ZERO)),
        "trace" => (PROFILE, b"go 1.22 trace\0\0\0".to_vec()),
        _ => return Err(ApiError::not_found(format!("Pprof profile not found profile: {name}"))),
    };
    let safe = (http::header::X_CONTENT_TYPE_OPTIONS, http::HeaderValue::from_static("nosniff"));
    Ok(Reply::new(ReplyBody::Bytes(kind, bytes.into())).with_header(safe.0, safe.1))
}

/// `GET /v1/operator/upgrade-check/vault-workload-identity`: whether jobs still get Vault tokens the old way. None does.
async fn upgrade_check<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let name = call.param("name");
    if name != "vault-workload-identity" {
        return Err(ApiError::not_found(format!("Path /v1/operator/upgrade-check/{name} not found")));
    }
    Reply::json(&json!({ "JobsWithoutVaultIdentity": [], "OutdatedNodes": [], "VaultTokens": [] }))
}

/// `PUT /v1/agent/reload`
async fn reload<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    call.backend.reload().await?;
    Ok(Reply::empty())
}

fn this_server<C: Cluster>(call: &Call<C>) -> Result<crate::Schedulers, ApiError> {
    call.backend.schedulers().ok_or_else(|| ApiError::bad_request("server is not enabled"))
}

fn kinds(schedulers: &crate::Schedulers) -> Vec<&'static str> {
    schedulers.kinds.iter().map(|kind| kind.as_str()).chain([CORE]).collect()
}

fn server_id<C: Cluster>(call: &Call<C>) -> String {
    format!("{}.{}", call.backend.agent().name, call.backend.region())
}

/// `GET /v1/agent/schedulers`
async fn schedulers<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let found = this_server(&call)?;
    let server = server_id(&call);
    let worker = |number: usize| {
        json!({
            "id": model::EvalId::derive(&[u128::from(number as u64), found.started.0.unsigned_abs().into()]).to_string(),
            "enabled_schedulers": kinds(&found),
            "started": found.started.to_string(),
            "status": "Started",
            "workload_status": if number < found.busy { "Scheduling" } else { "WaitingToDequeue" },
        })
    };
    let workers: Vec<Value> = (0..found.count).map(worker).collect();
    Reply::json(&json!({ "server_id": server, "schedulers": workers }))
}

/// `GET /v1/agent/schedulers/config`
async fn scheduler_config<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let found = this_server(&call)?;
    Reply::json(&json!({
        "server_id": server_id(&call), "num_schedulers": found.count, "enabled_schedulers": kinds(&found),
    }))
}

/// `PUT /v1/agent/schedulers/config`
async fn set_schedulers<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    let known = this_server(&call)?;
    let invalid = || ApiError::bad_request("Invalid request");
    let count = match field(&body, "num_schedulers") {
        None => known.count,
        Some(count) => count.as_u64().and_then(|count| usize::try_from(count).ok()).ok_or_else(invalid)?,
    };
    let wanted = match field(&body, "enabled_schedulers").filter(|wanted| !wanted.is_null()) {
        None => known.kinds.clone(),
        Some(wanted) => {
            let names = wanted.as_array().ok_or_else(invalid)?;
            let kind = |name: &Value| name.as_str()?.parse::<JobKind>().ok();
            names
                .iter()
                .filter(|name| name.as_str() != Some(CORE))
                .map(|name| kind(name).ok_or_else(invalid))
                .collect::<Result<_, _>>()?
        }
    };
    if count > known.most {
        return Err(invalid());
    }
    call.backend.set_schedulers(count, wanted);
    scheduler_config(call).await
}
