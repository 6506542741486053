//! Messages of the CSI specification (package `csi.v1`), with the fields that are used here.
//!
//! A message whose only field of interest is a scalar with the number 1 is declared as that scalar, which prost encodes the
//! same way. The members of a `oneof` are optional fields.

mod controller;
mod node;

use model::CsiAccess;
use model::document::GoMap;
use prost::Message;

pub(super) use controller::*;
pub(super) use node::*;

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ProbeResponse {
    #[prost(message, optional, tag = "1")]
    pub(crate) ready: Option<bool>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct PluginInfo {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
    #[prost(string, tag = "2")]
    pub(crate) vendor_version: String,
}

/// The capabilities of the plugin, or of one of its services.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Capabilities {
    #[prost(message, repeated, tag = "1")]
    pub(crate) capabilities: Vec<Capability>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Capability {
    #[prost(message, optional, tag = "1")]
    pub(crate) kind: Option<i32>,
    #[prost(message, optional, tag = "2")]
    pub(crate) volume_expansion: Option<i32>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Topology {
    #[prost(btree_map = "string, string", tag = "1")]
    pub(crate) segments: GoMap,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct CapacityRange {
    #[prost(int64, tag = "1")]
    pub(crate) required_bytes: i64,
    #[prost(int64, tag = "2")]
    pub(crate) limit_bytes: i64,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct VolumeCapability {
    #[prost(message, optional, tag = "1")]
    pub(crate) block: Option<()>,
    #[prost(message, optional, tag = "2")]
    pub(crate) mount: Option<MountVolume>,
    #[prost(message, optional, tag = "3")]
    pub(crate) access_mode: Option<i32>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct MountVolume {
    #[prost(string, tag = "1")]
    pub(crate) fs_type: String,
    #[prost(string, repeated, tag = "2")]
    pub(crate) mount_flags: Vec<String>,
}

/// Access modes in the order of their numbers, from 1.
const ACCESS_MODES: [&str; 7] = [
    "single-node-writer",
    "single-node-reader-only",
    "multi-node-reader-only",
    "multi-node-single-writer",
    "multi-node-multi-writer",
    "single-node-single-writer",
    "single-node-multi-writer",
];

impl From<&CsiAccess> for VolumeCapability {
    fn from(access: &CsiAccess) -> Self {
        let model::MountOptions { fs_type, mount_flags } = access.mount_options.clone();
        let is_block = access.attachment_mode == "block-device";
        Self {
            block: is_block.then_some(()),
            mount: (!is_block).then_some(MountVolume { fs_type, mount_flags }),
            access_mode: (1..)
                .zip(ACCESS_MODES)
                .find(|(_, mode)| *mode == access.access_mode)
                .map(|(number, _)| number),
        }
    }
}
