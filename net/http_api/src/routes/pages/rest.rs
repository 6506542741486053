//! Rate limit of a page: how long it rests between two renderings while the state keeps changing.
//!
//! Limits: in the long run a page is rendered for one part in [`FACTOR`] of the time, and its readers get at most one
//! answer in [`PER_READER`] between them. After a quiet time it may run ahead of that by [`CREDIT`], so that a few changes
//! show at once.

use std::time::Duration;

use tokio::time::Instant;

/// A page rests this many times as long as it takes to render, from [`USUAL`] to [`LONGEST`].
const FACTOR: u32 = 20;
const USUAL: Duration = Duration::from_millis(80);
const LONGEST: Duration = Duration::from_secs(5);
/// The rest while there is credit, unless the readers are many.
const SHORTEST: Duration = Duration::from_millis(25);
const CREDIT: Duration = Duration::from_secs(2);
/// Answers compete with scheduling. Up to 500 readers get a page at the [`USUAL`] pace.
const PER_READER: Duration = Duration::from_micros(160);

/// The rest after a rendering.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rest {
    /// The estimated duration of a rendering.
    cost: Duration,
    /// The time by which the page has rested for all renderings so far.
    settled: Instant,
    /// Until then it is not rendered again for those who follow it.
    pub(super) until: Instant,
}

impl Rest {
    /// The rest after a rendering that `took` some time until `now`.
    pub(super) fn after(previous: Option<Rest>, now: Instant, took: Duration, readers: usize) -> Rest {
        // On a busy server a rendering waits for the processor. Only a page that is slow again and again is costly.
        let cost = previous.map_or(took, |previous| took.min(previous.cost * 5 / 4 + USUAL / FACTOR / 10));
        let crowd = PER_READER * u32::try_from(readers).unwrap_or(u32::MAX);
        let owed = (cost * FACTOR).max(crowd).clamp(USUAL, LONGEST);
        let settled = previous.map_or(now, |previous| previous.settled.clamp(now, now + CREDIT)) + owed;
        let shortest = crowd.clamp(SHORTEST, USUAL);
        Rest { cost, settled, until: now + (settled - now).saturating_sub(CREDIT).max(shortest) }
    }

    /// The rest after a simulation, which is never short.
    pub(super) fn long(now: Instant, took: Duration) -> Rest {
        let until = now + LONGEST.max(took * FACTOR);
        Rest { cost: took, settled: until, until }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The rests in milliseconds of a page that always has news, for renderings that take so many milliseconds.
    fn rests(took: &[u64], readers: usize) -> Vec<u128> {
        let (mut now, mut previous, mut all) = (Instant::now(), None, Vec::new());
        for took in took {
            let rest = Rest::after(previous, now, Duration::from_millis(*took), readers);
            all.push((rest.until - now).as_millis());
            (now, previous) = (rest.until, Some(rest));
        }
        all
    }

    #[test]
    fn a_few_changes_show_at_once_and_many_at_the_pace_of_the_page() {
        for (took, readers, pace) in
            [(1, 1, 80), (1, 500, 80), (1, 2_500, 400), (10, 1, 200), (1, 100_000, 5_000)]
        {
            assert_eq!(rests(&[took; 50], readers)[49], pace);
        }
        assert_eq!(rests(&[10; 4], 100), [25; 4]);
        assert_eq!(rests(&[10; 4], 500), [80; 4]);
    }

    #[test]
    fn one_slow_rendering_does_not_stop_a_page_and_many_slow_it_down() {
        let took = [[2; 50], [200; 50]].concat();
        let all = rests(&took, 1);
        assert_eq!((all[50], all[99]), (80, 4_000));
    }
}
