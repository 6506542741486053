//! `/v1/event/stream`: what changed, as it changes, one JSON object a line.
//!
//! A stream begins at the given index, and without one with the oldest entry that is kept. It sends `{}` first and every
//! 10 s. What is missing at its beginning is said in the first line. From then on it has every event; a reader that is
//! too slow for that gets a line with an error, which says where to go on, and the end.

use std::collections::{HashSet, VecDeque};
use std::time::Duration;

use axum::body::Body;
use bytes::Bytes;
use control::event_ring::{LoggedEvent, Missed};
use futures::StreamExt as _;
use http::{HeaderValue, header};
use model::{JobKey, Node, VariableKey};
use serde_json::{Value, json};
use state::apply::ServiceChange;
use state::{Cause, Change, Snapshot};

use super::acl::{AclEvent, TOPICS};
use crate::answer::{AnswerAccount, OverBudgetError, ReplyBody};
use crate::authorize::{Authorized, Capability, On, Scope};
use crate::cluster::{Cluster, Events};
use crate::query::parse_int;
use crate::route::{Filter, Method, Reach, handler};
use crate::views::LockIds;
use crate::{ApiError, Call, EVENT_STREAM, Reply, Route, views};

/// The interval between heartbeats of an idle stream.
const SILENCE: Duration = Duration::from_secs(10);
/// The line by which it says so.
const HEARTBEAT: Bytes = Bytes::from_static(b"{}\n");
/// Topics of a request.
const MAX_TOPICS: usize = 64;

/// The endpoint of the event stream.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![Route {
        method: Method::Get,
        path: EVENT_STREAM,
        capability: &[Capability::AnyToken],
        scope: Scope::Open,
        filter: Filter::None,
        reach: Reach::Region,
        handler: handler(stream::<C>),
    }]
}

/// A topic, and the key wanted of it; `*` stands for any.
#[derive(Clone, Debug, PartialEq, Eq)]
struct TopicFilter {
    topic: String,
    key: String,
}

