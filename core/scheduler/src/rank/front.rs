//! The best rows of a set, in exact order, while single rows change.
//!
//! Scores in single precision leave out most rows; those that may be among the best are scored exactly and kept
//! in order. Such a front is complete down to a floor: a row that changes enters it only above the floor, and a
//! front that ran dry is made anew, four times as long each time. So a single selection scores few rows exactly, and
//! many selections cost a small part of a scan each.

use super::{Bounds, Key, Reach};

/// Rows that the first front holds at least and at most, by how many selections are expected.
const FIRST: [usize; 2] = [9, 1_024];
/// Rows that a front holds at most.
const MOST: usize = 4_096;

/// The rows of a set, best first.
#[derive(Debug, Clone)]
pub(crate) struct Front {
    /// The best rows, worst first; none before the first selection.
    best: Vec<Key>,
    /// No row that is better than this is missing in `best`.
    floor: Floor,
    /// Rows that the next front holds.
    wanted: usize,
}

/// Down to where a front is complete.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Floor {
    /// Nothing is known yet.
    Unknown,
    /// It holds every row that is better, and maybe the one of this key.
    Above(Key),
    /// It holds every open row.
    All,
}

impl Front {
    /// A front of which so many selections are expected, about: only the time that they take depends on it.
    pub(crate) fn new(expected: usize) -> Self {
        let wanted = (expected + expected / 4 + FIRST[0]).min(FIRST[1]);
        Self { best: Vec::new(), floor: Floor::Unknown, wanted }
    }

    /// Takes a row out.
    pub(crate) fn remove(&mut self, row: u32) {
        // Most often it is the best one that changes.
        if let Some(at) = self.best.iter().rposition(|known| known.row == row) {
            self.best.remove(at);
        }
    }

    /// Takes note of an open row that is not in the front.
    pub(crate) fn insert(&mut self, key: Key) {
        let above = match self.floor {
            Floor::Above(floor) => key.beats(&floor),
            Floor::All => true,
            Floor::Unknown => false,
        };
        if above {
            let at = self.best.partition_point(|known| key.beats(known));
            self.best.insert(at, key);
        }
    }

    /// The rows that it holds, worst first.
    pub(crate) fn known(&self) -> &[Key] {
        &self.best
    }

    /// The best rows, worst first: at least `count`, unless fewer are open. `supply` offers the open rows.
    #[inline]
    pub(crate) fn best(&mut self, count: usize, supply: impl FnOnce(&mut Sieve)) -> &[Key] {
        if self.best.len() < count && self.floor != Floor::All {
            self.renew(count, supply);
        }
        &self.best
    }

    #[inline(never)]
    fn renew(&mut self, count: usize, supply: impl FnOnce(&mut Sieve)) {
        let wanted = self.wanted.max(count);
        self.wanted = (wanted * 4).min(MOST);
        let mut sieve = Sieve { keys: Vec::new(), wanted, floor: None };
        supply(&mut sieve);
        if sieve.keys.len() > wanted {
            sieve.keep_best();
        }
        self.floor = sieve.floor.map_or(Floor::All, Floor::Above);
        self.best = sieve.keys;
        self.best.sort_unstable_by(Key::order);
    }
}

/// Keeps the best of the rows that it is offered.
#[derive(Debug)]
pub(crate) struct Sieve {
    keys: Vec<Key>,
    wanted: usize,
    /// Enough rows are at least as good as this.
    floor: Option<Key>,
}

impl Sieve {
    /// Returns the number of rows that it keeps.
    pub(crate) const fn wanted(&self) -> usize {
        self.wanted
    }

    /// Takes, before any row, the bound that enough rows reach. Returns the bound below which none has to be offered.
    pub(crate) fn start_at(&mut self, reach: Reach) -> f32 {
        let reached = reach.bound();
        let least = f64::from(reached - Bounds::MARGIN);
        self.floor = (reached > f32::NEG_INFINITY).then_some(Key { score: least, tie: 0, row: u32::MAX });
        (reached - 2.0 * Bounds::MARGIN).max(f32::MIN)
    }

    /// The tie-break below which a row of this score is not kept.
    pub(crate) fn least_tie(&self, score: f64) -> u64 {
        match self.floor {
            Some(floor) if score < floor.score => u64::MAX,
            Some(floor) if score <= floor.score => floor.tie,
            Some(_) | None => 0,
        }
    }

    #[inline]
    pub(crate) fn offer(&mut self, key: Key) {
        if self.floor.is_none_or(|floor| key.beats(&floor)) {
            self.keys.push(key);
            if self.keys.len() >= 2 * self.wanted {
                self.keep_best();
            }
        }
    }

    fn keep_best(&mut self) {
        let (_, last, _) = self.keys.select_nth_unstable_by(self.wanted - 1, |left, right| right.order(left));
        self.floor = Some(*last);
        self.keys.truncate(self.wanted);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(scores: &[Option<f64>], row: usize) -> Option<Key> {
        scores[row].map(|score| Key {
            score,
            tie: row as u64 * 7_919 % 101,
            row: u32::try_from(row).unwrap(),
        })
    }

    /// All open rows, best first.
    fn sorted(scores: &[Option<f64>]) -> Vec<Key> {
        let mut all: Vec<Key> = (0..scores.len()).filter_map(|row| key(scores, row)).collect();
        all.sort_by(|left, right| right.order(left));
        all
    }

    /// Offers the rows that their bounds do not leave out.
    fn supply(scores: &[Option<f64>], sieve: &mut Sieve) {
        let bounds = scores.iter().map(|score| score.map_or(f32::NEG_INFINITY, Bounds::rounded));
        let bounds = Bounds::new(bounds.collect());
        let near = sieve.start_at(bounds.reach(sieve.wanted(), |_| 1));
        bounds.from(near).for_each(|row| sieve.offer(key(scores, row).unwrap()));
    }

    #[test]
    fn the_best_rows_follow_every_change() {
        // Few different scores, some closer than single precision can tell.
        let mut scores: Vec<Option<f64>> = (0..1_000_u32)
            .map(|row| (row % 11 != 0).then(|| f64::from(row * 7_919 % 5) / 5.0 + f64::from(row % 3) * 1e-9))
            .collect();
        let mut front = Front::new(0);
        for step in 0..3_000_u32 {
            let expected = sorted(&scores);
            let count = 1 + step as usize % 9;
            let best = front.best(count, |sieve| supply(&scores, sieve));
            let best: Vec<Key> = best.iter().rev().take(count).copied().collect();
            assert_eq!(best, expected[..count.min(expected.len())], "step {step}");
            let Some(first) = best.first() else { continue };
            let row = if step % 7 == 0 { step as usize % 1_000 } else { first.row as usize };
            scores[row] = (step % 5 != 0).then(|| f64::from(step * 31 % 17) / 17.0);
            front.remove(u32::try_from(row).unwrap());
            if let Some(key) = key(&scores, row) {
                front.insert(key);
            }
        }
    }

    #[test]
    fn closing_every_best_row_in_turn_gives_them_all_in_order() {
        let mut scores: Vec<Option<f64>> =
            (0..500_u32).map(|row| Some(f64::from(row * 7_919 % 50))).collect();
        let mut front = Front::new(0);
        for expected in sorted(&scores) {
            let best = *front.best(1, |sieve| supply(&scores, sieve)).last().unwrap();
            assert_eq!(best, expected);
            scores[best.row as usize] = None;
            front.remove(best.row);
        }
        assert!(front.best(1, |sieve| supply(&scores, sieve)).is_empty());
    }
}
