//! Devices of the node that come and go.

use std::sync::Arc;

use model::{ConditionKind, Node};

use crate::shared::Shared;

/// Looks again and again, and tells the servers what has changed.
pub(crate) async fn run(shared: Arc<Shared>) {
    let settings = [&shared.config.devices.nvidia, &shared.config.devices.amd];
    let every = settings.iter().filter(|one| one.enabled).map(|one| one.every).min();
    let mut plugins = shared.drivers.plugin_changes();
    loop {
        shared.conditions.report(ConditionKind::Device, "", unhealthy(&shared.node.current()));
        tokio::select! {
            () = tokio::time::sleep(every.unwrap_or_default()), if every.is_some() => {}
            Ok(()) = plugins.changed() => {}
            else => return,
        }
        let found = shared.devices.find().await.unwrap_or_default();
        if let Some(devices) = shared.devices.learn(found, shared.drivers.plugins(), &shared.node.current()) {
            shared.node.change(|node| node.resources.devices = devices);
        }
    }
}

/// Describes the first unhealthy device, and counts the others.
fn unhealthy(node: &Node) -> Option<String> {
    let mut devices =
        node.resources.devices.iter().flat_map(|group| &group.instances).filter(|device| !device.healthy);
    let first = devices.next()?;
    let text = format!("device {} is unhealthy: {}", first.id, first.health_description);
    Some(match devices.count() {
        0 => text,
        others => format!("{text} (and {others} more)"),
    })
}
