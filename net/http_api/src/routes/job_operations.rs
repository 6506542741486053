//! Operations on a job that the server carries out: starting a stopped one, and a rolling restart. Nomad has neither endpoint.
//!
//! The job is a parameter, since a path below `/v1/job/` would shadow jobs whose id ends in the same word.

use control::request::{self, RestartJob};
use model::JobKey;
use serde_json::{Value, json};
use state::apply::RestartCommand;
use state::tables::RollingRestart;
use state::{ApplyError, Command, Table};

use super::body::field;
use super::errors::refused;
use super::job_writes::{commit, fit, submitter};
use super::reading::object;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Handler, Method, Reach, handler};
use crate::{ApiError, Call, Meta, Read, Reply, Route};

const READ: &[Capability] = &[Capability::Namespace("read-job")];
const SUBMIT: &[Capability] = &[Capability::Namespace("submit-job"), Capability::Namespace("register-job")];
const LIFECYCLE: &[Capability] = &[Capability::Namespace("alloc-lifecycle")];
const RESTART: &str = "/v1/jobs/restart";

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = |method, path, capability, reach, handler: Handler<C>| Route {
        scope: Scope::Namespace,
        ..Route::of_cluster(method, path, capability, reach, handler)
    };
    vec![
        route(Method::Write, "/v1/jobs/start", SUBMIT, Reach::Leader, handler(start::<C>)),
        route(Method::Get, RESTART, READ, Reach::Region, handler(last_restart::<C>)),
        route(Method::Write, RESTART, LIFECYCLE, Reach::Leader, handler(restart::<C>)),
        route(Method::Delete, RESTART, LIFECYCLE, Reach::Leader, handler(cancel_restart::<C>)),
    ]
}

/// The job that the parameter `job` names.
pub(super) fn named_job<C: Cluster>(call: &Call<C>) -> Result<JobKey, ApiError> {
    match call.query.raw.text("job") {
        "" => Err(ApiError::bad_request("the parameter job is missing")),
        id => Ok(JobKey::new(call.query.namespace.as_str(), id)),
    }
}

/// `PUT /v1/jobs/start?job=ID`; it changes nothing about a job that is not stopped.
async fn start<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (key, eval, state) = (named_job(&call)?, call.backend.eval_id(), call.backend.snapshot());
    let command =
        request::start_job(&state, call.backend.now(), &submitter(&call), &key, eval).map_err(refused)?;
    let Some(command) = command else {
        return Ok(
            Reply::json(&json!({ "EvalID": "", "Index": state.index }))?.with_meta(Meta::write(state.index))
        );
    };

    let answer = commit(&call, fit(&call, command).0, &key, eval).await?;
    Ok(Reply::json(&answer.body())?.with_meta(Meta::write(answer.index)))
}

/// `GET /v1/jobs/restart?job=ID`
async fn last_restart<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = named_job(&call)?;
    object(&call, &[Table::Jobs], |state| {
        let missing =
            || ApiError::not_found("rolling restart not found").with_meta(call.read_meta(state.index));
        let restart = state.rolling_restart(&key).ok_or_else(missing)?;
        Ok(Read { index: restart.modify_index, value: view(&key, restart) })
    })
    .await
}

/// `PUT /v1/jobs/restart?job=ID`, optionally with `{"BatchSize": 2, "Groups": ["web"]}`
async fn restart<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let key = named_job(&call)?;
    let body = call.take_optional_json().await?.unwrap_or_default();
    let given = |name| field(&body, name).filter(|value| !value.is_null());

    let size = given("BatchSize")
        .map_or(Some(1), |size| usize::try_from(size.as_u64()?).ok())
        .filter(|size| *size > 0);
    let batch_size = size.ok_or_else(|| ApiError::bad_request("BatchSize must be a number above 0"))?;
    let groups = given("Groups").map(<Vec<String> as serde::Deserialize>::deserialize).transpose();
    let groups =
        groups.map_err(|_| ApiError::bad_request("Groups must be a list of names"))?.unwrap_or_default();

    let request = RestartJob { key: key.clone(), groups, batch_size, known: call.backend.feature_level() };
    let command = request::restart_job(&call.backend.snapshot(), request).map_err(refused)?;
    change_restart(&call, &key, command).await
}

/// `DELETE /v1/jobs/restart?job=ID`
async fn cancel_restart<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = named_job(&call)?;
    // Also keeps a request that can change nothing from raising the cluster's feature level.
    if call.backend.snapshot().running_restart(&key).is_none() {
        return Err(ApiError::not_found(ApplyError::NoRestartInProgress(key).to_string()));
    }
    change_restart(&call, &key, Command::Restart(RestartCommand::Cancel(key.clone()))).await
}

async fn change_restart<C: Cluster>(
    call: &Call<C>,
    key: &JobKey,
    command: Command,
) -> Result<Reply, ApiError> {
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(|error| ApiError::bad_request(error.to_string()))?;
    let answer = call.backend.snapshot().rolling_restart(key).map(|restart| view(key, restart));
    Ok(Reply::json(&answer)?.with_meta(Meta::write(applied.index)))
}

fn view(key: &JobKey, restart: &RollingRestart) -> Value {
    json!({
        "JobID": key.id, "Namespace": key.namespace, "Status": restart.status.as_str(), "StatusDescription": restart.description,
        "Total": restart.allocs.len(), "Restarted": restart.restarted, "Restarting": restart.current, "BatchSize": restart.batch_size,
        "CreateTime": restart.create_time, "CreateIndex": restart.create_index, "ModifyIndex": restart.modify_index,
    })
}
