//! Lines that say the same again.
//!
//! Whatever goes wrong every second would bury the line that matters. Limits: a text comes once in [`WINDOW`], and one place
//! in the code writes at most [`MOST`] lines in that time; up to [`MAX_KNOWN`] texts are remembered.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};

use primitives::{Nanos, Timestamp};

/// Time in which a text is written once.
const WINDOW: Nanos = Nanos::from_mins(1);
/// Lines of one place in the code in that time.
const MOST: u32 = 100;
/// Texts that are remembered.
const MAX_KNOWN: usize = 4_096;

/// The decision whether to write a line.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// It is written; so many like it were left out before.
    Write { left_out: u32 },
    /// It is the first one too many of its place: the log says so, once.
    TooMany,
    /// It is left out.
    Skip,
}

#[derive(Debug)]
struct RepeatCount {
    since: Timestamp,
    times: u32,
}

/// Remembers what was written lately.
#[derive(Debug, Default)]
pub(super) struct Repeats {
    texts: HashMap<u64, RepeatCount>,
    places: HashMap<(&'static str, u32), RepeatCount>,
    hasher: RandomState,
}

impl Repeats {
    /// Decides about a text that a place in the code writes now.
    pub(super) fn judge(&mut self, now: Timestamp, place: (&'static str, u32), text: &str) -> Verdict {
        let is_old = |seen: &RepeatCount| now.since(seen.since) >= WINDOW;
        if self.texts.len() >= MAX_KNOWN {
            self.texts.retain(|_, seen| !is_old(seen));
            self.places.retain(|_, seen| !is_old(seen));
        }
        let known = self.texts.get(&self.hasher.hash_one(text));
        let left_out = known.map_or(0, |seen| seen.times - 1);
        if known.is_some_and(|seen| !is_old(seen)) {
            self.note(now, text);
            return Verdict::Skip;
        }
        let of_place = self.places.entry(place).or_insert(RepeatCount { since: now, times: 0 });
        if is_old(of_place) {
            *of_place = RepeatCount { since: now, times: 0 };
        }
        of_place.times = of_place.times.saturating_add(1);
        match of_place.times {
            ..=MOST => {}
            times if times == MOST + 1 => return Verdict::TooMany,
            _ => return Verdict::Skip,
        }
        self.texts.remove(&self.hasher.hash_one(text));
        self.note(now, text);
        Verdict::Write { left_out }
    }

    fn note(&mut self, now: Timestamp, text: &str) {
        if self.texts.len() < MAX_KNOWN {
            let key = self.hasher.hash_one(text);
            let seen = self.texts.entry(key).or_insert(RepeatCount { since: now, times: 0 });
            seen.times = seen.times.saturating_add(1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HERE: (&str, u32) = ("here.rs", 7);

    fn at(seconds: i64) -> Timestamp {
        Timestamp(0) + Nanos::from_secs(seconds)
    }

    #[test]
    fn a_text_comes_once_a_minute_and_says_how_often_it_was_left_out() {
        let mut repeats = Repeats::default();
        assert_eq!(repeats.judge(at(0), HERE, "full"), Verdict::Write { left_out: 0 });
        assert_eq!(repeats.judge(at(1), HERE, "full"), Verdict::Skip);
        assert_eq!(repeats.judge(at(59), HERE, "full"), Verdict::Skip);
        assert_eq!(repeats.judge(at(59), HERE, "empty"), Verdict::Write { left_out: 0 });
        assert_eq!(repeats.judge(at(60), HERE, "full"), Verdict::Write { left_out: 2 });
        assert_eq!(repeats.judge(at(61), HERE, "full"), Verdict::Skip);
    }

    #[test]
    fn a_place_that_never_stops_is_silenced_for_a_while() {
        let mut repeats = Repeats::default();
        for number in 0..MOST {
            let verdict = repeats.judge(at(0), HERE, &number.to_string());
            assert_eq!(verdict, Verdict::Write { left_out: 0 });
        }
        assert_eq!(repeats.judge(at(1), HERE, "more"), Verdict::TooMany);
        assert_eq!(repeats.judge(at(2), HERE, "still more"), Verdict::Skip);
        assert_eq!(repeats.judge(at(2), ("there.rs", 1), "else"), Verdict::Write { left_out: 0 });
        assert_eq!(repeats.judge(at(60), HERE, "more"), Verdict::Write { left_out: 0 });
    }
}
