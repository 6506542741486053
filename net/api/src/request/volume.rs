//! Requests about host volumes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A request to create, register or change a host volume.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct HostVolumeRequest<Volume> {
    /// The volume.
    pub volume: Option<Volume>,
}
