//! `/v1/event/stream`: what changed, as it changes, one JSON object a line.
//!
//! A stream begins at the given index, and without one with the oldest entry that is kept. It sends `{}` first and every
//! 10 s. What is missing at its beginning is said in the first line. From then on it has every event; a reader that is
//! too slow for that gets a line with an error, which says where to go on, and the end. Unless it is `stale`, a stream
//! also ends when its server has lost the leader.

use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use bytes::Bytes;
use control::event_ring::{LoggedEvent, Missed};
use futures::StreamExt as _;
use futures::future::BoxFuture;
use http::{HeaderValue, header};
use schemars::JsonSchema;
use serde::Serialize;
use state::State;
use wire::http::ERROR_KIND;

use super::history::first_visible_index;
use crate::answer::{AnswerAccount, Pace, ReplyBody};
use crate::authorize::{Authorized, Capability, On, Scope};
use crate::cluster::{Cluster, Events};
use crate::query::{Consistency, parse_int};
use crate::route::{Filter, Method, Reach, handler};
use crate::views::{ACL_TOPICS, Event, LockIds};
use crate::{ApiError, Call, EVENT_STREAM, Reply, Route, cut_off};

/// The interval between heartbeats of an idle stream.
const SILENCE: Duration = Duration::from_secs(10);
/// The line by which it says so.
const HEARTBEAT: Bytes = Bytes::from_static(b"{}\n");

/// The endpoint of the event stream.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![Route {
        method: Method::Get,
        path: EVENT_STREAM,
        capability: &[Capability::AnyToken],
        scope: Scope::Open,
        filter: Filter::None,
        reach: Reach::Region,
        handler: handler(stream::<C>)
            .lists(&["topic"])
            .numbers(&["index"])
            .never_blocks()
            .streams::<EventLine<'_>>(),
    }]
}

/// A line of the event stream. One without fields is a heartbeat.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct EventLine<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    index: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    events: Option<Vec<Event<'a>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    resume_index: Option<u64>,
}

/// `GET /v1/event/stream?topic=Job:web&index=…`
async fn stream<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let index = match call.query.raw.get("index") {
        None | Some("" | "0") => 0,
        Some(text) => text
            .parse::<u64>()
            .map_err(|_| {
                let error = parse_int(text).err().map(|error| error.of("Atoi").to_string());
                let error = error.unwrap_or_else(|| format!("{text} is negative"));
                ApiError::bad_request(format!("Unable to parse index: {error}"))
            })?
            .saturating_sub(1),
    };
    let mut wanted = HashMap::<String, HashSet<String>>::new();
    for topic in call.query.raw.all("topic") {
        let (topic, key) = topic.split_once(':').unwrap_or((topic, "*"));
        if topic.is_empty() || key.is_empty() || key.starts_with(':') {
            return Err(ApiError::bad_request(format!("Invalid key value pair for topic, topic: {topic:?}")));
        }
        wanted.entry(topic.to_owned()).or_default().insert(key.to_owned());
    }
    if wanted.is_empty() {
        wanted.insert("*".to_owned(), HashSet::from(["*".to_owned()]));
    }
    if !wanted.keys().all(|topic| may_follow(&call, topic)) {
        // Nomad sends the head of the answer before it checks anything, so a refusal is a stream that ends.
        let kind = HeaderValue::from_static(ApiError::permission_denied().kind().as_str());
        return Ok(lasting(Body::empty()).with_header(ERROR_KIND, kind));
    }
    // Only the leader knows that an index does not exist: another server may be behind.
    let newest = call.backend.snapshot().index;
    let is_ahead = index > newest && call.query.consistency != Consistency::Stale;
    let (events, missed) = call.backend.follow_events(if is_ahead { newest } else { index });
    let first = if is_ahead {
        let text = format!("the cluster is only at index {newest}: this stream has all later changes");
        line(&EventLine { warning: Some(text), ..EventLine::default() })
    } else {
        // Index 0 and 1 ask for as much as there is.
        missed.filter(|_| index > 0).map_or(HEARTBEAT, |missed| incomplete(index, missed))
    };
    let (authorized, namespace) = (call.authorized.clone(), call.query.namespace.clone());
    let (backend, consistency) = (call.backend, call.query.consistency);
    let feed = Feed {
        backend: Arc::clone(&backend),
        subscription: Subscription { authorized, namespace, wanted },
        entries: events,
        cut_off: Box::pin(async move { cut_off(&*backend, consistency).await }),
        account: call.account,
        postponed: None,
        lines: VecDeque::new(),
    };
    let lines = futures::stream::unfold(Some(feed), |feed| async move {
        let mut feed = feed?;
        match feed.next().await {
            Ok(line) => Some((line, Some(feed))),
            Err(end) => Some((last_line(&end), None)),
        }
    });
    let lines = futures::stream::once(std::future::ready(first)).chain(lines);
    Ok(lasting(Body::from_stream(lines.map(Ok::<_, std::convert::Infallible>))))
}

