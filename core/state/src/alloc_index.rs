//! A persistent index of allocations by their owners.

use model::AllocId;

use crate::sorted_set::SortedSet;

/// Allocations by what they belong to: a node, an evaluation or a deployment.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct AllocIndex<Owner: Ord + Copy> {
    entries: SortedSet<(Owner, AllocId)>,
}

impl<Owner: Ord + Copy> AllocIndex<Owner> {
    pub(crate) const fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn contains(&self, owner: Owner, id: AllocId) -> bool {
        self.entries.contains((owner, id))
    }

    /// The allocations of one owner, by id.
    pub(crate) fn of(&self, owner: Owner) -> impl Iterator<Item = AllocId> {
        self.entries.iter_from((owner, AllocId(0))).map_while(move |(its, id)| (its == owner).then_some(id))
    }

    pub(crate) fn insert(&mut self, owner: Owner, id: AllocId) {
        self.entries.insert((owner, id));
    }

    /// Inserts many entries; it is quickest if they come in the order of their allocations.
    pub(crate) fn insert_all(&mut self, entries: &mut [(Owner, AllocId)]) {
        // A stable sort by owners alone, which are often few, keeps each one's allocations in order.
        entries.sort_by_key(|&(owner, _)| owner);
        self.entries.insert_all(entries);
    }

    pub(crate) fn remove(&mut self, owner: Owner, id: AllocId) {
        self.entries.remove((owner, id));
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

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
