//! `/v1/client/allocation/…`: figures, checks, restarts, signals. Answered by the allocation's own agent.

use serde_json::{Value, json};

use super::body::field;
use super::locate::{CallTarget, alloc_id, namespace_of, place, unknown_alloc};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, Reply, Route};

const READ: &[Capability] = &[Capability::Namespace("read-job")];
const LIFECYCLE: &[Capability] = &[Capability::Namespace("alloc-lifecycle")];
const COLLECT: &[Capability] = &[Capability::Namespace("submit-job"), Capability::Namespace("gc-allocation")];

const PAUSE: &[Capability] =
    &[Capability::Namespace("submit-job"), Capability::Namespace("pause-allocation")];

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
        route(Method::Get, "/v1/client/allocation/:id/stats", READ, handler(stats::<C>)),
        route(Method::Get, "/v1/client/allocation/:id/checks", READ, handler(checks::<C>)),
        route(Method::Get, "/v1/allocation/:id/checks", READ, handler(checks::<C>)),
        route(Method::Any, "/v1/client/allocation/:id/gc", COLLECT, handler(gc::<C>)),
        route(Method::GetOrWrite, "/v1/client/allocation/:id/pause", PAUSE, handler(pause::<C>)),
        route(Method::Write, "/v1/client/allocation/:id/restart", LIFECYCLE, handler(restart::<C>)),
        route(Method::Write, "/v1/client/allocation/:id/signal", LIFECYCLE, handler(signal::<C>)),
    ]
}

/// `GET /v1/client/allocation/:id/stats?task=…`
async fn stats<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    let task = Some(call.query.raw.text("task").to_owned()).filter(|task| !task.is_empty());
    match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(local) => {
            if let Some(task) = &task
                && local.is_running(id, task).is_none()
            {
                return Err(ApiError::internal(format!("unknown task name {task:?}")));
            }
            Reply::json(&local.alloc_stats(id, task).await.ok_or_else(|| unknown_alloc(id))?)
        }
    }
}

/// `GET /v1/client/allocation/:id/checks`, also without `client`
async fn checks<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(local) => Reply::json(&local.checks(id)),
    }
}

/// `GET /v1/client/allocation/:id/gc`, with any method
async fn gc<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => Ok(reply),
        CallTarget::Here(local) => {
            local.collect_garbage(Some(id)).await.map_err(ApiError::internal)?;
            Ok(Reply::empty())
        }
    }
}

/// `PUT /v1/client/allocation/:id/pause`: overrules the schedule of a task; no task has one.
async fn pause<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    call.authorized.require(On::Namespace(&namespace_of(&call, id)))?;
    if call.parts.method != http::Method::GET {
        let body = call.take_json().await?;
        let state = field(&body, "ScheduleState").and_then(Value::as_str);
        if !matches!(state, Some("pause" | "run" | "scheduled")) {
            return Err(ApiError::bad_request("Not a valid task schedule state"));
        }
    }
    Err(ApiError::new(http::StatusCode::NOT_IMPLEMENTED, "Nomad Enterprise only endpoint"))
}

/// `PUT /v1/client/allocation/:id/restart`
async fn restart<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    let local = match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => return Ok(reply),
        CallTarget::Here(local) => local,
    };
    let body = call.take_optional_json().await?.unwrap_or(Value::Null);
    let task = field(&body, "TaskName").and_then(Value::as_str).filter(|task| !task.is_empty());
    let all = field(&body, "AllTasks").and_then(Value::as_bool).unwrap_or(false);
    if all && task.is_some() {
        return Err(ApiError::internal("task name cannot be set when restarting all tasks"));
    }
    local.restart(id, task.map(str::to_owned), all).await.map_err(ApiError::internal)?;
    Reply::json(&json!({ "Index": 0 }))
}

/// `PUT /v1/client/allocation/:id/signal`
async fn signal<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    let bytes = call.take_body().await?;
    let body = call
        .decode_json(&bytes)
        .await
        .map_err(|error| ApiError::new(error.status(), format!("Failed to decode body: {}", error.text())))?;
    call.put_back(bytes);
    let local = match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => return Ok(reply),
        CallTarget::Here(local) => local,
    };
    let text = |name: &str| {
        field(&body, name).and_then(Value::as_str).filter(|text| !text.is_empty()).map(str::to_owned)
    };
    let signal = text("Signal").unwrap_or_else(|| "SIGKILL".to_owned());
    local.signal(id, text("Task"), signal).await.map_err(ApiError::internal)?;
    Reply::json(&json!({ "Index": 0 }))
}
