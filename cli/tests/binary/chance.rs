//! Timings and orders that follow from a seed, for drills that differ from seed to seed and can be repeated.
//!
//! `NOMADCTL_SEEDS=1..20` has every test run once for each of these seeds, both included; without it they run once.

use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The seed of the test that runs.
static SEED: AtomicU64 = AtomicU64::new(1);

const VARIABLE: &str = "NOMADCTL_SEEDS";

/// Whether seeds are asked for, and so drills that must not be missed.
pub(crate) fn is_asked() -> bool {
    std::env::var_os(VARIABLE).is_some()
}

/// The seeds to run.
pub(crate) fn seeds() -> RangeInclusive<u64> {
    let Ok(text) = std::env::var(VARIABLE) else { return 1..=1 };
    let (first, last) = text.split_once("..").unwrap_or((&text, &text));
    match (first.parse(), last.parse()) {
        (Ok(first), Ok(last)) => first..=last,
        _ => panic!("{VARIABLE}={text} is neither a seed nor a range such as 1..20"),
    }
}

/// Has the tests that begin from now on use a seed.
pub(crate) fn begin(seed: u64) {
    SEED.store(seed, Ordering::Relaxed);
}

/// The sequence of random numbers that a drill draws.
pub(crate) struct Chance(u64);

impl Chance {
    /// The beginning of what the present seed gives.
    pub(crate) fn new() -> Self {
        Self(SEED.load(Ordering::Relaxed))
    }

    /// A number below `end`.
    pub(crate) fn below(&mut self, end: usize) -> usize {
        // SplitMix64.
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        usize::try_from((mixed ^ (mixed >> 31)) % u64::try_from(end).unwrap()).unwrap()
    }

    /// The same things in another order.
    pub(crate) fn shuffled<T>(&mut self, things: impl IntoIterator<Item = T>) -> Vec<T> {
        let mut things: Vec<T> = things.into_iter().collect();
        for at in (1..things.len()).rev() {
            let other = self.below(at + 1);
            things.swap(at, other);
        }
        things
    }

    /// Lets some time pass, `longest` at most.
    pub(crate) fn pause(&mut self, longest: Duration) {
        let thousandths = self.below(1_000);
        std::thread::sleep(longest * u32::try_from(thousandths).unwrap() / 1_000);
    }
}
