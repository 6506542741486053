//! Volumes and snapshots as the controller of a CSI plugin reports them.

use model::document::GoMap;
use model::{CsiResponse, CsiSnapshot, ExternalVolume};
use schemars::JsonSchema;
use serde::Serialize;

use crate::Contact;

/// A page of the volumes in a CSI plugin's storage.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CsiExternalVolumePage {
    volumes: Vec<CsiExternalVolume>,
    #[serde(flatten)]
    meta: CsiPageMeta,
}

/// A page of the snapshots in a CSI plugin's storage.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CsiSnapshotPage {
    snapshots: Vec<CsiSnapshotStatus>,
    #[serde(flatten)]
    meta: CsiPageMeta,
}

/// The result of taking snapshots of CSI volumes.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CsiSnapshotsTaken {
    pub(crate) snapshots: Vec<CsiSnapshotStatus>,
}

/// A snapshot of a CSI volume.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CsiSnapshotStatus {
    #[serde(rename = "ID")]
    id: String,
    #[serde(rename = "ExternalSourceVolumeID")]
    external_source_volume_id: String,
    size_bytes: i64,
    /// Seconds since 1970.
    create_time: i64,
    is_ready: bool,
    #[serde(rename = "PluginID")]
    plugin_id: String,
    /// Empty in lists.
    #[serde(rename = "SourceVolumeID")]
    pub(crate) source_volume_id: String,
    /// Empty in lists.
    pub(crate) name: String,
    /// Always null.
    secrets: Option<GoMap>,
    /// Always null.
    parameters: Option<GoMap>,
}

/// A volume as its CSI plugin describes it.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct CsiExternalVolume {
    #[serde(rename = "ExternalID")]
    external_id: String,
    capacity_bytes: i64,
    volume_context: GoMap,
    #[serde(rename = "CloneID")]
    clone_id: String,
    #[serde(rename = "SnapshotID")]
    snapshot_id: String,
    #[serde(rename = "PublishedExternalNodeIDs")]
    nodes: Vec<String>,
    is_abnormal: bool,
    status: String,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct CsiPageMeta {
    index: u64,
    known_leader: bool,
    last_contact: u64,
    /// The plugin's token for the next page; empty at the end.
    next_token: String,
}

impl CsiExternalVolumePage {
    pub(crate) fn new(page: CsiResponse, index: u64, contact: Contact) -> Self {
        Self {
            volumes: page.volumes.into_iter().map(Into::into).collect(),
            meta: CsiPageMeta::new(index, contact, page.next_token),
        }
    }
}

impl CsiSnapshotPage {
    pub(crate) fn new(page: CsiResponse, plugin: &str, index: u64, contact: Contact) -> Self {
        let snapshots = page.snapshots.into_iter().map(|snapshot| CsiSnapshotStatus::new(snapshot, plugin));
        Self { snapshots: snapshots.collect(), meta: CsiPageMeta::new(index, contact, page.next_token) }
    }
}

impl CsiSnapshotStatus {
    pub(crate) fn new(snapshot: CsiSnapshot, plugin: &str) -> Self {
        Self {
            id: snapshot.id,
            external_source_volume_id: snapshot.source,
            size_bytes: snapshot.size,
            create_time: snapshot.created,
            is_ready: snapshot.ready,
            plugin_id: plugin.to_owned(),
            source_volume_id: String::new(),
            name: String::new(),
            secrets: None,
            parameters: None,
        }
    }
}

impl From<ExternalVolume> for CsiExternalVolume {
    fn from(volume: ExternalVolume) -> Self {
        Self {
            external_id: volume.id,
            capacity_bytes: volume.capacity,
            volume_context: volume.context,
            clone_id: volume.clone_id,
            snapshot_id: volume.snapshot_id,
            nodes: volume.nodes,
            is_abnormal: volume.abnormal,
            status: volume.condition,
        }
    }
}

impl CsiPageMeta {
    const fn new(index: u64, contact: Contact, next_token: String) -> Self {
        Self { index, known_leader: contact.known_leader, last_contact: contact.last_contact_ms, next_token }
    }
}
