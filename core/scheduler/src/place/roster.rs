//! The roster of a pass: what it says of each feasible row. Most rows go with their cohort. A row that was looked at
//! alone leaves its cohort for good and is a *single*, with a verdict and a score of its own.

use std::sync::Arc;

use state::columns::CHUNK;

use super::cohorts::{AllCohorts, Cohorts};
use super::ranking::RowScore;
use super::shortage::{ByShortage, Shortage};
use super::tally::Verdict;
use crate::candidate_set::{CandidateSet, index};
use crate::rank::{Bounds, DeviceTerms};
use crate::sparse::Sparse;

/// Cohorts, numbered through all chunks with the gaps that fill their columns, and singles.
#[derive(Debug, Clone)]
pub(super) struct Roster {
    candidate_set: Arc<CandidateSet>,
    /// Empty where every row is looked at alone.
    pub(super) chunks: AllCohorts,
    /// The number of the first cohort of each chunk.
    first: Vec<u32>,
    /// Scores by cohort, or the sums of terms with spreads.
    pub(super) bounds: Bounds,
    /// Sorted by cohort. Only open cohorts whose cores or devices matter have one.
    pub(super) predictions: Vec<(usize, Prediction)>,
    /// The reason why the nodes of each cohort have no room.
    pub(super) shortages: Vec<Option<Shortage>>,
    /// The numbers under which the tally counts them.
    pub(super) reasons: ByShortage<u16>,
    /// The number of members that have left each cohort.
    gone: Sparse<u16>,
    /// Each row's index in `singles` plus 1; 0 where it still belongs to its cohort.
    places: Sparse<u32>,
    singles: Vec<Single>,
}

/// The effect of cores and devices on the score of a cohort.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Prediction {
    pub(super) cores_mhz: u64,
    pub(super) devices: DeviceTerms,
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
            count += cohorts.places();
        }
        Self {
            candidate_set: Arc::clone(candidate_set),
            chunks,
            first,
            bounds: Bounds::default(),
            predictions: Vec::new(),
            shortages: Vec::new(),
            reasons: ByShortage::default(),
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

    /// Returns the number of a chunk's first cohort.
    pub(super) fn first_of(&self, chunk: usize) -> usize {
        self.first[chunk] as usize
    }

    /// Returns the prediction for a cohort.
    pub(super) fn prediction(&self, number: usize) -> Option<Prediction> {
        let position = self.predictions.binary_search_by_key(&number, |(cohort, _)| *cohort).ok()?;
        Some(self.predictions[position].1)
    }

    /// Returns the prediction for a feasible row, unless it has left its cohort.
    pub(super) fn prediction_for_row(&self, row: usize) -> Option<Prediction> {
        if !self.has_cohorts() || self.single(row).is_some() {
            return None;
        }
        self.prediction(self.cohort_of(self.candidate_set.rows[row].slot as usize))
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

    /// Returns the reason why the cohort of the feasible node in a slot has no room.
    #[inline]
    pub(super) fn exhaustion(&self, slot: usize) -> Option<u16> {
        self.shortages[self.cohort_of(slot)].map(|shortage| self.reasons[shortage as usize])
    }

    /// Whether and why a feasible row may not be used.
    pub(super) fn verdict(&self, row: usize) -> Verdict {
        match self.single(row) {
            Some(single) => single.verdict,
            None if self.has_cohorts() => self
                .exhaustion(self.candidate_set.rows[row].slot as usize)
                .map_or(Verdict::Open, Verdict::Exhausted),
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
