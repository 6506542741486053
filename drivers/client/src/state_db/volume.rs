//! The record of a dynamic volume.

use model::DynamicVolume;
use serde::{Deserialize, Serialize};

/// A volume as it is on the node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeVolume {
    /// Name by which jobs ask for it.
    pub name: String,
    /// Its path on the host.
    pub path: String,
    /// Its size; 0 where the plugin does not say.
    pub bytes: i64,
    /// Its namespace; empty if version 0.3.0 or older recorded it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) namespace: String,
    /// The request that its plugin got; none if it was registered, or recorded by such a version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) request: Option<Box<DynamicVolume>>,
    /// Whether something has been seen mounted at its path. The bare directory is then not the volume.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) mounted: bool,
}
