//! `explain`: what is asked for, where it would go, what would help, and every node with its score or its reason.

use std::collections::BTreeSet;

use api::view::{AmountView, ExplainView, GroupExplainedView, NodeExplainedView};
use api::words::{
    DEVICE_LOSS_NOTE, STRANDED_NOTE, ask, change_text, device_loss, device_use, lack, nodes_text, nowhere,
    runs_everywhere,
};
use frontend::format::{Length, Table};

use super::alloc::three_digits;

/// Returns the page of an explanation, without a final line break.
#[must_use]
pub fn explained(view: &ExplainView, length: Length) -> String {
    let mut sections: Vec<String> = view.groups.iter().map(|group| group_page(view, group, length)).collect();
    if view.groups_left_out > 0 {
        let left_out = view.groups_left_out;
        sections.push(format!("{left_out} more groups: name one with -group"));
    }
    sections.join("\n\n")
}

/// Returns what is said of the nodes for a job that is only planned.
#[must_use]
pub fn planned(job: &serde_json::Value, groups: Vec<GroupExplainedView>) -> String {
    let text = |key: &str| job[key].as_str().unwrap_or_default().to_owned();
    let (job_id, kind) = (text("ID"), text("Type"));
    explained(&ExplainView { job_id, kind, groups, ..ExplainView::default() }, Length::Full)
}

fn group_page(view: &ExplainView, group: &GroupExplainedView, length: Length) -> String {
    let mut sections = vec![headline(view, group, length)];
    if !group.metric.quota_exhausted.is_empty() || !group.dependencies.is_empty() {
        // The nodes are not what holds it back.
        return sections.concat();
    }
    if !runs_everywhere(&view.kind, group) {
        sections.extend(changes(group, length));
    }
    sections.extend(scored(group, length));
    sections.extend(gpus(group, length));
    sections.extend(group.scores_device_loss.then(|| DEVICE_LOSS_NOTE.to_owned()));
    sections.extend(closed(group, length));
    let shown = group.nodes.len() as u64;
    if shown < group.nodes_total {
        let total = group.nodes_total;
        sections.push(format!("{shown} of {total} nodes are shown: -all shows every one, -node one of them"));
    }
    sections.join("\n\n")
}

fn headline(view: &ExplainView, group: &GroupExplainedView, length: Length) -> String {
    let (job, name) = (&view.job_id, &group.group);
    let mut counts = match view.kind.as_str() {
        "system" | "sysbatch" => format!("one on every node, {} placed", group.live.unwrap_or(0)),
        _ => format!("{} wanted, {} placed", group.count.unwrap_or(0), group.live.unwrap_or(0)),
    };
    for (allocs, what) in [(group.complete.unwrap_or(0), "complete"), (group.queued.unwrap_or(0), "waiting")]
    {
        if allocs > 0 {
            counts.push_str(&format!(", {allocs} {what}"));
        }
    }
    let mut lines = vec![format!("Job {job:?}, group {name:?}: {counts}"), String::new()];
    let what = if view.runs_on.is_empty() { "One more allocation" } else { "The allocation" };
    lines.push(format!("{what} asks for {}", ask(group)));
    lines.push(if group.node_id.is_empty() {
        nowhere(&view.kind, group)
    } else {
        let id = length.id(&group.node_id);
        let stays = if group.node_id == view.runs_on { ", where it is" } else { "" };
        format!("It would go to {} ({id}){stays}", group.node_name)
    });
    if !group.preempted.is_empty() {
        let ids: Vec<&str> = group.preempted.iter().map(|id| length.id(id)).collect();
        lines.push(format!("It would preempt {}", ids.join(", ")));
    }
    if group.tied_nodes > 0 {
        lines.push(format!(
            "It is a tie between {}: a real run may choose another",
            nodes_text(group.tied_nodes + 1)
        ));
    }
    if let Some(usage) = device_use(&group.gpus) {
        lines.push(format!("GPUs of the nodes checked: {usage}"));
    }
    if group.gpus.stranded > 0.0 {
        lines.push(STRANDED_NOTE.to_owned());
    }
    lines.join("\n")
}

