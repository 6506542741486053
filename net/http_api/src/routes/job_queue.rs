//! `/v1/jobs/queue`: the jobs that wait, in order, and the fair shares of namespaces. Nomad has no such endpoint.
//!
//! Limits: positions count the jobs of all namespaces, but only those that the caller may read are named.
//! Jobs that wait for a dependency are in no queue: they come last, with position 0.

use control::queue::{self, Awaited, NamespaceShare, Waiting};
use model::{HeldRoom, Hold, Job};
use scheduler::DependencyChecker;
use serde_json::{Value, json};
use state::{State, Table};

use super::reading::{in_namespace, object};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Call, Read, Reply, Route};

const READ: &[Capability] = &[Capability::Namespace("read-job")];

/// The endpoints of the queue.
pub(super) fn routes<C: Cluster>() -> [Route<C>; 2] {
    let list = Route::of_cluster(Method::Get, "/v1/jobs/queue", READ, Reach::Region, handler(list::<C>));
    let shares =
        Route::of_cluster(Method::Get, "/v1/jobs/queue/shares", READ, Reach::Region, handler(shares::<C>));
    [list, shares].map(|route| Route { scope: Scope::Namespace, ..route })
}

/// `GET /v1/jobs/queue?prefix=P`
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let is_shown = |job: &Job| {
        job.id.starts_with(&call.query.prefix)
            && in_namespace(&call, &job.namespace)
            && call.authorized.allows(READ[0], On::Namespace(&job.namespace))
    };
    object(&call, &[Table::Evals], |state| {
        let mut entries = Vec::new();
        for (awaited, queue) in queue::queues(state, call.backend.now()) {
            let shown = (1_u64..).zip(&queue).filter(|(_, waiting)| is_shown(waiting.job));
            entries.extend(
                shown.map(|(position, waiting)| entry(state, awaited, waiting, position, queue.len())),
            );
        }

        entries.extend(awaiting_dependencies(state, &is_shown));
        Ok(Read { index: state.indexes.of(Table::Evals), value: Value::Array(entries) })
    })
    .await
}

fn entry(state: &State, awaited: Awaited<'_>, waiting: &Waiting<'_>, position: u64, length: usize) -> Value {
    let Waiting { job, eval, precedence, .. } = waiting;
    json!({
        "JobID": job.id, "Namespace": job.namespace, "Priority": precedence.priority.0, "Since": eval.create_time.0,
        "WaitsFor": awaited.describe(state), "Position": position, "Length": length,
        "Reason": web::reason_for_waiting(waiting), "Hold": waiting.hold.map(|hold| hold_view(state, hold)),
    })
}

fn hold_view(state: &State, hold: &Hold) -> Value {
    let name = |room: &HeldRoom| state.node(room.node).map_or("", |node| &*node.name);
    let mut rooms: Vec<&HeldRoom> = hold.nodes.iter().collect();
    rooms.sort_by_cached_key(|room| name(room));

    let nodes = rooms.into_iter().map(|room| {
        json!({
            "NodeID": room.node.to_string(), "NodeName": name(room),
            "Allocations": room.allocs, "CPU": room.cpu_mhz, "MemoryMB": room.memory_mb, "Devices": room.total_devices().as_f64(),
        })
    });
    json!({
        "Since": hold.since.0, "Expires": hold.expires(state.config.queue().hold_limit).0,
        "LatestStart": hold.latest_start.map(|start| start.0), "Nodes": nodes.collect::<Vec<_>>(),
    })
}

/// `GET /v1/jobs/queue/shares`: all namespaces that the caller may read, since a share means little by itself.
async fn shares<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    const TABLES: &[Table] = &[Table::Allocs, Table::Config, Table::Evals];

    object(&call, TABLES, |state| {
        let shares = queue::shares(state, call.backend.now()).into_iter();
        let shown = shares.filter(|share| call.authorized.allows(READ[0], On::Namespace(share.namespace)));
        let entries = shown.map(|NamespaceShare { namespace, weight, entitled, current, average }| {
            json!({ "Namespace": namespace, "Weight": weight, "Entitled": entitled, "Current": current, "Average": average })
        });
        Ok(Read { index: state.indexes.newest(TABLES).max(1), value: entries.collect::<Value>() })
    })
    .await
}

/// Lists the jobs that wait for a dependency, oldest first, each with its first one.
fn awaiting_dependencies(state: &State, is_shown: &dyn Fn(&Job) -> bool) -> Vec<Value> {
    let jobs = state.jobs_awaiting_dependencies().filter_map(|key| state.job(key));
    let mut jobs: Vec<_> = jobs.filter(|job| is_shown(job)).collect();
    jobs.sort_by_key(|job| job.job_modify_index);

    let mut checker = DependencyChecker::new(state);
    jobs.into_iter()
        .filter_map(|job| {
            let awaited = checker.unmet_of_job(&job.key()).into_iter().find(|dependency| !dependency.failed)?;
            Some(json!({
                "JobID": job.id, "Namespace": job.namespace, "Priority": job.priority, "Since": job.submit_time,
                "WaitsFor": &*awaited.reason, "Position": 0, "Length": 0, "Reason": "", "Hold": null,
            }))
        })
        .collect()
}
