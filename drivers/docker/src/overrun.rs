//! Detection of output that the daemon's log has dropped before it was copied.
//!
//! Messages have no numbers, so a gap looks like silence. But a log that begins after the position of its reader has overrun it.
//! Finding the beginning can make the daemon decompress files, so it is looked up only for a reader that is behind.
//!
//! Limits: a near miss is reported too. Not noticed are a loss before the first message that was copied, files that the daemon
//! skips although it keeps them (with more than two), and a lag that the clock of a remote daemon hides.

use jiff::{SignedDuration, Timestamp};

/// The age of a message from which its reader is behind: less than the daemon takes to fill a file of the default size.
const LATE: SignedDuration = SignedDuration::from_millis(100);

/// Tracks whether the reader of a log may have been overrun.
#[derive(Default)]
pub(crate) struct Overrun {
    /// The first position since the last check at which the reader was behind.
    behind_at: Option<Timestamp>,
}

impl Overrun {
    /// Notes the time of the newest message that was copied; zero if there is none.
    pub(crate) fn note(&mut self, copied_ns: u64, now: Timestamp) {
        if self.behind_at.is_none() && copied_ns > 0 {
            self.behind_at = time(copied_ns).filter(|copied| now.duration_since(*copied) >= LATE);
        }
    }

    pub(crate) fn needs_check(&self) -> bool {
        self.behind_at.is_some()
    }

    /// Returns the time after which output may be missing, given that of the log's first message if it could be read.
    pub(crate) fn check(&mut self, oldest_ns: Option<u64>) -> Option<Timestamp> {
        let copied = self.behind_at.take()?;
        (time(oldest_ns?)? > copied).then_some(copied)
    }
}

fn time(nanoseconds: u64) -> Option<Timestamp> {
    Timestamp::from_nanosecond(i128::from(nanoseconds)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    #[test]
    fn a_gap_is_found_after_the_reader_has_jumped_over_it() {
        let now = time(9 * SECOND).expect("time");
        for (oldest, expected) in [(Some(SECOND), None), (Some(2 * SECOND), time(SECOND)), (None, None)] {
            let mut overrun = Overrun::default();
            overrun.note(SECOND, now);
            overrun.note(5 * SECOND, now);
            assert_eq!(overrun.check(oldest), expected);
            assert!(!overrun.needs_check());
        }
    }

    #[test]
    fn a_reader_that_keeps_up_costs_no_request() {
        let mut overrun = Overrun::default();
        for copied in [0, SECOND - 1, 2 * SECOND] {
            overrun.note(copied, time(SECOND).expect("time"));
            assert!(!overrun.needs_check());
        }
    }
}
