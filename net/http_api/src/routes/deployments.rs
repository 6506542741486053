//! `/v1/deployments` and `/v1/deployment/…`.

use std::sync::Arc;

use api::request::{AllocHealthRequest, PauseDeploymentRequest, PromoteDeploymentRequest};
use api::view::DeploymentChange;
use control::request;
use model::{AllocId, Deployment, DeploymentId, Name};
use state::{Command, State, Table};

use super::allocations_of;
use super::errors::{not_applied, refused};
use super::reading::{self, found, uuid_prefix};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::DeploymentDetails;
use crate::{ApiError, Call, Json, Meta, PageKey, Route};

const READ: &[Capability] = &[Capability::Namespace("read-job")];

/// The endpoints of deployments.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let get = |path, scope, filter, handler: Handler<C>| Route {
        method: Method::Get,
        path,
        capability: READ,
        scope,
        filter,
        reach: Reach::Region,
        handler,
    };
    let write = |path, capability, handler: Handler<C>| Route {
        method: Method::Write,
        path,
        capability,
        scope: Scope::Object,
        filter: Filter::None,
        reach: Reach::Leader,
        handler,
    };
    const FAIL: &[Capability] =
        &[Capability::Namespace("submit-job"), Capability::Namespace("fail-deployment")];
    const PAUSE: &[Capability] =
        &[Capability::Namespace("submit-job"), Capability::Namespace("pause-deployment")];
    const PROMOTE: &[Capability] =
        &[Capability::Namespace("submit-job"), Capability::Namespace("promote-deployment")];
    const HEALTH: &[Capability] =
        &[Capability::Namespace("submit-job"), Capability::Namespace("set-alloc-health-deployment")];
    const UNBLOCK: &[Capability] =
        &[Capability::Namespace("submit-job"), Capability::Namespace("unblock-deployment")];
    vec![
        get("/v1/deployments", Scope::Namespace, Filter::Entries, handler(list::<C>).paged()),
        get("/v1/deployment/:id", Scope::Object, Filter::None, handler(one::<C>)),
        get(
            "/v1/deployment/allocations/:id",
            Scope::Object,
            Filter::None,
            handler(allocations_of::deployment::<C>),
        ),
        write(
            "/v1/deployment/allocation-health/:id",
            HEALTH,
            handler(allocation_health::<C>).takes::<AllocHealthRequest>(),
        ),
        write("/v1/deployment/fail/:id", FAIL, handler(fail::<C>)),
        write("/v1/deployment/pause/:id", PAUSE, handler(pause::<C>).takes::<PauseDeploymentRequest>()),
        write(
            "/v1/deployment/promote/:id",
            PROMOTE,
            handler(promote::<C>).takes::<PromoteDeploymentRequest>(),
        ),
        write("/v1/deployment/unblock/:id", UNBLOCK, handler(unblock::<C>)),
    ]
}

/// `GET /v1/deployments`
async fn list<C: Cluster>(mut call: Call<C>) -> Result<Json<Vec<DeploymentDetails<'static>>>, ApiError> {
    call.query.prefix = uuid_prefix(&call.query.prefix, "deployment")?;
    read::page(&call, Deployments).await
}

struct Deployments;

impl List for Deployments {
    type Record = Arc<Deployment>;
    type Entry<'a> = DeploymentDetails<'a>;
    const TABLES: &'static [Table] = &[Table::Deployments];

    fn records<'a>(
        &'a self,
        state: &'a State,
        seek: Seek<'_>,
    ) -> Result<Records<'a, Arc<Deployment>>, ApiError> {
        Ok(if seek.is_by_id() {
            seek.ordered(state.deployments_in(seek.uuids(DeploymentId)).cloned())
        } else {
            seek.ordered(state.deployments_by_creation(seek.created()).cloned())
        })
    }

    fn includes(&self, _: &State, seek: Seek<'_>, deployment: &Arc<Deployment>) -> bool {
        seek.has_namespace(&deployment.job.namespace)
    }

    fn scope(deployment: &Arc<Deployment>) -> On<'_> {
        On::Namespace(&deployment.job.namespace)
    }

    fn entry<'a>(&'a self, _: &'a State, deployment: &'a Arc<Deployment>) -> Self::Entry<'a> {
        DeploymentDetails::from(&**deployment)
    }
}

impl Paged for Deployments {
    fn key(seek: Seek<'_>, deployment: &Arc<Deployment>) -> PageKey {
        seek.id_or_creation(&deployment.id, deployment.create_index)
    }
}

/// `GET /v1/deployment/:id`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<DeploymentDetails<'static>>, ApiError> {
    let id: DeploymentId = reading::id(call.param("id"), "deployment")?;
    read::object(&call, &[Table::Deployments], |state| {
        let table = state.indexes.of(Table::Deployments);
        let deployment = found(&call, state.deployment(id), table, "deployment not found")?;
        call.authorized.require(On::Namespace(&deployment.job.namespace))?;
        at_index(deployment.modify_index, &DeploymentDetails::with_wait(state, deployment))
    })
    .await
}

