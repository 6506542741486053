//! The supply of rows to a front that ran dry.
//!
//! Bounds say which cohorts may have one of the best rows. Each of those is scored exactly, once, and of its members
//! only the hash that breaks ties is computed. Where far more rows tie than are wanted, not even that: they are taken from
//! the runs whose turn comes first. In the set of a spread, the hash leaves out most rows before their cohorts are looked up.
//! Singles come with their scores.

use super::cohorts::Member;
use super::group_feasibility::Seat;
use super::group_pass::GroupPass;
use super::roster::Single;
use super::row::{Last, Scored};
use super::tally::Verdict;
use super::ties::{RUN, RunOrder};
use crate::candidate_set::index;
use crate::rank::{Bounds, Key, Reach, Sieve};
use crate::sparse::Sparse;

/// Members from which on a cohort is compared with others, to find those that tie.
const LARGE: usize = 4;
/// Members whose ties are computed in the time that it takes to find the cohort of one row.
const MEMBERS_PER_ROW: usize = 3;

/// A cohort that may have one of the best rows.
struct Near<'p> {
    number: usize,
    members: &'p [Member],
    score: f64,
    stranded: u8,
}

/// The cohorts that tie for the best sum of terms: no row that goes with another cohort beats one of theirs.
#[derive(Debug, Clone, Default)]
struct BestCohorts {
    sum: f64,
    stranded: u8,
    /// Whether a cohort is one of them, by its number.
    contains: Vec<bool>,
    /// The rows that went with them when they were found.
    rows: usize,
}

/// Exact scores of cohorts, as far as they were needed: with spreads, many sets ask for the same.
#[derive(Debug, Clone)]
pub(super) struct CohortScores {
    /// Each cohort's index in `scores` plus 1; 0 where it was not scored.
    places: Sparse<u32>,
    scores: Vec<Scored>,
    last: Last,
    /// None until a set asks for them.
    best: Option<BestCohorts>,
}

impl CohortScores {
    /// For so many cohorts.
    pub(super) fn new(cohorts: usize) -> Self {
        Self { places: Sparse::new(cohorts), scores: Vec::new(), last: Last::default(), best: None }
    }

    #[inline]
    fn of(&mut self, pass: &GroupPass, number: usize) -> Scored {
        let place = self.places.get_mut(number);
        if *place == 0 {
            let (cohorts, cohort) = pass.roster.cohort(number);
            self.scores.push(pass.score_cohort(cohorts, cohort, number, &mut self.last));
            *place = index(self.scores.len());
        }
        self.scores[*place as usize - 1]
    }

    /// The best cohorts. They stay the best, as rows only ever leave cohorts.
    fn best(&mut self, pass: &GroupPass) -> &BestCohorts {
        let best = self.best.take().unwrap_or_else(|| self.find_best(pass));
        self.best.insert(best)
    }

    fn find_best(&mut self, pass: &GroupPass) -> BestCohorts {
        let roster = &pass.roster;
        let highest = roster.bounds.reach(1, |cohort| roster.left_in(cohort)).bound();
        let numbers = roster.bounds.from((highest - 2.0 * Bounds::MARGIN).max(f32::MIN));
        let mut near: Vec<(Key, u8, usize)> = Vec::with_capacity(numbers.len());
        for (number, _, _) in roster.cohorts(numbers) {
            let Scored { sum, stranded, .. } = self.of(pass, number);
            // With the same row for all, keys differ only by what the members of a cohort share.
            near.push((Key { score: sum, tie: pass.ties.of(0, 0, stranded), row: 0 }, stranded, number));
        }
        let Some(&(best, stranded, _)) = near.iter().max_by(|left, right| left.0.order(&right.0)) else {
            return BestCohorts::default();
        };
        let (mut contains, mut rows) = (vec![false; roster.bounds.places()], 0);
        for &(_, _, number) in near.iter().filter(|cohort| cohort.0 == best) {
            contains[number] = true;
            rows += roster.left_in(number);
        }
        BestCohorts { sum: best.score, stranded, contains, rows }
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
        let (roster, run_order) = (&self.pass.roster, self.pass.ties.run_order());
        let reach = roster.bounds.reach(sieve.wanted(), |cohort| roster.left_in(cohort));
        let near = sieve.start_at(reach);
        for single in roster.singles() {
            if let Some(score) = single.score {
                sieve.offer(score.mean_key(single.row));
            }
        }
        let numbers = roster.bounds.from(near);
        let mut large = Vec::with_capacity(if run_order.is_some() { numbers.len() } else { 0 });
        for (number, cohorts, cohort) in roster.cohorts(numbers) {
            let scored = self.pass.score_cohort(cohorts, cohort, number, &mut self.scores.last);
            let score = scored.with_tie(0).mean_key(0).score;
            let (members, stranded) = (cohorts.members(cohort), scored.stranded);
            if run_order.is_some() && members.len() >= LARGE {
                large.push(Near { number, members, score, stranded });
            } else {
                self.members(members, score, stranded, sieve);
            }
        }
        let Some(run_order) = run_order else { return };
        large.sort_unstable_by(|left, right| {
            right.score.total_cmp(&left.score).then(left.stranded.cmp(&right.stranded))
        });
        for tied in large.chunk_by(|left, right| {
            left.score.total_cmp(&right.score).is_eq() && left.stranded == right.stranded
        }) {
            let rows: usize = tied.iter().map(|near| near.members.len() - roster.gone(near.number)).sum();
            if MEMBERS_PER_ROW * (sieve.wanted() * roster.candidate_set().len() / rows + RUN) < rows {
                self.first_runs(tied, run_order, sieve);
            } else {
                tied.iter().for_each(|near| self.members(near.members, near.score, near.stranded, sieve));
            }
        }
    }

