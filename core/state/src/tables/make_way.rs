//! Making way for new allocations: copying the leaves of their table that snapshots share, while the records are built.
//!
//! Ids are random, so each goes into another leaf, and a copy counts a reference to every allocation in it.

use std::collections::BTreeSet;
use std::mem::take;
use std::sync::Arc;

use imbl::OrdMap;
use model::{Alloc, AllocId, Placement};

use super::hand_over::{PARALLEL_FROM, hand_over};
use crate::State;

/// The table that is taken out of the state, the ids that are still to be looked up, and those that it has.
#[derive(Default)]
struct Lent {
    table: OrdMap<AllocId, Arc<Alloc>>,
    unchecked: Vec<AllocId>,
    taken: BTreeSet<AllocId>,
}

impl State {
    /// Returns the ids of placements that are taken already, and the records that `build` makes meanwhile. `build` must
    /// not read allocations.
    pub(crate) fn make_way(
        &mut self,
        placements: &[Placement],
        build: impl FnOnce(&Self) -> Vec<Arc<Alloc>>,
    ) -> (BTreeSet<AllocId>, Vec<Arc<Alloc>>) {
        let ids = placements.iter().map(|placement| placement.id);
        if placements.len() < PARALLEL_FROM {
            return (ids.filter(|id| self.alloc(*id).is_some()).collect(), build(self));
        }
        let lent = Lent { table: take(&mut self.allocs), unchecked: ids.collect(), taken: BTreeSet::new() };
        let (lent, built) = hand_over(lent, look_up, || build(self));
        self.allocs = lent.table;
        (lent.taken, built)
    }
}

fn look_up(Lent { table, unchecked, taken }: &mut Lent) {
    unchecked.sort_unstable();
    // Looking for a value to change copies the path to its leaf, whether or not it is there.
    taken.extend(take(unchecked).into_iter().filter(|id| table.get_mut(id).is_some()));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Builder;

    #[test]
    fn taken_ids_are_found_among_few_and_many_and_the_table_stays() {
        let (job, node) = (Arc::new(testkit::job("web")), testkit::node(1));
        let known = testkit::alloc(&job, 5, &node);
        let id = known.id;
        let before = Builder::new().node(node.clone()).job(Arc::clone(&job)).alloc(known).build();
        for count in [PARALLEL_FROM - 1, PARALLEL_FROM] {
            let mut placements: Vec<Placement> =
                (1..).take(count).map(|number| testkit::placement(AllocId(number), 0, node.id)).collect();
            placements[7].id = id;
            let mut state = before.clone();
            assert_eq!(state.make_way(&placements, |_| Vec::new()).0, BTreeSet::from([id]));
            assert!(state.allocs().map(|alloc| alloc.id).eq([id]));
        }
    }
}
