//! `/v1/volumes`, `/v1/volume/host/…` and `/v1/volumes/claim…`: dynamic volumes of nodes.

use std::ops::Bound::Included;
use std::sync::Arc;

use api::request::HostVolumeRequest;
use control::request::{PlaceVolumeError, find_orphan, place_volume};
use model::{DynamicVolume, Name, NodeStatus};
use state::apply::VolumeCommand;
use state::{ApplyError, Command, Snapshot, Table};

use super::detached::detached;
use super::errors::not_applied;
use super::node_volumes::{Action, ask};
use super::reading::{found, in_namespace};
use super::volume_lists::{claims, list};
use super::volume_provision::{Before, provision};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::{Doc, HostVolumeStatus, HostVolumeStored, Sent, VolumeRemoved};
use crate::{ApiError, Call, ErrorKind, Json, Meta, Reply, Route, read};

type Request = HostVolumeRequest<Sent<DynamicVolume>>;
type Stored = Json<HostVolumeStored<'static>>;

pub(super) const READ: &[Capability] = &[Capability::Namespace("host-volume-read")];
/// The capabilities for listing; the requested type decides which one is needed.
const LIST: &[Capability] = &[READ[0], Capability::Namespace("csi-list-volume")];
const CREATE: &[Capability] = &[Capability::Namespace("host-volume-create")];
const REGISTER: &[Capability] = &[Capability::Namespace("host-volume-register")];
const DELETE: &[Capability] = &[Capability::Namespace("host-volume-delete")];

/// The endpoints of dynamic volumes.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = |method, path, capability, scope, reach, handler: Handler<C>| Route {
        method,
        path,
        capability,
        scope,
        filter: Filter::None,
        reach,
        handler,
    };
    let (region, leader) = (Reach::Region, Reach::Leader);
    let listed = |route: Route<C>| Route { filter: Filter::Entries, ..route };
    let unknown = || handler(|_: Call<C>| async { Err::<Reply, _>(ApiError::resource_not_found()) });

    let list = handler(list::<C>).paged().texts(&["type", "node_id", "node_pool", "plugin_id"]);
    let claims = handler(claims::<C>).paged().texts(&["job_id", "task_group", "volume_name"]);
    let create = detached(create::<C>).takes::<Request>();
    let register = detached(register::<C>).takes::<Request>();
    let delete = detached(delete::<C>).flags(&["force"]);
    vec![
        listed(route(Method::Get, "/v1/volumes", LIST, Scope::Namespace, region, list)),
        listed(route(Method::Get, "/v1/volumes/claims", READ, Scope::Namespace, region, claims)),
        route(
            Method::Delete,
            "/v1/volumes/claim/:id",
            DELETE,
            Scope::Namespace,
            leader,
            handler(delete_claim::<C>),
        ),
        route(Method::Write, "/v1/volume/host/create", CREATE, Scope::Object, leader, create),
        route(Method::Write, "/v1/volume/host/register", REGISTER, Scope::Object, leader, register),
        route(Method::Get, "/v1/volume/host/:id", READ, Scope::Namespace, region, handler(one::<C>)),
        route(Method::Delete, "/v1/volume/host/:id", DELETE, Scope::Namespace, leader, delete),
        Route::refusing("/v1/volume/host/:id", unknown()),
    ]
}

/// `GET /v1/volume/host/:id`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<HostVolumeStatus<'static>>, ApiError> {
    read::derived(&call, &[Table::Volumes, Table::Allocs], |state| {
        let volume = state.volume(call.param("id")).filter(|volume| in_namespace(&call, &volume.namespace));
        let volume =
            volume.filter(|volume| call.authorized.allows(READ[0], On::Namespace(&volume.namespace)));
        let volume = found(&call, volume, state.indexes.of(Table::Volumes), "volume not found")?;
        Json::new(&HostVolumeStatus::new(state, volume))
    })
    .await
}

/// `PUT /v1/volume/host/create`
async fn create<C: Cluster>(call: Call<C>) -> Result<Stored, ApiError> {
    make(call, Action::Create).await
}

/// `PUT /v1/volume/host/register`
async fn register<C: Cluster>(call: Call<C>) -> Result<Stored, ApiError> {
    make(call, Action::Register).await
}

