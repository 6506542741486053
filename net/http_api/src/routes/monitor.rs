//! `/v1/agent/monitor`: the log of an agent while it is written.
//!
//! Frames are `{"Data":…,"FileEvent":"log"}`; a silent stream says `{}` every [`HEARTBEAT`].

use std::convert::Infallible;
use std::time::Duration;

use axum::body::Body;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures::TryStreamExt as _;
use model::Nanos;
use telemetry::journal::JournalQuery;
use telemetry::log::{Follower, Level, follow};

use super::forward_agent::{AGENT_PARAMETERS, answered_elsewhere};
use crate::answer::ReplyBody;
use crate::authorize::Capability;
use crate::cluster::Cluster;
use crate::reader::FileFrame;
use crate::route::{Handler, Method, Reach, handler};
use crate::{ApiError, Call, Reply, Route};

/// The default for how far back the journal is read.
const LOGS_SINCE: Nanos = Nanos::from_mins(72 * 60);
/// Most bytes of a log in one frame.
const PIECE: usize = 64 << 10;
/// The interval between heartbeats of an idle stream.
const HEARTBEAT: Duration = Duration::from_secs(1);

/// The endpoints of the log.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    const READ: &[Capability] = &[Capability::AgentRead];
    let route = |path, handler: Handler<C>| {
        let handler = handler.streams::<FileFrame<'static>>().texts(AGENT_PARAMETERS).flags(&["plain"]);
        Route::of_cluster(Method::Get, path, READ, Reach::Agent, handler)
    };
    let monitor = handler(monitor::<C>).texts(&["log_level"]).flags(&["log_json", "log_include_location"]);
    let export = handler(export::<C>).texts(&["service_name", "logs_since"]).flags(&["on_disk", "follow"]);
    vec![route("/v1/agent/monitor", monitor), route("/v1/agent/monitor/export", export)]
}

/// A followed log with its output format.
struct Stream {
    follower: Follower,
    json: bool,
    place: bool,
    plain: bool,
}

/// `GET /v1/agent/monitor?log_level=…&log_json=…&log_include_location=…&plain=…&node_id=…&server_id=…`
async fn monitor<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let raw = &call.query.raw;
    let level = raw.get("log_level").filter(|level| !level.is_empty()).unwrap_or("info");
    let level: Level = level.parse().map_err(ApiError::bad_request)?;
    let flag = |name: &str| raw.boolean(name).map(|flag| flag.unwrap_or(false));
    let (json, place, plain) = (flag("log_json")?, flag("log_include_location")?, flag("plain")?);
    if let Some(reply) = answered_elsewhere(&mut call).await? {
        return Ok(reply);
    }
    let stream = Stream { follower: follow(level), json, place, plain };
    let pieces = futures::stream::unfold(stream, |mut stream| async move {
        let piece = stream.next().await;
        Some((Ok::<_, Infallible>(piece), stream))
    });
    let kind = if plain { "text/plain" } else { "application/json" };
    Ok(Reply::new(ReplyBody::Stream(kind, Body::from_stream(pieces))))
}

impl Stream {
    async fn next(&mut self) -> Bytes {
        loop {
            let Ok(line) = tokio::time::timeout(HEARTBEAT, self.follower.next()).await else {
                if self.plain {
                    continue;
                }
                return Bytes::from_static(b"{}");
            };
            let text = if self.json { line.json(self.place) } else { line.text(self.place) };
            let text = format!("{text}\n");
            return match self.plain {
                true => Bytes::from(text),
                false => frame(text.as_bytes()),
            };
        }
    }
}

/// `GET /v1/agent/monitor/export?on_disk=…&service_name=…&logs_since=…&follow=…&plain=…`: what the agent's log files hold, or
/// the system's journal of its unit.
async fn export<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let raw = &call.query.raw;
    let on_disk = raw.boolean("on_disk")?.unwrap_or(false);
    let plain = raw.boolean("plain")?.unwrap_or(false);
    let journal = match (on_disk, raw.text("service_name")) {
        (false, "") => return Err(ApiError::bad_request("Either -service-name or -on-disk must be set")),
        (true, "") => None,
        (true, _) => {
            return Err(ApiError::bad_request("Only one of -service-name and -on-disk may be set"));
        }
        (false, unit) => Some(journal_query(&call, unit)?),
    };
    if let Some(reply) = answered_elsewhere(&mut call).await? {
        return Ok(reply);
    }
    let kind = if plain { "text/plain" } else { "application/json" };
    if let Some(query) = journal {
        let pieces = call.backend.journal(query).await;
        let pieces =
            pieces.map_err(|error| ApiError::internal(format!("cannot read the journal: {error}")))?;
        let pieces = pieces.map_ok(move |piece| if plain { piece } else { frame(&piece) });
        return Ok(Reply::new(ReplyBody::Stream(kind, Body::from_stream(pieces))));
    }
    let text = call.backend.log_files().await;
    let text = text.map_err(|error| ApiError::internal(format!("cannot read the log: {error}")))?;
    let text = text.ok_or_else(|| ApiError::bad_request("the agent writes no log file: set log_file"))?;
    let bytes = if plain { text.into() } else { call.account.scan(|| Ok(frames(text.as_bytes()))).await? };
    Ok(Reply::new(ReplyBody::Bytes(kind, bytes)))
}

/// Cuts a text into frames that every client takes.
fn frames(text: &[u8]) -> Bytes {
    text.chunks(PIECE).flat_map(frame).collect()
}

fn frame(text: &[u8]) -> Bytes {
    FileFrame { data: Some(&STANDARD.encode(text)), file: None, file_event: Some("log"), offset: None }
        .encode()
}

/// Reads what is wanted of the journal. Whoever may read the agent's log may not read those of other services.
fn journal_query<C: Cluster>(call: &Call<C>, unit: &str) -> Result<JournalQuery, ApiError> {
    let fits = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-' | '@');
    if !unit.contains("nomad") || unit.starts_with('-') || !unit.chars().all(fits) {
        return Err(ApiError::bad_request("-service-name must be the name of a unit, and include nomad"));
    }
    let since = match call.query.raw.text("logs_since") {
        "" => LOGS_SINCE,
        text => text.parse().ok().filter(|since| *since >= Nanos::ZERO).ok_or_else(|| {
            ApiError::bad_request(format!("logs_since must be a duration such as 72h, not {text:?}"))
        })?,
    };
    let from = call.backend.now() - since;
    Ok(JournalQuery {
        unit: unit.to_owned(),
        since_s: from.0 / 1_000_000_000,
        follow: call.query.raw.boolean("follow")?.unwrap_or(false),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_log_is_sent_in_frames_of_a_bounded_size() {
        let text = "line\n".repeat(PIECE);
        let sent = frames(text.as_bytes());
        let all = serde_json::Deserializer::from_slice(&sent).into_iter::<serde_json::Value>();
        let pieces: Vec<Vec<u8>> =
            all.map(|frame| STANDARD.decode(frame.unwrap()["Data"].as_str().unwrap()).unwrap()).collect();
        assert_eq!(pieces.len(), 5);
        assert_eq!(pieces.concat(), text.as_bytes());
    }
}
