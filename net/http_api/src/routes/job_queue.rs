//! `/v1/jobs/queue`: the jobs that wait, in order, and the fair shares of namespaces. Nomad has no such endpoint.
//!
//! Limits: positions count the jobs of all namespaces, but only those that the caller may read are named.
//! Jobs that wait for a dependency are in no queue: they come last, with position 0.

use api::view::{HeldRoomView, HoldView, NamespaceShareView, QueuedJob};
use control::queue::{self, Awaited, Dependent, NamespaceShare, Waiting};
use model::{HeldRoom, Hold, Job, WaitReason};
use state::{State, Table};

use super::reading::in_namespace;
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Call, Json, Route, read};

const READ: &[Capability] = &[Capability::Namespace("read-job")];

/// The endpoints of the queue.
pub(super) fn routes<C: Cluster>() -> [Route<C>; 2] {
    let list = Route::of_cluster(
        Method::Get,
        "/v1/jobs/queue",
        READ,
        Reach::Region,
        handler(list::<C>).texts(&["prefix"]),
    );
    let shares =
        Route::of_cluster(Method::Get, "/v1/jobs/queue/shares", READ, Reach::Region, handler(shares::<C>));
    [list, shares].map(|route| Route { scope: Scope::Namespace, ..route })
}

/// `GET /v1/jobs/queue?prefix=P`
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<QueuedJob>>, ApiError> {
    let is_shown = |job: &Job| {
        job.id.starts_with(&call.query.prefix)
            && in_namespace(&call, &job.namespace)
            && call.authorized.allows(READ[0], On::Namespace(&job.namespace))
    };
    read::scanned(&call, &[Table::Evals], |state, _| {
        let mut entries = Vec::new();
        for (awaited, queue) in queue::queues(state, call.backend.now()) {
            let shown = (1_u64..).zip(&queue).filter(|(_, waiting)| is_shown(waiting.job));
            entries.extend(
                shown.map(|(position, waiting)| entry(state, awaited, waiting, position, queue.len())),
            );
        }

        entries.extend(queue::dependents(state, &is_shown).into_iter().map(dependent_entry));
        Json::new(&entries)
    })
    .await
}

fn entry(
    state: &State,
    awaited: Awaited<'_>,
    waiting: &Waiting<'_>,
    position: u64,
    length: usize,
) -> QueuedJob {
    let Waiting { job, eval, precedence, .. } = waiting;
    QueuedJob {
        job_id: job.id.clone(),
        namespace: job.namespace.clone(),
        priority: precedence.priority.0,
        since: eval.create_time.0,
        waits_for: awaited.describe(state),
        position,
        length: length as u64,
        cause: waiting.reason.kind().to_owned(),
        reason: web::reason_for_waiting(waiting),
        brief_reason: web::brief_reason(waiting),
        hold: waiting.hold.map(|hold| hold_view(state, hold)),
        quota_hold: waiting.quota_hold.map(|hold| HoldView {
            since: hold.since.0,
            expires: hold.expires(state.config.queue().hold_limit).0,
            latest_start: hold.latest_start.map_or(0, |start| start.0),
            nodes: Vec::new(),
        }),
    }
}

fn hold_view(state: &State, hold: &Hold) -> HoldView {
    let name = |room: &HeldRoom| state.node(room.node).map_or("", |node| &*node.name);
    let mut rooms: Vec<&HeldRoom> = hold.nodes.iter().collect();
    rooms.sort_by_cached_key(|room| name(room));

    let nodes = rooms.into_iter().map(|room| HeldRoomView {
        node_id: room.node.to_string(),
        node_name: name(room).to_owned(),
        allocations: room.allocs.into(),
        cpu: room.cpu_mhz,
        memory_mb: room.memory_mb,
        devices: room.total_devices().as_f64(),
    });
    HoldView {
        since: hold.since.0,
        expires: hold.expires(state.config.queue().hold_limit).0,
        latest_start: hold.latest_start.map_or(0, |start| start.0),
        nodes: nodes.collect(),
    }
}

/// `GET /v1/jobs/queue/shares`: all namespaces that the caller may read, since a share means little by itself.
async fn shares<C: Cluster>(call: Call<C>) -> Result<Json<Vec<NamespaceShareView>>, ApiError> {
    read::scanned(&call, &[Table::Allocs, Table::Config, Table::Evals], |state, _| {
        let shares = queue::shares(state, call.backend.now()).into_iter();
        let shown = shares.filter(|share| call.authorized.allows(READ[0], On::Namespace(share.namespace)));
        let entries = shown.map(|NamespaceShare { namespace, weight, entitled, current, average }| {
            NamespaceShareView { namespace: namespace.to_owned(), weight, entitled, current, average }
        });
        Json::new(&entries.collect())
    })
    .await
}

fn dependent_entry(Dependent { job, awaited }: Dependent<'_>) -> QueuedJob {
    QueuedJob {
        job_id: job.id.clone(),
        namespace: job.namespace.clone(),
        priority: job.priority,
        since: job.submit_time.unwrap_or(0),
        waits_for: awaited.reason.to_string(),
        cause: WaitReason::Dependency.kind().to_owned(),
        ..QueuedJob::default()
    }
}
