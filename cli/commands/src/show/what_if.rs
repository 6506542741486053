//! `whatif`: who would move, who would wait and why, and how full nodes are before and after.

use std::collections::BTreeMap;

use api::view::{AmountView, DeviceUseView, MoveView, NamedNode, UnplacedView, UtilisationView, WhatIfView};
use api::words::{STRANDED_NOTE, TIE_NOTE, device_reason, near_reason};
use frontend::format::{Length, Table, mebibytes};

use super::explain::changes;

/// Moves that are listed unless all are wanted.
const LISTED: usize = 20;

/// Returns the page of an answer, without a final line break. `Length::Full` lists every move.
#[must_use]
pub fn what_if(view: &WhatIfView, length: Length) -> String {
    let mut sections = vec![api::words::what_if_summary(view)];
    sections.extend(moves(view, length));
    sections.extend(view.unplaced.iter().map(|group| unplaced(group, length)));
    if !view.awaits_promotion.is_empty() {
        let jobs = view.awaits_promotion.join(", ");
        sections.push(format!("Waits until its canaries are promoted: {jobs}"));
    }
    sections.push(utilisation(view));
    sections.push("Nothing was changed".to_owned());
    sections.join("\n\n")
}

/// Lists the moves of allocations: individually if there are few, otherwise as counts per group.
fn moves(view: &WhatIfView, length: Length) -> Option<String> {
    if view.moves.is_empty() {
        return None;
    }
    if view.moves.len() > LISTED && length == Length::Short {
        return Some(by_group(&view.moves));
    }
    let mut table = Table::with_blanks(&["Allocation", "ID", "From", "To", ""]);
    for one in &view.moves {
        let name = format!("{}.{}[{}]", one.job_id, one.task_group, one.index);
        let remark = if one.preempted {
            "preempted"
        } else if one.tied {
            "tie"
        } else {
            ""
        };
        let id = length.id(&one.alloc_id).to_owned();
        table.row([name, id, node(one.from.as_ref()), node(one.to.as_ref()), remark.to_owned()]);
    }
    let listed = view.moves.len() as u64;
    let more = view.moves_total.saturating_sub(listed);
    let more = if more > 0 { format!("\n… and {more} more") } else { String::new() };
    let has_ties = view.moves.iter().any(|placement| placement.tied);
    let note = if has_ties { format!("\n{TIE_NOTE}") } else { String::new() };
    Some(format!("Changes\n{}{more}{note}", table.render()))
}

fn node(node: Option<&NamedNode>) -> String {
    node.map_or_else(|| "-".to_owned(), |node| node.name.clone())
}

fn by_group(moves: &[MoveView]) -> String {
    let mut groups: BTreeMap<(&str, &str), [u64; 4]> = BTreeMap::new();
    for one in moves {
        let counts = groups.entry((&one.job_id, &one.task_group)).or_default();
        let kind = match (&one.from, &one.to) {
            (Some(from), Some(to)) if from.id == to.id => 1,
            (Some(_), Some(_)) => 0,
            (None, _) => 2,
            (Some(_), None) => 3,
        };
        counts[kind] += 1;
    }
    let mut table = Table::new(&["Job", "Group", "Move", "Replaced", "Start", "End"]);
    for ((job, group), counts) in groups {
        let counts = counts.map(|count| count.to_string());
        table.row([job.to_owned(), group.to_owned()].into_iter().chain(counts));
    }
    format!("Changes by group\n{}\n-verbose lists every allocation", table.render())
}

fn unplaced(group: &UnplacedView, length: Length) -> String {
    let (job, name, queued) = (&group.job_id, &group.task_group, group.queued);
    if let Some(dependency) = group.dependency() {
        return format!("Job {job:?}: {}", dependency.description);
    }

    let before = if group.queued_before > 0 {
        format!(", {} of them already waiting", group.queued_before)
    } else {
        String::new()
    };
    let mut text = format!("Job {job:?}, group {name:?}: {queued} would wait for capacity{before}");
    if let Some(why) = &group.why {
        text.push_str(&format!("\n  {}", api::words::nodes_checked(&why.metric)));
        for miss in why.metric.nearest_miss.iter().filter(|miss| device_reason(&miss.reason).is_some()) {
            text.push_str(&format!("\n  {}", near_reason(miss)));
        }
        if let Some(changes) = changes(why, length) {
            text.extend(changes.lines().map(|line| format!("\n  {line}")));
        }
    }
    text
}

fn utilisation(view: &WhatIfView) -> String {
    let mut table = Table::new(&["Utilisation", "Before", "After"]);
    let (before, after) = (&view.before, &view.after);
    let nodes = |full: &UtilisationView| format!("{} of {} ready", full.nodes_used, full.nodes_ready);
    table.row(["Nodes in use".to_owned(), nodes(before), nodes(after)]);
    table.row(["Allocations".to_owned(), before.allocs.to_string(), after.allocs.to_string()]);
    let mhz = |amount: u64| format!("{amount} MHz");
    let bytes = |amount: u64| mebibytes(i64::try_from(amount).unwrap_or(i64::MAX));
    table.row(["CPU".to_owned(), full(&before.cpu, mhz), full(&after.cpu, mhz)]);
    table.row(["Memory".to_owned(), full(&before.memory, bytes), full(&after.memory, bytes)]);
    table.row(["Disk".to_owned(), full(&before.disk, bytes), full(&after.disk, bytes)]);

    let gpus = [&before.gpus, &after.gpus];
    if gpus.iter().any(|gpus| gpus.total > 0.0) {
        let mut row = |name: &str, [before, after]: [String; 2]| table.row([name.to_owned(), before, after]);
        row("GPUs", gpus.map(gpus_used));
        row("GPUs free", gpus.map(|gpus| format!("{} ({} stranded)", gpus.free, gpus.stranded)));
    }

    let table = table.render();
    if gpus.iter().any(|gpus| gpus.stranded > 0.0) { format!("{table}\n{STRANDED_NOTE}") } else { table }
}

fn gpus_used(gpus: &DeviceUseView) -> String {
    let percent = if gpus.total > 0.0 { gpus.used / gpus.total * 100.0 } else { 0.0 };
    format!("{percent:.0}% ({} of {})", gpus.used, gpus.total)
}

fn full(amount: &AmountView, words: impl Fn(u64) -> String) -> String {
    let share = if amount.has == 0 { 0.0 } else { amount.used as f64 / amount.has as f64 * 100.0 };
    format!("{share:.0}% ({} of {})", words(amount.used), words(amount.has))
}
