//! Creating, registering and deleting volumes at the servers' request. A failed change undoes only what it did.

use std::path::{Path, PathBuf};

use model::DynamicVolume;

use super::moves::{record_location, settings_for};
use super::plugin::{Plugin, PluginError};
use super::presence::is_mount_point;
use super::store::{Entry, Volumes};
use crate::node_record::NodeRecord;
use crate::state_db::NodeVolume;

/// Dynamic volumes of a node at most.
const MAX_VOLUMES: usize = 10_000;

/// An error from an operation on a volume.
#[derive(Debug, thiserror::Error)]
pub enum VolumeError {
    /// The host has another volume of that name.
    #[error("this node has another volume {0:?}")]
    NameTaken(String),
    /// The host has another volume of that name, which it does not offer at present.
    #[error("this node has another volume {name:?}, which is unavailable: {reason}")]
    NameTakenByUnavailable {
        /// The name.
        name: String,
        /// The reason why that volume is unavailable.
        reason: String,
    },
    /// The request to adopt a volume describes a different one.
    #[error("cannot adopt this node's volume of that name: its {field} is {actual:?}")]
    Mismatch {
        /// The property that differs.
        field: &'static str,
        /// Its value on this node.
        actual: String,
    },
    /// An allocation has been placed on it since the servers checked.
    #[error("the volume is in use by an allocation")]
    InUse,
    /// There are too many.
    #[error("this node has {MAX_VOLUMES} volumes already")]
    TooMany,
    /// The path to register is not a directory.
    #[error("{path} is not a directory of this node", path = path.display())]
    NoDirectory {
        /// The path.
        path: PathBuf,
    },
    /// Its plugin answered with a path that tasks cannot use.
    #[error("the plugin returned {0:?}, which is not an existing path")]
    BadPath(String),
    /// A plugin program failed to create a new volume.
    #[error("volume {id} was not created, and its plugin may have left storage behind")]
    Unfinished {
        /// The id that the plugin was given.
        id: String,
        /// The failure.
        source: Box<Self>,
    },
    /// Its plugin failed.
    #[error(transparent)]
    Plugin(#[from] PluginError),
    /// The change could not be recorded.
    #[error("the volume could not be recorded")]
    NotRecorded,
}

/// Has a plugin make or update a volume, records it and offers it.
pub(crate) async fn create(
    volumes: &Volumes,
    record: &NodeRecord,
    wanted: &DynamicVolume,
) -> Result<NodeVolume, VolumeError> {
    let _lock = volumes.lock(&wanted.id, &wanted.name).await;
    let before = admit(volumes, wanted)?;
    let plugin = Plugin::find(&volumes.settings, &wanted.plugin_id)?;
    // Either side may have lost its state, so only a volume that neither knew is certain to be empty.
    let is_first = before.is_none() && is_new_to_servers(wanted);
    tracing::info!(
        volume = wanted.id,
        name = wanted.name,
        plugin = wanted.plugin_id,
        "creating a host volume"
    );
    let volume = match make(volumes, &plugin, wanted).await {
        // No `delete` follows: it would have no path, and the plugin may have failed because other data is in the way.
        Err(error) if is_first && matches!(plugin, Plugin::Program { .. }) => {
            return Err(VolumeError::Unfinished { id: wanted.id.clone(), source: Box::new(error) });
        }
        made => made?,
    };
    let Err(error) = keep(volumes, record, wanted, &volume).await else { return Ok(volume) };

    let is_shared =
        volumes.known.lock().values().any(|other| Path::new(&other.volume.path).starts_with(&volume.path));
    if is_first
        && !is_shared
        && let Err(left) = plugin.delete(&volumes.settings, wanted, &volume.path).await
    {
        tracing::warn!(volume = wanted.id, path = volume.path, error = %left, "left behind");
    }
    Err(error)
}

/// Calls the plugin's `create`, and checks its answer.
async fn make(volumes: &Volumes, plugin: &Plugin, wanted: &DynamicVolume) -> Result<NodeVolume, VolumeError> {
    let path = volumes.get(&wanted.id).map(|known| known.path);
    let settings = settings_for(volumes, plugin, &wanted.id, path.as_deref()).await;
    let made = plugin.create(&settings, wanted, None).await?;
    if tokio::fs::metadata(&made.path).await.is_err() {
        return Err(VolumeError::BadPath(made.path));
    }
    Ok(NodeVolume {
        name: wanted.name.clone(),
        mounted: is_mount_point(&made.path).await.unwrap_or(false),
        path: made.path,
        bytes: made.bytes,
        namespace: wanted.namespace.clone(),
        request: Some(Box::new(wanted.clone())),
    })
}

/// Offers a directory that is there.
pub(crate) async fn register(
    volumes: &Volumes,
    record: &NodeRecord,
    wanted: &DynamicVolume,
) -> Result<NodeVolume, VolumeError> {
    let _lock = volumes.lock(&wanted.id, &wanted.name).await;
    let before = admit(volumes, wanted)?;
    let path = Path::new(&wanted.host_path);
    if !path.is_absolute() || !path.is_dir() {
        return Err(VolumeError::NoDirectory { path: path.to_owned() });
    }
    let request = before.and_then(|before| {
        let request = before.request?;
        if is_stored(wanted) && !wanted.plugin_id.is_empty() {
            return Some(Box::new(wanted.clone()));
        }
        // Its plugin still has to restore it.
        (Path::new(&before.path) == path).then_some(request)
    });
    let volume = NodeVolume {
        name: wanted.name.clone(),
        path: wanted.host_path.clone(),
        bytes: wanted.capacity_bytes,
        namespace: wanted.namespace.clone(),
        request,
        mounted: is_mount_point(&wanted.host_path).await.unwrap_or(false),
    };
    keep(volumes, record, wanted, &volume).await?;
    Ok(volume)
}

/// Has its plugin delete a volume, and forgets it; one that is not here is fine.
pub(crate) async fn delete(
    volumes: &Volumes,
    record: &NodeRecord,
    volume: &DynamicVolume,
    is_in_use: impl Fn(&str) -> bool,
) -> Result<(), VolumeError> {
    let _lock = volumes.lock(&volume.id, &volume.name).await;
    let _withdrawal = Withdrawal::begin(volumes, record, &volume.id);
    let known = volumes.get(&volume.id);
    if let Some(path) = path_to_delete(volume, known.as_ref().map(|known| known.path.as_str())) {
        if known.as_ref().is_some_and(|known| is_in_use(&known.name)) {
            return Err(VolumeError::InUse);
        }
        let plugin = Plugin::find(&volumes.settings, &volume.plugin_id)?;
        plugin.delete(&settings_for(volumes, &plugin, &volume.id, Some(path)).await, volume, path).await?;
    }
    volumes.known.lock().remove(&volume.id);
    volumes.db.put_volume(&volume.id, None);
    volumes.db.put_volume_location(&volume.id, None);
    volumes.announce(record);
    volumes.db.synced().await.map_err(|_| VolumeError::NotRecorded)
}

/// Returns the path for the plugin's `delete`, unless the volume is only to be forgotten.
fn path_to_delete<'a>(volume: &'a DynamicVolume, recorded: Option<&'a str>) -> Option<&'a str> {
    // One without a plugin was here before, and stays.
    if volume.plugin_id.is_empty() {
        return None;
    }
    let path = recorded.unwrap_or(&volume.host_path);
    // Versions up to 0.3.0 recorded any answer, and a script would expand `$DHV_CREATED_PATH/*` to `/*`.
    if path.is_empty() {
        tracing::warn!(volume = volume.id, "a host volume has no path, so its storage is not deleted");
        return None;
    }
    Some(path)
}

/// Keeps placements and task starts off a volume until its deletion ends, fails or is cancelled.
struct Withdrawal<'a> {
    volumes: &'a Volumes,
    record: &'a NodeRecord,
    id: &'a str,
}

