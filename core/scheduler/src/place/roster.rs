//! The roster of a pass: what it says of each feasible row. Most rows go with their cohort. A row that was looked at
//! alone leaves its cohort for good and is a *single*, with a verdict and a score of its own.

use std::sync::Arc;

use state::columns::CHUNK;

use super::cohorts::{AllCohorts, Cohorts};
use super::ranking::RowScore;
use super::tally::Verdict;
use crate::candidate_set::{CandidateSet, index};
use crate::rank::{Bounds, LANES};
use crate::sparse::Sparse;

/// Cohorts, numbered through all chunks with the gaps that fill their columns, and singles.
#[derive(Debug, Clone)]
pub(super) struct Roster {
    candidate_set: Arc<CandidateSet>,
    /// Empty where every row is looked at alone.
    chunks: AllCohorts,
    /// The number of the first cohort of each chunk.
    first: Vec<u32>,
    /// Scores by cohort, or the sums of terms with spreads.
    pub(super) bounds: Bounds,
    /// The reason why the nodes of each cohort have no room.
    exhausted: Sparse<Option<u16>>,
    /// The number of members that have left each cohort.
    gone: Sparse<u16>,
    /// Each row's index in `singles` plus 1; 0 where it still belongs to its cohort.
    places: Sparse<u32>,
    singles: Vec<Single>,
}

/// A row that was looked at alone.
#[derive(Debug, Clone, Copy)]
pub(super) struct Single {
    pub(super) row: u32,
    pub(super) verdict: Verdict,
    /// None unless it is open.
    pub(super) score: Option<RowScore>,
}

impl Roster {
    /// Every row in its cohort, and all of them open.
    pub(super) fn new(candidate_set: &Arc<CandidateSet>, chunks: AllCohorts) -> Self {
        let mut count = 0;
        let mut first = Vec::with_capacity(chunks.len());
        for (_, cohorts) in chunks.iter() {
            first.push(index(count));
            count += cohorts.columns().len() * LANES;
        }
        Self {
            candidate_set: Arc::clone(candidate_set),
            chunks,
            first,
            bounds: Bounds::default(),
            exhausted: Sparse::new(count),
            gone: Sparse::new(count),
            places: Sparse::new(candidate_set.len()),
            singles: Vec::new(),
        }
    }

    pub(super) fn candidate_set(&self) -> &CandidateSet {
        &self.candidate_set
    }

    /// Whether any row goes with a cohort.
    pub(super) fn has_cohorts(&self) -> bool {
        !self.chunks.is_empty()
    }

    /// The number of the cohort of the feasible node in a slot.
    #[inline]
    pub(super) fn cohort_of(&self, slot: usize) -> usize {
        self.first[slot / CHUNK] as usize + self.chunks[slot / CHUNK].1.of_slot(slot)
    }

    /// The chunk of a cohort, and its place there.
    pub(super) fn cohort(&self, number: usize) -> (&Cohorts, usize) {
        let chunk = self.first.partition_point(|first| *first as usize <= number) - 1;
        (&self.chunks[chunk].1, number - self.first[chunk] as usize)
    }

    /// The same for cohorts whose numbers rise, without a search for each; leaves out those that all rows have left.
    pub(super) fn cohorts(
        &self,
        numbers: impl Iterator<Item = usize>,
    ) -> impl Iterator<Item = (usize, &Cohorts, usize)> {
        let mut chunk = 0;
        numbers.filter_map(move |number| {
            while self.first.get(chunk + 1).is_some_and(|next| *next as usize <= number) {
                chunk += 1;
            }
            let (cohorts, cohort) = (&*self.chunks[chunk].1, number - self.first[chunk] as usize);
            (cohorts.members(cohort).len() > self.gone(number)).then_some((number, cohorts, cohort))
        })
    }

    /// Returns the number of rows that still belong to a cohort.
    pub(super) fn left_in(&self, number: usize) -> usize {
        let (cohorts, cohort) = self.cohort(number);
        cohorts.members(cohort).len() - self.gone(number)
    }

    /// Returns the number of members that have left a cohort.
    pub(super) fn gone(&self, number: usize) -> usize {
        usize::from(self.gone.get(number))
    }

    /// Notes that the nodes of a cohort have no room, for the reason of this number.
    pub(super) fn exhaust(&mut self, number: usize, reason: u16) {
        *self.exhausted.get_mut(number) = Some(reason);
    }

    /// Whether and why a feasible row may not be used.
    pub(super) fn verdict(&self, row: usize) -> Verdict {
        match self.single(row) {
            Some(single) => single.verdict,
            None if self.has_cohorts() => {
                let cohort = self.cohort_of(self.candidate_set.rows[row].slot as usize);
                self.exhausted.get(cohort).map_or(Verdict::Open, Verdict::Exhausted)
            }
            None => Verdict::Open,
        }
    }

    /// A row, if it has left its cohort.
    #[inline]
    pub(super) fn single(&self, row: usize) -> Option<&Single> {
        self.places.get(row).checked_sub(1).map(|place| &self.singles[place as usize])
    }

    pub(super) fn singles(&self) -> &[Single] {
        &self.singles
    }

    /// Notes what holds for a feasible row alone; returns what did before, unless it went with its cohort.
    pub(super) fn set(&mut self, single: Single) -> Option<Single> {
        let place = self.places.get_mut(single.row as usize);
        if let Some(known) = place.checked_sub(1) {
            return Some(std::mem::replace(&mut self.singles[known as usize], single));
        }
        self.singles.push(single);
        *place = index(self.singles.len());
        if self.has_cohorts() {
            let cohort = self.cohort_of(self.candidate_set.rows[single.row as usize].slot as usize);
            *self.gone.get_mut(cohort) += 1;
        }
        None
    }
}
