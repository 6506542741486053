//! Candidate nodes by kind: what nodes of one kind have in common is looked at once.

use std::sync::Arc;

use model::Node;

use crate::parallel;

/// Nodes of one class with the same offer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Kind {
    /// The first row of it.
    pub(crate) first: u32,
    /// Its computed class.
    pub(crate) class: u64,
    /// The first kind with the same offer, which may be this one.
    pub(crate) same_offer: u32,
}

/// The candidate nodes, and which kind each is of.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Rows<'c> {
    pub(crate) nodes: &'c [Arc<Node>],
    /// Kind of each node: a place in `kinds`.
    pub(crate) kind_of: &'c [u32],
    pub(crate) kinds: &'c [Kind],
}

impl Rows<'_> {
    /// Asks one node of each kind, and answers for every node.
    pub(crate) fn by_kind<T: Clone>(&self, mut ask: impl FnMut(&Node) -> T) -> Vec<T> {
        let answers: Vec<T> = self.kinds.iter().map(|kind| ask(self.first_of(kind))).collect();
        self.for_every_node(&answers)
    }

    /// Asks one node of each offer, and answers for every kind. Racks and versions make thousands of kinds of a few offers,
    /// and the record of each node that is asked has to be fetched from memory.
    pub(crate) fn by_offer<T: Copy>(&self, ask: impl Fn(&Node) -> T) -> Vec<T> {
        let mut answers: Vec<T> = Vec::with_capacity(self.kinds.len());
        for kind in self.kinds {
            let known = answers.get(kind.same_offer as usize).copied();
            answers.push(known.unwrap_or_else(|| ask(self.first_of(kind))));
        }
        answers
    }

    /// Gives every node the answer of its kind.
    pub(crate) fn for_every_node<T: Clone>(&self, of_kinds: &[T]) -> Vec<T> {
        self.kind_of.iter().map(|kind| of_kinds[*kind as usize].clone()).collect()
    }

    /// The node that stands for a kind.
    pub(crate) fn first_of(&self, kind: &Kind) -> &Node {
        &self.nodes[kind.first as usize]
    }

    /// Asks every node.
    pub(crate) fn each<T: Send>(&self, ask: impl Fn(&Node) -> T + Sync + Send) -> Vec<T> {
        parallel::map_nodes(self.nodes, |node| ask(node))
    }
}
