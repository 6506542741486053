//! Lost work: batch allocations that a drain ended before they were done, and that nobody repeats.

use std::collections::BTreeMap;

use api::view::{DesiredTransition, TaskStateView};

/// Whether an allocation that has ended was cut off by a drain and is not placed anew.
#[must_use]
pub fn is_lost(wanted: &DesiredTransition, tasks: &BTreeMap<String, TaskStateView>) -> bool {
    let cut_off = tasks.values().any(|task| task.was_interrupted() || task.was_left_out());
    // Only the last few events are kept.
    let mut events = tasks.values().flat_map(|task| &task.events);
    let began = events.any(|event| matches!(&*event.kind, "Started" | "Terminated"));
    wanted.migrate_disable_placement == Some(true) && (cut_off || !began)
}

/// Says how much work was lost, and of which jobs.
#[must_use]
pub(crate) fn lost_of<'a>(jobs: impl Iterator<Item = &'a str>) -> Option<String> {
    let mut counts: BTreeMap<&str, u32> = BTreeMap::new();
    jobs.for_each(|job| *counts.entry(job).or_default() += 1);
    let all: u32 = counts.values().sum();
    let of: Vec<String> = counts.iter().map(|(job, count)| format!("{count} of {job}")).collect();
    let (what, are) = if all == 1 { ("allocation", "is") } else { ("allocations", "are") };
    let named = of.join(", ");
    (all > 0).then(|| {
        format!(
            "Work was lost: {all} batch {what} ended unfinished and {are} not started elsewhere ({named})"
        )
    })
}
