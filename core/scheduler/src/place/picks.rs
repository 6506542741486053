//! Devices that would be picked on each row if nothing were in use there, as far as scores depend on them.
//!
//! Rows refer to a short list, since most are alike.

use crate::assign::Picked;
use crate::rank::DeviceTerms;

/// What the picked devices add to a score.
pub(super) fn device_terms(picked: &Picked) -> DeviceTerms {
    DeviceTerms { affinity: picked.affinity.score(), fill: picked.affinity.fill() }
}

/// The number of recent picks that are searched for an identical one.
const NEAR: usize = 8;

/// The terms of the devices that would be picked, by row.
#[derive(Debug, Clone, Default)]
pub(crate) struct PicksByRow {
    /// Place in `known`; 0 where nothing can be picked.
    of_row: Vec<u32>,
    known: Vec<DeviceTerms>,
}

impl PicksByRow {
    /// So many rows on which nothing was picked yet.
    pub(super) fn new(rows: usize) -> Self {
        Self { of_row: vec![0; rows], known: vec![DeviceTerms::default()] }
    }

    /// Whether nothing is known of any row.
    pub(super) const fn is_empty(&self) -> bool {
        self.of_row.is_empty()
    }

    /// A number that tells different picks apart; 0 where nothing was picked.
    #[inline]
    pub(super) fn number(&self, row: usize) -> u32 {
        self.of_row.get(row).copied().unwrap_or(0)
    }

    /// Returns the terms of the picks on a row; no terms where nothing was picked.
    pub(super) fn get(&self, row: usize) -> DeviceTerms {
        self.of_row.get(row).map(|number| self.known[*number as usize]).unwrap_or_default()
    }

    /// Notes what was picked on a row.
    pub(super) fn set(&mut self, row: usize, picks: DeviceTerms) {
        let from = self.known.len().saturating_sub(NEAR).max(1);
        let same = (from..self.known.len()).rev().find(|known| self.known[*known] == picks);
        let place = same.unwrap_or_else(|| {
            self.known.push(picks);
            self.known.len() - 1
        });
        self.of_row[row] = crate::candidate_set::index(place);
    }
}
