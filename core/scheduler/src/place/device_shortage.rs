//! Device shortages: the amount that a node lacks, and a description of the devices that it has.
//!
//! Limits: descriptions are stored with failed evaluations, so they name at most [`MAX_GROUPS`] device groups.

use model::{DeviceAsk, Lack, Node, NodeDevice, Share, TaskGroup};

use crate::assign_task::{Unmet, eligible, unmet_devices};
use crate::feasible::{DeviceRule, matches_name};
use crate::usage::NodeUse;

const MAX_GROUPS: usize = 4;

/// The unit of a missing share. Shortfalls are integers.
pub(crate) const SHARE_UNIT: &str = "millionths of a device";

/// Returns `vendor/type/model`, the name by which a job asks for exactly this device group.
pub(crate) fn full_name(device: &NodeDevice) -> String {
    format!("{}/{}/{}", device.vendor, device.device_type, device.name)
}

/// Returns the shortfall for the first request that a node cannot meet, if asking for less or freeing devices can help.
pub(super) fn shortfall(node: &Node, used: &NodeUse, group: &TaskGroup) -> Lack {
    let Some(unmet) = unmet_devices(node, used, group).filter(|_| !is_too_old(node, group)) else {
        return Lack::Plain;
    };

    let (free, requested, unit) = if unmet.ask.share.is_some() {
        let groups = eligible(node, used, &unmet.before, &unmet.same_task, unmet.ask, unmet.driver);
        let largest = groups.iter().flat_map(|(_, instances)| instances).map(|instance| instance.left).max();
        (largest.unwrap_or_default().millionths(), unmet.ask.per_instance().millionths(), SHARE_UNIT)
    } else {
        (unmet.free, unmet.ask.count, "devices")
    };

    if free == 0 && unmet_devices(node, &NodeUse::default(), group).is_some() {
        return Lack::Plain;
    }
    Lack::Short { by: requested.saturating_sub(free), asked: requested, unit: unit.into() }
}

/// Says why a node's devices do not serve a group, as a phrase that follows the node's name. None if they do.
pub(crate) fn describe_shortage(node: &Node, used: &NodeUse, group: &TaskGroup) -> Option<String> {
    let devices = &node.resources.devices;
    if !devices.is_empty() && is_too_old(node, group) {
        return Some("needs a newer agent to share devices".to_owned());
    }

    // A request that even the idle node could not meet matters more than one that only has to wait.
    let when_idle = unmet_devices(node, &NodeUse::default(), group);
    let never_fits = when_idle.is_some();
    let unmet = when_idle.or_else(|| unmet_devices(node, used, group))?;
    let name = &unmet.ask.name;

    let matching: Vec<_> = devices.iter().filter(|device| matches_name(name, device)).collect();
    if matching.is_empty() {
        let others = list(devices.iter().map(|device| format!("{:?}", full_name(device))));
        let hint = if others.is_empty() { others } else { format!(", only {others}") };
        return Some(format!("has no {name:?}{hint}"));
    }

    let describe = |device: &NodeDevice| {
        let status = mismatch(device, &unmet).unwrap_or_else(|| {
            let status = if never_fits { too_few(device, group) } else { occupancy(device, used) };
            match device.instances.iter().filter(|instance| !instance.healthy).count() {
                0 => status,
                unhealthy => format!("{status}; {unhealthy} unhealthy"),
            }
        });
        format!("{:?} ({status})", full_name(device))
    };
    Some(format!("has {}", list(matching.into_iter().map(describe))))
}

fn is_too_old(node: &Node, group: &TaskGroup) -> bool {
    group.device_asks().any(|ask| ask.share.is_some()) && !node.supports_shares()
}

/// Names the rule that keeps a request off all instances of a device group.
fn mismatch(device: &NodeDevice, unmet: &Unmet<'_>) -> Option<String> {
    if !device.is_usable_by(unmet.driver) {
        return Some(format!("not usable with the driver {}", unmet.driver));
    }

    let failed = unmet.ask.constraints.iter().find(|constraint| {
        let rule = DeviceRule::of_constraint(constraint);
        !rule.allows_group(device)
            || !device.instances.iter().any(|instance| rule.allows_instance(&instance.id))
    })?;
    Some(format!("fails the constraint {}", failed.to_string().trim_end()))
}

fn too_few(device: &NodeDevice, group: &TaskGroup) -> String {
    let healthy = device.instances.iter().filter(|instance| instance.healthy).count();
    let requests = group.device_asks().filter(|ask| matches_name(&ask.name, device));
    let requested: Share = requests.map(DeviceAsk::total).sum();

    if requested > Share::devices(healthy as u64) {
        format!("only {healthy}, and the group asks for {requested}")
    } else {
        format!("the group's requests do not fit on these {healthy}")
    }
}

fn occupancy(device: &NodeDevice, used: &NodeUse) -> String {
    let healthy = device.instances.iter().filter(|instance| instance.healthy);
    let remainders: Vec<Share> = healthy.map(|instance| used.device_left(&instance.id)).collect();
    let total = Share::devices(remainders.len() as u64);
    let in_use = format!("{} of {total} in use", total.saturating_sub(remainders.iter().copied().sum()));

    let is_partial = |left: &Share| Share::ZERO < *left && *left < Share::WHOLE;
    let largest_part = remainders.iter().copied().filter(is_partial).max();
    let idle = remainders.iter().filter(|left| **left == Share::WHOLE).count();
    match (largest_part, idle) {
        (None, _) => in_use,
        (Some(part), 0) => format!("{in_use}, at most {part} free on one"),
        (Some(_), idle) => format!("{in_use}, {idle} entirely free"),
    }
}

fn list(items: impl ExactSizeIterator<Item = String>) -> String {
    let omitted = items.len().saturating_sub(MAX_GROUPS);
    let more = (omitted > 0).then(|| format!("{omitted} more"));
    items.take(MAX_GROUPS).chain(more).collect::<Vec<_>>().join(" and ")
}
