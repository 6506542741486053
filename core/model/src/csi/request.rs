//! Requests of servers to the CSI plugins of a node.

use serde::{Deserialize, Serialize};

use crate::document::GoMap;
use crate::lookup::Items;
use crate::{CsiPublication, CsiTopology, CsiVolume};

/// A request to a plugin. Every request may be repeated.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CsiRequest {
    /// The volume. Operations that are not about a volume use only its `plugin_id`.
    pub volume: CsiVolume,
    /// Credentials for the plugin.
    pub secrets: Items,
    /// The operation to perform.
    pub operation: CsiOperation,
}

/// An operation of either service of a plugin.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum CsiOperation {
    /// A call to the controller service.
    Controller(Box<ControllerCall>),
    /// Grows the file system of a volume that the node has mounted.
    ExpandOnNode,
    /// Succeeds once the node has unmounted the volume.
    Release {
        /// Unmounts what ended allocations left, even if the plugin cannot.
        force: bool,
    },
}

/// A call to the controller service of a plugin.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ControllerCall {
    /// Creates the volume.
    Create,
    /// Deletes the volume.
    Delete,
    /// Checks that the volume has the capabilities that it is registered with.
    Validate,
    /// Grows the volume to its requested capacity.
    Expand,
    /// Attaches the volume to a node.
    Publish(CsiPublication),
    /// Detaches the volume from the node that the plugin knows by this name.
    Unpublish(String),
    /// Lists the volumes of the storage.
    ListVolumes {
        /// Entries at most; 0 leaves it to the plugin.
        limit: i32,
        /// The token at which the page starts.
        token: String,
    },
    /// Takes a snapshot of the volume.
    CreateSnapshot {
        /// Its name; the same name gives the same snapshot.
        name: String,
        /// Options of the plugin.
        parameters: GoMap,
    },
    /// Deletes the snapshot with this id.
    DeleteSnapshot(String),
    /// Lists snapshots.
    ListSnapshots {
        /// Entries at most; 0 leaves it to the plugin.
        limit: i32,
        /// The token at which the page starts.
        token: String,
    },
}

/// The answer of a plugin; each operation fills in the fields that it has.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct CsiResponse {
    /// The volume that was created, or those that were listed.
    pub volumes: Vec<ExternalVolume>,
    /// The snapshot that was taken, or those that were listed.
    pub snapshots: Vec<CsiSnapshot>,
    /// The token at which the next page starts.
    pub next_token: String,
    /// The context that the controller passes on to the node plugin.
    pub publish_context: GoMap,
    /// The size after an expansion, in bytes.
    pub capacity: i64,
    /// Whether nodes have to complete an expansion.
    pub expand_on_nodes: bool,
}

/// A volume as its plugin describes it.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct ExternalVolume {
    /// The plugin's id for it.
    pub id: String,
    /// Its size in bytes.
    pub capacity: i64,
    /// The context that the plugin needs to mount it.
    pub context: GoMap,
    /// The topologies in which it can be mounted.
    pub topologies: Vec<CsiTopology>,
    /// The volume that it was copied from.
    pub clone_id: String,
    /// The snapshot that it was made from.
    pub snapshot_id: String,
    /// The nodes that it is attached to, by the plugin's names.
    pub nodes: Vec<String>,
    /// Whether the plugin sees a problem.
    pub abnormal: bool,
    /// Its condition in the plugin's words.
    pub condition: String,
}

/// A snapshot of a volume.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct CsiSnapshot {
    /// The plugin's id for it.
    pub id: String,
    /// The plugin's id for its volume.
    pub source: String,
    /// Its size in bytes.
    pub size: i64,
    /// The time at which it was taken, in seconds since the epoch.
    pub created: i64,
    /// Whether a volume can be made from it.
    pub ready: bool,
}
