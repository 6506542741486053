//! Volumes after a change of `host_volumes_dir`.

use std::path::{Path, PathBuf};

use super::plugin::Plugin;
use super::presence::request_to_repeat;
use super::store::Volumes;
use crate::VolumeSettings;
use crate::state_db::Location;

/// A separate directory in `host_volumes_dir` for a volume that is recorded elsewhere.
pub(crate) struct VolumeCopy {
    pub(crate) name: String,
    pub(crate) old: PathBuf,
    pub(crate) new: PathBuf,
    /// Whether the recorded path still exists. If not, the volume is about to switch to the copy.
    pub(crate) has_original: bool,
}

/// Returns the new path of a volume that has been moved or copied along with the directory of all volumes.
pub(super) async fn moved_path(volumes: &Volumes, id: &str, recorded: &Path) -> Option<String> {
    let current = volumes.settings.dir.join(id);
    let has_moved = recorded.ends_with(id)
        && (volumes.settings.follows_dir || !tokio::fs::try_exists(recorded).await.ok()?)
        && tokio::fs::try_exists(&current).await.ok()?;
    has_moved.then(|| current.to_string_lossy().into_owned())
}

/// Returns the settings with which a plugin finds a volume: `mkdir` has to update and delete it in the directory where it has stayed.
pub(super) async fn settings_for(
    volumes: &Volumes,
    plugin: &Plugin,
    id: &str,
    path: Option<&str>,
) -> VolumeSettings {
    let mut settings = volumes.settings.clone();
    if matches!(plugin, Plugin::Mkdir)
        && !settings.follows_dir
        && let Some(mut path) = path.map(PathBuf::from)
        && path.ends_with(id)
        && tokio::fs::try_exists(&path).await.unwrap_or(true)
    {
        path.pop();
        settings.dir = path;
    }
    settings
}

/// Records the identity of a volume's directory, by which a later agent tells a rename from a copy.
pub(super) async fn record_location(volumes: &Volumes, id: &str, path: &str) {
    let path = PathBuf::from(path);
    let location = tokio::task::spawn_blocking(move || Location::of(&path).ok()).await.ok().flatten();
    volumes.db.put_volume_location(id, location.as_ref());
}

/// Returns the volumes that have been copied. Blocks.
pub(crate) fn copies(volumes: &Volumes) -> Vec<VolumeCopy> {
    let (mut copies, earlier_dir) = (Vec::new(), volumes.db.volumes_dir());
    for (id, volume) in volumes.db.read_volumes() {
        let (old, new) = (PathBuf::from(&volume.path), volumes.settings.dir.join(&id));
        // A plugin that kept it in the earlier directory will look for it in the new one.
        let can_follow = request_to_repeat(&volume).is_none() || old.parent() == earlier_dir.as_deref();
        if volumes.settings.follows_dir || !can_follow || !old.ends_with(&id) || old == new {
            continue;
        }

        let Ok(copy) = Location::of(&new) else { continue };
        let original = Location::of(&old).ok();
        let has_original = original.is_some();
        if original
            .or_else(|| volumes.db.volume_location(&id))
            .is_some_and(|original| original.boot == copy.boot && original.identity != copy.identity)
        {
            copies.push(VolumeCopy { name: volume.name, old, new, has_original });
        }
    }
    copies
}