    /// Offers the rows that go with a cohort.
    fn members(&self, members: &[Member], score: f64, stranded: u8, sieve: &mut Sieve) {
        let ties = self.pass.ties;
        let mut least = sieve.least_tie(score);
        for member in members {
            let tie = ties.of(member.row, member.mixed, stranded);
            if tie >= least && self.pass.roster.single(member.row as usize).is_none() {
                sieve.offer(Key { score, tie, row: member.row });
                least = sieve.least_tie(score);
            }
        }
    }

    /// Offers the rows of cohorts that tie, run by run, until the sieve has had more than it keeps: it then knows that
    /// worse ones are missing.
    fn first_runs(&self, tied: &[Near<'_>], run_order: RunOrder, sieve: &mut Sieve) {
        let GroupPass { roster, feasible, ties, .. } = self.pass;
        let Near { score, stranded, .. } = tied[0];
        let mut is_tied = vec![false; roster.bounds.places()];
        tied.iter().for_each(|near| is_tied[near.number] = true);
        let mut offered = 0;
        for run in run_order.runs() {
            for (row, node) in run.clone().zip(&roster.candidate_set().rows[run]) {
                if feasible.verdicts[row] == Verdict::Open
                    && is_tied[roster.cohort_of(node.slot as usize)]
                    && roster.single(row).is_none()
                {
                    sieve.offer(Key {
                        score,
                        tie: ties.of(index(row), node.mixed, stranded),
                        row: index(row),
                    });
                    offered += 1;
                }
            }
            if offered > sieve.wanted() {
                return;
            }
        }
    }

    /// Offers the open ones of these rows that go with their cohorts, by the sum of their terms.
    pub(super) fn in_cohorts(&mut self, seats: &[Seat], sieve: &mut Sieve) {
        let (roster, ties) = (&self.pass.roster, self.pass.ties);
        if !roster.has_cohorts() || self.in_best_cohorts(seats, sieve) {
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
                    tie: ties.of(seat.row, seat.mixed, scored.stranded),
                    row: seat.row,
                });
            }
        }
    }

    /// Offers those of these rows that go with the best cohorts and win most ties, if they are more than the sieve keeps:
    /// it then knows that worse ones are missing. Tells whether it did.
    fn in_best_cohorts(&mut self, seats: &[Seat], sieve: &mut Sieve) -> bool {
        let (roster, ties, wanted) = (&self.pass.roster, self.pass.ties, sieve.wanted());
        if seats.len() <= wanted {
            return false;
        }
        let best = self.scores.best(self.pass);
        let expected = seats.len() * best.rows / roster.candidate_set().len();
        if expected <= wanted + wanted / 4 {
            return false;
        }
        // Twice as many as are wanted, so that chance seldom leaves too few.
        let least = ties.reached_by(2 * wanted, expected, best.stranded);
        let mut keys = Vec::with_capacity(3 * wanted);
        for seat in seats {
            let tie = ties.of(seat.row, seat.mixed, best.stranded);
            if tie >= least
                && best.contains[roster.cohort_of(seat.slot as usize)]
                && roster.single(seat.row as usize).is_none()
            {
                keys.push(Key { score: best.sum, tie, row: seat.row });
            }
        }
        if keys.len() <= wanted {
            return false;
        }
        for key in keys {
            sieve.offer(key);
        }
        true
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
