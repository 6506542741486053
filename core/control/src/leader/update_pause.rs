//! Priority of placements over a backlog of status updates.
//!
//! After a large job, its clients report for seconds, and each batch of reports competes with the next job for the log and the
//! processors. So the backlog pauses while evaluations are being scheduled.
//!
//! Limits: a pause lasts at most [`MAX_PAUSE`], and updates then flow for at least as long as they paused.

use model::{Nanos, Timestamp};

/// Enough to place some thousand allocations.
const MAX_PAUSE: Nanos = Nanos::from_millis(100);

/// Whether the backlog is being stored.
#[derive(Debug, Clone, Copy)]
pub(super) enum UpdatePause {
    Flowing { at_least_until: Timestamp },
    Paused { since: Timestamp },
}

impl Default for UpdatePause {
    fn default() -> Self {
        Self::Flowing { at_least_until: Timestamp::NEVER }
    }
}

impl UpdatePause {
    /// Begins or ends a pause, and returns whether the next batch has to wait.
    pub(super) fn holds_back(&mut self, now: Timestamp, is_contended: bool) -> bool {
        match *self {
            Self::Flowing { at_least_until } if is_contended && now >= at_least_until => {
                *self = Self::Paused { since: now };
            }
            // A clock that was set back ends the pause, too.
            Self::Paused { since } if !is_contended || !(since..since + MAX_PAUSE).contains(&now) => {
                *self = Self::Flowing { at_least_until: now + now.since(since) };
            }
            Self::Flowing { .. } | Self::Paused { .. } => {}
        }
        self.deadline().is_some()
    }

    /// Returns the latest end of the current pause.
    pub(super) fn deadline(self) -> Option<Timestamp> {
        match self {
            Self::Flowing { .. } => None,
            Self::Paused { since } => Some(since + MAX_PAUSE),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endless_evaluations_leave_updates_half_of_the_time() {
        let mut pause = UpdatePause::default();
        let moments = (0..1_000).map(|millis| Timestamp(1) + Nanos::from_millis(millis));
        assert_eq!(moments.filter(|now| pause.holds_back(*now, true)).count(), 500);
    }
}
