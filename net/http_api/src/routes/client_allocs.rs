//! `/v1/client/allocation/…`: figures, checks, restarts, signals. Answered by the allocation's own agent.

use std::collections::BTreeMap;

use api::request::{PauseTaskRequest, RestartTasksRequest, SignalTasksRequest};
use schemars::JsonSchema;
use serde::Serialize;

use super::locate::{CallTarget, alloc_id, namespace_of, peek, place, unknown_alloc};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::stats::{AllocStatistics, CheckStatus};
use crate::views::non_empty;
use crate::{ApiError, Call, ErrorKind, Json, Reply, Route};

const READ: &[Capability] = &[Capability::Namespace("read-job")];
const LIFECYCLE: &[Capability] = &[Capability::Namespace("alloc-lifecycle")];
const COLLECT: &[Capability] = &[Capability::Namespace("submit-job"), Capability::Namespace("gc-allocation")];

const PAUSE: &[Capability] =
    &[Capability::Namespace("submit-job"), Capability::Namespace("pause-allocation")];

/// Confirms a restart or a signal.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct TaskOrderAccepted {
    /// Always 0, since the servers store nothing.
    index: u64,
}

/// The endpoints of one allocation on its node.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = |method, path, capability, handler: Handler<C>| Route {
        method,
        path,
        capability,
        scope: Scope::Object,
        filter: Filter::None,
        reach: Reach::Agent,
        handler,
    };
    vec![
        route(Method::Get, "/v1/client/allocation/:id/stats", READ, handler(stats::<C>).texts(&["task"])),
        route(Method::Get, "/v1/client/allocation/:id/checks", READ, handler(checks::<C>)),
        route(Method::Get, "/v1/allocation/:id/checks", READ, handler(checks::<C>)),
        route(Method::Any, "/v1/client/allocation/:id/gc", COLLECT, handler(gc::<C>)),
        route(
            Method::GetOrWrite,
            "/v1/client/allocation/:id/pause",
            PAUSE,
            handler(pause::<C>).takes::<PauseTaskRequest>(),
        ),
        route(
            Method::Write,
            "/v1/client/allocation/:id/restart",
            LIFECYCLE,
            handler(restart::<C>).takes::<RestartTasksRequest>(),
        ),
        route(
            Method::Write,
            "/v1/client/allocation/:id/signal",
            LIFECYCLE,
            handler(signal::<C>).takes::<SignalTasksRequest>(),
        ),
    ]
}

/// `GET /v1/client/allocation/:id/stats?task=…`
async fn stats<C: Cluster>(mut call: Call<C>) -> Result<Json<AllocStatistics>, ApiError> {
    let id = alloc_id(call.param("id"))?;
    let task = Some(call.query.raw.text("task").to_owned()).filter(|task| !task.is_empty());
    match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => Ok(Json::assume(reply)),
        CallTarget::Here(local) => {
            if let Some(task) = &task
                && local.is_running(id, task).is_none()
            {
                return Err(
                    ApiError::internal(format!("unknown task name {task:?}")).with_kind(ErrorKind::NotFound)
                );
            }
            Json::new(&local.alloc_stats(id, task).await.ok_or_else(|| unknown_alloc(id))?)
        }
    }
}

/// `GET /v1/client/allocation/:id/checks`, also without `client`
async fn checks<C: Cluster>(
    mut call: Call<C>,
) -> Result<Json<Option<BTreeMap<String, CheckStatus>>>, ApiError> {
    let id = alloc_id(call.param("id"))?;
    match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => Ok(Json::assume(reply)),
        CallTarget::Here(local) => {
            Json::new(&non_empty(local.checks(id).into_iter().map(|check| (check.id.clone(), check))))
        }
    }
}

/// `GET /v1/client/allocation/:id/gc`, with any method
async fn gc<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(local) => {
            local.collect_garbage(Some(id)).await?;
            Ok(Reply::empty())
        }
    }
}

/// `PUT /v1/client/allocation/:id/pause`: overrules the schedule of a task; no task has one.
async fn pause<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    call.authorized.require(On::Namespace(&namespace_of(&call, id)))?;
    if call.parts.method != http::Method::GET {
        let request: PauseTaskRequest = call.take().await?;
        if !matches!(request.schedule_state.as_str(), "pause" | "run" | "scheduled") {
            return Err(ApiError::bad_request("Not a valid task schedule state"));
        }
    }
    Err(ApiError::new(http::StatusCode::NOT_IMPLEMENTED, "Nomad Enterprise only endpoint"))
}

/// `PUT /v1/client/allocation/:id/restart`
async fn restart<C: Cluster>(mut call: Call<C>) -> Result<Json<TaskOrderAccepted>, ApiError> {
    let id = alloc_id(call.param("id"))?;
    let local = match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => return Ok(Json::assume(reply)),
        CallTarget::Here(local) => local,
    };
    let request: RestartTasksRequest = call.take_optional().await?.unwrap_or_default();
    let task = Some(request.task_name).filter(|task| !task.is_empty());
    if request.all_tasks && task.is_some() {
        return Err(ApiError::internal("task name cannot be set when restarting all tasks")
            .with_kind(ErrorKind::Invalid));
    }
    local.restart(id, task, request.all_tasks).await?;
    Json::new(&TaskOrderAccepted { index: 0 })
}

/// `PUT /v1/client/allocation/:id/signal`
async fn signal<C: Cluster>(mut call: Call<C>) -> Result<Json<TaskOrderAccepted>, ApiError> {
    let id = alloc_id(call.param("id"))?;
    let request: SignalTasksRequest = peek(&mut call).await.map_err(|error| match error.status() {
        http::StatusCode::BAD_REQUEST => {
            ApiError::bad_request(format!("Failed to decode body: {}", error.text()))
        }
        _ => error,
    })?;
    let local = match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => return Ok(Json::assume(reply)),
        CallTarget::Here(local) => local,
    };
    let task = Some(request.task).filter(|task| !task.is_empty());
    let signal = if request.signal.is_empty() { "SIGKILL".to_owned() } else { request.signal };
    local.signal(id, task, signal).await?;
    Json::new(&TaskOrderAccepted { index: 0 })
}
