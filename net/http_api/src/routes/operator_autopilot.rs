//! `/v1/operator/autopilot/…`

use api::request::{AutopilotConfigRequest, AutopilotDuration};
use api::view::{AutopilotConfigView, AutopilotHealth, ServerHealthView};
use http::StatusCode;
use model::{AutopilotConfig, Nanos};
use state::{Command, Reply as Applied};

use super::errors::not_applied;
use crate::authorize::Capability;
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Call, Json, Route, body};

const CONFIGURATION: &str = "/v1/operator/autopilot/configuration";

/// The endpoints of the autopilot.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = Route::<C>::of_cluster;
    const READ: &[Capability] = &[Capability::OperatorRead];
    const WRITE: &[Capability] = &[Capability::OperatorWrite];
    vec![
        route(Method::Get, CONFIGURATION, READ, Reach::Region, handler(configuration::<C>).never_blocks()),
        route(
            Method::Put,
            CONFIGURATION,
            WRITE,
            Reach::Leader,
            handler(configure::<C>).takes::<AutopilotConfigRequest>().numbers(&["cas"]),
        ),
        Route::refusing(CONFIGURATION, handler(super::operator::no_such_method::<C>)),
        route(Method::Get, "/v1/operator/autopilot/health", READ, Reach::Leader, handler(health::<C>)),
    ]
}

/// `GET /v1/operator/autopilot/configuration`
async fn configuration<C: Cluster>(call: Call<C>) -> Result<Json<AutopilotConfigView>, ApiError> {
    let config = call.backend.snapshot().autopilot.clone();
    Json::new(&AutopilotConfigView {
        cleanup_dead_servers: config.cleanup_dead_servers,
        last_contact_threshold: config.last_contact_threshold.to_string(),
        max_trailing_logs: config.max_trailing_logs,
        min_quorum: config.min_quorum,
        server_stabilization_time: config.server_stabilization_time.to_string(),
        enable_redundancy_zones: config.enable_redundancy_zones,
        disable_upgrade_migration: config.disable_upgrade_migration,
        enable_custom_upgrades: config.enable_custom_upgrades,
        create_index: config.create_index,
        modify_index: config.modify_index,
    })
}

/// `PUT /v1/operator/autopilot/configuration`: what is not given stays as it is.
async fn configure<C: Cluster>(mut call: Call<C>) -> Result<Json<bool>, ApiError> {
    let bytes = call.take_body().await?;
    let request = body::typed(call.decode_json(&bytes).await?).map_err(|error| unreadable(error.text()))?;
    let config = changed(&call.backend.snapshot().autopilot, request)?;
    let cas = call.query.raw.get("cas").map(str::parse).transpose();
    let cas = cas.map_err(|_| ApiError::bad_request("Error parsing cas value: not a number"))?;
    let command = Command::SetAutopilotConfig { config: Box::new(config), cas };
    let applied = call.propose(command).await?;
    let updated = match applied.reply.as_ref().map_err(not_applied)? {
        Applied::Set(done) => *done,
        Applied::Done | Applied::Each(_) | Applied::Variable(_) => true,
    };
    Json::new(&updated)
}

fn changed(known: &AutopilotConfig, request: AutopilotConfigRequest) -> Result<AutopilotConfig, ApiError> {
    let threshold = duration("LastContactThreshold", request.last_contact_threshold)?;
    let stabilization = duration("ServerStabilizationTime", request.server_stabilization_time)?;
    Ok(AutopilotConfig {
        last_contact_threshold: threshold.unwrap_or(known.last_contact_threshold),
        server_stabilization_time: stabilization.unwrap_or(known.server_stabilization_time),
        cleanup_dead_servers: request.cleanup_dead_servers.unwrap_or(known.cleanup_dead_servers),
        max_trailing_logs: request.max_trailing_logs.unwrap_or(known.max_trailing_logs),
        min_quorum: request.min_quorum.unwrap_or(known.min_quorum),
        enable_redundancy_zones: request.enable_redundancy_zones.unwrap_or(known.enable_redundancy_zones),
        disable_upgrade_migration: request
            .disable_upgrade_migration
            .unwrap_or(known.disable_upgrade_migration),
        enable_custom_upgrades: request.enable_custom_upgrades.unwrap_or(known.enable_custom_upgrades),
        ..*known
    })
}

fn duration(name: &str, given: Option<AutopilotDuration>) -> Result<Option<Nanos>, ApiError> {
    let span = match given {
        None => return Ok(None),
        Some(AutopilotDuration::Text(text)) => text.parse().ok(),
        Some(AutopilotDuration::Nanos(nanos)) => Some(Nanos(nanos)),
    };
    let invalid = || unreadable(&format!("{name} must be a duration such as 200ms"));
    span.filter(|span| *span >= Nanos::ZERO).map(Some).ok_or_else(invalid)
}

fn unreadable(problem: &str) -> ApiError {
    ApiError::bad_request(format!("Error parsing autopilot config: {problem}"))
}

/// `GET /v1/operator/autopilot/health`: 429 while a server is not healthy.
async fn health<C: Cluster>(call: Call<C>) -> Result<Json<AutopilotHealth>, ApiError> {
    let health = call.backend.health().ok_or_else(ApiError::no_leader)?;
    let infos = call.backend.servers();
    let members = call.backend.members();
    let region = call.backend.region();
    let version = call.backend.agent().version;
    let servers = health
        .servers
        .iter()
        .filter_map(|server| {
            let report = &server.report;
            let info = infos.iter().find(|info| info.number == report.id)?;
            let silent = if report.leads { Nanos::ZERO } else { report.silent.unwrap_or(Nanos(-1)) };
            // A slow disk or link keeps a running server from answering Raft in time, but not from gossiping.
            let is_alive = server.answers
                || members
                    .iter()
                    .any(|member| member.profile.id == report.id && member.status == gossip::Status::Alive);
            Some(ServerHealthView {
                id: info.id.clone(),
                name: format!("{}.{region}", info.name),
                address: info.address.clone(),
                serf_status: if is_alive { "alive" } else { "failed" }.to_owned(),
                version: version.to_owned(),
                leader: report.leads,
                last_contact: silent.to_string(),
                last_term: report.last.0,
                last_index: report.last.1,
                healthy: server.healthy,
                voter: report.voter,
                stable_since: server.stable_since.to_string(),
            })
        })
        .collect();
    let voters = infos.iter().filter(|info| info.voter).map(|info| info.id.clone()).collect();
    let leader = infos.iter().find(|info| info.leader).map(|info| info.id.clone()).unwrap_or_default();
    let body = AutopilotHealth {
        failure_tolerance: health.failure_tolerance as u64,
        healthy: health.healthy,
        leader,
        servers,
        voters,
    };
    let status = if health.healthy { StatusCode::OK } else { StatusCode::TOO_MANY_REQUESTS };
    Ok(Json::new(&body)?.with_status(status))
}
