//! Explained placements in words: what is asked for, why nothing takes it, and what would help.

use super::devices::{SHARE_UNIT, device_reason, share};
use super::{mebibytes, over_quota};
use crate::view::{ChangeView, GroupExplainedView, LackView, Metric, StoppedView};

/// A function that formats ids: short or whole.
pub type Id = fn(&str) -> &str;

/// Whether a group that is wanted on every node is on some.
#[must_use]
pub fn runs_everywhere(kind: &str, group: &GroupExplainedView) -> bool {
    matches!(kind, "system" | "sysbatch") && group.live.unwrap_or(0) > 0
}

/// Says that no node takes it, with the counts, or what else holds it back.
#[must_use]
pub fn nowhere(kind: &str, group: &GroupExplainedView) -> String {
    if !group.dependencies.is_empty() {
        let sentences: Vec<&str> =
            group.dependencies.iter().map(|dependency| dependency.description.as_str()).collect();
        return sentences.join(". ");
    }

    let metric = &group.metric;
    if let Some(quota) = over_quota(metric) {
        return format!("It waits: {quota}");
    }
    if !metric.obstacle.is_empty() {
        return format!("It waits: {}", metric.obstacle);
    }
    if metric.nodes_evaluated == 0 {
        return "No ready node is in its pool and datacenters".to_owned();
    }
    let none = if runs_everywhere(kind, group) { "No other node" } else { "No node" };
    format!("{none} can run it: {}", nodes_checked(metric))
}

/// Says how many nodes were checked, and how many of them were ruled out or had no room.
#[must_use]
pub fn nodes_checked(metric: &Metric) -> String {
    let mut text = format!("{} checked", nodes_text(metric.nodes_evaluated));
    for (nodes, what) in [(metric.nodes_filtered, "ruled out"), (metric.nodes_exhausted, "without capacity")]
    {
        if nodes > 0 {
            text.push_str(&format!(", {nodes} {what}"));
        }
    }
    text
}

/// Returns what one allocation asks for.
#[must_use]
pub fn ask(group: &GroupExplainedView) -> String {
    let ask = &group.ask;
    let mebibytes = |amount: u64| mebibytes(i64::try_from(amount).unwrap_or(i64::MAX));
    let mut parts = Vec::new();
    if ask.cores > 0 {
        parts.push(format!("{} cores", ask.cores));
    }
    if ask.cpu > 0 || ask.cores == 0 {
        parts.push(format!("{} MHz", ask.cpu));
    }
    parts.push(format!("{} memory", mebibytes(ask.memory_mb)));
    parts.push(format!("{} disk", mebibytes(ask.disk_mb)));
    parts.extend(ask.devices.iter().map(|device| format!("{} {}", device.amount, device.name)));
    parts.join(", ")
}

/// Returns a number of nodes.
#[must_use]
pub fn nodes_text(nodes: u64) -> String {
    amount(nodes, "nodes")
}

/// Returns a number with its unit, which the API gives in the plural.
pub(super) fn amount(number: u64, unit: &str) -> String {
    if unit == SHARE_UNIT {
        return format!("{} of a device", share(number));
    }
    match unit.strip_suffix('s') {
        Some(singular) if number == 1 && !unit.contains('/') => format!("1 {singular}"),
        _ => format!("{number} {unit}"),
    }
}

/// Returns a phrase such as `3 instead of 4 cores`.
pub(super) fn instead_of(to: u64, from: u64, unit: &str) -> String {
    if unit == SHARE_UNIT {
        format!("a share of {} instead of {}", share(to), share(from))
    } else {
        format!("{to} instead of {from} {unit}")
    }
}

/// Returns one change that would let a group be placed.
#[must_use]
pub fn change_text(change: &ChangeView, id: Id) -> String {
    let (node, name) = (&change.node_name, &change.name);
    let (unit, task) = (change.unit.as_deref().unwrap_or(""), change.task.as_deref().unwrap_or(""));
    let stops = stopping(change.stopping.as_deref().unwrap_or_default(), id);
    match change.kind.as_str() {
        "lower" => {
            let whose = if task.is_empty() { String::new() } else { format!(" in task {task:?}") };
            let (less, what) = (instead_of(change.to.unwrap_or(0), change.from, unit), resource(change));
            format!("ask for {less}{what}{whose}: it would then fit on {node}")
        }
        "free" if change.port > 0 => {
            format!("free port {} on {node}{stops}", change.port)
        }
        "free" => {
            let (by, what) = (amount(change.by, unit), resource(change));
            format!("free {by}{what} on {node}{stops}")
        }
        "drop" => {
            let nodes = nodes_text(change.nodes);
            format!(
                "remove the constraint {:?}: it excludes {nodes} that would fit",
                change.constraint.trim_end()
            )
        }
        "device" => {
            let nodes = nodes_text(change.nodes);
            format!("ask for the device {name:?} instead of {:?}: {nodes} would fit", change.instead_of)
        }
        "provide" if change.what == "driver" => {
            format!("give {node} the driver {name:?}: see `nomadctl help drivers`")
        }
        "provide" => format!("give {node} the {} {name:?}", change.what),
        "admit" => {
            let more = if change.nodes > 1 {
                format!(" (one of {} such nodes)", change.nodes)
            } else {
                String::new()
            };
            format!("make {node} eligible again: it is draining or ineligible{more}")
        }
        "datacenter" => format!("allow datacenter {name:?}: {} there would fit", nodes_text(change.nodes)),
        "pool" => format!("use node pool {name:?}: {} there would fit", nodes_text(change.nodes)),
        other => format!("{other} {name}"),
    }
}

/// The name of what is asked for, where the unit does not say it.
fn resource(change: &ChangeView) -> String {
    match change.resource.as_str() {
        "memory" | "disk" => format!(" of {}", change.resource),
        _ => String::new(),
    }
}

fn stopping(allocs: &[StoppedView], id: Id) -> String {
    let names = allocs.iter().map(|alloc| {
        let short = id(&alloc.id);
        if alloc.job_id.is_empty() {
            format!("allocation {short}")
        } else {
            format!("{}.{} ({short}, priority {})", alloc.job_id, alloc.task_group, alloc.priority)
        }
    });
    let names: Vec<String> = names.collect();
    if names.is_empty() { String::new() } else { format!(": stop or scale down {}", names.join(" and ")) }
}

/// Returns one thing that a node lacks.
#[must_use]
pub fn lack(lack: &LackView) -> String {
    let reason = lack.reason.trim_end();
    if let Some(reason) = device_reason(reason).filter(|_| !lack.detail.is_empty()) {
        return format!("{reason}: it {}", lack.detail);
    }
    if let Some(short @ 1..) = lack.short {
        return format!("{reason}: {} short of {}", amount(short, &lack.unit), lack.asked.unwrap_or(0));
    }
    if let Some(has) = lack.has.as_ref().filter(|has| !has.is_empty()) {
        return format!("{reason}: it has {has:?}");
    }
    if lack.unset || lack.has.is_some() {
        return format!("{reason}: it has no value");
    }
    if !lack.held_by.is_empty() {
        return format!("{reason}: used by job {:?}", lack.held_by);
    }
    if lack.without.is_empty() { reason.to_owned() } else { format!("{reason}: {:?}", lack.without) }
}
