//! A request for one placement.

use std::collections::BTreeSet;

use model::{Alloc, AllocId, NodeId, TaskGroup};

/// One allocation to place.
#[derive(Debug, Clone, Default)]
pub(crate) struct Request {
    /// The id that it will have.
    pub(crate) id: AllocId,
    /// Number in its name.
    pub(crate) index: u32,
    /// Whether it runs beside the allocation that it is to replace.
    pub(crate) is_canary: bool,
    /// Nodes on which earlier attempts failed.
    pub(crate) penalty: BTreeSet<NodeId>,
    /// Node that has its data, or to which a rebalance moves it; tried first.
    pub(crate) preferred: Option<NodeId>,
    /// Node with another disk of its instance; tried next.
    pub(crate) second_choice: Option<NodeId>,
    /// Node with the disk that it would lose on any other.
    pub(crate) disk: Option<NodeId>,
}

impl Request {
    /// Returns the instance whose place it takes. A canary is one more, unless it shares a sticky volume with its instance.
    pub(crate) fn heir_of(&self, group: &TaskGroup) -> Option<u32> {
        (!self.is_canary || group.sticky_volumes().next().is_some()).then_some(self.index)
    }

    /// Returns a test for whether it takes over from an allocation of its job that has ended.
    pub(crate) fn takes_over<'g>(&self, group: &'g TaskGroup) -> impl Fn(&Alloc) -> bool + use<'g> {
        let index = self.heir_of(group);
        move |alloc| Some(alloc.index) == index && *alloc.group == *group.name
    }
}
