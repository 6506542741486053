//! Persistent ordered sets of ids, and of allocations by their owners.
//!
//! Ids are kept as plain numbers, so that one set is compiled for all kinds of them, at no cost when it runs.

use std::marker::PhantomData;

use model::{AllocId, DeploymentId, EvalId, NodeId};

use crate::sorted_set::SortedSet;

/// An id, which is ordered as its number is.
pub(crate) trait Id: Copy {
    fn number(self) -> u128;
    fn from_number(number: u128) -> Self;
}

macro_rules! ids {
    ($($name:ident),*) => {
        $(impl Id for $name {
            fn number(self) -> u128 {
                self.0
            }

            fn from_number(number: u128) -> Self {
                Self(number)
            }
        })*
    };
}

ids!(AllocId, DeploymentId, EvalId, NodeId);

/// A set of ids of one kind.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct IdSet<I> {
    numbers: SortedSet<u128>,
    kind: PhantomData<I>,
}

impl<I: Id> IdSet<I> {
    pub(crate) const fn is_empty(&self) -> bool {
        self.numbers.len() == 0
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = I> {
        self.numbers.iter().map(I::from_number)
    }

    pub(crate) fn insert(&mut self, id: I) {
        self.numbers.insert(id.number());
    }

    /// Inserts many ids; it is quickest if they come in order.
    pub(crate) fn insert_all(&mut self, ids: impl Iterator<Item = I>) {
        self.numbers.insert_all(&mut Vec::from_iter(ids.map(I::number)));
    }

    pub(crate) fn remove(&mut self, id: I) {
        self.numbers.remove(id.number());
    }
}

/// The number of an owner's id, and one of its allocations.
pub(crate) type OwnedAlloc = (u128, AllocId);

/// Allocations by what they belong to: a node, an evaluation or a deployment.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct AllocIndex<Owner> {
    entries: SortedSet<OwnedAlloc>,
    owner: PhantomData<Owner>,
}

impl<Owner: Id> AllocIndex<Owner> {
    pub(crate) const fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn contains(&self, owner: Owner, id: AllocId) -> bool {
        self.entries.contains((owner.number(), id))
    }

    /// The allocations of one owner, by id.
    pub(crate) fn of(&self, owner: Owner) -> impl Iterator<Item = AllocId> {
        let owner = owner.number();
        self.entries.iter_from((owner, AllocId(0))).map_while(move |(its, id)| (its == owner).then_some(id))
    }

    pub(crate) fn insert(&mut self, owner: Owner, id: AllocId) {
        self.entries.insert((owner.number(), id));
    }

    /// Inserts many entries; it is quickest if they come in the order of their allocations.
    pub(crate) fn insert_all(&mut self, entries: &mut [OwnedAlloc]) {
        sort_by_owner(entries);
        self.entries.insert_all(entries);
    }

    pub(crate) fn remove(&mut self, owner: Owner, id: AllocId) {
        self.entries.remove((owner.number(), id));
    }
}

/// Sorts by owners alone, which are often few, and keeps the order of each one's allocations.
fn sort_by_owner(entries: &mut [OwnedAlloc]) {
    entries.sort_by_key(|entry| entry.0);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_owner_has_its_own_allocations_in_order() {
        let mut index = AllocIndex::<NodeId>::default();
        for (node, alloc) in [(2, u128::MAX), (1, 5), (2, 0), (3, 0), (2, 5)] {
            index.insert(NodeId(node), AllocId(alloc));
        }
        index.remove(NodeId(2), AllocId(5));
        assert_eq!(index.of(NodeId(2)).collect::<Vec<_>>(), [AllocId(0), AllocId(u128::MAX)]);
        assert!(index.contains(NodeId(1), AllocId(5)));
    }
}
