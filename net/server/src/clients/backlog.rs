//! Whether a client has sent the reports that had piled up before it connected. Among those are the exits that its agent found at its start.

use std::time::{Duration, Instant};

use control::older_reports::REPORT_LAG;

/// The time after which a report counts as having held others back.
const SLOW: Duration = Duration::from_secs(1);

/// The reports that a client may still have from before its connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Backlog {
    /// The client has not been seen to send freely.
    #[default]
    Held,
    /// Nothing has held its reports back since this time.
    Flowing(Instant),
    /// It has had the time to send them all.
    Sent,
}

impl Backlog {
    /// Notes the start of its watch, which a client begins together with its reports.
    pub(super) fn note_watch(&mut self, now: Instant) {
        self.flow(now);
    }

    /// Notes the arrival of a report, and returns whether that is newer than the backlog.
    pub(super) fn note_report(&mut self, now: Instant) -> bool {
        if matches!(*self, Self::Flowing(since) if now - since >= REPORT_LAG.to_duration()) {
            *self = Self::Sent;
        }
        *self == Self::Sent
    }

    /// Notes the answer to a report, with the time that storing it took; none if that failed.
    pub(super) fn note_answer(&mut self, now: Instant, stored_after: Option<Duration>) {
        if *self != Self::Sent && stored_after.is_none_or(|time| time > SLOW) {
            *self = Self::Held;
        } else {
            self.flow(now);
        }
    }

    fn flow(&mut self, now: Instant) {
        if *self == Self::Held {
            *self = Self::Flowing(now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_is_new_only_once_others_have_passed_freely_for_a_while() {
        let (start, mut backlog) = (Instant::now(), Backlog::default());
        let (quick, slow) = (Some(Duration::ZERO), Some(SLOW * 2));
        // The first report is late, the second is retried, and the third holds the fourth back.
        for (second, is_new, stored_after) in [
            (5, false, quick),
            (6, false, None),
            (9, false, slow),
            (12, false, quick),
            (15, true, None),
            (16, true, quick),
        ] {
            let now = start + Duration::from_secs(second);
            assert_eq!(backlog.note_report(now), is_new, "after {second} s");
            backlog.note_answer(now, stored_after);
        }
    }

    #[test]
    fn a_client_that_watches_and_reports_nothing_has_no_backlog() {
        let (start, mut backlog) = (Instant::now(), Backlog::default());
        backlog.note_watch(start);
        assert!(backlog.note_report(start + Duration::from_secs(3)));
    }
}
