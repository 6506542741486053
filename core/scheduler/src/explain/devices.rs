//! Changes that would get a group its devices: stopping their holders, or asking for another model.
//!
//! Limits: holders are looked for on the nearest [`MAX_NODES`] nodes, and [`MAX_MODELS`] other models are proposed.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, GroupAsk, Lack, Share, TaskGroup};

use super::change::{Change, Resource};
use super::group::NodeExplained;
use super::trial::Trial;
use crate::feasible::{is_named, matches_name};
use crate::fits::amounts_fit;
use crate::place::{NodeVerdict, SHARE_UNIT, free_devices, full_name};
use crate::reason::Reason;
use crate::usage::{Amounts, Claim, NodeUse};

const MAX_NODES: usize = 1_024;
const MAX_MODELS: usize = 3;

/// Proposes to stop the fewest and least important holders of devices. Also returns the part of the request that is missing.
pub(super) fn stop_holders(trial: &Trial<'_>, nodes: &[NodeExplained]) -> Option<(Change, f64)> {
    let exhausted = nodes.iter().filter(|node| matches!(node.verdict, NodeVerdict::Exhausted(_)));
    let mut busy: Vec<_> = exhausted.filter_map(|node| Some((node, missing_devices(node)?))).collect();
    busy.sort_by_key(|(node, _)| node.distance);
    busy.truncate(MAX_NODES);

    let options = busy.into_iter().filter_map(|(node, missing)| Some((node, missing, holders(trial, node)?)));
    let (node, missing, holders) = options.min_by_key(|(_, _, holders)| {
        (holders.len(), holders.iter().map(|alloc| alloc.job.priority).max())
    })?;

    // A node reports only the first request that it cannot meet.
    let group = &trial.job.task_groups[trial.group];
    let amount = match group.device_asks().count() {
        1 => missing,
        _ => holders.iter().map(|alloc| held_by(alloc, group)).sum(),
    };
    let (resource, by) = if Share::devices(amount.ceil()) == amount {
        (Resource::Devices, amount.ceil())
    } else {
        (Resource::DeviceShare, amount.millionths())
    };

    let requested: Share = group.total_devices();
    let stopping = holders.iter().map(|alloc| alloc.id).collect();
    Some((Change::Free { resource, by, node: node.node, stopping }, amount.as_f64() / requested.as_f64()))
}

/// Proposes other models of the requested type, from nodes that lack nothing else. The most common comes first.
pub(super) fn other_models(trial: &Trial<'_>, nodes: &[NodeExplained]) -> Vec<Change> {
    let group = &trial.job.task_groups[trial.group];
    let unsuitable =
        nodes.iter().filter(|node| matches!(node.lacks.as_slice(), [(Reason::DeviceMissing, _)]));
    let devices =
        unsuitable.filter_map(|node| trial.snapshot.node(node.node)).flat_map(|node| &node.resources.devices);

    let mut counts: BTreeMap<(&str, String), u32> = BTreeMap::new();
    for device in devices {
        for ask in group.device_asks().filter(|ask| !matches_name(&ask.name, device)) {
            if ask.name.split('/').nth(1) == Some(&*device.device_type) {
                *counts.entry((&ask.name, full_name(device))).or_default() += 1;
            }
        }
    }

    let mut models = Vec::from_iter(counts);
    models.sort_by_key(|(_, nodes)| Reverse(*nodes));
    models.truncate(MAX_MODELS);
    models
        .into_iter()
        .map(|((from, to), nodes)| Change::Device { from: from.into(), to: to.into(), nodes })
        .collect()
}

fn missing_devices(node: &NodeExplained) -> Option<Share> {
    let (Reason::DevicesTaken, Lack::Short { by, unit, .. }) = node.lacks.first()? else { return None };
    Some(if **unit == *SHARE_UNIT { Share::from_millionths(*by) } else { Share::devices(*by) })
}

/// Returns the allocations that hold the missing devices, provided that their end also frees enough of everything else.
fn holders(trial: &Trial<'_>, node: &NodeExplained) -> Option<Vec<Arc<Alloc>>> {
    let group = &trial.job.task_groups[trial.group];
    let mut used = NodeUse::default();
    trial.running_on(node.node).for_each(|alloc| used.add(&Claim::of(alloc)));

    let others: Vec<Arc<Alloc>> = trial.others_on(node.node).cloned().collect();
    let holders = free_devices(trial.snapshot.node(node.node)?, &mut used, group, &others)?;

    let ask = GroupAsk::of(group);
    amounts_fit(node.fill.has, used.amounts.plus(Amounts::asked(&ask, ask.cpu_mhz))).ok()?;
    (1..=Change::MAX_STOPPED).contains(&holders.len()).then_some(holders)
}

/// Returns how much an allocation holds of the devices that `group` could request.
fn held_by(alloc: &Alloc, group: &TaskGroup) -> Share {
    let tasks = alloc.assigned.exclusive.iter().flat_map(|exclusive| &exclusive.tasks);
    let held = tasks.flat_map(|task| &task.devices).filter(|held| {
        let parts = [&*held.vendor, &*held.device_type, &*held.name];
        group.device_asks().any(|ask| is_named(&ask.name, parts))
    });
    held.map(|held| held.per_instance().times(held.ids.len() as u64)).sum()
}
