//! The outcome of a simulation.

use crate::view::WhatIfView;

/// The meaning of the mark on tied placements.
pub const TIE_NOTE: &str = "Tie: other nodes are equally good, and a real run may choose them instead";

/// Says how many allocations would move, start, end or find no room, one line each.
#[must_use]
pub fn what_if_summary(view: &WhatIfView) -> String {
    let (held, unplaced): (Vec<_>, Vec<_>) =
        view.unplaced.iter().partition(|group| group.dependency().is_some());
    let waiting: u64 = unplaced.iter().map(|group| group.queued - group.queued_before).sum();
    let unchanged = unplaced.iter().filter(|group| group.queued == group.queued_before);
    let counts = [
        (view.moved, "would move to another node"),
        (view.replaced, "would be replaced where it is"),
        (view.started, "would start"),
        (view.stopped, "would end"),
        (waiting, "would find no capacity"),
        (unchanged.map(|group| group.queued).sum(), "would still wait for capacity"),
        (held.iter().map(|group| group.queued).sum(), "would wait for a dependency"),
    ];
    let lines: Vec<String> = counts
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, what)| {
            let noun = if count == 1 { "allocation" } else { "allocations" };
            format!(
                "{count} {noun} {}",
                if count == 1 { what.to_owned() } else { what.replace("it is", "they are") }
            )
        })
        .collect();
    if lines.is_empty() { "No allocation would change".to_owned() } else { lines.join("\n") }
}