/// Has a node make or find a volume, and stores it. One that only the node knows is adopted.
async fn make<C: Cluster>(mut call: Call<C>, action: Action) -> Result<Stored, ApiError> {
    let request = call.take::<Request>().await?;
    let state = call.backend.snapshot();
    let mut volume = wanted(&call, &state, request, action)?;
    // The servers cannot tell whose data an orphan holds, so adopting it takes the right to register any path.
    let may_adopt = call.authorized.allows(REGISTER[0], On::Namespace(&volume.namespace));
    let place = || match find_orphan(&state, &volume).filter(|_| may_adopt) {
        orphan @ Some((node, _)) => Ok((Arc::clone(node), orphan)),
        None => Ok((place_volume(&state, &volume).map_err(|error| not_placed(&error))?, None)),
    };
    let (node, orphan) = call.account.urgent_scan(place).await?;
    state.check_volume_quota(&volume).map_err(|error| not_applied(&error))?;
    let known = state.volume(&volume.id);
    if let Some((_, orphan)) = orphan {
        volume.id = orphan.id.to_string();
    } else if known.is_none() {
        volume.id = model::EvalId(call.backend.random_id()).to_string();
    }
    let now = call.backend.now().0;
    volume.create_index = 0;
    volume.create_time = known.map_or(now, |known| known.create_time);
    volume.modify_time = now;
    volume.state = DynamicVolume::PENDING.to_owned();
    volume.node_id = node.id.to_string();
    volume.node_pool = node.pool.to_string();

    let _lock = call.backend.volume_locks().lock_host_volume(&volume.id).await;
    let current = call.backend.snapshot();
    let before = match (current.volume(&volume.id), orphan) {
        (Some(stored), None) => Before::stored(&current, stored),
        (None, Some((_, orphan))) => Before::Orphan { path: orphan.path.to_string() },
        (None, None) if known.is_none() => Before::Nothing,
        (Some(_), Some(_)) | (None, None) => {
            return Err(ApiError::internal(format!(
                "another request has just created or deleted volume {:?}",
                volume.name
            ))
            .with_kind(ErrorKind::Conflict));
        }
    };
    let index = provision(&call, action, &mut volume, &before).await?;
    let warning = orphan.map(|(_, orphan)| {
        format!("adopted the existing volume at {} on node {}, with its data", orphan.path, node.name)
    });
    let answer =
        HostVolumeStored { index, volume: Doc::Borrowed(&volume), warnings: warning.unwrap_or_default() };
    Ok(Json::new(&answer)?.with_meta(Meta::write(index)))
}

fn not_placed(error: &PlaceVolumeError) -> ApiError {
    let kind = match error {
        PlaceVolumeError::NodeNotFound(_) | PlaceVolumeError::VolumeNotFound(_) => ErrorKind::NotFound,
        PlaceVolumeError::PoolNotAllowed { .. } => ErrorKind::Invalid,
        PlaceVolumeError::Node { .. } | PlaceVolumeError::NoNode { .. } => ErrorKind::Failed,
    };
    ApiError::internal(error.to_string()).with_kind(kind)
}

/// Reads what a caller wants, and checks it.
fn wanted<C: Cluster>(
    call: &Call<C>,
    state: &Snapshot,
    request: Request,
    action: Action,
) -> Result<DynamicVolume, ApiError> {
    let given = request.volume.ok_or_else(|| ApiError::bad_request("missing volume definition"))?;
    let draft = given.draft().map_err(|error| ApiError::bad_request(error.to_string()))?;
    let mut volume = draft.unwrap_or_default().resolve();
    if volume.namespace.is_empty() {
        volume.namespace.clone_from(&call.query.namespace);
    }
    call.authorized.require(On::Namespace(&volume.namespace))?;
    let invalid = |text: String| {
        ApiError::internal(format!("volume validation failed: {text}")).with_kind(ErrorKind::Invalid)
    };
    volume.check().map_err(|problem| invalid(problem.to_string()))?;
    match action {
        Action::Register if volume.node_id.is_empty() => return Err(invalid("missing node ID".to_owned())),
        Action::Register if !volume.host_path.starts_with('/') => {
            return Err(invalid("missing host path".to_owned()));
        }
        Action::Create if volume.plugin_id.is_empty() => "mkdir".clone_into(&mut volume.plugin_id),
        Action::Create | Action::Register | Action::Delete => {}
    }
    if state.namespace(&volume.namespace).is_none() {
        let name = Name::from(volume.namespace.as_str());
        return Err(not_applied(&ApplyError::NamespaceNotFound(name)));
    }
    Ok(volume)
}

/// `DELETE /v1/volume/host/:id`: with `force` also one whose node cannot be asked.
async fn delete<C: Cluster>(call: Call<C>) -> Result<Json<VolumeRemoved>, ApiError> {
    let force = call.query.raw.boolean("force")?.unwrap_or(false);
    let state = call.backend.snapshot();
    let volume = state.volume(call.param("id")).filter(|volume| volume.namespace == call.query.namespace);
    let volume = volume.ok_or_else(|| ApiError::not_found("volume not found"))?;

    // A node that is away may never report that its allocations have stopped.
    let is_abandoned = force && state.node(volume.node()).is_none_or(|node| node.status != NodeStatus::Ready);
    let users = state.allocs_of_volume(volume).filter(|alloc| !(is_abandoned && alloc.is_terminal()));
    let users: Vec<_> = users.map(|alloc| alloc.id).collect();
    let id = Name::from(volume.id.as_str());
    if !users.is_empty() {
        return Err(not_applied(&ApplyError::VolumeInUse { volume: id, allocs: users }));
    }
    if let Err(error) = ask(&call, Action::Delete, volume).await
        && !force
    {
        return Err(error);
    }
    let namespace = Name::from(volume.namespace.as_str());
    let applied = call.propose(Command::Volume(VolumeCommand::Delete { namespace, id })).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    Ok(Json::new(&VolumeRemoved { index: applied.index })?.with_meta(Meta::write(applied.index)))
}

/// `DELETE /v1/volumes/claim/:id`
async fn delete_claim<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let state = call.backend.snapshot();
    let id = Name::from(call.param("id"));
    let only_id = (Included(Name::clone(&id)), Included(Name::clone(&id)));
    let known = state.volume_claims_in(only_id).any(|claim| claim.namespace == call.query.namespace);
    if !known {
        return Err(ApiError::not_found("volume claim not found"));
    }
    let applied = call.propose(Command::Volume(VolumeCommand::Release(id))).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    Ok(Reply::empty().with_meta(Meta::write(applied.index)))
}
