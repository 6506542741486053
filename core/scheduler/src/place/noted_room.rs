//! The room that a plan notes for a hold that guards data.

use std::collections::{BTreeMap, BTreeSet};

use model::{Assigned, AssignedDevice, HeldRoom, Name, NodeId};

use crate::usage::NodeUse;

/// The room on each node, and the instances that it is for.
#[derive(Debug, Clone, Default)]
pub(super) struct NotedRoom {
    pub(super) rooms: BTreeMap<NodeId, HeldRoom>,
    /// By node, group and index.
    pub(super) instances: BTreeSet<(NodeId, Name, u32)>,
}

impl NotedRoom {
    pub(super) fn on(&mut self, node: NodeId) -> &mut HeldRoom {
        self.rooms.entry(node).or_insert_with(|| HeldRoom::empty(node))
    }
}

/// Exchanges picked cores and devices for those that an instance has, if they are free in `used`. A hold on others would keep two sets.
pub(super) fn prefer_hardware(picked: &mut Assigned, own: &Assigned, used: &NodeUse) {
    let Some((picked, own)) = picked.exclusive.as_deref_mut().zip(own.exclusive.as_deref()) else { return };

    let cores = own.tasks.iter().flat_map(|task| &task.cores).filter(|core| used.core_free(**core));
    exchange(picked.tasks.iter_mut().flat_map(|task| &mut task.cores).collect(), &Vec::from_iter(cores));

    let own_devices = || own.tasks.iter().flat_map(|task| &task.devices);
    for kind in own_devices() {
        let is_alike = |device: &AssignedDevice| {
            (&device.vendor, &device.device_type, &device.name)
                == (&kind.vendor, &kind.device_type, &kind.name)
        };
        let alike = picked.tasks.iter().flat_map(|task| &task.devices).filter(|device| is_alike(device));
        let Some(share) = alike.map(AssignedDevice::per_instance).max() else { continue };
        let ids = own_devices().filter(|device| is_alike(device)).flat_map(|device| &device.ids);
        let ids = ids.filter(|id| used.device_left(id) >= share);
        let devices =
            picked.tasks.iter_mut().flat_map(|task| &mut task.devices).filter(|device| is_alike(device));
        exchange(devices.flat_map(|device| &mut device.ids).collect(), &Vec::from_iter(ids));
    }
}

/// Puts those of `own` that are missing among `picked` in the place of others.
fn exchange<T: PartialEq + Clone>(picked: Vec<&mut T>, own: &[&T]) {
    let missing: Vec<_> = own.iter().filter(|item| !picked.iter().any(|new| **new == ***item)).collect();
    for (new, old) in picked.into_iter().filter(|new| !own.contains(&&**new)).zip(missing) {
        new.clone_from(old);
    }
}
