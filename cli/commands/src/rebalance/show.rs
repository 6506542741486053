//! The text of a rebalance and of its plan.

use std::collections::BTreeSet;

use api::view::{RebalanceGain, RebalanceMove, RebalanceView, SpreadChangeView};
use api::words::nodes_text;
use frontend::format::{Clock, KeyValue, Length, Table};

/// The rows of a table that are shown; `-json` has all.
const MAX_ROWS: usize = 100;

/// Why allocations stay, by the words of the API.
const PINS: [(&str, &str); 5] = [
    ("batch", "of batch jobs (see -batch)"),
    ("gang", "of gangs (see -gangs)"),
    ("data", "with data on their node"),
    ("opted-out", "of groups that opt out"),
    ("busy", "that are unhealthy, or being updated, restarted or drained"),
];

pub(super) fn plan(plan: &RebalanceView) -> String {
    let Some(gain) = &plan.gain else { return moves(&plan.moves, false) };
    let mut sections = Vec::new();
    if plan.moves.is_empty() {
        sections.push(format!("No move serves the goal {}", plan.goal));
    } else {
        sections.push(moves(&plan.moves, false));
        sections.extend((!gain.spreads.is_empty()).then(|| spreads(&gain.spreads)));
        sections.push(summary(plan, gain));
    }

    let pinned = PINS.iter().filter_map(|(pin, words)| Some(format!("{} {words}", gain.pinned.get(*pin)?)));
    let pinned: Vec<String> = pinned.collect();
    sections.extend((!pinned.is_empty()).then(|| format!("Allocations that stay: {}", pinned.join("; "))));
    sections.join("\n\n")
}

fn summary(plan: &RebalanceView, gain: &RebalanceGain) -> String {
    let count = plan.moves.len();
    let moves = if count == 1 { "1 move".to_owned() } else { format!("{count} moves") };
    let used = format!("{} in use instead of {}", nodes_text(gain.nodes_used_after), gain.nodes_used_before);
    match plan.goal.as_str() {
        "pack" if gain.freed_nodes.is_empty() => {
            format!(
                "After {moves}: {used}\nNo node stays free: jobs that wait would start on the emptied ones"
            )
        }
        "pack" => {
            let mut names: Vec<&str> =
                gain.freed_nodes.iter().take(MAX_ROWS).map(|node| node.name.as_str()).collect();
            names.extend((gain.freed_nodes.len() > MAX_ROWS).then_some("…"));
            format!("After {moves}: {used}\nFreed: {}", names.join(", "))
        }
        "fit" => {
            let started = gain.queued_before.saturating_sub(gain.queued_after);
            format!(
                "After {moves}: the job starts {started} of the {} allocations that it lacks",
                gain.queued_before
            )
        }
        _ => {
            format!("After {moves}: each of these allocations suits its group's spreads or affinities better")
        }
    }
}

pub(super) fn status(rebalance: &RebalanceView, clock: &Clock) -> String {
    let facts = KeyValue::new()
        .add("Goal", &rebalance.goal)
        .add("Started", clock.absolute(rebalance.create_time))
        .add("Status", &rebalance.status)
        .add_some("Description", Some(&rebalance.status_description).filter(|text| !text.is_empty()))
        .add("Done", progress(rebalance));
    format!("{}\n\n{}", facts.render(), moves(&rebalance.moves, true))
}

pub(super) fn progress(rebalance: &RebalanceView) -> String {
    let count = |phase: &str| rebalance.moves.iter().filter(|step| step.phase == phase).count();
    // Moves that had begun go on after a rebalance has stopped, but are no longer followed.
    let begun = if rebalance.status == "running" { 0 } else { count("moving") };
    let others = [(begun, "more had begun"), (count("skipped"), "skipped")];
    let others =
        others.iter().filter(|(count, _)| *count > 0).map(|(count, words)| format!(", {count} {words}"));
    format!("{} of {} moves{}", count("done"), rebalance.moves.len(), others.collect::<String>())
}

/// Returns the name of the allocation, or its ID for a reader who may not see that.
pub(super) fn name(step: &RebalanceMove) -> String {
    if step.job_id.is_empty() {
        return Length::Short.id(&step.alloc_id).to_owned();
    }
    format!("{}.{}[{}]", step.job_id, step.task_group, step.index)
}

fn moves(moves: &[RebalanceMove], with_phases: bool) -> String {
    let header = ["ID", "Allocation", "Namespace", "From", "To", "Phase"];
    let columns = header.len() - usize::from(!with_phases);
    let mut table = Table::new(&header[..columns]);
    for step in moves.iter().take(MAX_ROWS) {
        let (id, name) = (Length::Short.id(&step.alloc_id), name(step));
        let to = if step.to.id == step.from.id { "(restarts with its gang)" } else { &step.to.name };
        table.row([id, &name, &step.namespace, &step.from.name, to, &step.phase].into_iter().take(columns));
    }
    with_rest(&table, moves.len())
}

fn spreads(changes: &[SpreadChangeView]) -> String {
    let mut table = Table::new(&["Group", "Spread", "Values", "Before", "After"]);
    for change in changes.iter().take(MAX_ROWS) {
        let values: BTreeSet<&str> =
            change.before.keys().chain(change.after.keys()).map(String::as_str).collect();
        let [before, after] = [&change.before, &change.after].map(|counts| {
            values
                .iter()
                .map(|value| counts.get(*value).copied().unwrap_or(0).to_string())
                .collect::<Vec<_>>()
                .join("/")
        });
        let group = format!("{}.{}", change.job_id, change.task_group);
        table.row([&group, &change.attribute, &Vec::from_iter(values).join("/"), &before, &after]);
    }
    with_rest(&table, changes.len())
}

fn with_rest(table: &Table, rows: usize) -> String {
    match rows.saturating_sub(MAX_ROWS) {
        0 => table.render(),
        rest => format!("{}\nand {rest} more; -json lists all", table.render()),
    }
}
