//! Requests about the volumes and snapshots of CSI plugins.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};

/// A request to create, register or change CSI volumes.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct CsiVolumesRequest<Volume> {
    /// The volumes.
    #[serde(default = "Vec::<Volume>::new")]
    pub volumes: Vec<Volume>,
}

/// A request to take snapshots of CSI volumes.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct CsiSnapshotsRequest<Snapshot = CsiSnapshotRequest> {
    /// The snapshots.
    #[serde(default = "Vec::<Snapshot>::new")]
    pub snapshots: Vec<Snapshot>,
}

/// One snapshot to take.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
#[serde(default)]
pub struct CsiSnapshotRequest {
    /// The volume.
    #[serde(rename = "SourceVolumeID")]
    pub source_volume_id: String,
    /// The name of the snapshot; a random one if empty.
    pub name: String,
    /// Secrets for the plugin, in addition to the volume's.
    #[serde(deserialize_with = "confidential")]
    pub secrets: BTreeMap<String, String>,
    /// Parameters for the plugin.
    #[serde(deserialize_with = "confidential")]
    pub parameters: BTreeMap<String, String>,
}

/// Reads a map with an error that does not quote the value, which may be a secret.
fn confidential<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<String, String>, D::Error> {
    BTreeMap::deserialize(deserializer)
        .map_err(|_| D::Error::custom("Secrets and Parameters must be maps of strings"))
}
