//! Instances under a lower count: those that it ends, those that are down, and those that work.

use model::{Alloc, ClientStatus, Timestamp};

use super::Condition;
use crate::State;

/// Whether a lower `count` of a group with data ends an instance. One that was beyond the count of its own version already, as an adopted
/// one can be, stands in for a lower number and stays.
#[must_use]
pub fn is_cut_off(alloc: &Alloc, count: i64) -> bool {
    !alloc.is_canary()
        && alloc.task_group().is_some_and(|own| (count..own.count).contains(&i64::from(alloc.index)))
}

/// Whether an instance has failed and not recovered. One in a crash loop is often just starting again.
fn is_faulty(state: &State, alloc: &Alloc, condition: Condition) -> bool {
    match condition {
        Condition::Crashed | Condition::FailingChecks | Condition::Unhealthy => true,
        Condition::Starting | Condition::Unproven => {
            alloc.health.is_some_and(|health| health.healthy == Some(false))
                || alloc.tasks.values().any(|task| task.restarts > 0)
                || state.alloc(alloc.previous).is_some_and(|previous| previous.client == ClientStatus::Failed)
        }
        Condition::Unreachable | Condition::Restarting | Condition::Leaving | Condition::Available => false,
    }
}

/// Whether an instance is faulty, unreachable, or on its way to a restart or another node. One that starts for the first time is not down.
#[must_use]
pub fn is_down(state: &State, now: Timestamp, alloc: &Alloc) -> bool {
    let condition = Condition::of(state, now, alloc);
    let is_interrupted = match condition {
        Condition::Unreachable | Condition::Restarting | Condition::Leaving => true,
        Condition::Starting => !alloc.previous.is_none(),
        Condition::Crashed
        | Condition::FailingChecks
        | Condition::Unhealthy
        | Condition::Unproven
        | Condition::Available => false,
    };
    is_interrupted || is_faulty(state, alloc, condition)
}

/// Whether an instance serves and shows no fault.
#[must_use]
pub fn is_working(state: &State, now: Timestamp, alloc: &Alloc) -> bool {
    let condition = Condition::of(state, now, alloc);
    condition.is_serving() && !is_faulty(state, alloc, condition)
}
