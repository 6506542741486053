//! The reports that had piled up before a client connected. Among those are the exits that its agent found at its start.

use std::time::{Duration, Instant};

use control::older_reports::REPORT_LAG;

/// The time after which a report counts as having held others back.
const SLOW: Duration = Duration::from_secs(1);

/// The reports that a client may still have from before its connection.
#[derive(Debug, Default)]
pub(super) struct Backlog {
    /// Since when nothing has held its reports back.
    flowing_since: Option<Instant>,
    /// Whether it has had the time to send them all.
    is_sent: bool,
}

impl Backlog {
    /// Notes the start of its watch, which a client begins together with its reports.
    pub(super) fn note_watch(&mut self, now: Instant) {
        self.flowing_since.get_or_insert(now);
    }

    /// Notes the arrival of a report. If that is newer than the backlog, returns for how long reports have been passing freely.
    pub(super) fn note_report(&mut self, now: Instant) -> Option<Duration> {
        let flowing = self.flowing_since.map_or(Duration::ZERO, |since| now - since);
        self.is_sent |= flowing >= REPORT_LAG.to_duration();
        self.is_sent.then_some(flowing)
    }

    /// Notes the answer to a report, with the time that storing it took; none if that failed.
    pub(super) fn note_answer(&mut self, now: Instant, stored_after: Option<Duration>) {
        let was_prompt = stored_after.is_some_and(|time| time <= SLOW);
        self.flowing_since = was_prompt.then(|| self.flowing_since.unwrap_or(now));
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
        for (second, flowing, stored_after) in [
            (5, None, quick),
            (6, None, None),
            (9, None, slow),
            (12, None, quick),
            (15, Some(3), None),
            (16, Some(0), quick),
        ] {
            let now = start + Duration::from_secs(second);
            assert_eq!(backlog.note_report(now), flowing.map(Duration::from_secs), "after {second} s");
            backlog.note_answer(now, stored_after);
        }
    }

    #[test]
    fn a_client_that_watches_and_reports_nothing_has_no_backlog() {
        let (start, mut backlog) = (Instant::now(), Backlog::default());
        backlog.note_watch(start);
        assert!(backlog.note_report(start + Duration::from_secs(3)).is_some());
    }
}
