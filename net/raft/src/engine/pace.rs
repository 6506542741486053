//! Slow start for replication: the size of requests to a server follows the speed of its link.
//!
//! A request that takes long says nothing about the server meanwhile, and heartbeats queue behind it.
//! Limits: an entry is never split, so the deadline grows with the size; a link below [`MIN_BYTES_PER_SECOND`] times out.

use std::time::Duration;

use crate::wal::{Entry, payload_bytes};

/// The first and smallest limit on a request.
const MIN_BYTES: usize = 64 << 10;
const MIN_BYTES_PER_SECOND: u64 = 16 << 10;

/// Returns the time that `bytes` take on the slowest supported link, in whole seconds.
pub(super) fn transfer_time(bytes: usize) -> Duration {
    Duration::from_secs(bytes as u64 / MIN_BYTES_PER_SECOND)
}

/// The limit on the size of requests to one server.
pub(super) struct Pace {
    bytes: usize,
    /// The time beyond which requests shrink. One that has just grown may take twice as long.
    target: Duration,
}

impl Pace {
    pub(super) fn new(target: Duration) -> Self {
        Self { bytes: MIN_BYTES, target }
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns how many of `entries` the next request may hold: at least one.
    pub(super) fn fitting(&self, entries: &[Entry]) -> usize {
        let mut total = 0;
        let fitting = entries.iter().take_while(|entry| {
            total += payload_bytes(&entry.payload);
            total <= self.bytes
        });
        fitting.count().max(1)
    }

    /// Adapts the limit to an answered request. Small requests prove no speed, so it grows only to twice what was sent.
    pub(super) fn answered(&mut self, sent: usize, took: Duration) {
        if took > self.target {
            self.slow_down();
        } else {
            // The time may be that of a slow disk, which a larger request does not add to.
            self.bytes = self.bytes.max(sent * 2);
        }
    }

    pub(super) fn slow_down(&mut self) {
        self.bytes = (self.bytes / 2).max(MIN_BYTES);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_follow_the_speed_of_the_link_and_meet_their_deadline() {
        let target = Duration::from_secs(1);
        let mut pace = Pace::new(target);
        for (rate, expected) in [(100_000_000, 1024), (20_000, 64), (500_000, 256), (100_000_000, 1024)] {
            let (mut before, mut sent) = (0, 0);
            for _ in 0..8 {
                (before, sent) = (sent, pace.bytes().min(1 << 20));
                let took = Duration::from_millis(sent as u64 * 1000 / rate);
                assert!(took < target + transfer_time(sent));
                pace.answered(sent, took);
            }
            assert_eq!(before.min(sent) >> 10, expected, "at {rate} bytes a second");
            assert!(before.max(sent) >> 10 <= 2 * expected, "at {rate} bytes a second");
        }
    }

    #[test]
    fn a_slow_disk_does_not_keep_requests_small() {
        let mut pace = Pace::new(Duration::from_secs(1));
        for _ in 0..4 {
            pace.answered(pace.bytes(), Duration::from_millis(700));
        }
        assert_eq!(pace.bytes(), 1 << 20);
    }
}
