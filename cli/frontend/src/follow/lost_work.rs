//! Lost work: batch allocations that a drain ended before they were done, and that nobody repeats.

use std::collections::BTreeMap;

use api::view::{DesiredTransition, TaskStateView};

/// Events after which the end of a task is in order: it ran beside others that have ended.
const IN_ORDER: [&str; 2] = ["Main Tasks Dead", "Leader Task Dead"];

/// Whether an allocation that has ended was cut off by a drain and is not placed anew.
#[must_use]
pub fn is_lost(wanted: &DesiredTransition, tasks: &BTreeMap<String, TaskStateView>) -> bool {
    let has = |task: &TaskStateView, kinds: &[&str]| {
        task.events.iter().any(|event| kinds.contains(&event.kind.as_str()))
    };
    let was_interrupted = |task: &TaskStateView| {
        let mut last_run = task
            .events
            .iter()
            .rev()
            .take_while(|event| !["Started", "Restarting"].contains(&event.kind.as_str()));
        // It never started, or a reboot ended it.
        let was_left_out = task.state == "dead" && last_run.all(|event| event.kind != "Terminated");
        (has(task, &["Killing"]) || was_left_out) && !has(task, &IN_ORDER) && !task.has_beaten_signal()
    };
    let cut_off = tasks.values().any(was_interrupted);
    let began = tasks.values().any(|task| has(task, &["Started"]));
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
