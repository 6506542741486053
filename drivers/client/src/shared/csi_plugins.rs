//! The table of the tasks of this node that are CSI plugins.

use std::path::PathBuf;

use model::{AllocId, CsiError, CsiNodePlugin, CsiPlugin, Timestamp};
use parking_lot::Mutex;

/// A plugin task.
#[derive(Clone)]
pub(crate) struct Plugin {
    pub(crate) alloc: AllocId,
    /// The creation time of its allocation.
    pub(crate) created: Timestamp,
    pub(crate) config: CsiPlugin,
    pub(crate) socket: PathBuf,
    /// Its base directory on the host.
    pub(crate) base: PathBuf,
    /// Whether it sees that directory at `stage_publish_base_dir`.
    pub(crate) isolated: bool,
    pub(crate) info: CsiNodePlugin,
}

/// The plugin tasks whose allocations have not ended. Of several with one id the last serves: the newest healthy one.
#[derive(Default)]
pub(crate) struct Plugins(pub(crate) Mutex<Vec<Plugin>>);

impl Plugins {
    /// The healthy plugin of an id that runs a service.
    pub(crate) fn serving(&self, id: &str, service: fn(&CsiPlugin) -> bool) -> Result<Plugin, CsiError> {
        let plugins = self.0.lock();
        let found =
            plugins.iter().rfind(|one| one.config.id == id && service(&one.config) && one.info.healthy);
        found
            .cloned()
            .ok_or_else(|| CsiError::transient(format!("CSI plugin {id} is not healthy on the node")))
    }
}
