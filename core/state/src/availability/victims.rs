//! Evicted or stopped allocations that have to end before another one starts in their room.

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

    /// Returns further allocations whose room `alloc` may have, as long as anything is stopping on its node: those that stop on its
    /// ports, cores or devices, and the victims of what its plan placed there before it.
    #[must_use]
    pub fn also_displaced_by(&self, alloc: &Alloc) -> Vec<AllocId> {
        if self.columns().node(alloc.node).is_none_or(|row| row.stopping_allocs == 0) {
            return Vec::new();
        }

        let turn = |alloc: &Alloc| (alloc.job.group_position(&alloc.group), alloc.index);
        let mut displaced = Vec::new();
        for other in self.allocs_on_node(alloc.node).filter(|other| other.id != alloc.id) {
            if other.desired.is_terminal()
                && !other.client_terminal()
                && other.assigned.collides_with(&alloc.assigned)
            {
                displaced.push(other.id);
            }
            if evicted_by(other).next().is_some() && other.eval == alloc.eval && turn(other) < turn(alloc) {
                displaced.extend(evicted_by(other));
            }
        }
        displaced
    }
}

fn evicted_by(alloc: &Alloc) -> impl Iterator<Item = AllocId> {
    alloc.rare.iter().flat_map(|rare| rare.preempted.iter().copied())
}
