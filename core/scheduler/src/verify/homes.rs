//! Instances that return to their data on a node where room is held for the data of others.

use std::slice::from_ref;

use state::State;

use super::{Incoming, Verifier, incoming};
use crate::way_back::Homes;

impl Verifier<'_> {
    /// Lets such instances pass those holds, so that two which wait for one node do not keep each other out. All else that the plan
    /// places on that node has to fit beside the holds.
    pub(super) fn let_returns_pass(&mut self) {
        let guarded = self.holds.guarded_nodes();
        if guarded.is_empty() {
            return;
        }

        let placed = incoming(self.state, from_ref(self.plan));
        for (node, placed) in placed.into_iter().filter(|(node, _)| guarded.contains(node)) {
            let (returning, others): (Vec<_>, Vec<_>) =
                placed.into_iter().partition(|one| one.returns(self.state));
            if !returning.is_empty() && (others.is_empty() || self.has_room_for_all(node, &others)) {
                self.holds.pass_data_on(node);
            }
        }
        // Looking has taken ports.
        self.shared_ports = None;
    }
}

impl Incoming<'_> {
    fn returns(&self, state: &State) -> bool {
        let Self { job, group, placement, .. } = *self;
        let previous = placement.rare.as_ref().and_then(|rare| state.alloc(rare.previous));
        group.may_have_home()
            && Homes::of(state, job, group, placement.index, previous.map(AsRef::as_ref)).preferred
                == Some(placement.node)
    }
}
