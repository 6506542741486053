//! `/v1/client/fs/logs/:id`: the rotated logs of a task, as one stream of frames or of plain text.

use super::files::{file_error, lasting};
use super::locate::{CallTarget, alloc_id, place};
use crate::answer::ReplyBody;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::query::parse_bool;
use crate::reader::{FileFrame, Follow, Position, Source, find, stream};
use crate::route::{Filter, Method, Reach, handler};
use crate::{ApiError, Call, ErrorKind, Json, Reply, Route};

/// The endpoint of a task's logs.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![Route {
        method: Method::Get,
        path: "/v1/client/fs/logs/:id",
        capability: &[Capability::Namespace("read-logs"), Capability::Namespace("read-fs")],
        scope: Scope::Object,
        filter: Filter::None,
        reach: Reach::Agent,
        handler: handler(logs::<C>)
            .streams::<FileFrame<'static>>()
            .texts(&["task", "type", "origin", "find", "resume"])
            .requires(&["task", "type"])
            .flags(&["follow", "until_end", "plain"])
            .numbers(&["offset"]),
    }]
}

/// Reads a switch of a stream.
pub(super) fn switch<C: Cluster>(call: &Call<C>, name: &str, otherwise: bool) -> Result<bool, ApiError> {
    match call.query.raw.text(name) {
        "" => Ok(otherwise),
        text => parse_bool(text).map_err(|error| {
            ApiError::bad_request(format!("failed to parse {name} field to boolean: {error}"))
        }),
    }
}

/// `GET /v1/client/fs/logs/:id?task=…&type=…&follow=…&until_end=…&offset=…&origin=…&plain=…`
///
/// `find=TEXT` is ours: it answers with the lines that contain the text.
/// So is `resume=NUMBER:OFFSET`, which starts at the file and offset that a frame named.
async fn logs<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let id = alloc_id(call.param("id"))?;
    let raw = &call.query.raw;
    let task = raw.text("task").to_owned();
    if task.is_empty() {
        return Err(ApiError::bad_request("must provide task name"));
    }
    let kind = match raw.text("type") {
        "stdout" => "stdout",
        "stderr" => "stderr",
        _ => return Err(ApiError::bad_request("must provide log type (stdout/stderr)")),
    };
    let follow = switch(&call, "follow", false)?;
    // Nomad's stream goes on for ever, and clients know it so.
    let until_end = switch(&call, "until_end", false)?;
    let sought = raw.text("find").to_owned();
    if follow && !sought.is_empty() {
        return Err(ApiError::bad_request("find cannot be combined with follow"));
    }
    let plain = switch(&call, "plain", false)? || !sought.is_empty();
    let position = Position::in_log(&call.query.raw)?;
    let reply = match place(&mut call, id).await? {
        CallTarget::Elsewhere(reply) => reply,
        CallTarget::Here(local) => {
            if local.is_running(id, &task).is_none() {
                return Err(ApiError::bad_request(format!("unknown task name {task:?}"))
                    .with_kind(ErrorKind::NotFound));
            }
            let source = Source::Log { task, kind };
            let wanted = Follow { alloc: id, source, follow, until_end, position, plain };
            let body = stream(local, wanted).await.map_err(|error| file_error(&error))?;
            if !sought.is_empty() {
                return Json::new(&find(body, &sought).await?).map(Reply::from);
            }
            let kind = if plain { "text/plain" } else { "application/json" };
            Reply::new(ReplyBody::Stream(kind, body))
        }
    };
    Ok(if follow { lasting(&call, id, reply) } else { reply })
}
