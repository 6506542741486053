//! The time of the host, which the machines get as an input.

use std::time::{Duration, SystemTime};

use model::Timestamp;

/// Returns the time.
pub(crate) fn now() -> Timestamp {
    SystemTime::now().into()
}

/// Returns how long it is until `at`; nothing when it is over.
pub(crate) fn until(at: Timestamp) -> Duration {
    at.since(now()).to_duration()
}

/// Sleeps until the wall clock shows `at`. It looks once a minute, since timers stand still while the host is suspended.
pub(crate) async fn sleep_until(at: Timestamp) {
    while now() < at {
        tokio::time::sleep(until(at).min(Duration::from_mins(1))).await;
    }
}
