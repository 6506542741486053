//! `/v1/jobs/queue`: the jobs that wait, in order. Nomad has no such endpoint.
//!
//! Limits: positions count the jobs of all namespaces, but only those that the caller may read are named.

use control::queue::{Awaited, Waiting, queues};
use serde_json::{Value, json};
use state::Table;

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
    let is_shown = |Waiting { job, .. }: &Waiting<'_>| {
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
            for (position, Waiting { job, turn }) in (1_u64..).zip(&queue).filter(|(_, one)| is_shown(one)) {
                entries.push(json!({
                    "JobID": job.id, "Namespace": job.namespace, "Priority": turn.priority(), "Since": turn.since().0,
                    "WaitsFor": waits_for, "Position": position, "Length": queue.len(),
                }));
            }
        }
        Ok(Read { index: state.indexes.of(Table::Evals), value: Value::Array(entries) })
    })
    .await
}