/// An answer without an end, which nobody on the way may keep.
fn lasting(body: Body) -> Reply {
    let whole = HeaderValue::from_static("no-cache");
    Reply::new(ReplyBody::Stream("application/json", body)).with_header(header::CACHE_CONTROL, whole)
}

/// Whether the caller may follow a topic at all; single events are looked at again.
fn may_follow<C: Cluster>(call: &Call<C>, topic: &str) -> bool {
    let authorized = &call.authorized;
    match topic {
        "Job" | "Evaluation" | "Allocation" | "Deployment" | "Service" | "HostVolume" | "CSIVolume" => {
            let namespace = &call.query.namespace;
            let on = if call.query.all_namespaces() { On::AnyNamespace } else { On::Namespace(namespace) };
            authorized.allows(right_to_read(topic), on)
        }
        "Node" | "NodePool" => authorized.allows(Capability::NodeRead, On::Cluster),
        "CSIPlugin" => authorized.allows(Capability::Plugin("read"), On::Cluster),
        // Rights on variables belong to paths: each event is looked at.
        "Variable" => true,
        _ => authorized.is_management(),
    }
}

/// The right that a topic needs whose records belong to a namespace.
fn right_to_read(topic: &str) -> Capability {
    match topic {
        "HostVolume" => Capability::Namespace("host-volume-read"),
        "CSIVolume" => Capability::Namespace("csi-read-volume"),
        _ => Capability::Namespace("read-job"),
    }
}

/// The first line of a stream that cannot begin where it was asked to. Clients that do not know it take it for a sign
/// of life.
fn incomplete(index: u64, missed: Missed) -> Bytes {
    let text = format!(
        "events from index {} to {} are not kept any more: look at what you follow, this stream has all later changes",
        index + 1,
        missed.last
    );
    line(&EventLine { warning: Some(text), ..EventLine::default() })
}

/// The reason why a stream cannot go on.
#[derive(Debug, thiserror::Error)]
enum StreamEnd {
    #[error(
        "the reader is too slow, or the server's state was restored: events before index {resume} are not kept any more. \
         Look at what you follow, then go on with index={resume}"
    )]
    Missed { resume: u64 },
    #[error("No cluster leader: this server gets no more events, so go on at another")]
    CutOff,
}

/// Clients that do not know this line see that the stream ends.
fn last_line(end: &StreamEnd) -> Bytes {
    let resume_index = match end {
        StreamEnd::Missed { resume } => Some(*resume),
        StreamEnd::CutOff => None,
    };
    line(&EventLine { error: Some(end.to_string()), resume_index, ..EventLine::default() })
}

fn line(line: &EventLine<'_>) -> Bytes {
    let mut json = encode(line);
    json.push(b'\n');
    json.into()
}

