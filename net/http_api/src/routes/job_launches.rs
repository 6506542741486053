//! Children of one job by request: forced launches of a schedule, dispatches of a template.

use api::request::JobDispatchRequest;
use api::view::DispatchResponse;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use control::request::{self, Dispatch, DispatchJob, MAX_PAYLOAD};
use model::{EvalId, JobKey};
use schemars::JsonSchema;
use serde::Serialize;
use state::{ApplyError, Command};

use super::errors::{not_applied, refused};
use super::reading::job_key;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, Json, Meta, Route};

/// The answer to forcing a launch of a periodic job.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct PeriodicLaunched {
    eval_create_index: u64,
    #[serde(rename = "EvalID")]
    eval_id: String,
    index: u64,
}

/// The endpoints that make children of a job.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    const DISPATCH: &[Capability] = &[Capability::Namespace("dispatch-job")];
    const FORCE: &[Capability] = &[
        Capability::Namespace("dispatch-job"),
        Capability::Namespace("submit-job"),
        Capability::Namespace("force-periodic-job"),
    ];
    let write = |path, capability, handler: Handler<C>| Route {
        method: Method::Write,
        path,
        capability,
        scope: Scope::Namespace,
        filter: Filter::None,
        reach: Reach::Leader,
        handler,
    };
    vec![
        write(
            "/v1/job/*id/dispatch",
            DISPATCH,
            handler(dispatch::<C>).takes::<JobDispatchRequest>().texts(&["idempotency_token"]),
        ),
        write(
            "/v1/job/*id/dispatch/payload",
            DISPATCH,
            handler(dispatch_payload::<C>).consumes("application/octet-stream").texts(&["idempotency_token"]),
        ),
        write("/v1/job/*id/periodic/force", FORCE, handler(force::<C>)),
    ]
}

/// `PUT /v1/job/*id/periodic/force`
async fn force<C: Cluster>(call: Call<C>) -> Result<Json<PeriodicLaunched>, ApiError> {
    let eval = call.backend.eval_id();
    let state = call.backend.snapshot();
    let launch = request::force_launch(&state, call.backend.now(), &job_key(&call), eval);
    let (_, command) = launch.map_err(refused)?;
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    let (eval_id, eval_create_index) = eval_made(&call, eval);
    let body = PeriodicLaunched { eval_create_index, eval_id, index: applied.index };
    Ok(Json::new(&body)?.with_meta(Meta::write(applied.index)))
}

/// `PUT /v1/job/*id/dispatch`
async fn dispatch<C: Cluster>(mut call: Call<C>) -> Result<Json<DispatchResponse>, ApiError> {
    let body: JobDispatchRequest = call.take_optional().await?.unwrap_or_default();
    if !body.job_id.is_empty() && body.job_id != call.param("id") {
        return Err(ApiError::bad_request("Job ID does not match"));
    }
    let payload = STANDARD
        .decode(&body.payload)
        .map_err(|error| ApiError::bad_request(format!("Payload is not base64: {error}")))?;
    make_child(&call, body, &payload).await
}

/// `PUT /v1/job/*id/dispatch/payload`: the body is the payload.
async fn dispatch_payload<C: Cluster>(mut call: Call<C>) -> Result<Json<DispatchResponse>, ApiError> {
    let payload = call.take_body().await?;
    make_child(&call, JobDispatchRequest::default(), &payload).await
}

async fn make_child<C: Cluster>(
    call: &Call<C>,
    body: JobDispatchRequest,
    payload: &[u8],
) -> Result<Json<DispatchResponse>, ApiError> {
    let eval = call.backend.eval_id();
    let [.., a, b, c, d] = call.backend.random_id().to_be_bytes();
    let request = DispatchJob {
        key: job_key(call),
        payload_bytes: payload.len(),
        // One that is too long is refused by its length; it need not be encoded.
        payload: (1..=MAX_PAYLOAD).contains(&payload.len()).then(|| STANDARD.encode(payload)),
        meta: body.meta,
        id_prefix: body.id_prefix_template,
        priority: body.priority.filter(|priority| *priority != 0),
        max_priority: call.backend.job_limits().max_priority,
        idempotency_token: call.query.raw.get("idempotency_token").unwrap_or("").to_owned(),
        management: call.authorized.is_management(),
        random: u32::from_be_bytes([a, b, c, d]),
        eval,
    };
    let state = call.backend.snapshot();
    match request::dispatch_job(&state, call.backend.now(), request).map_err(refused)? {
        Dispatch::Existing(child) => existing(call, &child),
        Dispatch::New(child, command) => propose_child(call, child, *command, eval).await,
    }
}

async fn propose_child<C: Cluster>(
    call: &Call<C>,
    child: JobKey,
    command: Command,
    eval: EvalId,
) -> Result<Json<DispatchResponse>, ApiError> {
    let applied = call.propose(command).await?;
    match &applied.reply {
        Err(ApplyError::DispatchedAlready(first)) => existing(call, first),
        Err(other) => Err(not_applied(other)),
        Ok(_) => {
            let (eval_id, eval_create_index) = eval_made(call, eval);
            let body = DispatchResponse {
                dispatched_job_id: child.id.to_string(),
                eval_create_index,
                eval_id,
                index: applied.index,
                job_create_index: applied.index,
            };
            Ok(Json::new(&body)?.with_meta(Meta::write(applied.index)))
        }
    }
}

/// The answer for a child that an earlier request with the same token made.
fn existing<C: Cluster>(call: &Call<C>, child: &JobKey) -> Result<Json<DispatchResponse>, ApiError> {
    let state = call.backend.snapshot();
    let created = state.job(child).map_or(0, |job| job.create_index);
    let first = state.evals_of_job(child).min_by_key(|eval| (eval.create_index, eval.id));
    let body = DispatchResponse {
        dispatched_job_id: child.id.to_string(),
        eval_create_index: first.map_or(0, |eval| eval.create_index),
        eval_id: first.map_or_else(String::new, |eval| eval.id.to_string()),
        index: created,
        job_create_index: created,
    };
    Ok(Json::new(&body)?.with_meta(Meta::write(created)))
}

/// The id and creation index of an evaluation, as far as it was made.
fn eval_made<C: Cluster>(call: &Call<C>, eval: EvalId) -> (String, u64) {
    let state = call.backend.snapshot();
    state.eval(eval).map_or_else(Default::default, |eval| (eval.id.to_string(), eval.create_index))
}