/// `GET /v1/event/stream?topic=Job:web&index=…`
async fn stream<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let index = match call.query.raw.get("index") {
        None | Some("0") => 0,
        Some(text) => text
            .parse::<u64>()
            .map_err(|_| {
                let error = parse_int(text).err().map(|error| error.of("Atoi").to_string());
                let error = error.unwrap_or_else(|| format!("{text} is negative"));
                ApiError::bad_request(format!("Unable to parse index: {error}"))
            })?
            .saturating_sub(1),
    };
    let mut wanted = Vec::new();
    for topic in call.query.raw.all("topic").take(MAX_TOPICS) {
        let (topic, key) = topic.split_once(':').unwrap_or((topic, "*"));
        if topic.is_empty() || key.is_empty() || key.starts_with(':') {
            return Err(ApiError::bad_request(format!("Invalid key value pair for topic, topic: {topic:?}")));
        }
        wanted.push(TopicFilter { topic: topic.to_owned(), key: key.to_owned() });
    }
    if wanted.is_empty() {
        wanted.push(TopicFilter { topic: "*".to_owned(), key: "*".to_owned() });
    }
    if !wanted.iter().all(|wanted| may_follow(&call, &wanted.topic)) {
        // The head of the answer is sent before anything is checked, so a refusal is a stream that ends.
        return Ok(lasting(Body::empty()));
    }
    let (events, missed) = call.backend.follow_events(index);
    // Index 0 and 1 ask for as much as there is.
    let first = missed.filter(|_| index > 0).map_or(HEARTBEAT, |missed| incomplete(index, missed));
    let (authorized, namespace) = (call.authorized.clone(), call.query.namespace.clone());
    let feed = Feed {
        authorized,
        namespace,
        wanted,
        entries: events,
        account: call.account,
        postponed: None,
        lines: VecDeque::new(),
    };
    let lines = futures::stream::unfold(Some(feed), |feed| async move {
        let mut feed = feed?;
        match feed.next().await {
            Ok(line) => Some((line, Some(feed))),
            Err(missed) => Some((too_slow(missed), None)),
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
        "Job" | "Evaluation" | "Allocation" | "Deployment" | "Service" => {
            let namespace = &call.query.namespace;
            let on = if call.query.all_namespaces() { On::AnyNamespace } else { On::Namespace(namespace) };
            authorized.allows(Capability::Namespace("read-job"), on)
        }
        "Node" | "NodePool" => authorized.allows(Capability::NodeRead, On::Cluster),
        // Rights on variables belong to paths: each event is looked at.
        "Variable" => true,
        _ => authorized.is_management(),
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
    line(&json!({ "Warning": text }))
}

/// The last line for a reader that was too slow. Clients that do not know it see that the stream ends.
fn too_slow(missed: Missed) -> Bytes {
    let resume = missed.last + 1;
    let text = format!(
        "the reader is too slow: events before index {resume} are not kept any more. Look at what you follow, then go \
         on with index={resume}"
    );
    line(&json!({ "Error": text, "ResumeIndex": resume }))
}

fn line(value: &Value) -> Bytes {
    Bytes::from(format!("{value}\n"))
}

struct Feed {
    authorized: Authorized,
    namespace: String,
    wanted: Vec<TopicFilter>,
    entries: Events,
    account: AnswerAccount,
    /// An entry that waits for memory.
    postponed: Option<LoggedEvent>,
    /// Lines of the last entry that are still to be sent.
    lines: VecDeque<Bytes>,
}

impl Feed {
    /// The next line.
    async fn next(&mut self) -> Result<Bytes, Missed> {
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
                },
            };
            // The log of events is there as long as the server.
            let Some(next) = next else { return std::future::pending().await };
            let logged = next?;

            if let Err(shortage) = self.queue_lines(&logged) {
                self.postponed = Some(logged);
                if self.account.reserve(shortage).await.is_err() {
                    return Ok(HEARTBEAT);
                }
            }
        }
    }

    /// Encodes the events of an entry, and queues them if the reader's budget allows.
    fn queue_lines(&mut self, logged: &LoggedEvent) -> Result<(), OverBudgetError> {
        let mut lines = VecDeque::new();
        let index = logged.applied.index;
        // Clients count on one evaluation a line, since Nomad stores each by itself.
        let is_eval = |event: &Value| event["Topic"] == "Evaluation";
        let mut events = self.events(logged);
        while let Some(last) = events.iter().rposition(is_eval)
            && events.iter().position(is_eval) != Some(last)
        {
            lines.push_front(line(&json!({ "Index": index, "Events": [events.remove(last)] })));
        }
        if !events.is_empty() {
            lines.push_front(line(&json!({ "Index": index, "Events": events })));
        }

        let charge = self.account.charge(lines.iter().map(Bytes::len).sum())?;
        self.lines.extend(lines.into_iter().map(|line| charge.attach(line)));
        Ok(())
    }

    fn events(&self, logged: &LoggedEvent) -> Vec<Value> {
        let shown = |event: &Event| self.is_wanted(event) && self.may_see(event);
        let applied = &logged.applied;
        let lock_ids = LockIds::for_reader(&self.authorized);
        let events =
            applied.changes.iter().filter_map(|change| Event::of(applied.cause, change, logged, lock_ids));

        // An entry may write an object several times. Readers get it once, as it was written last.
        let mut seen = HashSet::new();
        let is_latest = |event: &Event| {
            seen.insert((event.topic, event.kind, event.namespace.clone(), event.key.clone()))
        };
        let latest = events.rev().filter(shown).filter(is_latest);
        let mut events: Vec<Value> = latest.map(|event| event.to_json(applied.index)).collect();
        events.reverse();
        events
    }

    fn is_wanted(&self, event: &Event) -> bool {
        let in_namespace =
            self.namespace == "*" || event.namespace.is_empty() || event.namespace == self.namespace;
        let matches = |wanted: &TopicFilter| {
            (wanted.topic == "*" || wanted.topic == event.topic)
                && (wanted.key == "*" || wanted.key == event.key || event.filter_keys.contains(&wanted.key))
        };
        in_namespace && self.wanted.iter().any(matches)
    }

    fn may_see(&self, event: &Event) -> bool {
        if event.topic == "NodePool" {
            self.authorized.allows(Capability::NodePool("read"), On::NodePool(&event.key))
        } else if event.topic == "Node" {
            self.authorized.allows(Capability::NodeRead, On::Cluster)
        } else if TOPICS.contains(&event.topic) {
            self.authorized.is_management()
        } else if event.topic == "Variable" {
            let on = On::Variables { namespace: &event.namespace, path: &event.key };
            self.authorized.allows(Capability::Variables("read"), on)
        } else {
            let read_job = Capability::Namespace("read-job");
            self.authorized.allows(read_job, On::Namespace(&event.namespace))
        }
    }
}