/// Makes an [`EventLine`] of events that were encoded one by one.
fn line_of(index: u64, events: &[Vec<u8>]) -> Bytes {
    let head = format!(r#"{{"Index":{index},"Events":["#);
    [head.as_bytes(), &events.join(&b','), b"]}\n"].concat().into()
}

fn encode(view: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(view).expect("the keys of a view are strings")
}

struct Feed<C> {
    backend: Arc<C>,
    subscription: Subscription,
    entries: Events,
    cut_off: BoxFuture<'static, ()>,
    account: AnswerAccount,
    /// An entry that waits for memory.
    postponed: Option<LoggedEvent>,
    /// Lines of the last entry that are still to be sent.
    lines: VecDeque<Bytes>,
}

impl<C: Cluster> Feed<C> {
    /// The next line.
    async fn next(&mut self) -> Result<Bytes, StreamEnd> {
        let silent = tokio::time::sleep(SILENCE);
        tokio::pin!(silent);
        loop {
            if let Some(line) = self.lines.pop_front() {
                return Ok(line);
            }

            let next = match self.postponed.take() {
                Some(logged) => Some(Ok(logged)),
                None => tokio::select! {
                    next = self.entries.next() => next,
                    () = &mut silent => return Ok(HEARTBEAT),
                    () = &mut self.cut_off => return Err(StreamEnd::CutOff),
                },
            };
            // The log of events is there as long as the server.
            let Some(next) = next else { return std::future::pending().await };
            let logged = next.map_err(|missed| StreamEnd::Missed { resume: missed.last + 1 })?;

            let encoded =
                self.subscription.lines(&self.backend.snapshot(), &logged, self.account.pace()).await;
            let Ok(lines) = encoded else {
                self.postponed = Some(logged);
                return Ok(HEARTBEAT);
            };
            match self.account.charge(lines.iter().map(Bytes::len).sum()) {
                Ok(charge) => self.lines.extend(lines.into_iter().map(|line| charge.attach(line))),
                Err(shortage) => {
                    drop(lines);
                    self.postponed = Some(logged);
                    if self.account.reserve(shortage).await.is_err() {
                        return Ok(HEARTBEAT);
                    }
                }
            }
            // A reader that is far behind finds each entry ready.
            tokio::task::yield_now().await;
        }
    }
}

/// The events that one reader wants and may see.
struct Subscription {
    authorized: Authorized,
    namespace: String,
    /// Keys by topic; `*` stands for any of either.
    wanted: HashMap<String, HashSet<String>>,
}

impl Subscription {
    /// Encodes the events of an entry.
    async fn lines(
        &self,
        state: &State,
        logged: &LoggedEvent,
        mut pace: Pace<'_>,
    ) -> Result<Vec<Bytes>, ApiError> {
        let lock_ids = LockIds::for_reader(&self.authorized);
        // An entry may write an object several times. Readers get it once, as it was written last.
        let (mut newest_first, mut seen) = (Vec::new(), HashSet::new());
        for change in logged.applied.changes.iter().rev() {
            pace.step().await?;
            if let Some(event) = Event::of(change, logged, lock_ids)
                && self.is_wanted(&event)
                && self.may_see(&event)
                && (event.namespace.is_empty()
                    || logged.applied.index >= first_visible_index(&self.authorized, state, event.namespace))
                && seen.insert((event.topic, event.kind, event.namespace, event.key.clone()))
            {
                newest_first.push((event.topic == "Evaluation", encode(&event)));
            }
        }

        // Clients count on one evaluation a line, since Nomad stores each by itself.
        let (mut together, mut alone, mut has_eval) = (Vec::new(), Vec::new(), false);
        for (is_eval, json) in newest_first.into_iter().rev() {
            if is_eval && has_eval {
                alone.push(json)
            } else {
                together.push(json)
            }
            has_eval |= is_eval;
        }
        let lines =
            std::iter::once(together.as_slice()).chain(alone.chunks(1)).filter(|events| !events.is_empty());
        Ok(lines.map(|events| line_of(logged.applied.index, events)).collect())
    }

    fn is_wanted(&self, event: &Event) -> bool {
        let in_namespace =
            self.namespace == "*" || event.namespace.is_empty() || event.namespace == self.namespace;
        let matches = |keys: &HashSet<String>| {
            keys.contains("*")
                || keys.contains(&event.key)
                || event.filter_keys.iter().flatten().any(|key| keys.contains(key))
        };
        in_namespace && ["*", event.topic].into_iter().filter_map(|topic| self.wanted.get(topic)).any(matches)
    }

    fn may_see(&self, event: &Event) -> bool {
        if event.topic == "NodePool" {
            self.authorized.allows(Capability::NodePool("read"), On::NodePool(&event.key))
        } else if event.topic == "Node" {
            self.authorized.allows(Capability::NodeRead, On::Cluster)
        } else if ACL_TOPICS.contains(&event.topic) {
            self.authorized.is_management()
        } else if event.topic == "Variable" {
            let on = On::Variables { namespace: event.namespace, path: &event.key };
            self.authorized.allows(Capability::Variables("read"), on)
        } else {
            self.authorized.allows(right_to_read(event.topic), On::Namespace(event.namespace))
        }
    }
}
