//! Looking into an agent: metrics, its host, its process, its configuration.

use std::time::Duration;

use api::request::SchedulerWorkersRequest;
use schemars::JsonSchema;
use serde::Serialize;
use telemetry::profile;

use super::forward_agent::{AGENT_PARAMETERS, answered_elsewhere};
use super::metrics::metrics;
use super::scheduler_workers::{scheduler_config, schedulers, set_schedulers};
use crate::answer::ReplyBody;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Handler, Method, Reach, handler};
use crate::stats::HostFacts;
use crate::{ApiError, Call, Json, Reply, Route};

/// The maximum duration of a CPU profile.
const LONGEST_PROFILE: Duration = Duration::from_mins(5);
/// The type of a profile's content.
const PROFILE: &str = "application/octet-stream";

/// The remaining users of Vault's legacy tokens. The lists are always empty.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct VaultUpgradeCheck {
    jobs_without_vault_identity: Vec<String>,
    outdated_nodes: Vec<String>,
    vault_tokens: Vec<String>,
}

/// The endpoints that look into one agent.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    const READ: &[Capability] = &[Capability::AgentRead];
    const WRITE: &[Capability] = &[Capability::AgentWrite];
    let route = |method, path, capability, handler: Handler<C>| {
        Route::of_cluster(method, path, capability, Reach::Agent, handler)
    };
    vec![
        Route {
            scope: Scope::Open,
            ..route(Method::Get, "/v1/metrics", &[], handler(metrics::<C>).texts(&["format"]))
        },
        route(Method::Get, "/v1/agent/host", READ, handler(host::<C>).texts(AGENT_PARAMETERS)),
        route(
            Method::Get,
            "/v1/agent/pprof/:name",
            WRITE,
            handler(pprof::<C>).produces(PROFILE).numbers(&["seconds"]).texts(AGENT_PARAMETERS),
        ),
        Route {
            scope: Scope::Open,
            ..route(
                Method::Get,
                "/debug/pprof/:name",
                &[],
                handler(debug::<C>).produces(PROFILE).numbers(&["seconds"]),
            )
        },
        route(
            Method::Get,
            "/v1/operator/upgrade-check/:name",
            &[Capability::OperatorRead],
            handler(upgrade_check::<C>),
        ),
        route(Method::Write, "/v1/agent/reload", WRITE, handler(reload::<C>)),
        route(Method::Get, "/v1/agent/schedulers", READ, handler(schedulers::<C>)),
        route(Method::Get, "/v1/agent/schedulers/config", READ, handler(scheduler_config::<C>)),
        route(
            Method::Write,
            "/v1/agent/schedulers/config",
            WRITE,
            handler(set_schedulers::<C>).takes::<SchedulerWorkersRequest>(),
        ),
    ]
}

/// `GET /v1/agent/host?node_id=…&server_id=…`
async fn host<C: Cluster>(mut call: Call<C>) -> Result<Json<HostFacts>, ApiError> {
    if let Some(reply) = answered_elsewhere(&mut call).await? {
        return Ok(Json::assume(reply));
    }
    check_debug(&call)?;
    Json::new(&call.backend.host())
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
async fn upgrade_check<C: Cluster>(call: Call<C>) -> Result<Json<VaultUpgradeCheck>, ApiError> {
    let name = call.param("name");
    if name != "vault-workload-identity" {
        return Err(ApiError::not_found(format!("Path /v1/operator/upgrade-check/{name} not found")));
    }
    Json::new(&VaultUpgradeCheck::default())
}

/// `PUT /v1/agent/reload`
async fn reload<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    call.backend.reload().await?;
    Ok(Reply::empty())
}
