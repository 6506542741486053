//! Time and randomness for the machines: read here, at the edge, and nowhere else.

use std::sync::LazyLock;
use std::time::{Instant, SystemTime};

use model::{Nanos, Now, Timestamp, Uptime};

/// The date.
pub(crate) fn now() -> Timestamp {
    SystemTime::now().into()
}

/// The date and the monotonic time.
pub(crate) fn clocks() -> Now {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    Now { date: now(), uptime: Uptime::default() + Nanos::from(START.elapsed()) }
}

/// 128 random bits.
pub(crate) fn random() -> u128 {
    uuid::Uuid::new_v4().as_u128()
}
