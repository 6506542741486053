//! Reasons for a missing placement, in words.
//!
//! Purpose: one line per reason with the number of nodes and, where the agent names it, the node that came closest
//! and the smallest change that would let it take the allocation.
//! Limits: counts are those of the evaluation; of the nodes only the closest is known here.

use super::devices::device_reason;
use super::explain::{amount, instead_of};
use super::{nodes_checked, nodes_text};
use crate::view::{AskedResources, Metric, NearMiss};

/// Returns the reasons of a failed placement, one line each, most nodes first.
#[must_use]
pub fn why_lines(group: &str, metric: &Metric) -> Vec<String> {
    let mut lines = vec![headline(group, metric)];
    if metric.nearest_miss.is_empty() {
        lines.extend(counted_reasons(metric));
    } else {
        lines.extend(metric.nearest_miss.iter().map(|miss| format!("  {}", near_reason(miss))));
    }
    lines
}

/// Returns the main reason of a failed placement as one sentence; `None` if the agent names none.
#[must_use]
pub fn main_reason(metric: &Metric) -> Option<String> {
    if !metric.obstacle.is_empty() {
        return Some(format!("It waits: {}", metric.obstacle));
    }

    // Nodes that pass every filter, or fail only one, say most about what would help.
    let rank = |miss: &&NearMiss| (miss.exhausted, miss.only_reason > 0, miss.nodes);
    let miss = metric.nearest_miss.iter().max_by_key(rank)?;
    let nodes = match (miss.nodes, metric.nodes_evaluated) {
        (1, _) => format!("node {}", miss.node_name),
        (some, all) if some < all && miss.exhausted => {
            format!("{some} nodes, and other obstacles on the remaining {}", all - some)
        }
        (some, all) if some < all => format!("{some} of {all} nodes"),
        (all, _) => format!("all {all} nodes"),
    };
    let reason = &miss.reason;
    if reason == "missing drivers" && !miss.without.is_empty() {
        let why = match miss.detail.as_str() {
            "" => "it is not installed or not enabled",
            "disabled" => "it is disabled (`nomadctl help drivers` says how to enable it)",
            detail => detail,
        };
        return Some(format!("Driver {} is unavailable on {nodes}: {why}", miss.without));
    }
    let sentence = if let Some(sentence) = device_sentence(reason, &nodes) {
        sentence
    } else if miss.exhausted && miss.short.unwrap_or(0) > 0 {
        format!("Not enough {} on {nodes}", dimension_name(reason))
    } else if miss.has.is_some() || miss.unset {
        format!("The constraint {reason} rules out {nodes}")
    } else {
        format!("It is ruled out on {nodes}: {reason}")
    };
    let nearest = if miss.nodes == 1 { "that node" } else { &miss.node_name };
    Some(match lack(miss) {
        Some(lack) => format!("{sentence}; {nearest} {lack}"),
        None => sentence,
    })
}

/// Returns the reasons of an agent that only counts them, most nodes first.
fn counted_reasons(metric: &Metric) -> Vec<String> {
    let mut reasons: Vec<(u64, String)> = Vec::new();
    for (constraint, &nodes) in &metric.constraint_filtered {
        reasons.push((nodes, filter_reason(constraint)));
    }
    for (dimension, &nodes) in &metric.dimension_exhausted {
        reasons
            .push((nodes, format!("not enough {}{}", dimension_name(dimension), asked(dimension, metric))));
    }
    reasons.sort_by(|left, right| right.0.cmp(&left.0).then_with(|| left.1.cmp(&right.1)));
    reasons.into_iter().map(|(nodes, reason)| format!("  {} {reason}", nodes_text(nodes))).collect()
}

/// Returns one reason with the node that came closest.
#[must_use]
pub fn near_reason(miss: &NearMiss) -> String {
    let (reason, nodes, name) = (&miss.reason, nodes_text(miss.nodes), &miss.node_name);
    let mut text = if let Some(sentence) = device_sentence(reason, &nodes) {
        sentence
    } else if miss.exhausted && matches!(reason.as_str(), "cpu" | "cores" | "memory" | "disk") {
        format!("Not enough {} on {nodes}", dimension_name(reason))
    } else if miss.exhausted {
        format!("No capacity on {nodes} ({reason})")
    } else {
        format!("Constraint {reason:?} rules out {nodes}")
    };
    if let Some(lack) = lack(miss) {
        text.push_str(&format!("; the closest is {name}, which {lack}"));
    }
    match (miss.only_reason, change(miss)) {
        (0, _) => text.push_str("; this is not the only obstacle"),
        (1, Some(change)) => text.push_str(&format!("; {change} would make it fit")),
        (_, Some(change)) => text.push_str(&format!("; {change} would make it fit there")),
        (_, None) if !miss.exhausted && device_reason(reason).is_none() => {
            text.push_str(&format!("; without it {} would fit", nodes_text(miss.only_reason)));
        }
        (_, None) => {}
    }
    text
}

/// Begins the sentence for a reason that is about devices.
fn device_sentence(reason: &str, nodes: &str) -> Option<String> {
    let (initial, rest) = device_reason(reason)?.split_at(1);
    Some(format!("{}{rest} on {nodes}", initial.to_uppercase()))
}

