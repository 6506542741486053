//! Keeps a service available while a changed template or token restarts all of its instances.
//!
//! A restart withdraws the task's services for its `shutdown_delay`. Instances do not talk to each other, so they form two
//! waves by their index. Limits: the second wave waits for a fixed time, not for the health of the first.

use std::time::Duration;

use model::{Task, TaskGroup};

/// The time that a task gets to start again, unless its group's `min_healthy_time` is longer.
const START_TIME: Duration = Duration::from_secs(10);

/// Returns how long instance `index` keeps serving first. `splay` is the longest random delay of the other instances.
#[must_use]
pub fn restart_stagger(group: &TaskGroup, task: &Task, index: u32, splay: Duration) -> Duration {
    let delay = task.shutdown_delay.to_duration();
    let has_services = !task.services.is_empty() || !group.services.is_empty();
    if index.is_multiple_of(2) || delay.is_zero() || !has_services {
        return Duration::ZERO;
    }

    let min_healthy_time = group.update.as_ref().map(|update| update.min_healthy_time.to_duration());
    splay + delay + task.kill_timeout.to_duration() + min_healthy_time.unwrap_or_default().max(START_TIME)
}
