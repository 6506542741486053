//! The leader's contact with a majority of the servers, which bounds the time that it may judge.
//!
//! ```text
//!  present ── no answer for the timeout ──▶ lost ── an answer ──▶ present, and every grace starts again
//! ```
//!
//! A leader that is cut off hears no client either, so their silence proves nothing. Deadlines that punish silence (of nodes, lock
//! holders and deployments) therefore expire only once a majority has answered a message sent after them. A verdict from a time
//! without a majority is never proposed, and so cannot wait in the log and commit later.

use model::{Nanos, Timestamp};

/// The longest time between two checks. It must be well below the timeout, or a quiet period would look like an outage.
const CHECK_INTERVAL: Nanos = Nanos::from_millis(500);
/// The time between two checks while an expired deadline waits for the majority's next answer.
const RECHECK_INTERVAL: Nanos = Nanos::from_millis(50);

/// Tracks when a majority last answered.
#[derive(Debug)]
pub(super) struct Majority {
    timeout: Nanos,
    /// The time of the last answer.
    confirmed_at: Timestamp,
    /// The time of the last check; none where there is no consensus to check, as in `what_if`.
    checked_at: Option<Timestamp>,
    lost: bool,
}

impl Majority {
    /// Starts with the majority that has just elected this leader.
    pub(super) const fn new(now: Timestamp, timeout: Nanos) -> Self {
        Self { timeout, confirmed_at: now, checked_at: None, lost: false }
    }

    /// Records the age of the majority's last answer. Returns whether this ends an outage.
    pub(super) fn check(&mut self, now: Timestamp, age: Option<Nanos>) -> bool {
        self.checked_at = Some(now);
        if age.unwrap_or_else(|| now.since(self.confirmed_at)) > self.timeout {
            self.lost = true;
            return false;
        }
        let Some(age) = age else { return false };

        // A leader that was frozen has not seen its outage, only the gap that it left.
        let previous = std::mem::replace(&mut self.confirmed_at, now - age);
        std::mem::take(&mut self.lost) || self.confirmed_at.since(previous) > self.timeout
    }

    pub(super) const fn is_lost(&self) -> bool {
        self.lost
    }

    /// Returns the time up to which silence may be judged.
    pub(super) fn confirmed_until(&self, now: Timestamp) -> Timestamp {
        if self.checked_at.is_some() { self.confirmed_at.min(now) } else { now }
    }

    /// Returns the time of the next check, given the earliest deadline that needs a majority.
    pub(super) fn next_check(&self, now: Timestamp, deadline: Option<Timestamp>) -> Option<Timestamp> {
        let Some(checked_at) = self.checked_at else {
            let first_check = Some(self.confirmed_at + CHECK_INTERVAL).filter(|at| now < *at);
            return first_check.into_iter().chain(deadline).min();
        };
        // The clock may have been set back by too little to count as a jump.
        if now < checked_at {
            return Some(now);
        }

        let latest = checked_at + CHECK_INTERVAL;
        Some(match deadline {
            Some(deadline) if !self.lost => deadline.clamp(checked_at + RECHECK_INTERVAL, latest),
            Some(_) | None => latest,
        })
    }
}
