//! Lost work: batch allocations that a drain ended before they were done, and that nobody repeats.

use std::collections::BTreeMap;

use api::view::{AllocStub, AllocView, DesiredTransition, TaskStateView};

/// What tells the outcome of an allocation's work after a drain.
#[derive(Clone, Copy, Debug)]
pub struct DrainedWork<'a> {
    client_status: &'a str,
    next_allocation: &'a str,
    wanted: &'a DesiredTransition,
    tasks: &'a BTreeMap<String, TaskStateView>,
}

impl<'a> From<&'a AllocStub> for DrainedWork<'a> {
    fn from(alloc: &'a AllocStub) -> Self {
        let AllocStub { client_status, next_allocation, desired_transition, task_states, .. } = alloc;
        Self { client_status, next_allocation, wanted: desired_transition, tasks: task_states }
    }
}

impl<'a> From<&'a AllocView> for DrainedWork<'a> {
    fn from(alloc: &'a AllocView) -> Self {
        let AllocView { client_status, next_allocation, desired_transition, task_states, .. } = alloc;
        Self { client_status, next_allocation, wanted: desired_transition, tasks: task_states }
    }
}

impl DrainedWork<'_> {
    /// Whether a drain told it to stop, and it has finished by itself all the same.
    #[must_use]
    pub fn has_beaten_drain(self) -> bool {
        self.is_drained() && self.client_status == "complete" && !self.has_unfinished_task()
    }

    /// Whether a drain ended it, it is not known to have finished, and it has no replacement.
    #[must_use]
    pub fn is_lost(self) -> bool {
        let is_unfinished = match self.client_status {
            "lost" | "failed" => true,
            "complete" => self.has_unfinished_task(),
            _ => false,
        };
        self.is_drained() && is_unfinished && self.next_allocation.is_empty()
    }

    /// Whether a drain has told it to stop and placed no replacement.
    #[must_use]
    pub fn is_drained(self) -> bool {
        self.wanted.migrate_disable_placement == Some(true)
    }

    fn has_unfinished_task(self) -> bool {
        let cut_off = self.tasks.values().any(|task| task.was_interrupted() || task.was_left_out());
        // Only the last few events are kept.
        let mut events = self.tasks.values().flat_map(|task| &task.events);
        cut_off || !events.any(|event| matches!(&*event.kind, "Started" | "Terminated"))
    }
}

/// Says how much work was lost, and of which jobs. A node that has gone down may still report a result.
pub(crate) fn lost_lines<'a>(allocs: impl Iterator<Item = &'a AllocView>) -> impl Iterator<Item = String> {
    let lost = allocs.filter(|alloc| DrainedWork::from(*alloc).is_lost());
    let (unreported, ended): (Vec<_>, Vec<_>) = lost.partition(|alloc| alloc.client_status == "lost");
    let certain = line("Work was lost", "ended unfinished", &ended);
    certain.into_iter().chain(line("Work may be lost", "had no result when the node went down", &unreported))
}

fn line(heading: &str, fate: &str, allocs: &[&AllocView]) -> Option<String> {
    let mut counts: BTreeMap<&str, u32> = BTreeMap::new();
    for alloc in allocs {
        *counts.entry(&alloc.job_id).or_default() += 1;
    }
    let of: Vec<String> = counts.iter().map(|(job, count)| format!("{count} of {job}")).collect();
    let (all, named) = (allocs.len(), of.join(", "));
    let (what, are) = if all == 1 { ("allocation", "is") } else { ("allocations", "are") };
    (all > 0)
        .then(|| format!("{heading}: {all} batch {what} {fate} and {are} not started elsewhere ({named})"))
}
