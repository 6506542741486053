//! Evicted allocations that have to end before another one starts in their room.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, AllocId};

use crate::State;

impl State {
    /// Returns the allocations on its node that `alloc` displaces, ended or not; `others` are further ones whose room it may have. Those that
    /// it replaces or evicts may have been waiting for victims of their own.
    #[must_use]
    pub fn victims_of(&self, alloc: &Alloc, others: impl IntoIterator<Item = AllocId>) -> Vec<&Arc<Alloc>> {
        let inherited = self.lineage(alloc.previous).flat_map(|previous| evicted_by(previous));
        let mut queue: Vec<AllocId> = evicted_by(alloc).chain(inherited).chain(others).collect();

        let (mut seen, mut victims) = (BTreeSet::new(), Vec::new());
        while let Some(id) = queue.pop() {
            if let Some(victim) = self.alloc(id)
                && victim.node == alloc.node
                && seen.insert(id)
            {
                queue.extend(evicted_by(victim));
                victims.push(victim);
            }
        }
        victims
    }
}

fn evicted_by(alloc: &Alloc) -> impl Iterator<Item = AllocId> {
    alloc.rare.iter().flat_map(|rare| rare.preempted.iter().copied())
}
