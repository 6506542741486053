//! Tie-breaks between equal scores: stranded room with `pack`, then an order of the nodes that follows from the
//! evaluation.
//!
//! In a small cluster that order is a hash of node and evaluation. In a large one, runs of neighbouring rows take turns
//! first, so that the best of thousands of equal nodes are found without a look at each. Rows are in the order of node
//! ids, which are random, so the nodes of a run have nothing in common.

use std::ops::Range;

use model::{EvalId, Job, folded, splitmix};

use crate::candidate_set::index;
use crate::rank::Algorithm;

/// Rows of a run.
pub(super) const RUN: usize = 32;
/// Rows from which on there are runs.
const RUNS_FROM: usize = 2_048;

/// The tie-breaks of one evaluation.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ties {
    eval: u64,
    packs: bool,
    run_order: Option<RunOrder>,
}

/// A permutation of the runs: turn `t` is that of run `first + t · step`, modulo a power of two.
#[derive(Debug, Clone, Copy)]
pub(super) struct RunOrder {
    rows: usize,
    first: u32,
    /// Odd, so that every run has a turn.
    step: u32,
    /// The modular inverse of `step`.
    inverse: u32,
    mask: u32,
}

impl Ties {
    /// For so many rows. With spreads the best of each set are wanted, and runs would not help to find them.
    pub(super) fn new(eval: EvalId, algorithm: Algorithm, rows: usize, spreads: bool) -> Self {
        let eval = folded(eval.0);
        let run_order = (rows >= RUNS_FROM && !spreads).then(|| RunOrder::new(splitmix(eval), rows));
        Self { eval, packs: algorithm == Algorithm::Pack, run_order }
    }

    /// Returns tie-breaks that are the same for every evaluation of a job.
    pub(super) fn for_job(self, job: &Job) -> Self {
        let name = job.namespace.bytes().chain([0]).chain(job.id.bytes());
        let eval = name.fold(0, |hash, byte| splitmix(hash ^ u64::from(byte)));
        Self { eval, run_order: None, ..self }
    }

    /// The tie-break of a row; `mixed` is the hash of its node's id. Larger wins.
    #[inline(always)]
    pub(super) fn of(&self, row: u32, mixed: u64, stranded: u8) -> u64 {
        let mut hash = splitmix(mixed ^ self.eval);
        if let Some(run_order) = &self.run_order {
            hash = (u64::from(!run_order.of(row)) << 32) | (hash >> 32);
        }
        self.of_hash(hash, stranded)
    }

    /// The tie-break that about `some` of `all` rows with as much stranded room reach, where there are no runs.
    pub(super) fn reached_by(&self, some: usize, all: usize, stranded: u8) -> u64 {
        let step = u64::MAX / all.max(1) as u64;
        self.of_hash(step * all.saturating_sub(some) as u64, stranded)
    }

    #[inline(always)]
    fn of_hash(&self, hash: u64, stranded: u8) -> u64 {
        if self.packs { (u64::from(255 - stranded) << 56) | (hash >> 8) } else { hash }
    }

    /// The order of the runs, where there are any.
    pub(super) const fn run_order(&self) -> Option<RunOrder> {
        self.run_order
    }
}

impl RunOrder {
    #[expect(clippy::cast_possible_truncation, reason = "each half of the seed is wanted")]
    fn new(seed: u64, rows: usize) -> Self {
        let step = (seed >> 32) as u32 | 1;
        // Newton's method: an odd number is its own inverse in three bits, and each round doubles them.
        let refine = |inverse: u32, _| inverse.wrapping_mul(2_u32.wrapping_sub(step.wrapping_mul(inverse)));
        let mask = index(rows.div_ceil(RUN).next_power_of_two() - 1);
        Self { rows, first: seed as u32, step, inverse: (0..4).fold(step, refine), mask }
    }

    /// The turn of a row's run.
    #[inline(always)]
    fn of(&self, row: u32) -> u32 {
        index(row as usize / RUN).wrapping_sub(self.first).wrapping_mul(self.inverse) & self.mask
    }

    /// The rows of each run, in turn: those of one win ties against all that follow.
    pub(super) fn runs(self) -> impl Iterator<Item = Range<usize>> {
        let run = move |turn: u32| self.first.wrapping_add(turn.wrapping_mul(self.step)) & self.mask;
        let starts = (0..=self.mask).map(move |turn| run(turn) as usize * RUN);
        starts.filter(move |start| *start < self.rows).map(move |start| start..self.rows.min(start + RUN))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn about_as_many_rows_as_were_asked_for_reach_a_tie_break() {
        for algorithm in [Algorithm::Pack, Algorithm::Spread] {
            let ties = Ties::new(EvalId(1), algorithm, 10_000, true);
            let reaching = |some: usize| {
                let least = ties.reached_by(some, 10_000, 3);
                (0..10_000_u32).filter(|row| ties.of(*row, splitmix(u64::from(*row)), 3) >= least).count()
            };
            assert!((800..1_200).contains(&reaching(1_000)));
            assert_eq!([10_000, 20_000].map(reaching), [10_000; 2]);
        }
    }

    #[test]
    fn runs_hold_every_row_once_and_come_in_the_order_of_their_ties() {
        for (eval, rows) in [(1, 2_048), (2, 2_049), (3, 10_000), (4, 10_000)] {
            let ties = Ties::new(EvalId(eval), Algorithm::Pack, rows, false);
            let tie = |row: usize| ties.of(index(row), splitmix(row as u64), 0);
            let (mut seen, mut least) = (Vec::new(), u64::MAX);
            for run in ties.run_order().unwrap().runs() {
                assert!(run.clone().all(|row| tie(row) < least), "{run:?} of {rows}");
                least = run.clone().map(tie).min().unwrap();
                seen.extend(run);
            }
            seen.sort_unstable();
            assert!(seen.into_iter().eq(0..rows));
        }
    }
}