impl<'a> Withdrawal<'a> {
    fn begin(volumes: &'a Volumes, record: &'a NodeRecord, id: &'a str) -> Self {
        let withdrawal = Self { volumes, record, id };
        withdrawal.mark(true);
        withdrawal
    }

    fn mark(&self, deleting: bool) {
        let mut known = self.volumes.known.lock();
        let Some(entry) = known.get_mut(self.id) else { return };
        entry.deleting = deleting;
        drop(known);
        self.volumes.announce(self.record);
    }
}

impl Drop for Withdrawal<'_> {
    fn drop(&mut self) {
        self.mark(false);
    }
}

/// Whether this is the servers' own record of a volume, which they send to undo an update.
const fn is_stored(wanted: &DynamicVolume) -> bool {
    wanted.create_index != 0
}

/// Whether the servers have no record of a volume: an update carries the time of the creation. If this node has one, they are
/// adopting it.
const fn is_new_to_servers(wanted: &DynamicVolume) -> bool {
    !is_stored(wanted) && wanted.create_time == wanted.modify_time
}

/// Checks a request before anything is changed. Returns the volume that it updates or adopts.
fn admit(volumes: &Volumes, wanted: &DynamicVolume) -> Result<Option<NodeVolume>, VolumeError> {
    let name = wanted.name.clone();
    if volumes.settings.configured.contains_key(&name) {
        return Err(VolumeError::NameTaken(name));
    }
    if let Some((_, other)) = volumes.named(&name).filter(|(id, _)| *id != wanted.id) {
        return Err(match other.absence.as_ref().filter(|_| !other.is_offered()) {
            Some(absence) => VolumeError::NameTakenByUnavailable { name, reason: absence.to_string() },
            None => VolumeError::NameTaken(name),
        });
    }
    let Some(before) = volumes.get(&wanted.id) else {
        return if volumes.known.lock().len() >= MAX_VOLUMES { Err(VolumeError::TooMany) } else { Ok(None) };
    };
    if is_new_to_servers(wanted) {
        let plugin = before.request.as_ref().map_or("", |request| &request.plugin_id);
        for (field, actual, wanted) in
            [("namespace", &*before.namespace, &wanted.namespace), ("plugin", plugin, &wanted.plugin_id)]
        {
            if !actual.is_empty() && !wanted.is_empty() && actual != wanted {
                return Err(VolumeError::Mismatch { field, actual: actual.to_owned() });
            }
        }
    }
    Ok(Some(before))
}

