//! Reschedule delays: they grow as the policy says, and attempts are limited.

use model::{
    Alloc, ClientStatus, DelayFunction, Deployment, DeploymentStatus, Nanos, Reschedule, RescheduleEvent,
    RescheduleTracker, Timestamp,
};

use crate::availability::was_unknown;

/// Earlier moves kept where attempts are not limited.
const KEPT_EVENTS: usize = 5;

/// The time at which an allocation may move, and whether it is eligible.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NextMove {
    /// The end of its delay.
    pub at: Timestamp,
    /// Whether it has an attempt left.
    pub eligible: bool,
}

/// Returns the time at which its client fell silent, if it still is; else when its tasks ended; else when it last changed.
#[must_use]
pub fn ended_at(alloc: &Alloc) -> Timestamp {
    if let Some(silent) = was_unknown(alloc).filter(|_| alloc.client == ClientStatus::Unknown) {
        return silent.time;
    }
    let finished = alloc.tasks.values().map(|task| task.finished_at).max().unwrap_or(Timestamp::NEVER);
    if finished.is_never() { alloc.modify_time } else { finished }
}

fn policy(alloc: &Alloc) -> Option<&Reschedule> {
    alloc.task_group().and_then(|group| group.reschedule.as_ref())
}

fn events(alloc: &Alloc) -> &[RescheduleEvent] {
    alloc.reschedule().map(|tracker| tracker.events.as_slice()).unwrap_or_default()
}

/// Computes the next move of an allocation that failed at `failed`.
#[must_use]
pub fn next_move(alloc: &Alloc, failed: Timestamp) -> NextMove {
    let Some(policy) = policy(alloc) else { return NextMove { at: failed, eligible: false } };
    let attempts = usize::try_from(policy.attempts).unwrap_or(0);
    let recent = events(alloc).iter().filter(|event| failed.since(event.time) < policy.interval).count();
    let eligible = policy.unlimited || (attempts > 0 && recent < attempts);
    NextMove { at: failed + next_delay(policy, alloc), eligible }
}

/// Whether a failed allocation has an attempt left, or was given one by an operator.
#[must_use]
pub fn will_be_rescheduled(alloc: &Alloc) -> bool {
    alloc.transition().force_reschedule == Some(true) || next_move(alloc, ended_at(alloc)).eligible
}

/// Whether a deployment has failed and keeps an allocation from being replaced. One that was healthy has shown that its version
/// can run, and an operator may force any other.
#[must_use]
pub fn is_held_back_by(deployment: &Deployment, alloc: &Alloc) -> bool {
    deployment.status == DeploymentStatus::Failed
        && deployment.id == alloc.deployment
        && alloc.health.is_none_or(|health| health.healthy != Some(true))
        && alloc.transition().force_reschedule != Some(true)
}

/// The delay before the next move.
fn next_delay(policy: &Reschedule, alloc: &Alloc) -> Nanos {
    let events = events(alloc);
    let base = policy.delay;
    let Some(last) = events.last() else { return base };
    let before = events.len().checked_sub(2).map(|at| events[at]);
    let delay = match (policy.delay_function.known(), before) {
        (Some(DelayFunction::Exponential), _) => Nanos(last.delay.0.saturating_mul(2)),
        (Some(DelayFunction::Fibonacci), Some(before))
            if !(before.delay == policy.max_delay && last.delay == base) =>
        {
            Nanos(last.delay.0.saturating_add(before.delay.0))
        }
        _ => base,
    };
    if policy.max_delay.0 <= 0 || delay <= policy.max_delay {
        return delay;
    }
    let quiet = ended_at(alloc).since(last.time) > policy.max_delay;
    if quiet { base } else { policy.max_delay }
}

/// The history of the allocation that replaces `alloc`.
#[must_use]
pub fn next_tracker(alloc: &Alloc, now: Timestamp) -> RescheduleTracker {
    let (interval, limited, delay) = policy(alloc).map_or((Nanos::ZERO, false, Nanos::ZERO), |policy| {
        (policy.interval, policy.attempts > 0, next_delay(policy, alloc))
    });
    let events = events(alloc);
    let mut kept: Vec<RescheduleEvent> = if limited {
        events.iter().filter(|event| now.since(event.time) <= interval).copied().collect()
    } else {
        events[events.len().saturating_sub(KEPT_EVENTS)..].to_vec()
    };
    kept.push(RescheduleEvent { time: now, previous_alloc: alloc.id, previous_node: alloc.node, delay });
    RescheduleTracker { events: kept, last_failed: false }
}
