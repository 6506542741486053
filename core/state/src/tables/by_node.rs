//! Entering new allocations by their nodes: into the columns and the index.
//!
//! For a large plan that is half of the work, and it needs no other table, so a thread of rayon does it meanwhile.

use std::mem::take;
use std::sync::Arc;

use model::{Alloc, NodeId};

use super::hand_over::{PARALLEL_FROM, hand_over};
use crate::State;
use crate::alloc_index::AllocIndex;
use crate::columns::{NodeColumns, Room};

/// The tables that are taken out of the state, and the allocations that they still lack.
#[derive(Default)]
struct Lent {
    columns: NodeColumns,
    index: AllocIndex<NodeId>,
    lacking: Vec<Arc<Alloc>>,
}

impl State {
    /// Enters new allocations by their nodes, and has `rest` enter them elsewhere. `rest` must neither read nor change
    /// the columns or the index by node.
    pub(super) fn enter_by_node(
        &mut self,
        allocs: Vec<Arc<Alloc>>,
        rest: impl FnOnce(&mut Self, &[Arc<Alloc>]),
    ) {
        if allocs.len() < PARALLEL_FROM {
            rest(self, &allocs);
            enter(&mut self.columns, &mut self.allocs_by_node, allocs);
            return;
        }
        let (columns, index) = (take(&mut self.columns), take(&mut self.allocs_by_node));
        let lent = Lent { columns, index, lacking: allocs.clone() };
        let (lent, ()) = hand_over(lent, enter_lacking, || rest(self, &allocs));
        (self.columns, self.allocs_by_node) = (lent.columns, lent.index);
    }
}

fn enter_lacking(Lent { columns, index, lacking }: &mut Lent) {
    enter(columns, index, take(lacking));
}

fn enter(columns: &mut NodeColumns, index: &mut AllocIndex<NodeId>, mut allocs: Vec<Arc<Alloc>>) {
    allocs.sort_unstable_by_key(|alloc| (alloc.node, alloc.id));
    index.insert_all(&mut Vec::from_iter(allocs.iter().map(|alloc| (alloc.node, alloc.id))));
    for alloc in allocs.iter().filter(|alloc| !alloc.client_terminal()) {
        columns.hold(alloc, Room::of_alloc(alloc));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Builder;

    #[test]
    fn few_and_many_allocations_are_entered_as_they_are_one_by_one() {
        let job = Arc::new(testkit::job("web"));
        let nodes: Vec<_> = (0..7).map(testkit::node).collect();
        let empty = Builder::new().nodes(nodes.clone()).job(Arc::clone(&job)).build();
        for count in [PARALLEL_FROM - 1, PARALLEL_FROM] {
            let places = (0..).zip(nodes.iter().cycle().take(count));
            let allocs: Vec<_> =
                places.map(|(number, node)| Arc::new(testkit::alloc(&job, number, node))).collect();
            let (mut singly, mut at_once) = (empty.clone(), empty.clone());
            for alloc in &allocs {
                singly.put_alloc(&job.key(), Arc::clone(alloc));
            }
            at_once.put_new_allocs(&job.key(), allocs);
            assert_eq!(at_once.alloc_count(), count);
            assert_eq!(at_once.allocs_by_node, singly.allocs_by_node);
            assert!(at_once.columns().in_order().eq(singly.columns().in_order()));
        }
    }
}
