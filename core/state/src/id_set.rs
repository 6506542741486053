//! Persistent ordered sets of ids, and of allocations by their owners.
//!
//! Ids are kept as plain numbers, so that one B-tree is compiled for all kinds of them, at no cost when it runs.

use std::marker::PhantomData;

use imbl::OrdSet;
use model::{AllocId, DeploymentId, EvalId, NodeId};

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
    numbers: OrdSet<u128>,
    kind: PhantomData<I>,
}

impl<I: Id> IdSet<I> {
    pub(crate) fn is_empty(&self) -> bool {
        self.numbers.is_empty()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = I> {
        self.numbers.iter().map(|number| I::from_number(*number))
    }

    pub(crate) fn insert(&mut self, id: I) {
        self.numbers.insert(id.number());
    }

    pub(crate) fn remove(&mut self, id: I) {
        self.numbers.remove(&id.number());
    }
}

/// The number of an owner's id, and one of its allocations.
pub(crate) type OwnedAlloc = (u128, AllocId);

/// Allocations by what they belong to: a node, an evaluation or a deployment.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct AllocIndex<Owner> {
    entries: OrdSet<OwnedAlloc>,
    owner: PhantomData<Owner>,
}

impl<Owner: Id> AllocIndex<Owner> {
    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn contains(&self, owner: Owner, id: AllocId) -> bool {
        self.entries.contains(&(owner.number(), id))
    }

    /// The allocations of one owner, by id.
    pub(crate) fn of(&self, owner: Owner) -> impl Iterator<Item = AllocId> {
        let (first, last) = ((owner.number(), AllocId(0)), (owner.number(), AllocId(u128::MAX)));
        self.entries.range(first..=last).map(|entry| entry.1)
    }

    pub(crate) fn insert(&mut self, owner: Owner, id: AllocId) {
        self.entries.insert((owner.number(), id));
    }

    pub(crate) fn remove(&mut self, owner: Owner, id: AllocId) {
        self.entries.remove(&(owner.number(), id));
    }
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
