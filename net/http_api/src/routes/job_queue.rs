//! `/v1/jobs/queue`: the jobs that wait, in order. Nomad has no such endpoint.
//!
//! Limits: positions count the jobs of all namespaces, but only those that the caller may read are named.
//! Jobs that wait for a dependency are in no queue: they come last, with position 0.

use control::queue::{Awaited, Waiting, queues};
use model::Job;
use scheduler::DependencyChecker;
use serde_json::{Value, json};
use state::{State, Table};

use super::reading::{in_namespace, object};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Call, Read, Reply, Route};

const READ: &[Capability] = &[Capability::Namespace("read-job")];

/// The endpoint of the queue.
pub(super) fn route<C: Cluster>() -> Route<C> {
    let route = Route::of_cluster(Method::Get, "/v1/jobs/queue", READ, Reach::Region, handler(list::<C>));
    Route { scope: Scope::Namespace, ..route }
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
        for (awaited, queue) in queues(state) {
            let waits_for = match awaited {
                Awaited::Pool(pool) => format!("room in node pool {pool}"),
                Awaited::Limit(name) if state.quota(name).is_some() => format!("quota {name}"),
                Awaited::Limit(name) => name.to_owned(),
            };
            for (position, Waiting { job, turn }) in (1_u64..).zip(&queue).filter(|(_, waiting)| is_shown(waiting.job)) {
                entries.push(json!({
                    "JobID": job.id, "Namespace": job.namespace, "Priority": turn.priority(), "Since": turn.since().0,
                    "WaitsFor": waits_for, "Position": position, "Length": queue.len(),
                }));
            }
        }
entries.extend(awaiting_dependencies(state, &is_shown));
        Ok(Read { index: state.indexes.of(Table::Evals), value: Value::Array(entries) })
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
                "WaitsFor": &*awaited.reason, "Position": 0, "Length": 0,
            }))
        })
        .collect()
}
