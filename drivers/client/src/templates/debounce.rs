//! Debouncing of changed templates: their `wait` blocks.
//!
//! Templates with equal waits share a timer, so that changes which belong together restart a task only once.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::history::Digests;

/// The time for which nothing may change, and the longest time in all.
pub(super) type Wait = (Duration, Duration);

/// The timers of the changes that are not written yet.
#[derive(Default)]
pub(super) struct Debouncer(BTreeMap<Wait, Timer>);

struct Timer {
    start: Instant,
    last_change: Instant,
    outputs: Vec<Digests>,
}

impl Debouncer {
    /// Takes note of all outputs that differ from their files.
    pub(super) fn observe(&mut self, now: Instant, changes: impl IntoIterator<Item = (Wait, Digests)>) {
        let mut previous = std::mem::take(&mut self.0);
        for (wait, digests) in changes {
            let timer =
                self.0.entry(wait).or_insert(Timer { start: now, last_change: now, outputs: Vec::new() });
            timer.outputs.push(digests);
        }

        for (wait, timer) in &mut self.0 {
            let Some(old) = previous.remove(wait) else { continue };
            timer.start = old.start;
            if old.outputs.len() == timer.outputs.len()
                && old.outputs.iter().zip(&timer.outputs).all(|(old, new)| old.matches(new))
            {
                timer.last_change = old.last_change;
            }
        }
    }

    /// Returns the time until the next timer expires; none if no change is waiting.
    pub(super) fn time_left(&self, now: Instant) -> Option<Duration> {
        self.0.iter().map(|(wait, timer)| timer.time_left(*wait, now)).min()
    }

    /// Removes the timers that have expired, and returns their waits.
    pub(super) fn take_expired(&mut self, now: Instant) -> Vec<Wait> {
        self.0
            .extract_if(.., |wait, timer| timer.time_left(*wait, now).is_zero())
            .map(|(wait, _)| wait)
            .collect()
    }
}

impl Timer {
    fn time_left(&self, (min, max): Wait, now: Instant) -> Duration {
        min.saturating_sub(now - self.last_change).min(max.saturating_sub(now - self.start))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHORT: Wait = (Duration::from_secs(5), Duration::from_secs(8));
    const LONG: Wait = (Duration::from_secs(100), Duration::from_secs(200));

    fn output(text: &str) -> Digests {
        Digests { inputs: text.to_owned(), text: text.to_owned() }
    }

    #[test]
    fn each_change_restarts_its_own_timer_up_to_the_maximum() {
        let (start, mut debouncer) = (Instant::now(), Debouncer::default());
        let at = |seconds| start + Duration::from_secs(seconds);
        for (second, text, left) in [(0, "a", 5), (1, "b", 5), (4, "b", 2), (5, "c", 3)] {
            debouncer.observe(at(second), [(SHORT, output(text)), (LONG, output("other"))]);
            assert_eq!(debouncer.time_left(at(second)), Some(Duration::from_secs(left)));
        }

        assert_eq!(debouncer.take_expired(at(8)), [SHORT]);
        assert_eq!(debouncer.time_left(at(8)), Some(Duration::from_secs(92)));

        debouncer.observe(at(9), []);
        assert_eq!(debouncer.time_left(at(9)), None);
    }
}
