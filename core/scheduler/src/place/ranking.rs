//! The rows that may be used, best first, while they change: one front by score, or with spreads a front for each
//! set of rows that share all values.

use std::sync::Arc;

use super::by_set::BySet;
use super::group_feasibility::Sets;
use super::group_pass::GroupPass;
use super::roster::Single;
use super::supply::{CohortScores, Supply};
use crate::rank::{Front, Key, mean};

/// Selections for which rows are prefetched at once.
const AHEAD: usize = 32;
/// Sets up to which the best row of each is prefetched: of more, too few would be chosen meanwhile.
const MOST_SETS_AHEAD: usize = 4 * AHEAD;

/// The rows that may be used.
#[derive(Debug, Clone)]
pub(super) struct Ranking {
    order: Order,
    scores: CohortScores,
    /// The number of selections so far.
    selections: usize,
}

#[derive(Debug, Clone)]
enum Order {
    /// By score.
    Plain(Front),
    /// By the values of spreads.
    Spread(BySet),
}

/// The ranking key of a row: the sum of its terms without spreads, and their number.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct RowScore {
    pub(crate) sum: f64,
    pub(crate) terms: u8,
    pub(crate) tie: u64,
}

impl RowScore {
    /// The key of a row without spreads.
    #[inline]
    pub(super) fn mean_key(self, row: u32) -> Key {
        Key { score: mean(self.sum, self.terms), tie: self.tie, row }
    }

    /// The key of a row among those of its set that have as many terms.
    pub(super) const fn sum_key(self, row: u32) -> Key {
        Key { score: self.sum, tie: self.tie, row }
    }
}

/// A row with its final score.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Ranked {
    pub(crate) row: usize,
    pub(crate) key: Key,
}

impl Ranked {
    pub(super) const fn of(key: Key) -> Self {
        Self { row: key.row as usize, key }
    }
}

impl Ranking {
    /// The rows of so many cohorts. `terms` is how many terms those have, and `expected` how many selections there
    /// will be.
    pub(super) fn new(sets: Option<&Arc<Sets>>, cohorts: usize, terms: u8, expected: usize) -> Self {
        let order = match sets {
            Some(sets) => Order::Spread(BySet::new(sets, terms, expected)),
            None => Order::Plain(Front::new(expected)),
        };
        Self { order, scores: CohortScores::new(cohorts), selections: 0 }
    }

    /// Follows a row that changed. `before` is none where it went with its cohort.
    pub(super) fn set(&mut self, before: Option<Single>, now: Single) {
        match &mut self.order {
            Order::Plain(front) => {
                if before.is_none_or(|before| before.score.is_some()) {
                    front.remove(now.row);
                }
                if let Some(score) = now.score {
                    front.insert(score.mean_key(now.row));
                }
            }
            Order::Spread(by_set) => by_set.set(before, now),
        }
    }

    /// Follows a change on a row that is not ranked: its allocations count for spreads all the same.
    pub(super) fn touch(&mut self, row: usize) {
        match &mut self.order {
            Order::Plain(_) => {}
            Order::Spread(by_set) => by_set.touch(row),
        }
    }

    /// Counts a selection. Once in [`AHEAD`] times, guesses the rows that the next ones choose or name as runners-up.
    pub(super) fn upcoming(&mut self) -> Option<Vec<usize>> {
        self.selections += 1;
        if !self.selections.is_multiple_of(AHEAD) {
            return None;
        }
        let row = |key: &Key| key.row as usize;
        match &self.order {
            Order::Plain(front) => {
                Some(front.known().iter().rev().take(AHEAD + AHEAD / 4).map(row).collect())
            }
            Order::Spread(by_set) => {
                let heads = by_set.heads();
                (heads.len() <= MOST_SETS_AHEAD).then(|| heads.iter().flatten().map(row).collect())
            }
        }
    }

    /// The best rows, best first, at most `count`.
    pub(super) fn top(&mut self, pass: &GroupPass, count: usize) -> Vec<Ranked> {
        let mut supply = Supply { pass, scores: &mut self.scores };
        match &mut self.order {
            Order::Plain(front) => {
                let best = front.best(count, |sieve| supply.all(sieve));
                best.iter().rev().take(count).copied().map(Ranked::of).collect()
            }
            Order::Spread(by_set) => by_set.top(&pass.counted.spreads, count, &mut supply),
        }
    }
}
