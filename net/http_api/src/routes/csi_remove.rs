//! `DELETE /v1/volume/csi/:id`, `…/delete` and `…/detach`. None of them takes a volume from a live allocation.

use std::sync::Arc;

use model::{ControllerCall, ControllerCapability, CsiErrorKind, CsiVolume, Name, NodeId, PublicationPhase};
use state::apply::CsiCommand;
use state::{ApplyError, Table};
use tokio::sync::OwnedMutexGuard;

use super::csi::{commit, header_secrets, shared_storage};
use super::csi_access::require_plugin_right;
use super::errors::not_applied;
use super::reading::found;
use crate::cluster::Cluster;
use crate::csi::{Attempt, Plugin, advance};
use crate::views::VolumeRemoved;
use crate::{ApiError, Call, ErrorKind, Json, Meta, Reply};

/// `DELETE /v1/volume/csi/:id`: `force` also forgets publications that cannot be undone.
pub(super) async fn deregister<C: Cluster>(call: Call<C>) -> Result<Json<VolumeRemoved>, ApiError> {
    let force = call.query.raw.boolean("force")?.unwrap_or(false);
    let (volume, _lock) = locked(&call).await?;
    release_all(&call, &volume, force).await?;
    let (namespace, id) = volume.key();
    let index = commit(&call, CsiCommand::Deregister { namespace, id }).await?;
    Ok(Json::new(&VolumeRemoved { index })?.with_meta(Meta::write(index)))
}

/// `DELETE /v1/volume/csi/:id/delete`
pub(super) async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    require_plugin_right(&call.authorized)?;
    let (volume, _lock) = locked(&call).await?;
    let mut plugin = Plugin::of(&*call.backend, &volume)?;
    plugin.secrets.extend(header_secrets(&call)?);
    plugin.require(ControllerCapability::CreateDelete, "deleting volumes")?;
    if let Some(shared) = shared_storage(&call.backend.snapshot(), &volume) {
        return Err(ApiError::internal(format!("{shared}: deregister one of the two instead"))
            .with_kind(ErrorKind::Conflict));
    }
    release_all(&call, &volume, false).await?;
    if let Err(error) = plugin.call(ControllerCall::Delete).await
        && error.kind != CsiErrorKind::NotFound
    {
        return Err(error.into());
    }
    let index = commit(&call, CsiCommand::Deleted(volume.key())).await?;
    Ok(Reply::empty().with_meta(Meta::write(index)))
}

/// `DELETE /v1/volume/csi/:id/detach`: unpublishes the volume even if the node cannot confirm that it is unmounted.
pub(super) async fn detach<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    require_plugin_right(&call.authorized)?;
    let node = call.query.raw.text("node");
    if node.is_empty() {
        return Err(ApiError::bad_request("detach requires node ID"));
    }
    let (volume, _lock) = locked(&call).await?;
    let Ok(node) = node.parse::<NodeId>() else { return Ok(Reply::empty()) };
    let state = call.backend.snapshot();
    // New allocations on the node may be waiting for exactly this.
    let publication = state.csi().details(&volume).publications.get(&node);
    let is_stuck = publication.is_some_and(|one| one.phase == PublicationPhase::Unpublishing);
    let allocs: Vec<_> =
        state.csi().uses_of(&volume).filter(|(_, one)| one.node == node).map(|(alloc, _)| alloc).collect();
    if !allocs.is_empty() && !is_stuck {
        return Err(not_applied(&ApplyError::VolumeInUse { volume: volume.key().1, allocs }));
    }
    release(&call, &volume, node, true).await.map(|()| Reply::empty())
}

/// The volume that the path names. Nothing publishes it while the lock is held.
async fn locked<C: Cluster>(call: &Call<C>) -> Result<(Arc<CsiVolume>, OwnedMutexGuard<()>), ApiError> {
    let key = (Name::from(call.query.namespace.as_str()), Name::from(call.param("id")));
    let lock = call.backend.volume_locks().lock(&key).await;
    let state = call.backend.snapshot();
    let index = state.indexes.of(Table::CsiVolumes);
    Ok((Arc::clone(found(call, state.csi().volume(&key.0, &key.1), index, "volume not found")?), lock))
}

/// Finishes the release of an unused volume, so that it can be removed right after its job has stopped.
async fn release_all<C: Cluster>(call: &Call<C>, volume: &CsiVolume, force: bool) -> Result<(), ApiError> {
    let state = call.backend.snapshot();
    state.require_unused(volume).map_err(|error| not_applied(&error))?;
    for &node in state.csi().details(volume).publications.keys() {
        if let Err(error) = release(call, volume, node, force).await {
            if !force {
                return Err(error);
            }
            commit(call, CsiCommand::SetPublication { volume: volume.key(), node, publication: None })
                .await?;
        }
    }
    call.backend.snapshot().require_unpublished(volume).map_err(|error| not_applied(&error))
}

async fn release<C: Cluster>(
    call: &Call<C>,
    volume: &CsiVolume,
    node: NodeId,
    force: bool,
) -> Result<(), ApiError> {
    let published = ApplyError::VolumePublished { volume: volume.key().1, node };
    // One step marks the record and one unpublishes the volume.
    for _ in 0..2 {
        let step = advance(&*call.backend, &volume.key(), node, Attempt { failures: 0, force }).await;
        step.map_err(|error| {
            ApiError::internal(format!("{published}: {}", error.text())).with_kind(error.kind())
        })?;
    }
    Ok(())
}
