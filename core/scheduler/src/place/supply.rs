//! The supply of rows to a front that ran dry.
//!
//! Bounds say which cohorts may have one of the best rows. Each of those is scored exactly, once, and of its members
//! only the hash that breaks ties is computed. Singles come with their scores.

use super::group_feasibility::Seat;
use super::group_pass::GroupPass;
use super::roster::Single;
use super::score::{Last, Scored};
use crate::rank::{Key, Reach, Sieve};
use crate::sparse::Sparse;

/// Exact scores of cohorts, as far as they were needed: with spreads, many sets ask for the same.
#[derive(Debug, Clone)]
pub(super) struct CohortScores {
    /// Where `scores` has a cohort: its place and 1; 0 where it was not scored.
    places: Sparse<u32>,
    scores: Vec<Scored>,
    last: Last,
}

impl CohortScores {
    /// For so many cohorts.
    pub(super) fn new(cohorts: usize) -> Self {
        Self { places: Sparse::new(cohorts), scores: Vec::new(), last: Last::default() }
    }

    #[inline]
    fn of(&mut self, pass: &GroupPass, number: usize) -> Scored {
        let place = self.places.get_mut(number);
        if *place == 0 {
            let (cohorts, cohort) = pass.roster.cohort(number);
            self.scores.push(pass.score_cohort(cohorts, cohort, &mut self.last));
            *place = crate::frame::index(self.scores.len());
        }
        self.scores[*place as usize - 1]
    }
}

/// The rows of a pass.
#[derive(Debug)]
pub(super) struct Supply<'p> {
    pub(super) pass: &'p GroupPass,
    pub(super) scores: &'p mut CohortScores,
}

impl Supply<'_> {
    /// Offers every open row, by the mean of its terms.
    pub(super) fn all(&mut self, sieve: &mut Sieve) {
        let (roster, ties) = (&self.pass.roster, self.pass.ties());
        let reach = roster.bounds.reach(sieve.wanted(), |cohort| roster.left_in(cohort));
        let near = sieve.start_at(reach);
        for single in roster.singles() {
            if let Some(score) = single.score {
                sieve.offer(score.mean_key(single.row));
            }
        }
        for (cohorts, cohort) in roster.cohorts(roster.bounds.from(near)) {
            let scored = self.pass.score_cohort(cohorts, cohort, &mut self.scores.last);
            let score = scored.with_tie(0).mean_key(0).score;
            let mut least = sieve.least_tie(score);
            for member in cohorts.members(cohort) {
                let tie = ties.of(member.mixed, scored.stranded);
                if tie >= least && roster.single(member.row as usize).is_none() {
                    sieve.offer(Key { score, tie, row: member.row });
                    least = sieve.least_tie(score);
                }
            }
        }
    }

    /// Offers the open ones of these rows that go with their cohorts, by the sum of their terms.
    pub(super) fn in_cohorts(&mut self, seats: &[Seat], sieve: &mut Sieve) {
        let (roster, ties) = (&self.pass.roster, self.pass.ties());
        if !roster.has_cohorts() {
            return;
        }
        let cohorts: Vec<usize> = seats.iter().map(|seat| roster.cohort_of(seat.slot as usize)).collect();
        let stays = |seat: &Seat| roster.single(seat.row as usize).is_none();
        let mut reach = Reach::new(sieve.wanted());
        for (seat, &cohort) in seats.iter().zip(&cohorts) {
            reach.offer(roster.bounds.of(cohort), || usize::from(stays(seat)));
        }
        let near = sieve.start_at(reach);
        for (seat, &cohort) in seats.iter().zip(&cohorts) {
            if roster.bounds.of(cohort) >= near && stays(seat) {
                let scored = self.scores.of(self.pass, cohort);
                sieve.offer(Key {
                    score: scored.sum,
                    tie: ties.of(seat.mixed, scored.stranded),
                    row: seat.row,
                });
            }
        }
    }

    /// Offers the open ones of these singles that have so many terms, by their sum.
    pub(super) fn singles(&self, rows: &[u32], terms: u8, sieve: &mut Sieve) {
        for row in rows {
            if let Some(Single { score: Some(score), .. }) = self.pass.roster.single(*row as usize)
                && score.terms == terms
            {
                sieve.offer(score.sum_key(*row));
            }
        }
    }
}
