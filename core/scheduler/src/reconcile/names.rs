//! The numbers in the names of a group's allocations: which are taken, which come next.

use std::collections::BTreeSet;

/// Numbers that are taken.
#[derive(Debug, Clone, Default)]
pub(super) struct Names {
    taken: BTreeSet<u32>,
    shared: BTreeSet<u32>,
    count: u32,
}

impl Names {
    pub(super) fn new(count: u32, taken: impl Iterator<Item = u32>) -> Self {
        let mut taken: Vec<u32> = taken.collect();
        taken.sort_unstable();
        let shared = taken.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| pair[0]).collect();
        Self { taken: taken.into_iter().collect(), shared, count }
    }

    /// The numbers that were taken more than once at the start.
    pub(super) const fn shared(&self) -> &BTreeSet<u32> {
        &self.shared
    }

    /// Notes that a number is taken.
    pub(super) fn take(&mut self, index: u32) {
        self.taken.insert(index);
    }

    /// Gives a number back.
    pub(super) fn release(&mut self, index: u32) {
        self.taken.remove(&index);
    }

    /// The highest numbers that are taken, which are given back.
    pub(super) fn highest(&mut self, wanted: usize) -> BTreeSet<u32> {
        let highest: BTreeSet<u32> = self.taken.iter().rev().take(wanted).copied().collect();
        for index in &highest {
            self.taken.remove(index);
        }
        highest
    }

    /// The lowest free numbers below the count, then numbers from 0 on although they are taken.
    pub(super) fn next(&mut self, wanted: usize) -> Vec<u32> {
        let free = (0..self.count).filter(|index| !self.taken.contains(index));
        let mut next: Vec<u32> = free.take(wanted).collect();
        let doubled = (0..).take(wanted - next.len());
        self.taken.extend(&next);
        next.extend(doubled);
        next
    }

    /// Numbers for canaries: first those of allocations that will be replaced, then free ones, then those of outdated
    /// allocations that are `moving` to another node, then beyond the count.
    pub(super) fn canaries(
        &mut self,
        wanted: usize,
        existing: &BTreeSet<u32>,
        replaced: &BTreeSet<u32>,
        moving: &BTreeSet<u32>,
    ) -> Vec<u32> {
        let free = (0..self.count).filter(|index| !self.taken.contains(index));
        let below =
            replaced.range(..self.count).copied().chain(free).chain(moving.range(..self.count).copied());
        let mut used = existing.clone();
        let chosen: Vec<u32> =
            below.chain(self.count..).filter(|index| used.insert(*index)).take(wanted).collect();
        self.taken.extend(&chosen);
        chosen
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gaps_are_filled_before_numbers_are_doubled() {
        let mut names = Names::new(4, [0, 2, 9].into_iter());
        assert_eq!(names.next(3), [1, 3, 0]);
        assert_eq!(names.highest(2), BTreeSet::from([3, 9]));
    }

    #[test]
    fn canaries_take_the_numbers_of_what_they_replace() {
        let mut names = Names::new(3, [0, 1].into_iter());
        assert_eq!(
            names.canaries(4, &BTreeSet::from([0]), &BTreeSet::from([0, 1]), &BTreeSet::new()),
            [1, 2, 3, 4]
        );
    }

    #[test]
    fn a_canary_stays_below_the_count_while_its_instance_moves() {
        let (mut names, none) = (Names::new(1, [0].into_iter()), BTreeSet::new());
        assert_eq!(names.canaries(1, &none, &none, &BTreeSet::from([0])), [0]);
    }
}
