//! `/v1/volumes/external` and `/v1/volumes/snapshot`: what only the controller of a plugin knows. Nothing is stored here.

use api::request::{CsiSnapshotRequest, CsiSnapshotsRequest};
use model::{ControllerCall, ControllerCapability, CsiResponse, CsiVolume, csi_backoff};
use tokio::time::Instant;

use super::csi::header_secrets;
use super::csi_access::{StorageOwners, foreign, require_plugin_right, require_snapshot_owner};
use super::csi_reads::plugin_ids;
use crate::cluster::Cluster;
use crate::csi::{PATIENCE, Plugin};
use crate::views::{CsiExternalVolumePage, CsiSnapshotPage, CsiSnapshotStatus, CsiSnapshotsTaken};
use crate::{ApiError, Call, ErrorKind, Json, Reply};

/// `GET /v1/volumes/external`
pub(super) async fn external_volumes<C: Cluster>(
    call: Call<C>,
) -> Result<Json<CsiExternalVolumePage>, ApiError> {
    let (limit, token) = page(&call);
    let request = ControllerCall::ListVolumes { limit, token };
    let found = list_visible(&call, ControllerCapability::ListVolumes, "listing volumes", request).await?;

    let index = call.backend.snapshot().index;
    let page = CsiExternalVolumePage::new(found, index, call.backend.contact());
    Ok(Json::new(&page)?.with_meta(call.read_meta(index)))
}

/// `GET /v1/volumes/snapshot`
pub(super) async fn snapshots<C: Cluster>(call: Call<C>) -> Result<Json<CsiSnapshotPage>, ApiError> {
    let (limit, token) = page(&call);
    let request = ControllerCall::ListSnapshots { limit, token };
    let found =
        list_visible(&call, ControllerCapability::ListSnapshots, "listing snapshots", request).await?;

    let index = call.backend.snapshot().index;
    let page = CsiSnapshotPage::new(found, call.query.raw.text("plugin_id"), index, call.backend.contact());
    Ok(Json::new(&page)?.with_meta(call.read_meta(index)))
}

/// `DELETE /v1/volumes/snapshot`
pub(super) async fn delete_snapshot<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    require_plugin_right(&call.authorized)?;
    let volume = placeholder_volume(&call).await?;
    let plugin = Plugin { backend: &*call.backend, volume: &volume, secrets: header_secrets(&call)? };
    plugin.require(ControllerCapability::CreateDeleteSnapshot, "snapshots")?;

    let id = call.query.raw.text("snapshot_id");
    require_snapshot_owner(&call.authorized, &plugin, id).await?;
    plugin.call(ControllerCall::DeleteSnapshot(id.to_owned())).await?;
    Ok(Reply::empty())
}

/// `PUT /v1/volumes/snapshot`
pub(super) async fn create_snapshots<C: Cluster>(
    mut call: Call<C>,
) -> Result<Json<CsiSnapshotsTaken>, ApiError> {
    require_plugin_right(&call.authorized)?;
    let wanted = call.take::<CsiSnapshotsRequest>().await?.snapshots;
    if wanted.is_empty() {
        return Err(ApiError::internal("missing snapshot definition").with_kind(ErrorKind::Invalid));
    }
    let mut made = Vec::new();
    for snapshot in wanted {
        made.push(create_snapshot(&call, snapshot).await?);
    }
    Json::new(&CsiSnapshotsTaken { snapshots: made })
}

/// Takes a snapshot and waits for it to be ready. A slow one is returned as not ready.
async fn create_snapshot<C: Cluster>(
    call: &Call<C>,
    wanted: CsiSnapshotRequest,
) -> Result<CsiSnapshotStatus, ApiError> {
    let id = wanted.source_volume_id;
    let volume = call.backend.snapshot().csi().volume(&call.query.namespace, &id).cloned();
    let volume = volume
        .ok_or_else(|| ApiError::internal(format!("no such volume {id:?}")).with_kind(ErrorKind::NotFound))?;
    let mut plugin = Plugin::of(&*call.backend, &volume)?;
    plugin.require(ControllerCapability::CreateDeleteSnapshot, "snapshots")?;
    plugin.secrets.extend(header_secrets(call)?.into_iter().chain(wanted.secrets));
    let name = Some(wanted.name).filter(|name| !name.is_empty());
    let name = name.unwrap_or_else(|| format!("snapshot-{:032x}", call.backend.random_id()));
    let request = ControllerCall::CreateSnapshot { name: name.clone(), parameters: wanted.parameters };
    let (started, mut attempts) = (Instant::now(), 0);
    loop {
        let made = plugin.call(request.clone()).await?.snapshots.pop();
        let made =
            made.ok_or_else(|| ApiError::internal("CreateSnapshot: the plugin returned no snapshot"))?;
        // A plugin may answer a name that is taken with the snapshot that has it.
        if StorageOwners::new(&call.backend.snapshot()).is_foreign(&volume, &made.source) {
            return Err(foreign("snapshot", &name));
        }
        if made.ready || started.elapsed() >= PATIENCE {
            let mut shown = CsiSnapshotStatus::new(made, &volume.plugin_id);
            (shown.source_volume_id, shown.name) = (id, name);
            return Ok(shown);
        }
        attempts += 1;
        tokio::time::sleep(csi_backoff(attempts)).await;
    }
}

/// Fetches a page from the plugin that the query names, less what belongs to namespaces that the caller may not list.
async fn list_visible<C: Cluster>(
    call: &Call<C>,
    capability: ControllerCapability,
    doing: &str,
    request: ControllerCall,
) -> Result<CsiResponse, ApiError> {
    let volume = placeholder_volume(call).await?;
    let plugin = Plugin { backend: &*call.backend, volume: &volume, secrets: header_secrets(call)? };
    plugin.require(capability, doing)?;
    // A list is not retried: plugins answer a bad page token with the status that otherwise means "busy".
    let mut page = plugin.try_call(request).await?;

    let state = call.backend.snapshot();
    let owners = StorageOwners::new(&state);
    let is_visible = |storage: &str| owners.admits(&call.authorized, &volume.plugin_id, storage);
    page.volumes.retain(|external| is_visible(&external.id));
    page.snapshots.retain(|snapshot| is_visible(&snapshot.source));
    Ok(page)
}

/// A volume that only names the query's plugin, for calls that are not about a volume.
async fn placeholder_volume<C: Cluster>(call: &Call<C>) -> Result<CsiVolume, ApiError> {
    let id = call.query.raw.text("plugin_id");
    if !plugin_ids(call, &call.backend.snapshot()).await?.contains(id) {
        return Err(ApiError::internal("no such plugin").with_kind(ErrorKind::NotFound));
    }
    Ok(CsiVolume { plugin_id: id.to_owned(), ..CsiVolume::default() })
}

fn page<C: Cluster>(call: &Call<C>) -> (i32, String) {
    (i32::try_from(call.query.per_page).unwrap_or(i32::MAX), call.query.next_token.clone())
}