/// Keeps a power failure from leaving the record of a volume without its directory, which may be on another disk.
async fn sync_directory(path: &Path) {
    let dir = path.to_owned();
    let sync = move || files::sync_dir(&dir).and_then(|()| files::sync_parent(&dir));
    if let Ok(Err(error)) = tokio::task::spawn_blocking(sync).await {
        tracing::warn!(path = %path.display(), %error, "cannot sync the directory of a host volume");
    }
}

async fn keep(
    volumes: &Volumes,
    record: &NodeRecord,
    wanted: &DynamicVolume,
    volume: &NodeVolume,
) -> Result<(), VolumeError> {
    let before = volumes.get(&wanted.id);
    if let Some(before) = &before
        && is_new_to_servers(wanted)
        && Path::new(&before.path) != Path::new(&volume.path)
    {
        return Err(VolumeError::Mismatch { field: "path", actual: before.path.clone() });
    }
    sync_directory(Path::new(&volume.path)).await;
    volumes.db.put_volume(&wanted.id, Some(volume));
    if volumes.db.synced().await.is_err() {
        volumes.db.put_volume(&wanted.id, before.as_ref());
        return Err(VolumeError::NotRecorded);
    }
    record_location(volumes, &wanted.id, &volume.path).await;
    volumes
        .known
        .lock()
        .insert(wanted.id.clone(), Entry { volume: volume.clone(), absence: None, deleting: false });
    volumes.announce(record);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plugin_never_deletes_an_empty_path() {
        let volume = DynamicVolume { plugin_id: "disk".to_owned(), ..DynamicVolume::default() };
        assert_eq!(path_to_delete(&volume, None), None);
        assert_eq!(path_to_delete(&volume, Some("")), None);
        assert_eq!(path_to_delete(&volume, Some("/v")), Some("/v"));
    }
}
