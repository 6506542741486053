//! The health of a check as the servers learn it: a failure at once, and a recovery the later the more it has flapped.
//!
//! Each change is an entry of the log. One outage costs two and is not held back. A check that keeps flapping costs at
//! most two in [`LONGEST_HOLD`], and none while it never passes for that long.

use model::{Nanos, ServiceHealth, Uptime};

/// The time for which a check has to be better after its second failure. It doubles with each further one.
const FIRST_HOLD: Nanos = Nanos::from_secs(10);
const LONGEST_HOLD: Nanos = Nanos::from_mins(2);
/// The time without a bad result after which earlier failures are forgotten.
const CALM: Nanos = Nanos::from_mins(10);

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct DampedHealth {
    reported: Option<ServiceHealth>,
    /// The changes for the worse since it was last calm.
    failures: u32,
    /// The time of the last result that was as bad as the reported one, unless that is passing.
    last_bad: Uptime,
}

impl DampedHealth {
    pub(crate) const fn reported(&self) -> Option<ServiceHealth> {
        self.reported
    }

    pub(crate) fn note(&mut self, now: Uptime, result: ServiceHealth) {
        let reported = *self.reported.get_or_insert(result);
        if result < reported {
            if now >= self.last_bad + self.hold() {
                self.reported = Some(result);
            }
            return;
        }

        if result > reported {
            let earlier = if now >= self.last_bad + CALM { 0 } else { self.failures };
            (self.reported, self.failures) = (Some(result), earlier.saturating_add(1));
        }
        if result != ServiceHealth::Passing {
            self.last_bad = now;
        }
    }

    fn hold(&self) -> Nanos {
        match self.failures.checked_sub(2) {
            None => Nanos::ZERO,
            Some(doublings) => Nanos(FIRST_HOLD.0 << doublings.min(8)).min(LONGEST_HOLD),
        }
    }
}

#[cfg(test)]
mod tests {
    use model::ServiceHealth::{Critical, Passing};

    use super::*;

    /// Notes one result a second, and returns the seconds at which the report changes.
    fn changes(seconds: i64, passes: impl Fn(i64) -> bool) -> Vec<i64> {
        let mut health = DampedHealth::default();
        let changes = (0..seconds).filter(|second| {
            let before = health.reported();
            let now = Uptime(1) + Nanos::from_secs(*second);
            health.note(now, if passes(*second) { Passing } else { Critical });
            health.reported() != before
        });
        changes.collect()
    }

    #[test]
    fn a_slow_start_and_one_outage_are_reported_at_once() {
        assert_eq!(changes(100, |second| second >= 5 && !(20..30).contains(&second)), [0, 5, 20, 30]);
    }

    #[test]
    fn a_flapping_check_stays_critical_until_it_settles() {
        assert_eq!(changes(700, |second| second % 2 == 0 || second > 600), [0, 1, 2, 3, 609]);
    }

    #[test]
    fn failures_are_forgotten_after_a_calm_time() {
        assert_eq!(changes(1_000, |second| ![1, 3, 900].contains(&second)), [0, 1, 2, 3, 13, 900, 901]);
    }

    #[test]
    fn no_rhythm_causes_more_than_a_change_a_minute() {
        for period in 2..700 {
            let count = changes(3_600, |second| second % period != 1).len();
            assert!(count <= 70, "{count} changes with a failure every {period} s");
        }
    }
}