/// One event of the stream.
struct Event {
    topic: &'static str,
    kind: &'static str,
    key: String,
    namespace: String,
    filter_keys: Vec<String>,
    payload: Value,
}

impl Event {
    /// The event of a change. Events of one entry are of one type, where the entry has a name for all that it did.
    fn of(cause: Cause, change: &Change, logged: &LoggedEvent, lock_ids: LockIds) -> Option<Self> {
        let event = Self::of_change(change, &logged.records, logged.removed.as_ref(), lock_ids)?;
        let kind = match (cause, event.topic) {
            (_, "Service") => event.kind,
            (Cause::Plan, _) => "PlanResult",
            (Cause::Reports, _) => "AllocationUpdated",
            (Cause::Transitions, _) => "AllocationUpdateDesiredStatus",
            (Cause::Registration, _) => "JobRegistered",
            (Cause::Deregistration, _) => "JobDeregistered",
            (Cause::Evaluations, _) => "EvaluationUpdated",
            (Cause::DeploymentStatus, _) => "DeploymentStatusUpdate",
            (Cause::Promotion, _) => "DeploymentPromotion",
            (Cause::Health, _) => "DeploymentAllocHealth",
            (Cause::Drain, _) => "NodeDrain",
            (Cause::Eligibility, _) => "NodeEligibility",
            (Cause::Other, _) => event.kind,
        };
        Some(Self { kind, ..event })
    }

    /// `state` has what the change made, `removed` what it removed, as it last was.
    fn of_change(
        change: &Change,
        state: &Snapshot,
        removed: Option<&Snapshot>,
        lock_ids: LockIds,
    ) -> Option<Self> {
        match change {
            Change::Job(key) => {
                let job = state.job(key)?;
                let kind = if job.stop { "JobDeregistered" } else { "JobRegistered" };
                Some(Self::new("Job", kind, &key.id, &key.namespace, json!({ "Job": job.to_json() })))
            }
            Change::JobRemoved(key) => Some(Self::of_removed_job(key, removed)),
            Change::Eval(id) => {
                let eval = state.eval(*id)?;
                let payload = json!({ "Evaluation": views::eval(eval) });
                let event = Self::new(
                    "Evaluation",
                    "EvaluationUpdated",
                    &id.to_string(),
                    &eval.job.namespace,
                    payload,
                );
                Some(event.also(&[eval.job.id.to_string(), eval.deployment.text()]))
            }
            Change::Alloc { alloc, .. } => {
                let payload = json!({ "Allocation": views::Allocation::from(&**alloc).without_job() });
                let (id, job) = (alloc.id.to_string(), &alloc.job);
                let event = Self::new("Allocation", "AllocationUpdated", &id, &job.namespace, payload);
                Some(event.also(&[job.id.clone(), alloc.deployment.text()]))
            }
            Change::Deployment(id) => {
                let deployment = state.deployment(*id)?;
                let payload = json!({ "Deployment": views::deployment(deployment) });
                let namespace = &deployment.job.namespace;
                let event =
                    Self::new("Deployment", "DeploymentStatusUpdate", &id.to_string(), namespace, payload);
                Some(event.also(&[deployment.job.id.to_string()]))
            }
            Change::Service(change) => Some(Self::of_service(change, state)),
            Change::Node(id) => Some(Self::of_node(state.node(*id)?, state)),
            Change::NodeRemoved(id) => {
                let node = removed.and_then(|removed| removed.node(*id)).map(|node| views::node(node));
                let payload = json!({ "Node": node.unwrap_or_else(|| json!({ "ID": id.to_string() })) });
                Some(Self::new("Node", "NodeDeregistration", &id.to_string(), "", payload))
            }
            Change::NodePool(name) => Some(Self::of_node_pool(name, state, removed)),
            Change::Variable(key) => Some(Self::of_variable(key, state, lock_ids)),
            Change::Volume(id) => Some(Self::of_volume(id, state, removed)),
            Change::CsiVolume((namespace, id)) => Some(Self::of_csi_volume(namespace, id, state, removed)),
            Change::Acl(change) => {
                let AclEvent { topic, kind, key, payload } =
                    AclEvent::of(change, state, removed.map(|removed| &**removed));
                Some(Self::new(topic, kind, &key, "", payload))
            }
            Change::Table(_)
            | Change::LockRenewed(_)
            | Change::RestartDue(_)
            | Change::Summary(_)
            | Change::EvalRemoved(_)
            | Change::AllocRemoved { .. }
            | Change::DeploymentRemoved(_)
            | Change::Namespace(_)
            | Change::Quota(_)
            | Change::Config => None,
        }
    }

