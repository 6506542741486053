//! `/v1/job/*id/scale`: the count of a group, and what was said about it.

use api::request::JobScaleRequest;
use control::request::{self, RequestError, ScaleJob};
use model::document::Any;
use state::Table;

use super::errors::refused;
use super::job_writes::{commit, fit};
use super::reading::{found, job_key};
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::views::{JobRegistered, JobScaleStatus};
use crate::{ApiError, Call, Json, Meta, Route, read};

/// The endpoints about the counts of groups.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    const READ: &[Capability] =
        &[Capability::Namespace("read-job"), Capability::Namespace("read-job-scaling")];
    const SCALE: &[Capability] = &[Capability::Namespace("scale-job"), Capability::Namespace("submit-job")];
    let route = |method, capability, reach, handler| Route {
        method,
        path: "/v1/job/*id/scale",
        capability,
        scope: Scope::Namespace,
        filter: Filter::None,
        reach,
        handler,
    };
    vec![
        route(Method::Get, READ, Reach::Region, handler(status::<C>)),
        route(Method::Write, SCALE, Reach::Leader, handler(scale::<C>).takes::<JobScaleRequest>()),
    ]
}

/// `GET /v1/job/*id/scale`
async fn status<C: Cluster>(call: Call<C>) -> Result<Json<JobScaleStatus<'static>>, ApiError> {
    let key = job_key(&call);
    read::derived(&call, &[Table::Jobs, Table::Allocs], |state| {
        let table = state.indexes.of(Table::Jobs);
        let job = found(&call, state.job(&key), table, "job not found")?;
        Json::new(&JobScaleStatus::new(state, job))
    })
    .await
}

/// `PUT /v1/job/*id/scale`
async fn scale<C: Cluster>(mut call: Call<C>) -> Result<Json<JobRegistered>, ApiError> {
    let body: JobScaleRequest = call.take().await?;
    let key = job_key(&call);
    let eval = call.backend.eval_id();
    if !body.target.job.is_empty() && body.target.job != *key.id {
        return Err(ApiError::bad_request("job ID in payload did not match URL"));
    }
    let request = ScaleJob {
        key: key.clone(),
        group: body.target.group,
        count: body.count,
        message: body.message,
        error: body.error,
        meta: body.meta.map(Any),
        enforce_index: body.job_modify_index.filter(|index| *index > 0),
        max_count: call.backend.job_limits().max_count,
        management: call.authorized.is_management(),
        eval,
    };
    let state = call.backend.snapshot();
    let command = request::scale_job(&state, call.backend.now(), request).map_err(|error| match error {
        RequestError::Scale(ref cause) => {
            ApiError::bad_request(cause.to_string()).with_kind(refused(error).kind())
        }
        other => refused(other),
    })?;
    let mut write = commit(&call, fit(&call, command).0, &key, eval).await?;
    write.known_leader = call.backend.contact().known_leader;
    Ok(Json::new(&JobRegistered::from(write))?.with_meta(Meta::write(write.index)))
}
