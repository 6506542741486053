//! Operations on a job that the server carries out: starting a stopped one, and a rolling restart. Nomad has neither endpoint.
//!
//! The job is a parameter, since a path below `/v1/job/` would shadow jobs whose id ends in the same word.

use api::request::JobRestartRequest;
use api::view::RestartView;
use control::request::{self, RestartJob};
use model::JobKey;
use schemars::JsonSchema;
use serde::Serialize;
use state::apply::RestartCommand;
use state::tables::RollingRestart;
use state::{ApplyError, Command, Table};

use super::errors::{not_applied, refused};
use super::job_writes::{commit, fit, submitter};
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::read::{self, at_index};
use crate::route::{Handler, Method, Reach, handler};
use crate::views::JobWrite;
use crate::{ApiError, Call, Json, Meta, Route};

const READ: &[Capability] = &[Capability::Namespace("read-job")];
const SUBMIT: &[Capability] = &[Capability::Namespace("submit-job"), Capability::Namespace("register-job")];
const LIFECYCLE: &[Capability] = &[Capability::Namespace("alloc-lifecycle")];
const RESTART: &str = "/v1/jobs/restart";

/// The answer to starting a job.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
enum JobStarted {
    Registered(JobWrite),
    /// The job was not stopped.
    #[serde(rename_all = "PascalCase")]
    Unchanged {
        #[serde(rename = "EvalID")]
        eval_id: &'static str,
        index: u64,
    },
}

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = |method, path, capability, reach, handler: Handler<C>| Route {
        scope: Scope::Namespace,
        ..Route::of_cluster(method, path, capability, reach, handler.texts(&["job"]))
    };
    vec![
        route(Method::Write, "/v1/jobs/start", SUBMIT, Reach::Leader, handler(start::<C>)),
        route(Method::Get, RESTART, READ, Reach::Region, handler(last_restart::<C>)),
        route(
            Method::Write,
            RESTART,
            LIFECYCLE,
            Reach::Leader,
            handler(restart::<C>).takes::<JobRestartRequest>(),
        ),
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
async fn start<C: Cluster>(call: Call<C>) -> Result<Json<JobStarted>, ApiError> {
    let (key, eval, state) = (named_job(&call)?, call.backend.eval_id(), call.backend.snapshot());
    let command =
        request::start_job(&state, call.backend.now(), &submitter(&call), &key, eval).map_err(refused)?;
    let Some(command) = command else {
        let answer = JobStarted::Unchanged { eval_id: "", index: state.index };
        return Ok(Json::new(&answer)?.with_meta(Meta::write(state.index)));
    };

    let write = commit(&call, fit(&call, command).0, &key, eval).await?;
    Ok(Json::new(&JobStarted::Registered(write))?.with_meta(Meta::write(write.index)))
}

/// `GET /v1/jobs/restart?job=ID`
async fn last_restart<C: Cluster>(call: Call<C>) -> Result<Json<RestartView>, ApiError> {
    let key = named_job(&call)?;
    read::object(&call, &[Table::Jobs], |state| {
        let missing =
            || ApiError::not_found("rolling restart not found").with_meta(call.read_meta(state.index));
        let restart = state.rolling_restart(&key).ok_or_else(missing)?;
        at_index(restart.modify_index, &view(&key, restart))
    })
    .await
}

/// `PUT /v1/jobs/restart?job=ID`, optionally with `{"BatchSize": 2, "Groups": ["web"]}`
async fn restart<C: Cluster>(mut call: Call<C>) -> Result<Json<Option<RestartView>>, ApiError> {
    let key = named_job(&call)?;
    let JobRestartRequest { groups, batch_size } = call.take_optional().await?.unwrap_or_default();
    let batch_size = batch_size.unwrap_or(1);
    if batch_size == 0 {
        return Err(ApiError::bad_request("BatchSize must be a number above 0"));
    }

    let request = RestartJob { key: key.clone(), groups, batch_size, known: call.backend.feature_level() };
    let command = request::restart_job(&call.backend.snapshot(), request).map_err(refused)?;
    change_restart(&call, &key, command).await
}

/// `DELETE /v1/jobs/restart?job=ID`
async fn cancel_restart<C: Cluster>(call: Call<C>) -> Result<Json<Option<RestartView>>, ApiError> {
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
) -> Result<Json<Option<RestartView>>, ApiError> {
    let applied = call.propose(command).await?;
    applied
        .reply
        .as_ref()
        .map_err(|error| ApiError::bad_request(error.to_string()).with_kind(not_applied(error).kind()))?;
    let answer = call.backend.snapshot().rolling_restart(key).map(|restart| view(key, restart));
    Ok(Json::new(&answer)?.with_meta(Meta::write(applied.index)))
}

fn view(key: &JobKey, restart: &RollingRestart) -> RestartView {
    RestartView {
        job_id: key.id.to_string(),
        namespace: key.namespace.to_string(),
        status: restart.status.as_str().to_owned(),
        status_description: restart.description.to_string(),
        total: restart.allocs.len() as u64,
        restarted: restart.restarted as u64,
        restarting: restart.current.iter().map(ToString::to_string).collect(),
        batch_size: restart.batch_size as u64,
        create_time: restart.create_time.0,
        create_index: restart.create_index,
        modify_index: restart.modify_index,
    }
}
