//! The room that a plan notes for a hold that guards data.

use std::collections::{BTreeMap, BTreeSet};

use model::{HeldRoom, Name, NodeId};

/// The room on each node, and the instances that it is for.
#[derive(Debug, Clone, Default)]
pub(super) struct NotedRoom {
    pub(super) rooms: BTreeMap<NodeId, HeldRoom>,
    /// By node, group and index.
    pub(super) instances: BTreeSet<(NodeId, Name, u32)>,
}

impl NotedRoom {
    pub(super) fn on(&mut self, node: NodeId) -> &mut HeldRoom {
        self.rooms.entry(node).or_insert_with(|| HeldRoom::empty(node))
    }
}