    fn of_removed_job(key: &JobKey, removed: Option<&Snapshot>) -> Self {
        let job = removed.and_then(|removed| removed.job(key)).map(|job| job.to_json());
        let job = job.unwrap_or_else(|| json!({ "ID": &*key.id, "Namespace": &*key.namespace }));
        let payload = json!({ "Deleted": true, "Job": job });
        Self::new("Job", "JobDeregistered", &key.id, &key.namespace, payload)
    }

    fn of_node_pool(name: &str, state: &Snapshot, removed: Option<&Snapshot>) -> Self {
        let known = state.node_pool(name);
        let kind = if known.is_some() { "NodePoolUpserted" } else { "NodePoolDeleted" };
        let pool = known.or_else(|| removed?.node_pool(name)).map(|pool| pool.shown().to_json());
        let payload = json!({ "NodePool": pool.unwrap_or_else(|| json!({ "Name": name })) });
        Self::new("NodePool", kind, name, "", payload)
    }

    fn of_service(change: &ServiceChange, state: &Snapshot) -> Self {
        let kind = if change.gone { "ServiceDeregistration" } else { "ServiceRegistration" };
        let (job, instance) = (&change.job, &change.service.instance);
        let payload = json!({ "Service": views::service(state, change) });
        let event = Self::new("Service", kind, &instance.id, &job.namespace, payload);
        event.also(&[job.id.to_string(), instance.name.to_string()])
    }

    fn of_node(node: &Node, state: &Snapshot) -> Self {
        let is_new = node.create_index == node.modify_index;
        let kind = if is_new { "NodeRegistration" } else { "NodeStreamEvent" };
        Self::new("Node", kind, &node.id.to_string(), "", json!({ "Node": super::nodes::whole(state, node) }))
    }

    fn of_volume(id: &str, state: &Snapshot, removed: Option<&Snapshot>) -> Self {
        let known = state.volume(id);
        let kind = if known.is_some() { "HostVolumeRegistered" } else { "HostVolumeDeleted" };
        let Some(volume) = known.or_else(|| removed?.volume(id)) else {
            return Self::new("HostVolume", kind, id, "", json!({ "Volume": { "ID": id } }));
        };
        Self::new("HostVolume", kind, id, &volume.namespace, json!({ "Volume": volume.to_json() }))
    }

    fn of_csi_volume(namespace: &str, id: &str, state: &Snapshot, removed: Option<&Snapshot>) -> Self {
        let known = state.csi().volume(namespace, id);
        let kind = if known.is_some() { "CSIVolumeRegistered" } else { "CSIVolumeDeregistered" };
        let volume = known
            .or_else(|| removed?.csi().volume(namespace, id))
            .map_or_else(|| json!({ "ID": id, "Namespace": namespace }), |one| views::csi_document(one));
        Self::new("CSIVolume", kind, id, namespace, json!({ "Volume": volume }))
    }

    fn of_variable(key: &VariableKey, state: &Snapshot, lock_ids: LockIds) -> Self {
        let view = match state.variable(key) {
            Some(variable) => views::variable_metadata(variable, lock_ids),
            None => views::no_variable(key),
        };
        let payload = json!({ "Variable": view });
        Self::new("Variable", "VariableUpdated", &key.path, &key.namespace, payload)
    }

    fn new(topic: &'static str, kind: &'static str, key: &str, namespace: &str, payload: Value) -> Self {
        let (key, namespace) = (key.to_owned(), namespace.to_owned());
        Self { topic, kind, key, namespace, filter_keys: Vec::new(), payload }
    }

    /// Adds keys by which the event is found as well; what it does not have is an empty one.
    fn also(mut self, keys: &[String]) -> Self {
        self.filter_keys.extend_from_slice(keys);
        self
    }

    fn to_json(&self, index: u64) -> Value {
        let keys = if self.filter_keys.is_empty() { Value::Null } else { json!(self.filter_keys) };
        json!({
            "Topic": self.topic, "Type": self.kind, "Key": self.key, "Namespace": self.namespace,
            "FilterKeys": keys, "Index": index, "Payload": self.payload,
        })
    }
}
