//! Messages of the node service.

use model::document::GoMap;
use prost::Message;

use super::{CapacityRange, Topology, VolumeCapability};

#[derive(Clone, PartialEq, Message)]
pub(crate) struct NodeInfo {
    #[prost(string, tag = "1")]
    pub(crate) node_id: String,
    #[prost(int64, tag = "2")]
    pub(crate) max_volumes: i64,
    #[prost(message, optional, tag = "3")]
    pub(crate) topology: Option<Topology>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct NodeStageRequest {
    #[prost(string, tag = "1")]
    pub(crate) volume_id: String,
    #[prost(btree_map = "string, string", tag = "2")]
    pub(crate) publish_context: GoMap,
    #[prost(string, tag = "3")]
    pub(crate) staging_path: String,
    #[prost(message, optional, tag = "4")]
    pub(crate) capability: Option<VolumeCapability>,
    #[prost(btree_map = "string, string", tag = "5")]
    pub(crate) secrets: GoMap,
    #[prost(btree_map = "string, string", tag = "6")]
    pub(crate) context: GoMap,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct NodePublishRequest {
    #[prost(string, tag = "1")]
    pub(crate) volume_id: String,
    #[prost(btree_map = "string, string", tag = "2")]
    pub(crate) publish_context: GoMap,
    #[prost(string, tag = "3")]
    pub(crate) staging_path: String,
    #[prost(string, tag = "4")]
    pub(crate) target_path: String,
    #[prost(message, optional, tag = "5")]
    pub(crate) capability: Option<VolumeCapability>,
    #[prost(bool, tag = "6")]
    pub(crate) readonly: bool,
    #[prost(btree_map = "string, string", tag = "7")]
    pub(crate) secrets: GoMap,
    #[prost(btree_map = "string, string", tag = "8")]
    pub(crate) context: GoMap,
}

/// The request of `NodeUnpublishVolume` and of `NodeUnstageVolume`.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct NodeUndoRequest {
    #[prost(string, tag = "1")]
    pub(crate) volume_id: String,
    #[prost(string, tag = "2")]
    pub(crate) path: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct NodeExpandRequest {
    #[prost(string, tag = "1")]
    pub(crate) volume_id: String,
    #[prost(string, tag = "2")]
    pub(crate) volume_path: String,
    #[prost(message, optional, tag = "3")]
    pub(crate) capacity_range: Option<CapacityRange>,
    #[prost(string, tag = "4")]
    pub(crate) staging_path: String,
    #[prost(message, optional, tag = "5")]
    pub(crate) capability: Option<VolumeCapability>,
    #[prost(btree_map = "string, string", tag = "6")]
    pub(crate) secrets: GoMap,
}
