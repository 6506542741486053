//! Time and randomness for the machines: read here, at the edge, and nowhere else.

use std::time::{Instant, SystemTime};

use model::{Nanos, Timestamp};
use parking_lot::Mutex;

/// The time. It never runs back: every deadline would wait for as long as the system's clock was set back. Until that has
/// caught up, this one goes at half its speed.
pub(crate) fn now() -> Timestamp {
    static TOLD: Mutex<Option<LastReading>> = Mutex::new(None);
    let mut told = TOLD.lock();
    let next = LastReading::after(*told, SystemTime::now().into(), Instant::now());
    *told = Some(next);
    next.time
}

/// The time that was last returned, with the monotonic clock's reading at that moment.
#[derive(Clone, Copy)]
struct LastReading {
    time: Timestamp,
    at: Instant,
}

impl LastReading {
    fn after(last: Option<Self>, clock: Timestamp, at: Instant) -> Self {
        let slow = |last: Self| last.time + Nanos::from(at.saturating_duration_since(last.at) / 2);
        Self { time: last.map_or(clock, |last| slow(last).max(clock)), at }
    }
}

/// 128 random bits.
pub(crate) fn random() -> u128 {
    uuid::Uuid::new_v4().as_u128()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_clock_that_is_set_back_is_waited_for_at_half_speed() {
        let begin = Instant::now();
        let mut last = None;
        let clock = |seconds| Timestamp(Nanos::from_secs(seconds).0);
        // Seconds that passed, and what the clock of the system shows then.
        let seen = [(0, 100), (1, 101), (2, 92), (4, 94), (18, 108), (20, 110), (21, 171)];
        let times = seen.map(|(passed, shown)| {
            let next = LastReading::after(last, clock(shown), begin + Duration::from_secs(passed));
            last = Some(next);
            next.time.0 / 100_000_000
        });
        assert_eq!(times, [1000, 1010, 1015, 1025, 1095, 1105, 1710]);
    }
}
