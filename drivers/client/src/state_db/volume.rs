//! The record of a dynamic volume.

use serde::{Deserialize, Serialize};

/// A volume as it is on the node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeVolume {
    /// Name by which jobs ask for it.
    pub name: String,
    /// Its path on the host.
    pub path: String,
    /// Its size; 0 where the plugin does not say.
    pub bytes: i64,
}