/// Returns what the closest node lacks, if more can be said than the reason says.
fn lack(miss: &NearMiss) -> Option<String> {
    if device_reason(&miss.reason).is_some() && !miss.detail.is_empty() {
        return Some(miss.detail.clone());
    }
    if let Some(short @ 1..) = miss.short {
        return Some(format!("is {} short", amount(short, &miss.unit)));
    }
    if let Some(value) = miss.has.as_ref().filter(|value| !value.is_empty()) {
        return Some(format!("has {value:?}"));
    }
    if miss.unset || miss.has.is_some() {
        return Some("has no value for it".to_owned());
    }
    if !miss.held_by.is_empty() {
        return Some(format!("has reserved it for job {:?}", miss.held_by));
    }
    (!miss.without.is_empty()).then(|| format!("lacks {:?}", miss.without))
}

/// Returns the smallest change that would make room on the closest node.
fn change(miss: &NearMiss) -> Option<String> {
    let lowered =
        miss.asked?.checked_sub(miss.short.filter(|short| *short > 0 && miss.unit != "allocations")?)?;
    if lowered > 0 {
        return Some(format!("asking for {}", instead_of(lowered, miss.asked?, &miss.unit)));
    }

    // A shortfall of devices is that of one request, and the group may have more.
    device_reason(&miss.reason)
        .is_none()
        .then(|| format!("freeing {} on it", amount(miss.short.unwrap_or(0), &miss.unit)))
}

fn headline(group: &str, metric: &Metric) -> String {
    if let Some(quota) = over_quota(metric) {
        return format!("Group {group:?}: {quota}");
    }
    if !metric.obstacle.is_empty() {
        return format!("Group {group:?}: {}", metric.obstacle);
    }
    let pool = if metric.node_pool.is_empty() { "default" } else { &metric.node_pool };
    if metric.nodes_in_pool == 0 && metric.nodes_evaluated == 0 {
        return format!(
            "Group {group:?}: node pool {pool:?} has no node that is ready, eligible and in the job's datacenters"
        );
    }
    if metric.nodes_evaluated == 0 {
        let nodes = nodes_text(metric.nodes_in_pool);
        return format!(
            "Group {group:?}: node pool {pool:?} has {nodes}, none ready in the job's datacenters"
        );
    }
    format!("Group {group:?}: {}", nodes_checked(metric))
}

/// Returns what of the namespace's quota is exceeded; `None` when it is not the quota.
#[must_use]
pub fn over_quota(metric: &Metric) -> Option<String> {
    let exceeded = metric.quota_exhausted.join(", ");
    if exceeded.starts_with("max_concurrent") {
        return Some(format!("its parameterized job already runs as many copies as it allows: {exceeded}"));
    }
    (!exceeded.is_empty()).then(|| format!("the quota of its namespace does not allow it: {exceeded}"))
}

fn filter_reason(constraint: &str) -> String {
    match constraint {
        Metric::SAME_CLASS => "of a class that an earlier check ruled out".to_owned(),
        "distinct_hosts" => "already runs an allocation of this job (distinct_hosts)".to_owned(),
        text if text.starts_with("missing ") => format!("without {}", text.trim_start_matches("missing ")),
        text => format!("failed constraint {text:?}"),
    }
}

fn dimension_name(dimension: &str) -> &str {
    match dimension {
        "cpu" => "CPU",
        "network: port exhausted" => "free ports",
        other => other,
    }
}

