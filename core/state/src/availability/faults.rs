//! Instances that work and instances that are broken, for deciding which of them a lower count may leave.

use model::{Alloc, ClientStatus, Timestamp};

use super::Condition;
use crate::State;

/// Whether an instance has failed and not recovered. One in a crash loop is often just starting again.
#[must_use]
pub fn is_faulty(state: &State, now: Timestamp, alloc: &Alloc) -> bool {
    match Condition::of(state, now, alloc) {
        Condition::Crashed | Condition::FailingChecks | Condition::Unhealthy => true,
        Condition::Starting | Condition::Unproven => {
            alloc.health.is_some_and(|health| health.healthy == Some(false))
                || alloc.tasks.values().any(|task| task.restarts > 0)
                || state.alloc(alloc.previous).is_some_and(|previous| previous.client == ClientStatus::Failed)
        }
        Condition::Unreachable | Condition::Restarting | Condition::Leaving | Condition::Available => false,
    }
}

/// Whether an instance serves and shows no fault.
#[must_use]
pub fn is_working(state: &State, now: Timestamp, alloc: &Alloc) -> bool {
    Condition::of(state, now, alloc).is_serving() && !is_faulty(state, now, alloc)
}
