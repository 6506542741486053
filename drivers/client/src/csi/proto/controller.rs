//! Messages of the controller service.

use model::document::GoMap;
use prost::Message;

use super::{CapacityRange, Topology, VolumeCapability};

#[derive(Clone, PartialEq, Message)]
pub(crate) struct CreateVolumeRequest {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
    #[prost(message, optional, tag = "2")]
    pub(crate) capacity_range: Option<CapacityRange>,
    #[prost(message, repeated, tag = "3")]
    pub(crate) capabilities: Vec<VolumeCapability>,
    #[prost(btree_map = "string, string", tag = "4")]
    pub(crate) parameters: GoMap,
    #[prost(btree_map = "string, string", tag = "5")]
    pub(crate) secrets: GoMap,
    #[prost(message, optional, tag = "6")]
    pub(crate) source: Option<ContentSource>,
    #[prost(message, optional, tag = "7")]
    pub(crate) topology: Option<TopologyRequirement>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ContentSource {
    #[prost(message, optional, tag = "1")]
    pub(crate) snapshot: Option<String>,
    #[prost(message, optional, tag = "2")]
    pub(crate) volume: Option<String>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct TopologyRequirement {
    #[prost(message, repeated, tag = "1")]
    pub(crate) requisite: Vec<Topology>,
    #[prost(message, repeated, tag = "2")]
    pub(crate) preferred: Vec<Topology>,
}

/// An entry of `ListVolumes`, and the response of `CreateVolume`.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct VolumeEntry {
    #[prost(message, optional, tag = "1")]
    pub(crate) volume: Option<Volume>,
    #[prost(message, optional, tag = "2")]
    pub(crate) status: Option<VolumeStatus>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Volume {
    #[prost(int64, tag = "1")]
    pub(crate) capacity_bytes: i64,
    #[prost(string, tag = "2")]
    pub(crate) volume_id: String,
    #[prost(btree_map = "string, string", tag = "3")]
    pub(crate) context: GoMap,
    #[prost(message, optional, tag = "4")]
    pub(crate) source: Option<ContentSource>,
    #[prost(message, repeated, tag = "5")]
    pub(crate) topologies: Vec<Topology>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct VolumeStatus {
    #[prost(string, repeated, tag = "1")]
    pub(crate) published_node_ids: Vec<String>,
    #[prost(message, optional, tag = "2")]
    pub(crate) condition: Option<VolumeCondition>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct VolumeCondition {
    #[prost(bool, tag = "1")]
    pub(crate) abnormal: bool,
    #[prost(string, tag = "2")]
    pub(crate) message: String,
}

/// The request of `DeleteVolume` and of `DeleteSnapshot`.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct DeleteRequest {
    #[prost(string, tag = "1")]
    pub(crate) id: String,
    #[prost(btree_map = "string, string", tag = "2")]
    pub(crate) secrets: GoMap,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ValidateRequest {
    #[prost(string, tag = "1")]
    pub(crate) volume_id: String,
    #[prost(btree_map = "string, string", tag = "2")]
    pub(crate) context: GoMap,
    #[prost(message, repeated, tag = "3")]
    pub(crate) capabilities: Vec<VolumeCapability>,
    #[prost(btree_map = "string, string", tag = "4")]
    pub(crate) parameters: GoMap,
    #[prost(btree_map = "string, string", tag = "5")]
    pub(crate) secrets: GoMap,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ValidateResponse {
    #[prost(message, optional, tag = "1")]
    pub(crate) confirmed: Option<()>,
    #[prost(string, tag = "2")]
    pub(crate) message: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ControllerPublishRequest {
    #[prost(string, tag = "1")]
    pub(crate) volume_id: String,
    #[prost(string, tag = "2")]
    pub(crate) node_id: String,
    #[prost(message, optional, tag = "3")]
    pub(crate) capability: Option<VolumeCapability>,
    #[prost(bool, tag = "4")]
    pub(crate) readonly: bool,
    #[prost(btree_map = "string, string", tag = "5")]
    pub(crate) secrets: GoMap,
    #[prost(btree_map = "string, string", tag = "6")]
    pub(crate) context: GoMap,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ControllerPublishResponse {
    #[prost(btree_map = "string, string", tag = "1")]
    pub(crate) publish_context: GoMap,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ControllerUnpublishRequest {
    #[prost(string, tag = "1")]
    pub(crate) volume_id: String,
    #[prost(string, tag = "2")]
    pub(crate) node_id: String,
    #[prost(btree_map = "string, string", tag = "3")]
    pub(crate) secrets: GoMap,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ControllerExpandRequest {
    #[prost(string, tag = "1")]
    pub(crate) volume_id: String,
    #[prost(message, optional, tag = "2")]
    pub(crate) capacity_range: Option<CapacityRange>,
    #[prost(btree_map = "string, string", tag = "3")]
    pub(crate) secrets: GoMap,
    #[prost(message, optional, tag = "4")]
    pub(crate) capability: Option<VolumeCapability>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ControllerExpandResponse {
    #[prost(int64, tag = "1")]
    pub(crate) capacity_bytes: i64,
    #[prost(bool, tag = "2")]
    pub(crate) node_expansion_required: bool,
}

/// The request of `ListSnapshots` and, without secrets, of `ListVolumes`.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct ListRequest {
    #[prost(int32, tag = "1")]
    pub(crate) max_entries: i32,
    #[prost(string, tag = "2")]
    pub(crate) starting_token: String,
    #[prost(btree_map = "string, string", tag = "5")]
    pub(crate) secrets: GoMap,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ListVolumesResponse {
    #[prost(message, repeated, tag = "1")]
    pub(crate) entries: Vec<VolumeEntry>,
    #[prost(string, tag = "2")]
    pub(crate) next_token: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct CreateSnapshotRequest {
    #[prost(string, tag = "1")]
    pub(crate) volume_id: String,
    #[prost(string, tag = "2")]
    pub(crate) name: String,
    #[prost(btree_map = "string, string", tag = "3")]
    pub(crate) secrets: GoMap,
    #[prost(btree_map = "string, string", tag = "4")]
    pub(crate) parameters: GoMap,
}

/// An entry of `ListSnapshots`, and the response of `CreateSnapshot`.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct SnapshotEntry {
    #[prost(message, optional, tag = "1")]
    pub(crate) snapshot: Option<Snapshot>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Snapshot {
    #[prost(int64, tag = "1")]
    pub(crate) size_bytes: i64,
    #[prost(string, tag = "2")]
    pub(crate) snapshot_id: String,
    #[prost(string, tag = "3")]
    pub(crate) source_volume_id: String,
    #[prost(message, optional, tag = "4")]
    pub(crate) creation_seconds: Option<i64>,
    #[prost(bool, tag = "5")]
    pub(crate) ready_to_use: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ListSnapshotsResponse {
    #[prost(message, repeated, tag = "1")]
    pub(crate) entries: Vec<SnapshotEntry>,
    #[prost(string, tag = "2")]
    pub(crate) next_token: String,
}
