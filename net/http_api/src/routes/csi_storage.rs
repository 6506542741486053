//! `/v1/volumes/external` and `/v1/volumes/snapshot`: what only the controller of a plugin knows. Nothing is stored here.

use model::document::GoMap;
use model::{
    ControllerCall, ControllerCapability, CsiResponse, CsiSnapshot, CsiVolume, ExternalVolume, csi_backoff,
};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::body::field;
use super::csi::header_secrets;
use super::csi_access::{StorageOwners, foreign, require_plugin_right, require_snapshot_owner};
use crate::cluster::Cluster;
use crate::csi::{PATIENCE, Plugin};
use crate::{ApiError, Call, Reply, views};

/// `GET /v1/volumes/external`
pub(super) async fn external_volumes<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (limit, token) = page(&call);
    let request = ControllerCall::ListVolumes { limit, token };
    let found = list_visible(&call, ControllerCapability::ListVolumes, "listing volumes", request).await?;
    let show = |volume: &ExternalVolume| {
        json!({
            "ExternalID": volume.id, "CapacityBytes": volume.capacity, "VolumeContext": volume.context,
            "CloneID": volume.clone_id, "SnapshotID": volume.snapshot_id,
            "PublishedExternalNodeIDs": volume.nodes, "IsAbnormal": volume.abnormal, "Status": volume.condition,
        })
    };
    listed(&call, json!({ "Volumes": found.volumes.iter().map(show).collect::<Value>() }), &found)
}

/// `GET /v1/volumes/snapshot`
pub(super) async fn snapshots<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (limit, token) = page(&call);
    let request = ControllerCall::ListSnapshots { limit, token };
    let found =
        list_visible(&call, ControllerCapability::ListSnapshots, "listing snapshots", request).await?;
    let shown: Value =
        found.snapshots.iter().map(|one| show_snapshot(one, call.query.raw.text("plugin_id"))).collect();
    listed(&call, json!({ "Snapshots": shown }), &found)
}

/// `DELETE /v1/volumes/snapshot`
pub(super) async fn delete_snapshot<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    require_plugin_right(&call.authorized)?;
    let volume = placeholder_volume(&call)?;
    let plugin = Plugin { backend: &*call.backend, volume: &volume, secrets: header_secrets(&call)? };
    plugin.require(ControllerCapability::CreateDeleteSnapshot, "snapshots")?;

    let id = call.query.raw.text("snapshot_id");
    require_snapshot_owner(&call.authorized, &plugin, id).await?;
    plugin.call(ControllerCall::DeleteSnapshot(id.to_owned())).await?;
    Ok(Reply::empty())
}

/// `PUT /v1/volumes/snapshot`
pub(super) async fn create_snapshots<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    require_plugin_right(&call.authorized)?;
    let wanted: Vec<Value> = read(&call.take_json().await?, "Snapshots")?;
    if wanted.is_empty() {
        return Err(ApiError::internal("missing snapshot definition"));
    }
    let mut made = Vec::new();
    for one in &wanted {
        made.push(create_snapshot(&call, one).await?);
    }
    Reply::json(&json!({ "Snapshots": made }))
}

/// Takes a snapshot and waits for it to be ready. A slow one is returned as not ready.
async fn create_snapshot<C: Cluster>(call: &Call<C>, wanted: &Value) -> Result<Value, ApiError> {
    let id: String = read(wanted, "SourceVolumeID")?;
    let volume = call.backend.snapshot().csi().volume(&call.query.namespace, &id).cloned();
    let volume = volume.ok_or_else(|| ApiError::internal(format!("no such volume {id:?}")))?;
    let mut plugin = Plugin::of(&*call.backend, &volume)?;
    plugin.require(ControllerCapability::CreateDeleteSnapshot, "snapshots")?;
    plugin.secrets.extend(header_secrets(call)?.into_iter().chain(read::<GoMap>(wanted, "Secrets")?));
    let name = Some(read::<String>(wanted, "Name")?).filter(|name| !name.is_empty());
    let name = name.unwrap_or_else(|| format!("snapshot-{:032x}", call.backend.random_id()));
    let request =
        ControllerCall::CreateSnapshot { name: name.clone(), parameters: read(wanted, "Parameters")? };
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
            let mut shown = show_snapshot(&made, &volume.plugin_id);
            (shown["SourceVolumeID"], shown["Name"]) = (id.into(), name.into());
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
    let volume = placeholder_volume(call)?;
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
fn placeholder_volume<C: Cluster>(call: &Call<C>) -> Result<CsiVolume, ApiError> {
    let id = call.query.raw.text("plugin_id");
    if !views::csi_plugins(&call.backend.snapshot()).contains_key(id) {
        return Err(ApiError::internal("no such plugin"));
    }
    Ok(CsiVolume { plugin_id: id.to_owned(), ..CsiVolume::default() })
}

fn page<C: Cluster>(call: &Call<C>) -> (i32, String) {
    (i32::try_from(call.query.per_page).unwrap_or(i32::MAX), call.query.next_token.clone())
}

fn listed<C: Cluster>(call: &Call<C>, body: Value, found: &CsiResponse) -> Result<Reply, ApiError> {
    let index = call.backend.snapshot().index;
    let mut body = call.with_read_meta(body, index);
    body["NextToken"] = found.next_token.as_str().into();
    Ok(Reply::json(&body)?.with_meta(call.read_meta(index)))
}

/// Reads an optional field. The error does not quote the value, which may be a secret.
fn read<T: DeserializeOwned + Default>(body: &Value, name: &str) -> Result<T, ApiError> {
    let value = field(body, name).filter(|value| !value.is_null()).map(T::deserialize).transpose();
    Ok(value.map_err(|_| ApiError::bad_request(format!("{name} has the wrong type")))?.unwrap_or_default())
}

fn show_snapshot(snapshot: &CsiSnapshot, plugin: &str) -> Value {
    json!({
        "ID": snapshot.id, "ExternalSourceVolumeID": snapshot.source, "SizeBytes": snapshot.size,
        "CreateTime": snapshot.created, "IsReady": snapshot.ready, "PluginID": plugin,
        "SourceVolumeID": "", "Name": "", "Secrets": null, "Parameters": null,
    })
}
