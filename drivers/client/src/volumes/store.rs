//! Records of the dynamic volumes.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use model::{DynamicVolume, HostVolume, Name, Node};
use parking_lot::Mutex;

use super::plugin::{self, Plugin, PluginError};
use crate::node_record::NodeRecord;
use crate::state_db::{NodeVolume, StateDb};
use crate::{NameFilter, VolumeSettings};

/// Dynamic volumes of a node at most.
const MAX_VOLUMES: usize = 10_000;

/// An error from an operation on a volume.
#[derive(Debug, thiserror::Error)]
pub enum VolumeError {
    /// The host has another volume of that name.
    #[error("this node has another volume {0:?}")]
    NameTaken(String),
    /// There are too many.
    #[error("this node has {MAX_VOLUMES} volumes already")]
    TooMany,
    /// The path to register is not a directory.
    #[error("{path} is not a directory of this node", path = path.display())]
    NoDirectory {
        /// The path.
        path: PathBuf,
    },
    /// Its plugin failed.
    #[error(transparent)]
    Plugin(#[from] PluginError),
    /// It could not be recorded, and was not kept.
    #[error("the volume could not be recorded")]
    NotRecorded,
}

/// The dynamic volumes of a node, by id.
#[derive(Debug)]
pub(crate) struct Volumes {
    settings: VolumeSettings,
    db: StateDb,
    known: Mutex<BTreeMap<String, NodeVolume>>,
    /// One change at a time, so that a name is never given twice.
    changing: tokio::sync::Mutex<()>,
}

impl Volumes {
    /// Those that an earlier agent recorded. Blocks.
    pub(crate) fn read(settings: &VolumeSettings, db: &StateDb) -> Self {
        Self {
            settings: settings.clone(),
            db: db.clone(),
            known: Mutex::new(db.read_volumes()),
            changing: tokio::sync::Mutex::default(),
        }
    }

    /// Adds the volumes to a node, and the versions of the plugins that make them.
    pub(crate) async fn describe(&self, fingerprints: &NameFilter, node: &mut Node) {
        if fingerprints.allows("host_volume_plugins") {
            for (name, version) in plugin::versions(&self.settings).await {
                let key = format!("plugins.host_volume.{name}.version");
                node.attributes.insert(Name::from(key), Name::from(version));
            }
        }
        self.offer(node);
    }

    /// Makes the dynamic volumes of a node those that are here.
    fn offer(&self, node: &mut Node) {
        node.host_volumes.retain(|_, volume| volume.id.is_empty());
        for (id, volume) in self.known.lock().iter() {
            let offered = HostVolume {
                path: Name::from(volume.path.as_str()),
                id: Name::from(id.as_str()),
                ..HostVolume::default()
            };
            node.host_volumes.entry(Name::from(volume.name.as_str())).or_insert(offered);
        }
    }
}

/// Has a plugin make a volume, records it and offers it.
pub(crate) async fn create(
    volumes: &Volumes,
    record: &NodeRecord,
    wanted: &DynamicVolume,
) -> Result<NodeVolume, VolumeError> {
    let _one_at_a_time = volumes.changing.lock().await;
    check_name(volumes, wanted)?;
    let plugin = Plugin::find(&volumes.settings, &wanted.plugin_id)?;
    let made = plugin.create(&volumes.settings, wanted).await?;
    let volume = NodeVolume { name: wanted.name.clone(), path: made.path, bytes: made.bytes };
    if let Err(error) = keep(volumes, record, wanted, &volume).await {
        if let Err(left) = plugin.delete(&volumes.settings, wanted, &volume.path).await {
            tracing::warn!(volume = wanted.id, path = volume.path, error = %left, "left behind");
        }
        return Err(error);
    }
    Ok(volume)
}

/// Offers a directory that is there.
pub(crate) async fn register(
    volumes: &Volumes,
    record: &NodeRecord,
    wanted: &DynamicVolume,
) -> Result<NodeVolume, VolumeError> {
    let _one_at_a_time = volumes.changing.lock().await;
    check_name(volumes, wanted)?;
    let path = Path::new(&wanted.host_path);
    if !path.is_absolute() || !path.is_dir() {
        return Err(VolumeError::NoDirectory { path: path.to_owned() });
    }
    let volume = NodeVolume {
        name: wanted.name.clone(),
        path: wanted.host_path.clone(),
        bytes: wanted.capacity_bytes,
    };
    keep(volumes, record, wanted, &volume).await?;
    Ok(volume)
}

/// Has its plugin delete a volume, and forgets it; one that is not here is fine.
pub(crate) async fn delete(
    volumes: &Volumes,
    record: &NodeRecord,
    volume: &DynamicVolume,
) -> Result<(), VolumeError> {
    let _one_at_a_time = volumes.changing.lock().await;
    let known = volumes.known.lock().get(&volume.id).cloned();
    let path = known.as_ref().map_or(volume.host_path.as_str(), |known| known.path.as_str());
    // One without a plugin was here before, and stays.
    if !volume.plugin_id.is_empty() && !path.is_empty() {
        Plugin::find(&volumes.settings, &volume.plugin_id)?.delete(&volumes.settings, volume, path).await?;
    }
    volumes.known.lock().remove(&volume.id);
    volumes.db.put_volume(&volume.id, None);
    record.change(|node| volumes.offer(node));
    volumes.db.synced().await.map_err(|_| VolumeError::NotRecorded)
}

fn check_name(volumes: &Volumes, wanted: &DynamicVolume) -> Result<(), VolumeError> {
    let known = volumes.known.lock();
    let other = known.iter().any(|(id, volume)| *id != wanted.id && volume.name == wanted.name);
    if other || volumes.settings.configured.contains_key(&wanted.name) {
        return Err(VolumeError::NameTaken(wanted.name.clone()));
    }
    if known.len() >= MAX_VOLUMES { Err(VolumeError::TooMany) } else { Ok(()) }
}

async fn keep(
    volumes: &Volumes,
    record: &NodeRecord,
    wanted: &DynamicVolume,
    volume: &NodeVolume,
) -> Result<(), VolumeError> {
    volumes.db.put_volume(&wanted.id, Some(volume));
    if volumes.db.synced().await.is_err() {
        volumes.db.put_volume(&wanted.id, None);
        return Err(VolumeError::NotRecorded);
    }
    volumes.known.lock().insert(wanted.id.clone(), volume.clone());
    record.change(|node| volumes.offer(node));
    Ok(())
}
