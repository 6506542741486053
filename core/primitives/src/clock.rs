//! The two clocks of a host. Dates come from the system's clock, which may be set to anything at any time; waits are measured on
//! the monotonic one.

use std::ops::{Add, Sub};

use serde::{Deserialize, Serialize};

use crate::{Nanos, Timestamp};

/// The difference between two hosts' dates that does no harm: identity tokens allow for it.
pub const CLOCK_SKEW: Nanos = Nanos::from_secs(60);

/// A reading of a host's monotonic clock. It means nothing on another host, or after a reboot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Uptime(pub i64);

impl Uptime {
    /// The span from `earlier` to this.
    #[must_use]
    pub const fn since(self, earlier: Self) -> Nanos {
        Nanos(self.0.saturating_sub(earlier.0))
    }
}

impl Add<Nanos> for Uptime {
    type Output = Self;
    fn add(self, span: Nanos) -> Self {
        Self(self.0.saturating_add(span.0))
    }
}

impl Sub<Nanos> for Uptime {
    type Output = Self;
    fn sub(self, span: Nanos) -> Self {
        Self(self.0.saturating_sub(span.0))
    }
}

/// Both clocks of one host at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Now {
    /// For what is shown or stored.
    pub date: Timestamp,
    /// For waits.
    pub uptime: Uptime,
}

impl Now {
    /// The clocks of an imaginary host whose date is never set.
    #[must_use]
    pub const fn steady(date: Timestamp) -> Self {
        Self { date, uptime: Uptime(date.0) }
    }

    /// Estimates the uptime at a past date of this host. A date in the future counts as the present.
    #[must_use]
    pub fn uptime_at(self, date: Timestamp) -> Uptime {
        self.uptime - self.date.since(date).max(Nanos::ZERO)
    }

    /// Returns the date at another uptime, provided that nobody sets the clock in between.
    #[must_use]
    pub fn date_at(self, uptime: Uptime) -> Timestamp {
        self.date + uptime.since(self.uptime)
    }
}

/// Notices when the date jumps, as it does when the clock is set or the host wakes from sleep.
#[derive(Debug, Clone, Copy, Default)]
pub struct JumpDetector {
    last: Option<Now>,
    jumped_at: Option<Uptime>,
}

impl JumpDetector {
    /// The time after which a new date is believed.
    pub const PROBATION: Nanos = Nanos::from_mins(60);
    /// Smaller steps are ignored: a busy host may pause between reading one clock and the other.
    const SMALLEST: Nanos = Nanos::from_secs(2);

    /// Takes a reading, and returns whether the date has jumped since the last one.
    pub fn observe(&mut self, now: Now) -> bool {
        let expected = self.last.replace(now).map_or(now.date, |last| last.date_at(now.uptime));
        let has_jumped = now.date.distance(expected) > Self::SMALLEST;
        if has_jumped {
            self.suspect(now);
        }
        has_jumped
    }

    /// Treats the date as one that has just jumped, since it may have done so unobserved.
    pub const fn suspect(&mut self, now: Now) {
        (self.last, self.jumped_at) = (Some(now), Some(now.uptime));
    }

    /// Returns the verdict on the last reading.
    #[must_use]
    pub fn trust(&self) -> DateTrust {
        DateTrust { jumped_at: self.last.zip(self.jumped_at).map(|(last, uptime)| last.date_at(uptime)) }
    }
}

/// The extent to which stored dates can be compared with the present one. After a jump ahead, everything only looks old.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DateTrust {
    jumped_at: Option<Timestamp>,
}

impl DateTrust {
    /// Returns the earliest date at which a `span` that began before the last jump counts as over.
    #[must_use]
    pub fn earliest_end(self, span: Nanos) -> Timestamp {
        self.jumped_at.map_or(Timestamp::NEVER, |date| date + span.min(JumpDetector::PROBATION))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(date: i64, uptime: i64) -> Now {
        Now { date: Timestamp(Nanos::from_secs(date).0), uptime: Uptime(Nanos::from_secs(uptime).0) }
    }

    #[test]
    fn a_jump_is_noticed_once_and_in_both_directions() {
        let mut detector = JumpDetector::default();
        let readings =
            [at(1_000, 0), at(9_001, 8_000), at(20_000, 8_001), at(20_001, 8_002), at(9_004, 8_003)];
        assert_eq!(readings.map(|now| detector.observe(now)), [false, false, true, false, true]);
    }

    #[test]
    fn spans_start_again_at_a_jump_for_at_most_an_hour() {
        let mut detector = JumpDetector::default();
        detector.observe(at(1_000, 0));
        assert_eq!(detector.trust().earliest_end(Nanos::from_secs(60)), Timestamp::NEVER);

        detector.observe(at(50_000, 1));
        detector.observe(at(50_009, 10));
        assert_eq!(detector.trust().earliest_end(Nanos::from_secs(60)), at(50_060, 0).date);
        assert_eq!(detector.trust().earliest_end(Nanos::from_mins(600)), at(53_600, 0).date);
    }
}
