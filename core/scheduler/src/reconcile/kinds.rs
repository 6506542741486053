//! The allocations of a group, sorted for its reconciliation.

use std::sync::Arc;

use model::{Alloc, StopReason, Timestamp};
use state::availability;

use super::canary::take;
use super::outcome::{GroupOutcome, Stop};

/// The allocations of a group by what is done with them.
#[derive(Debug, Clone, Default)]
pub(super) struct Kinds {
    pub(super) untainted: Vec<Arc<Alloc>>,
    /// On a client that is away, or back and not running yet, while a replacement counts in their place.
    pub(super) away: Vec<Arc<Alloc>>,
    pub(super) migrate: Vec<Arc<Alloc>>,
    pub(super) lost: Vec<Arc<Alloc>>,
    pub(super) now: Vec<Arc<Alloc>>,
    pub(super) later: Vec<(Timestamp, Arc<Alloc>)>,
}

impl Kinds {
    pub(super) fn all(&self) -> impl Iterator<Item = &Arc<Alloc>> {
        self.untainted.iter().chain(&self.migrate).chain(&self.now).chain(&self.lost)
    }

    /// Gives up the numbers that a lower count cuts off, even while lower ones are missing, and replaces none beyond the count if there
    /// are too many. Another instance would have to go instead, with its data.
    pub(super) fn drop_beyond(&mut self, count: usize, outcome: &mut GroupOutcome) {
        let has_too_many = self.all().filter(|alloc| !alloc.is_canary()).count() > count;
        let is_beyond = |alloc: &Alloc| alloc.index as usize >= count && !alloc.is_canary();
        let is_cut_off = |alloc: &Alloc| availability::is_cut_off(alloc, count as i64);
        let ends = |alloc: &Alloc| is_cut_off(alloc) || (has_too_many && is_beyond(alloc));
        self.lost.retain(|alloc| !ends(alloc));
        let dropped =
            [take(&mut self.untainted, is_cut_off), take(&mut self.migrate, ends), take(&mut self.now, ends)];
        for alloc in dropped.concat() {
            outcome.desired.stop += 1;
            outcome.stops.push(Stop::new(alloc, StopReason::NotNeeded));
        }
    }
}
