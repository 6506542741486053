//! `/v1/agent/schedulers…`: the workers with which one server schedules.

use api::request::SchedulerWorkersRequest;
use model::JobKind;
use schemars::JsonSchema;
use serde::Serialize;

use crate::cluster::Cluster;
use crate::{ApiError, Call, ErrorKind, Json, Schedulers, body};

/// The scheduler of the servers' own work, which always runs.
const CORE: &str = "_core";

/// The scheduler workers of a server.
#[derive(Serialize, JsonSchema)]
pub(super) struct SchedulerWorkers {
    server_id: String,
    schedulers: Vec<SchedulerWorker>,
}

/// One scheduler worker.
#[derive(Serialize, JsonSchema)]
struct SchedulerWorker {
    id: String,
    enabled_schedulers: Vec<&'static str>,
    started: String,
    status: &'static str,
    workload_status: &'static str,
}

/// The settings of a server's scheduler workers.
#[derive(Serialize, JsonSchema)]
pub(super) struct SchedulerWorkersConfig {
    server_id: String,
    num_schedulers: usize,
    enabled_schedulers: Vec<&'static str>,
}

fn this_server<C: Cluster>(call: &Call<C>) -> Result<Schedulers, ApiError> {
    call.backend
        .schedulers()
        .ok_or_else(|| ApiError::bad_request("server is not enabled").with_kind(ErrorKind::Unsupported))
}

fn kinds(schedulers: &Schedulers) -> Vec<&'static str> {
    schedulers.kinds.iter().map(|kind| kind.as_str()).chain([CORE]).collect()
}

fn server_id<C: Cluster>(call: &Call<C>) -> String {
    format!("{}.{}", call.backend.agent().name, call.backend.region())
}

/// `GET /v1/agent/schedulers`
pub(super) async fn schedulers<C: Cluster>(call: Call<C>) -> Result<Json<SchedulerWorkers>, ApiError> {
    let found = this_server(&call)?;
    let server = server_id(&call);
    let worker = |number: usize| SchedulerWorker {
        id: model::EvalId::derive(&[u128::from(number as u64), found.started.0.unsigned_abs().into()])
            .to_string(),
        enabled_schedulers: kinds(&found),
        started: found.started.to_string(),
        status: "Started",
        workload_status: if number < found.busy { "Scheduling" } else { "WaitingToDequeue" },
    };
    let workers = (0..found.count).map(worker).collect();
    Json::new(&SchedulerWorkers { server_id: server, schedulers: workers })
}

/// `GET /v1/agent/schedulers/config`
pub(super) async fn scheduler_config<C: Cluster>(
    call: Call<C>,
) -> Result<Json<SchedulerWorkersConfig>, ApiError> {
    let found = this_server(&call)?;
    Json::new(&SchedulerWorkersConfig {
        server_id: server_id(&call),
        num_schedulers: found.count,
        enabled_schedulers: kinds(&found),
    })
}

/// `PUT /v1/agent/schedulers/config`
pub(super) async fn set_schedulers<C: Cluster>(
    mut call: Call<C>,
) -> Result<Json<SchedulerWorkersConfig>, ApiError> {
    let invalid = || ApiError::bad_request("Invalid request");
    let bytes = call.take_body().await?;
    let request: SchedulerWorkersRequest =
        body::typed(call.decode_json(&bytes).await?).map_err(|_| invalid())?;

    let known = this_server(&call)?;
    let count = request.num_schedulers.unwrap_or(known.count);
    let wanted = match request.enabled_schedulers {
        None => known.kinds,
        Some(names) => names
            .iter()
            .filter(|name| *name != CORE)
            .map(|name| name.parse::<JobKind>().map_err(|_| invalid()))
            .collect::<Result<_, _>>()?,
    };
    if count > known.most {
        return Err(invalid());
    }
    call.backend.set_schedulers(count, wanted);
    scheduler_config(call).await
}
