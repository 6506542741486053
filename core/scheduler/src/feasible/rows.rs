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
    /// The first kind of the same class, which may be this one.
    pub(crate) same_class: u32,
    /// This kind or an earlier one with the same drivers and networks ([`model::offers_alike`]).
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
    /// Asks one node of each class, and answers for every node.
    pub(crate) fn by_class<T: Copy>(&self, ask: impl FnMut(&Node) -> T) -> Vec<T> {
        self.for_every_node(&self.ask_once(|kind| kind.same_class, ask))
    }

    /// Asks one of the nodes that have the same drivers, networks and ports, and answers for every kind.
    pub(crate) fn by_offer<T: Copy>(&self, ask: impl Fn(&Node) -> T) -> Vec<T> {
        self.ask_once(|kind| kind.same_offer, ask)
    }

    /// Answers for every kind, with the answer of the earlier one that `same` names where there is one. Racks, versions and
    /// devices make thousands of kinds, and the record of each node that is asked has to be fetched from memory.
    fn ask_once<T: Copy>(&self, same: impl Fn(&Kind) -> u32, mut ask: impl FnMut(&Node) -> T) -> Vec<T> {
        let mut answers: Vec<T> = Vec::with_capacity(self.kinds.len());
        for kind in self.kinds {
            let known = answers.get(same(kind) as usize).copied();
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
