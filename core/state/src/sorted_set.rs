//! A persistent ordered set that keeps its items in sorted runs, with a B-tree over the runs.
//!
//! Purpose: plans and snapshots bring thousands of neighbouring items at once, and a tree of single items is walked for each.
//! Here it is walked once for a run, and a small set is one run without a tree.
//! Limits: a run has at most [`RUN`] items and is copied for every change. Runs are never joined; an empty one goes.

use std::ops::{Bound, RangeBounds as _};
use std::sync::Arc;

use imbl::OrdMap;

use crate::tables::Span;

/// Most items of a run.
const RUN: usize = 32;

/// An ordered set that is cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct SortedSet<T: Ord> {
    /// Runs by their upper bound. Each holds the items up to its own bound that are above the bound before.
    bounded: OrdMap<T, Arc<[T]>>,
    /// The items above every bound.
    last: Option<Arc<[T]>>,
    len: usize,
}

impl<T: Ord> Default for SortedSet<T> {
    fn default() -> Self {
        Self { bounded: OrdMap::new(), last: None, len: 0 }
    }
}

/// Sets are equal by their items, however those are cut into runs.
impl<T: Ord + Copy> PartialEq for SortedSet<T> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other.iter())
    }
}

impl<T: Ord + Copy> Eq for SortedSet<T> {}

impl<T: Ord + Copy> SortedSet<T> {
    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(crate) fn contains(&self, item: T) -> bool {
        self.run_of(item).1.binary_search(&item).is_ok()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = T> {
        self.bounded.values().chain(&self.last).flat_map(|run| run.iter().copied())
    }

    /// The items from `first` on.
    pub(crate) fn iter_from(&self, first: T) -> impl Iterator<Item = T> {
        let mut runs = self.bounded.range(first..).map(|(_, run)| run).chain(&self.last);
        let head = runs.next().map_or(&[][..], |run| &run[run.partition_point(|item| *item < first)..]);
        head.iter().copied().chain(runs.flat_map(|run| run.iter().copied()))
    }

    /// The items within some bounds.
    pub(crate) fn range(&self, span: Span<T>) -> impl DoubleEndedIterator<Item = T> {
        let last_bound = match span.1 {
            Bound::Included(end) | Bound::Excluded(end) => self.run_of(end).0,
            Bound::Unbounded => None,
        };
        let runs = self.bounded.range((span.0, last_bound.map_or(Bound::Unbounded, Bound::Included)));
        let runs = runs.map(|(_, run)| run).chain(&self.last);
        runs.flat_map(|run| run.iter().copied()).filter(move |item| span.contains(item))
    }

    pub(crate) fn insert(&mut self, item: T) {
        self.insert_all(&mut [item]);
    }

    /// Inserts items, and leaves them sorted. It is quickest if they are sorted already.
    pub(crate) fn insert_all(&mut self, items: &mut [T]) {
        items.sort_unstable();
        let mut rest = &*items;
        let mut merged = Vec::new();
        while let Some(&first) = rest.first() {
            let (bound, run) = self.run_of(first);
            let (fresh, later) = rest.split_at(bound.map_or(rest.len(), |bound| count_up_to(rest, bound)));
            merge(run, fresh, &mut merged);
            self.len += merged.len() - run.len();
            self.replace(bound, &merged);
            rest = later;
        }
    }

    pub(crate) fn remove(&mut self, item: T) {
        let (bound, run) = self.run_of(item);
        let Ok(at) = run.binary_search(&item) else { return };
        let others = (run.len() > 1).then(|| run[..at].iter().chain(&run[at + 1..]).copied().collect());
        self.put(bound, others);
        self.len -= 1;
    }

    /// Returns the run that an item belongs to, and its bound.
    fn run_of(&self, item: T) -> (Option<T>, &[T]) {
        let bounded = if self.bounded.is_empty() { None } else { self.bounded.get_next(&item) };
        match bounded {
            Some((bound, run)) => (Some(*bound), run),
            None => (None, self.last.as_deref().unwrap_or_default()),
        }
    }

    /// Puts one item or more in the place of a run, as the fewest runs, of equal length but for the last.
    fn replace(&mut self, bound: Option<T>, items: &[T]) {
        let mut runs = items.chunks(items.len().div_ceil(items.len().div_ceil(RUN)));
        self.put(bound, runs.next_back().map(Arc::from));
        for run in runs {
            self.put(run.last().copied(), Some(Arc::from(run)));
        }
    }

    fn put(&mut self, bound: Option<T>, run: Option<Arc<[T]>>) {
        match (bound, run) {
            (Some(bound), Some(run)) => drop(self.bounded.insert(bound, run)),
            (Some(bound), None) => drop(self.bounded.remove(&bound)),
            (None, run) => self.last = run,
        }
    }
}

/// Returns how many of some sorted items are at most `bound`; most often they are few.
fn count_up_to<T: Ord + Copy>(sorted: &[T], bound: T) -> usize {
    sorted.iter().take_while(|item| **item <= bound).count()
}

/// Sets `merged` to the items of two sorted lists, each once.
fn merge<T: Ord + Copy>(mut known: &[T], fresh: &[T], merged: &mut Vec<T>) {
    merged.clear();
    merged.reserve(known.len() + fresh.len());
    for &item in fresh {
        let (before, behind) = known.split_at(count_up_to(known, item));
        merged.extend_from_slice(before);
        if merged.last() != Some(&item) {
            merged.push(item);
        }
        known = behind;
    }
    merged.extend_from_slice(known);
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::ops::Range;

    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    use super::*;

    /// Few enough that items meet again, and enough for a tree of two levels.
    const ITEMS: Range<u128> = 0..1_500;

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(24), cases: 64, ..Config::default() })]

        #[test]
        fn it_is_a_set_and_its_clones_stay_as_they_were(
            steps in vec((vec(ITEMS, 0..400), ITEMS, ITEMS, 0..600_u128), 1..12),
        ) {
            let (mut set, mut expected) = (SortedSet::default(), BTreeSet::new());
            for (mut many, one, from, removed) in steps {
                let (before, expected_before) = (set.clone(), expected.clone());
                expected.extend(&many);
                set.insert_all(&mut many);
                for item in from..from + removed {
                    expected.remove(&item);
                    set.remove(item);
                }
                prop_assert_eq!(set.contains(one), !expected.insert(one));
                set.insert(one);

                prop_assert_eq!(set.len(), expected.len());
                prop_assert!(set.iter().eq(expected.iter().copied()));
                prop_assert!(set.iter_from(from).eq(expected.range(from..).copied()));
                let span = (Bound::Included(from.min(one)), Bound::Excluded(from.max(one)));
                prop_assert!(set.range(span).eq(expected.range(span).copied()));
                prop_assert!(set.range(span).rev().eq(expected.range(span).rev().copied()));
                prop_assert!(set.bounded.values().chain(&set.last).all(|run| (1..=RUN).contains(&run.len())));
                prop_assert!(before.iter().eq(expected_before));
            }
        }
    }

    #[test]
    fn sets_that_were_filled_in_different_ways_are_equal() {
        let (mut singly, mut at_once) = (SortedSet::default(), SortedSet::default());
        ITEMS.for_each(|item| singly.insert(item));
        at_once.insert_all(&mut Vec::from_iter(ITEMS));
        assert_eq!(singly, at_once);
        at_once.remove(7);
        at_once.insert(ITEMS.end);
        assert_ne!(singly, at_once);
    }
}
