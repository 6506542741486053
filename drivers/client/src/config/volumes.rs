//! Settings of host volumes.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use model::HostVolume;

/// The volumes that the configuration names, and the places of dynamic ones.
#[derive(Clone, Debug)]
pub struct VolumeSettings {
    /// Directories that groups may mount.
    pub configured: BTreeMap<String, HostVolume>,
    /// The directory in which dynamic volumes are created.
    pub dir: PathBuf,
    /// Programs that make dynamic volumes.
    pub plugin_dir: PathBuf,
    /// Has the servers forget the node's dynamic volumes once they forget the node.
    pub forget_with_node: bool,
    /// Looks for volumes in `dir` even if their recorded paths still exist: those may belong to the original of a copy.
    pub follows_dir: bool,
}

impl VolumeSettings {
    /// No volumes yet; dynamic ones and their plugins are below a directory.
    pub fn below(dir: &Path) -> Self {
        Self {
            configured: BTreeMap::new(),
            dir: dir.join("host_volumes"),
            plugin_dir: dir.join("host_volume_plugins"),
            forget_with_node: false,
            follows_dir: false,
        }
    }
}