/// Returns what the tasks asked for in a dimension.
fn asked(dimension: &str, metric: &Metric) -> String {
    let amount = |asked: &AskedResources| match dimension {
        "cpu" => Some((asked.cpu, "MHz")),
        "cores" => Some((asked.cores, "cores")),
        "memory" => Some((asked.memory_mb, "MiB")),
        "disk" => Some((asked.disk_mb, "MiB")),
        _ => None,
    };
    let parts: Vec<String> = metric
        .resources_exhausted
        .iter()
        .filter_map(|(task, resources)| Some((task, amount(resources)?)))
        .filter(|(_, (amount, _))| *amount > 0)
        .map(|(task, (amount, unit))| format!("task {task:?} asks {amount} {unit}"))
        .collect();
    if parts.is_empty() { String::new() } else { format!(" ({})", parts.join(", ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn why(json: &str) -> String {
        why_lines("g", &serde_json::from_str(json).unwrap()).join("\n")
    }

    #[test]
    fn reasons_are_counted_and_the_most_common_comes_first() {
        let text = why(r#"{"NodesEvaluated":9,"NodesFiltered":7,"NodesExhausted":2,"NodesInPool":9,
            "ConstraintFiltered":{"missing drivers":2,"${attr.cpu.arch} = arm64":5},
            "DimensionExhausted":{"memory":2},"ResourcesExhausted":{"t":{"MemoryMB":1980000}},
            "NearestMiss":null}"#);
        assert_eq!(
            text,
            "Group \"g\": 9 nodes checked, 7 ruled out, 2 without capacity\n  5 nodes failed constraint \
             \"${attr.cpu.arch} = arm64\"\n  2 nodes not enough memory (task \"t\" asks 1980000 MiB)\n  2 nodes \
             without drivers"
        );
    }

    #[test]
    fn one_of_a_counted_unit_is_singular() {
        let short = |short, unit: &str| {
            lack(&NearMiss { short: Some(short), unit: unit.to_owned(), ..NearMiss::default() })
        };
        assert_eq!(short(1, "ports").unwrap(), "is 1 port short");
        assert_eq!(short(2, "ports").unwrap(), "is 2 ports short");
        assert_eq!(short(1, "Mbit/s").unwrap(), "is 1 Mbit/s short");
    }

    #[test]
    fn the_nearest_miss_is_named_with_the_change_that_would_do() {
        let text = why(r#"{"NodesEvaluated":9,"NodesFiltered":7,"NodesExhausted":2,"NodesInPool":9,
            "NearestMiss":[
              {"Reason":"${attr.kernel.name} = windows","Nodes":5,"OnlyReason":4,"NodeName":"client-1","Has":"linux"},
              {"Reason":"missing drivers","Nodes":2,"OnlyReason":0,"NodeName":"client-1","Without":"docker"},
              {"Reason":"memory","Exhausted":true,"Nodes":2,"OnlyReason":1,"NodeName":"client-2","Short":120,
               "Asked":2048,"Unit":"MiB"},
              {"Reason":"network: reserved port collision http=80","Exhausted":true,"Nodes":1,"OnlyReason":1,
               "NodeName":"client-3","HeldBy":"web"}]}"#);
        assert_eq!(
            text,
            "Group \"g\": 9 nodes checked, 7 ruled out, 2 without capacity\n  Constraint \
             \"${attr.kernel.name} = windows\" rules out 5 nodes; the closest is client-1, which has \
             \"linux\"; without it 4 nodes would fit\n  Constraint \"missing drivers\" rules out 2 nodes; the \
             closest is client-1, which lacks \"docker\"; this is not the only obstacle\n  \
             Not enough memory on 2 nodes; the closest is client-2, which is 120 MiB short; \
             asking for 1928 instead of 2048 MiB would make it fit\n  No capacity on 1 node (network: reserved port \
             collision http=80); the closest is client-3, which has reserved it for job \"web\""
        );
    }

    #[test]
    fn the_main_reason_is_one_sentence_in_the_words_of_the_node() {
        let main = |misses: &str| {
            let metric = format!(r#"{{"NodesEvaluated":3,"NearestMiss":[{misses}]}}"#);
            main_reason(&serde_json::from_str(&metric).unwrap())
        };
        let driver = r#"{"Reason":"missing drivers","Nodes":3,"Without":"docker","Detail":"no socket"}"#;
        assert_eq!(main(driver).unwrap(), "Driver docker is unavailable on all 3 nodes: no socket");
        let disabled = r#"{"Reason":"missing drivers","Nodes":3,"Without":"raw_exec","Detail":"disabled"}"#;
        assert!(
            main(disabled)
                .unwrap()
                .ends_with("it is disabled (`nomadctl help drivers` says how to enable it)")
        );
        let room = r#"{"Reason":"cpu","Exhausted":true,"Nodes":2,"NodeName":"a","Short":5,"Unit":"MHz"}"#;
        assert_eq!(
            main(&format!("{room},{driver}")).unwrap(),
            "Not enough CPU on 2 nodes, and other obstacles on the remaining 1; a is 5 MHz short"
        );
        let empty = r#"{"Reason":"${node.class} = big","Nodes":3,"NodeName":"a","Has":""}"#;
        assert!(main(empty).unwrap().ends_with("; a has no value for it"));
        let volume = r#"{"Reason":"missing CSI volume notes","Nodes":3}"#;
        assert_eq!(main(volume).unwrap(), "It is ruled out on all 3 nodes: missing CSI volume notes");
        assert_eq!(main(""), None);
    }

    #[test]
    fn busy_devices_are_not_called_a_mismatch() {
        let text = why(r#"{"NodesEvaluated":2,"NearestMiss":[
            {"Reason":"devices: no devices match request","Exhausted":true,"Nodes":2,"OnlyReason":1,"NodeName":"a",
             "Short":250000,"Asked":750000,"Unit":"millionths of a device","Detail":"has T4 (0.5 of 1 in use)"}]}"#);
        assert_eq!(
            text.lines().last().unwrap(),
            "  Not enough free devices on 2 nodes; the closest is a, which has T4 (0.5 of 1 in use); \
             asking for a share of 0.5 instead of 0.75 would make it fit"
        );
    }

    #[test]
    fn an_empty_pool_is_named() {
        assert_eq!(
            why(r#"{"NodePool":"gpu"}"#),
            "Group \"g\": node pool \"gpu\" has no node that is ready, eligible and in the job's datacenters"
        );
        assert_eq!(
            why(r#"{"NodePool":"gpu","NodesInPool":3}"#),
            "Group \"g\": node pool \"gpu\" has 3 nodes, none ready in the job's datacenters"
        );
    }
}