/// The deployment that a write is about, checked.
fn target<C: Cluster>(call: &Call<C>) -> Result<Arc<Deployment>, ApiError> {
    let id: DeploymentId = reading::id(call.param("id"), "deployment")?;
    let state = call.backend.snapshot();
    let deployment = state.deployment(id).ok_or_else(|| ApiError::not_found("deployment not found"))?;
    call.authorized.require(On::Namespace(&deployment.job.namespace))?;
    Ok(Arc::clone(deployment))
}

/// `PUT /v1/deployment/fail/:id`
async fn fail<C: Cluster>(call: Call<C>) -> Result<Json<DeploymentChange>, ApiError> {
    let id = target(&call)?.id;
    let eval = call.backend.eval_id();
    let state = call.backend.snapshot();
    let command = request::fail_deployment(&state, call.backend.now(), id, eval).map_err(refused)?;
    let reverted = match &command {
        Command::SetDeploymentStatus { job: Some(job), .. } => Some(job.version),
        _ => None,
    };
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    changed(&call, id, applied.index, Follows { eval: Some(eval), reverted })
}

/// `PUT /v1/deployment/pause/:id`
async fn pause<C: Cluster>(mut call: Call<C>) -> Result<Json<DeploymentChange>, ApiError> {
    let id = target(&call)?.id;
    let PauseDeploymentRequest { deployment_id, pause } = call.take().await?;
    match deployment_id.as_str() {
        "" => return Err(ApiError::bad_request("DeploymentID must be specified")),
        other if other != id.to_string() => {
            return Err(ApiError::bad_request("Deployment ID does not match"));
        }
        _ => {}
    }
    let eval = call.backend.eval_id();
    let state = call.backend.snapshot();
    let command = request::pause_deployment(&state, call.backend.now(), id, pause, eval).map_err(refused)?;
    commit(&call, id, command, Some(eval)).await
}

/// `PUT /v1/deployment/promote/:id`
async fn promote<C: Cluster>(mut call: Call<C>) -> Result<Json<DeploymentChange>, ApiError> {
    let id = target(&call)?.id;
    let PromoteDeploymentRequest { all, groups, .. } = call.take().await?;
    let eval = call.backend.eval_id();
    let state = call.backend.snapshot();
    let groups = (!all).then(|| groups.into_iter().map(Name::from).collect());
    let command =
        request::promote_deployment(&state, call.backend.now(), id, groups, eval).map_err(refused)?;
    commit(&call, id, command, Some(eval)).await
}

/// `PUT /v1/deployment/allocation-health/:id`: for deployments whose health is checked by hand.
async fn allocation_health<C: Cluster>(mut call: Call<C>) -> Result<Json<DeploymentChange>, ApiError> {
    let id = target(&call)?.id;
    let body: AllocHealthRequest = call.take().await?;
    let healthy = alloc_ids(&body.healthy_allocation_ids)?;
    let unhealthy = alloc_ids(&body.unhealthy_allocation_ids)?;
    if healthy.is_empty() && unhealthy.is_empty() {
        return Err(ApiError::bad_request("must specify at least one healthy or unhealthy allocation ID"));
    }
    let eval = call.backend.eval_id();
    let state = call.backend.snapshot();
    let command = request::set_alloc_health(&state, call.backend.now(), id, healthy, unhealthy, eval);
    commit(&call, id, command.map_err(refused)?, Some(eval)).await
}

/// The ids in a list of the body; all of them or an error.
fn alloc_ids(texts: &[String]) -> Result<Vec<AllocId>, ApiError> {
    texts.iter().map(|text| reading::id(text, "allocation")).collect()
}

/// `PUT /v1/deployment/unblock/:id`
///
/// Only deployments over several regions can be blocked, and there are none: nothing is left to do.
async fn unblock<C: Cluster>(call: Call<C>) -> Result<Json<DeploymentChange>, ApiError> {
    let deployment = target(&call)?;
    if !deployment.status.is_active() {
        return Err(refused(request::RequestError::DeploymentTerminal { verb: "unblock" }));
    }
    changed(&call, deployment.id, call.backend.snapshot().index, Follows::default())
}

async fn commit<C: Cluster>(
    call: &Call<C>,
    id: DeploymentId,
    command: Command,
    eval: Option<model::EvalId>,
) -> Result<Json<DeploymentChange>, ApiError> {
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    changed(call, id, applied.index, Follows { eval, reverted: None })
}

/// The consequences of a change to a deployment.
#[derive(Default)]
struct Follows {
    eval: Option<model::EvalId>,
    /// The version that its job goes back to.
    reverted: Option<u64>,
}

/// Says how a deployment is after a change at `index`, and what follows.
fn changed<C: Cluster>(
    call: &Call<C>,
    id: DeploymentId,
    index: u64,
    follows: Follows,
) -> Result<Json<DeploymentChange>, ApiError> {
    let state = call.backend.snapshot();
    let eval = follows.eval.filter(|eval| state.eval(*eval).is_some());
    let modified = state.deployment(id).map_or(index, |deployment| deployment.modify_index);
    let body = DeploymentChange {
        deployment_modify_index: modified,
        eval_create_index: eval.map_or(0, |_| index),
        eval_id: eval.map_or_else(String::new, |eval| eval.to_string()),
        index,
        reverted_job_version: follows.reverted,
    };
    Ok(Json::new(&body)?.with_meta(Meta::write(index)))
}