/// Returns what would help, the smallest change first; `None` when it is placed.
pub(super) fn changes(group: &GroupExplainedView, length: Length) -> Option<String> {
    if !group.node_id.is_empty() {
        return None;
    }
    let mut lines: Vec<String> =
        group.changes.iter().map(|change| change_text(change, length.ids())).collect();
    if lines.is_empty() {
        if group.metric.nodes_evaluated == 0
            || group.metric.nodes_exhausted + group.metric.nodes_filtered == 0
        {
            return None;
        }
        return Some("No single change would make it fit".to_owned());
    }
    lines[0] = format!("  {}", lines[0]);
    for line in lines.iter_mut().skip(1) {
        *line = format!("  or {line}");
    }
    let title = if lines.len() == 1 {
        "What would make it fit"
    } else {
        "What would make it fit, smallest change first"
    };
    Some(format!("{title}\n{}", lines.join("\n")))
}

/// The nodes that may be used: terms of the scores, and how full they would be.
fn scored(group: &GroupExplainedView, length: Length) -> Option<String> {
    let open: Vec<&NodeExplainedView> = group.nodes.iter().filter(|node| node.verdict == "scored").collect();
    if open.is_empty() {
        return None;
    }
    let terms: BTreeSet<&str> = open
        .iter()
        .flat_map(|node| &node.scores)
        .filter(|(_, score)| **score != 0.0)
        .map(|(name, _)| name.as_str())
        .collect();
    let mut header = vec!["Rank", "Node ID", "Name", "Score"];
    header.extend(terms.iter().copied());
    header.extend(["Here", "CPU", "Memory", "Disk", "Network", "Devices"]);
    let mut table = Table::with_blanks(&header);
    for node in open {
        let mark = if node.chosen { "*" } else { "" };
        let rank = node.rank.map(|rank| format!("{rank}{mark}")).unwrap_or_default();
        let mut row = vec![
            rank,
            length.id(&node.node_id).to_owned(),
            node.node_name.clone(),
            three_digits(node.norm_score.unwrap_or_default()),
        ];
        row.extend(
            terms
                .iter()
                .map(|term| node.scores.get(*term).map_or_else(String::new, |score| three_digits(*score))),
        );
        row.push(node.group_allocs.to_string());
        let fill = &node.fill;
        row.extend([&fill.cpu, &fill.memory, &fill.disk, &fill.network].map(percent));
        row.push(
            fill.device_fill.map_or_else(|| percent(&fill.devices), |full| format!("{:.0}%", full * 100.0)),
        );
        table.row(row);
    }
    let note = "Here: allocations of the group; CPU to Devices: how full the node would be";
    Some(format!("Nodes that take it\n{}\n{note}", table.render()))
}

/// The GPUs of the nodes that may be used, and their term of the score in words.
fn gpus(group: &GroupExplainedView, length: Length) -> Option<String> {
    let mut table = Table::new(&["Node ID", "Name", "GPUs now", "Placing it there"]);
    for node in group.nodes.iter().filter(|node| node.verdict == "scored") {
        let cells = [device_use(&node.gpus), device_loss(node)];
        if cells.iter().any(Option::is_some) {
            let [usage, loss] = cells.map(|cell| cell.unwrap_or_else(|| "-".to_owned()));
            table.row([length.id(&node.node_id).to_owned(), node.node_name.clone(), usage, loss]);
        }
    }

    (!table.is_empty()).then(|| format!("Their devices\n{}", table.render()))
}

/// Formats the utilization that would result, as a percentage.
fn percent(amount: &AmountView) -> String {
    if amount.has == 0 {
        return "-".to_owned();
    }
    let full = (amount.used + amount.asked.unwrap_or(0)) as f64 / amount.has as f64 * 100.0;
    format!("{full:.0}%")
}

/// The nodes that may not be used, with everything that they lack.
fn closed(group: &GroupExplainedView, length: Length) -> Option<String> {
    let mut table = Table::with_blanks(&["Node ID", "Name", "Here", "Why not"]);
    for node in group.nodes.iter().filter(|node| node.verdict != "scored") {
        let mut reasons: Vec<String> = node.lacks.iter().map(lack).collect();
        if reasons.is_empty() {
            reasons.push(node.reason.clone());
        }
        let id = length.id(&node.node_id).to_owned();
        table.row([id, node.node_name.clone(), node.group_allocs.to_string(), reasons.join("; ")]);
    }
    (!table.is_empty()).then(|| format!("Nodes that do not take it\n{}", table.render()))
}
