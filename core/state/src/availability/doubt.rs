//! Instances in doubt: unavailable, but possibly still at work or about to be back. Stopping them together would turn a stall of
//! seconds into an outage.
//!
//! Limits: the failure of a check carries no time, so a fault is dated by the last change of its allocation. One that keeps changing
//! stays in doubt, so whoever waits for it needs a bound.

use model::{Alloc, Incident, Nanos, RunState, TaskState, Timestamp};

use super::condition::lasting_tasks;
use super::{Condition, HealthBlock};
use crate::State;

/// The time after which an instance that has not recovered counts as down.
const GRACE: Nanos = Nanos::from_secs(30);

/// Whether it is too early to treat an instance in this condition as down.
pub(super) fn is_in_doubt(state: &State, now: Timestamp, alloc: &Alloc, condition: Condition) -> bool {
    let is_recent = now.since(alloc.modify_time) < GRACE;
    match condition {
        Condition::Unreachable => state.node(alloc.node).is_some_and(|node| node.awaited),
        Condition::Restarting => is_recent,
        Condition::Crashed => is_recent && may_work(alloc) && !lasting_tasks(alloc).any(keeps_failing),
        Condition::FailingChecks | Condition::Starting => is_recent && may_work(alloc),
        Condition::Leaving | Condition::Unhealthy | Condition::Unproven | Condition::Available => false,
    }
}

/// Whether an instance has a fault whose grace had not ended by the date `at`.
#[must_use]
pub fn is_in_grace(state: &State, at: Timestamp, alloc: &Alloc) -> bool {
    if alloc.is_terminal() || at.since(alloc.modify_time) >= GRACE {
        return false;
    }
    [HealthBlock::Update, HealthBlock::Migrate]
        .into_iter()
        .map(|block| Condition::under(block, state, at, alloc))
        .any(|condition| condition != Condition::Unreachable && is_in_doubt(state, at, alloc, condition))
}

/// Whether it has been up, and a main task still runs.
pub(super) fn may_work(alloc: &Alloc) -> bool {
    let verdict = alloc.health.and_then(|health| health.healthy);
    let tasks = alloc.task_group().into_iter().flat_map(|group| &group.tasks);
    let mut main =
        tasks.filter(|task| task.lifecycle.is_none()).filter_map(|task| alloc.tasks.get(task.name.as_str()));
    verdict.unwrap_or_else(|| alloc.was_updated_in_place())
        && !alloc.client_terminal()
        && main.any(|task| task.state == RunState::Running)
}

/// A crash loop changes its allocation all the time, so it would never outlast [`GRACE`].
fn keeps_failing(task: &TaskState) -> bool {
    task.failed
        || task.incidents().filter(|(_, incident)| matches!(incident, Incident::Failed(_))).count() > 1
}
