//! Outage: calls to the servers that fail in a row, and when the log says so.
//!
//! Limits: a line after [`TOLD_AFTER`] failures or with the first one after [`PATIENCE`], since one try may take many
//! seconds; then one every [`AGAIN`].

use std::time::Duration;

use tokio::time::Instant;

/// Failures that a change of the leader may cause.
const TOLD_AFTER: u32 = 4;
/// Time that it may take.
const PATIENCE: Duration = Duration::from_secs(5);
/// Time between two lines.
const AGAIN: Duration = Duration::from_secs(60);

/// The failures since a call last went well.
#[derive(Debug, Default)]
pub(crate) struct Outage {
    failures: u32,
    /// The start time of the first call that failed.
    since: Option<Instant>,
    told: Option<Instant>,
}

impl Outage {
    /// Notes that a call which `began` then has failed `now`, and returns whether the log should say so.
    pub(crate) fn fail(&mut self, began: Instant, now: Instant) -> bool {
        self.failures = self.failures.saturating_add(1);
        let since = *self.since.get_or_insert(began);
        let is_due = match self.told {
            Some(told) => now.duration_since(told) >= AGAIN,
            None => self.failures >= TOLD_AFTER || now.duration_since(since) >= PATIENCE,
        };
        if is_due {
            self.told = Some(now);
        }
        is_due
    }

    /// Notes that a call went well, and returns whether the log has told of an outage that is over now.
    pub(crate) fn end(&mut self) -> bool {
        std::mem::take(self).told.is_some()
    }

    /// Failures in a row.
    pub(crate) const fn failures(&self) -> u32 {
        self.failures
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_slow_failure_is_told_and_then_one_a_minute() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut outage = Outage::default();
        let tries = [(0, 15), (15, 30), (60, 75), (75, 90)];
        assert_eq!(tries.map(|(began, now)| outage.fail(at(began), at(now))), [true, false, true, false]);
        assert!(outage.end());
        assert!(!outage.fail(at(100), at(101)), "the next outage begins anew");
        assert!(!outage.end(), "what was not told is not taken back");
    }

    #[test]
    fn quick_failures_are_told_when_they_are_many() {
        let (mut outage, now) = (Outage::default(), Instant::now());
        let told: Vec<bool> = (0..5).map(|_| outage.fail(now, now)).collect();
        assert_eq!(told, [false, false, false, true, false]);
        assert_eq!(outage.failures(), 5);
    }
}
