//! Sorting and collecting with little code for each type.
//!
//! The standard library compiles a whole merge sort for every closure that sorts, and for every iterator that is collected
//! into a `BTreeMap` or `BTreeSet`. These methods give the same results without. Limits: they are slower, so they are not
//! for long lists where speed counts.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

/// Stable sorts that all share one sort of positions.
pub trait LeanSort<T> {
    /// Sorts as `sort_by` does.
    fn lean_sort_by(&mut self, compare: impl Fn(&T, &T) -> Ordering);

    /// Sorts as `sort` does.
    fn lean_sort(&mut self)
    where
        T: Ord,
    {
        self.lean_sort_by(T::cmp);
    }

    /// Sorts as `sort_by_key` does.
    fn lean_sort_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K) {
        self.lean_sort_by(|one, other| key(one).cmp(&key(other)));
    }
}

impl<T> LeanSort<T> for [T] {
    fn lean_sort_by(&mut self, compare: impl Fn(&T, &T) -> Ordering) {
        let swaps = swaps(self.len(), &|one, other| compare(&self[one], &self[other]));
        for (place, from) in swaps.into_iter().enumerate() {
            self.swap(place, from);
        }
    }
}

/// Returns for each place, from the first on, the place to swap it with.
fn swaps(length: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut order: Vec<usize> = (0..length).collect();
    order.sort_by(|one, other| compare(*one, *other));
    for place in 0..length {
        let mut from = order[place];
        // An earlier swap has moved what stood there.
        while from < place {
            from = order[from];
        }
        order[place] = from;
    }
    order
}

/// Collecting by insertion.
pub trait LeanCollect: Iterator + Sized {
    /// Collects pairs into a map; of equal keys the last has its value kept.
    fn collect_map<K: Ord, V>(self) -> BTreeMap<K, V>
    where
        Self: Iterator<Item = (K, V)>,
    {
        let mut map = BTreeMap::new();
        for (key, value) in self {
            map.insert(key, value);
        }
        map
    }

    /// Collects into a set.
    fn collect_set(self) -> BTreeSet<Self::Item>
    where
        Self::Item: Ord,
    {
        let mut set = BTreeSet::new();
        for item in self {
            set.insert(item);
        }
        set
    }
}

impl<I: Iterator> LeanCollect for I {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_are_those_of_the_standard_library() {
        for length in 0..50 {
            let pairs: Vec<(u32, u32)> = (0..length).map(|at| ((at * at + length) % 7, at)).collect();
            let (mut lean, mut usual) = (pairs.clone(), pairs.clone());
            lean.lean_sort_by_key(|pair| pair.0);
            usual.sort_by_key(|pair| pair.0);
            assert_eq!(lean, usual);
            lean.reverse();
            lean.lean_sort();
            assert_eq!(lean, usual);
            assert_eq!(
                pairs.iter().copied().collect_map(),
                pairs.iter().copied().collect::<BTreeMap<_, _>>()
            );
            assert_eq!(pairs.iter().collect_set(), pairs.iter().collect::<BTreeSet<_>>());
        }
    }
}
