//! Used, free and stranded devices as JSON. Amounts are numbers of devices, with fractions for shares.

use std::collections::BTreeMap;

use model::{Name, Node, NodeDevice, Share};
use scheduler::{DeviceSurvey, DeviceUse};
use serde_json::{Value, json};
use state::State;

/// Renders the use of some devices. `Stranded` is a part of `Free`.
pub(super) fn device_use(usage: DeviceUse) -> Value {
    json!({
        "Total": amount(usage.total), "Used": amount(usage.used), "Free": amount(usage.free),
        "Stranded": amount(usage.stranded),
    })
}

/// Renders an amount of devices, as an integer if it is whole.
pub(super) fn amount(share: Share) -> Value {
    if Share::devices(share.ceil()) == share { share.ceil().into() } else { share.as_f64().into() }
}

/// Renders each device group of a node with its instances. It counts the allocations of all namespaces and names none.
pub(crate) fn node_devices(state: &State, node: &Node) -> Value {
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

fn device_group(device: &NodeDevice, usage: DeviceUse, held: &BTreeMap<&Name, Share>) -> Value {
    let instances = device.instances.iter().map(|instance| {
        // A stopping allocation and its successor both hold a device for a moment.
        let used = held.get(&instance.id).map_or(Share::ZERO, |share| Share::WHOLE.min(*share));
        json!({ "ID": &*instance.id, "Healthy": instance.healthy, "Used": amount(used) })
    });

    json!({
        "Vendor": &*device.vendor, "Type": &*device.device_type, "Name": &*device.name,
        "Usage": device_use(usage), "Instances": instances.collect::<Value>(),
    })
}
