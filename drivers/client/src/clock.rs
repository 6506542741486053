//! The clocks of the host, which the machines get as an input.

use std::time::{Duration, SystemTime};

use model::{Nanos, Now, Timestamp, Uptime};
use rustix::time::{ClockId, clock_gettime};

/// The longest sleep without a look at the date. Timers stand still while the host is suspended.
pub(crate) const LOOK_EVERY: Duration = Duration::from_secs(5);

/// Returns the date.
pub(crate) fn now() -> Timestamp {
    SystemTime::now().into()
}

/// Returns the monotonic time, which all agents of one boot share.
pub(crate) fn uptime() -> Uptime {
    let time = clock_gettime(ClockId::Monotonic);
    Uptime(time.tv_nsec) + Nanos::from_secs(time.tv_sec)
}

pub(crate) fn both() -> Now {
    Now { date: now(), uptime: uptime() }
}

/// Sleeps until the date is `at`, or until it would have been if nobody had set the clock back.
pub(crate) async fn sleep_until(at: Timestamp) {
    let latest = uptime() + at.since(now());
    loop {
        let left = at.since(now()).min(latest.since(uptime()));
        if left <= Nanos::ZERO {
            return;
        }
        tokio::time::sleep(left.to_duration().min(LOOK_EVERY)).await;
    }
}
