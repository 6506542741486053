//! The plugin tasks of this node, and their announcement to the servers.

use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use model::document::GoMap;
use model::{AllocId, CsiError, CsiNodePlugin, CsiPlugin, MountOptions, Name, Timestamp};

use super::endpoint::{CALL_TIMEOUT, Endpoint};
use crate::shared::Shared;

/// A plugin task.
#[derive(Clone)]
pub(super) struct Plugin {
    pub(super) alloc: AllocId,
    /// When its allocation was created.
    pub(super) created: Timestamp,
    pub(super) config: CsiPlugin,
    pub(super) socket: PathBuf,
    /// Its base directory on the host.
    pub(super) base: PathBuf,
    /// Whether it sees that directory at `stage_publish_base_dir`.
    pub(super) isolated: bool,
    pub(super) info: CsiNodePlugin,
}

impl Plugin {
    /// Its socket, for requests that carry these secrets and mount options.
    pub(super) fn endpoint(&self, secrets: &GoMap, options: Option<&MountOptions>) -> Endpoint {
        // Flags such as `password=…` are secret too.
        let flags =
            options.into_iter().flat_map(|options| &options.mount_flags).filter(|flag| flag.contains('='));
        Endpoint {
            socket: self.socket.clone(),
            timeout: CALL_TIMEOUT,
            secrets: secrets.values().chain(flags).cloned().collect(),
        }
    }
}

/// The plugin tasks whose allocations have not ended. Of several with one id the last serves: the newest healthy one.
#[derive(Default)]
pub(crate) struct Plugins(Mutex<Vec<Plugin>>);

impl Plugins {
    /// The healthy plugin of an id that runs a service.
    pub(super) fn serving(&self, id: &str, service: fn(&CsiPlugin) -> bool) -> Result<Plugin, CsiError> {
        let plugins = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let found =
            plugins.iter().rfind(|one| one.config.id == id && service(&one.config) && one.info.healthy);
        found
            .cloned()
            .ok_or_else(|| CsiError::transient(format!("CSI plugin {id} is not healthy on the node")))
    }
}

/// Changes the list of plugins and announces the result.
pub(super) fn change(shared: &Shared, change: impl FnOnce(&mut Vec<Plugin>)) {
    let mut plugins = shared.csi_plugins.0.lock().unwrap_or_else(PoisonError::into_inner);
    change(&mut plugins);
    plugins.sort_by_key(|plugin| (plugin.info.healthy, plugin.created));
    let announced = |service: fn(&CsiPlugin) -> bool| {
        let serving = plugins.iter().filter(|plugin| service(&plugin.config));
        serving.map(|plugin| (Name::from(plugin.config.id.as_str()), plugin.info.clone())).collect()
    };
    let (nodes, controllers) = (announced(CsiPlugin::is_node), announced(CsiPlugin::is_controller));
    let before = shared.node.current();
    if before.csi_plugins != nodes || before.csi_controllers != controllers {
        shared.node.change(|node| (node.csi_plugins, node.csi_controllers) = (nodes, controllers));
    }
}
