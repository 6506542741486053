//! The goal `pack`: empties the least used nodes into the fullest (best fit decreasing). A node is emptied as a whole or not at all.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, NodeId, Share};
use scheduler::Destination;
use state::State;
use state::tables::held_by;

use super::draft::Draft;
use super::plan::{occupied_nodes, work_on};

/// Keeps instances of a group apart between nodes that are equally full.
const SIBLING_PENALTY: f64 = 1e-6;

/// Empties nodes until none is left that can be. If moves are scarce, it begins with the nodes that take the fewest.
pub(super) fn search(draft: &mut Draft<'_>, are_moves_scarce: bool, go_on: &dyn Fn() -> bool) {
    let mut occupied: BTreeSet<NodeId> = occupied_nodes(&draft.state);
    loop {
        let mut nodes: Vec<_> = occupied
            .iter()
            .map(|node| {
                let count = if are_moves_scarce { work_on(&draft.state, *node).count() } else { 0 };
                let load: f64 = work_on(&draft.state, *node).map(|alloc| size(&draft.state, alloc)).sum();
                (count, load, *node)
            })
            .collect();
        nodes.sort_by(|left, right| left.0.cmp(&right.0).then(left.1.total_cmp(&right.1)));

        let before = occupied.len();
        for (.., node) in nodes.into_iter().take_while(|_| go_on()) {
            if empty(draft, node, &occupied) {
                occupied.remove(&node);
            }
        }
        if occupied.len() == before {
            return;
        }
    }
}

fn empty(draft: &mut Draft<'_>, node: NodeId, occupied: &BTreeSet<NodeId>) -> bool {
    let mut work: Vec<(f64, Arc<Alloc>)> =
        work_on(&draft.state, node).map(|alloc| (size(&draft.state, alloc), Arc::clone(alloc))).collect();
    if !work.iter().all(|(_, alloc)| draft.may_move(alloc)) {
        return false;
    }
    work.sort_by(|left, right| right.0.total_cmp(&left.0));

    let mark = draft.mark();
    let rate =
        |to: &Destination| (to.gain.is_harmless() && occupied.contains(&to.node)).then(|| tightness(to));
    let is_empty = work.iter().all(|(_, alloc)| draft.relocate(alloc, rate));
    if !is_empty {
        draft.go_back(mark);
    }
    is_empty
}

/// Rates a fuller node higher.
pub(super) fn tightness(to: &Destination) -> f64 {
    to.fill - SIBLING_PENALTY * f64::from(to.siblings)
}

/// Returns the sum of the fractions of its node's CPU, memory and devices that an allocation has.
#[expect(clippy::cast_precision_loss, reason = "only the order matters")]
fn size(state: &State, alloc: &Alloc) -> f64 {
    let Some(node) = state.node(alloc.node) else { return 0.0 };
    let devices = node.resources.devices.iter().map(|device| device.instances.len() as u64).sum();
    let has = [node.resources.cpu_mhz.into(), node.resources.memory_mb, Share::devices(devices).millionths()];
    held_by(alloc).into_iter().zip(has).map(|(held, has)| held as f64 / has.max(1) as f64).sum()
}
