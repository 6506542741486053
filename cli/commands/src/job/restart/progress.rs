//! Progress of a restart in place, from two views of the allocation.

use api::view::{AllocView, TaskStateView};

/// The state of the tasks that were told to restart.
pub(super) enum Progress<'a> {
    /// One of them has yet to stop, or to start.
    Restarting,
    /// Each of them runs again, or has ended without a failure.
    Done,
    /// This one has failed for good.
    Failed(&'a str),
    /// The servers have no contact with their node.
    Unreachable,
}

impl<'a> Progress<'a> {
    /// Looks at the tasks that ran before the restart; if `named` has any, only at those.
    pub(super) fn of(before: &'a AllocView, now: &AllocView, named: &[String]) -> Self {
        if matches!(now.client_status.as_str(), "lost" | "unknown") {
            return Self::Unreachable;
        }
        let was_restarted = |(name, task): &(&String, &TaskStateView)| {
            task.state == "running" && (named.is_empty() || named.contains(name))
        };
        let mut progress = Self::Done;
        for (name, old) in before.task_states.iter().filter(was_restarted) {
            match now.task_states.get(name) {
                Some(task) if task.failed => return Self::Failed(name),
                Some(task) if task.state == "dead" => {}
                Some(task) if task.state == "running" && task.restarts > old.restarts => {}
                _ => progress = Self::Restarting,
            }
        }
        progress
    }
}
