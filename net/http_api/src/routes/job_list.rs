//! The list of jobs.

use serde_json::Value;
use state::Table;

use super::reading::{Entry, Listing, in_namespace};
use crate::cluster::Cluster;
use crate::{ApiError, Call, Order, PageKey, Reply, views};

/// `GET /v1/jobs`
pub(super) async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let with_meta = call.query.raw.boolean("meta")?.unwrap_or(false);
    let listing =
        Listing { call: &call, tables: &[Table::Jobs, Table::JobSummaries], order: Order::of(&call.query) };
    listing
        .answer(|state| {
            let wanted = state
                .jobs()
                .filter(|job| in_namespace(&call, &job.namespace) && job.id.starts_with(&call.query.prefix));
            let entry = |job: &std::sync::Arc<model::Job>| Entry {
                namespace: Some(job.namespace.clone()),
                key: PageKey::Namespaced { namespace: job.namespace.clone(), id: job.id.clone() },
                document: if call.query.filter.is_empty() { Value::Null } else { job.to_json() },
                stub: views::job_stub(state, job, with_meta),
            };
            Ok(wanted.map(entry).collect())
        })
        .await
}
