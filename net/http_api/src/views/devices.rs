//! Used, free and stranded devices. Amounts are numbers of devices, with fractions for shares.

use std::collections::BTreeMap;

use api::view::{DeviceGroupView, DeviceInstanceView, DeviceUseView};
use model::{Name, Node, NodeDevice, Share};
use scheduler::{DeviceSurvey, DeviceUse};
use state::State;

/// Renders the use of some devices. `Stranded` is a part of `Free`.
pub(super) fn device_use(usage: DeviceUse) -> DeviceUseView {
    DeviceUseView {
        total: usage.total.as_f64(),
        used: usage.used.as_f64(),
        free: usage.free.as_f64(),
        stranded: usage.stranded.as_f64(),
    }
}

/// Renders each device group of a node with its instances. It counts the allocations of all namespaces and names none.
pub(crate) fn device_groups(state: &State, node: &Node) -> Vec<DeviceGroupView> {
    let running = state.allocs_on_node(node.id).filter(|alloc| !alloc.client_terminal());
    let tasks = running.flat_map(|alloc| &alloc.assigned.exclusive).flat_map(|exclusive| &exclusive.tasks);
    let mut held: BTreeMap<&Name, Share> = BTreeMap::new();
    for device in tasks.flat_map(|task| &task.devices) {
        for id in &device.ids {
            *held.entry(id).or_default() += device.per_instance();
        }
    }

    let groups = node.resources.devices.iter().zip(DeviceSurvey::new(state).node(node));
    groups.map(|(device, usage)| device_group(device, usage, &held)).collect()
}

fn device_group(device: &NodeDevice, usage: DeviceUse, held: &BTreeMap<&Name, Share>) -> DeviceGroupView {
    let instances = device.instances.iter().map(|instance| {
        // A stopping allocation and its successor both hold a device for a moment.
        let used = held.get(&instance.id).map_or(Share::ZERO, |share| Share::WHOLE.min(*share));
        DeviceInstanceView { id: instance.id.to_string(), healthy: instance.healthy, used: used.as_f64() }
    });

    DeviceGroupView {
        vendor: device.vendor.to_string(),
        device_type: device.device_type.to_string(),
        name: device.name.to_string(),
        usage: device_use(usage),
        instances: instances.collect(),
    }
}
