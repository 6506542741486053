//! The sockets of plugin tasks, and their announcement to the servers.

use model::document::GoMap;
use model::{CsiPlugin, MountOptions, Name};

use super::endpoint::{CALL_TIMEOUT, Endpoint};
use crate::shared::Shared;
use crate::shared::csi_plugins::Plugin;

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

/// Changes the list of plugins and announces the result.
pub(super) fn change(shared: &Shared, change: impl FnOnce(&mut Vec<Plugin>)) {
    let mut plugins = shared.csi_plugins.0.lock();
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
