//! Changes that a plan made so far to the counts of its own job: the log that every pass follows.

use std::collections::BTreeMap;

use model::{Job, Name, NodeId};

use crate::cluster::Cluster;

/// Changes in their order, which can be read for one group without going through those of the others.
#[derive(Debug, Clone, Default)]
pub(crate) struct Log {
    changes: Vec<Change>,
    /// Places of the first `sorted` changes, by group.
    by_group: BTreeMap<Name, Vec<usize>>,
    /// Places of those among them that are on another row than the change before.
    moves: Vec<usize>,
    sorted: usize,
}

impl Log {
    /// The allocations that a job has before the plan, each as if it was added.
    pub(crate) fn existing(cluster: &Cluster<'_>, job: &Job) -> Self {
        let key = job.key();
        let allocs = cluster.snapshot().allocs_of_job(&key).filter(|alloc| !alloc.client_terminal());
        let changes = allocs.map(|alloc| Change {
            node: alloc.node,
            row: cluster.row(alloc.node),
            group: alloc.group.clone(),
            kind: ChangeKind::Added,
            live: !alloc.is_terminal(),
        });
        Self { changes: changes.collect(), ..Self::default() }
    }

    pub(crate) fn push(&mut self, change: Change) {
        self.changes.push(change);
    }

    pub(crate) fn all(&self) -> &[Change] {
        &self.changes
    }

    /// The changes of one group from a place on; without a group, those of all.
    pub(crate) fn of(&mut self, group: Option<&str>, from: usize) -> Vec<&Change> {
        let Some(group) = group else { return self.changes[from..].iter().collect() };
        self.sort();
        let places = self.by_group.get(group).map_or(&[][..], Vec::as_slice);
        let places = &places[places.partition_point(|place| *place < from)..];
        places.iter().map(|place| &self.changes[*place]).collect()
    }

    /// The rows that changed from a place on, once for each series of changes on one row.
    pub(crate) fn rows(&mut self, from: usize) -> impl Iterator<Item = usize> {
        self.sort();
        let first = self.moves.partition_point(|place| *place <= from).saturating_sub(1);
        self.moves[first..].iter().filter_map(|place| self.changes[*place].row)
    }

    fn sort(&mut self) {
        let moved = |place: &usize| *place == 0 || self.changes[*place - 1].row != self.changes[*place].row;
        self.moves.extend((self.sorted..self.changes.len()).filter(moved));
        for run in self.changes[self.sorted..].chunk_by(|left, right| left.group == right.group) {
            let places = self.by_group.entry(run[0].group.clone()).or_default();
            places.extend(self.sorted..self.sorted + run.len());
            self.sorted += run.len();
        }
    }
}

/// One allocation of the job more, or less.
#[derive(Debug, Clone)]
pub(crate) struct Change {
    pub(crate) node: NodeId,
    /// Row of the node; none when it is no candidate.
    pub(crate) row: Option<usize>,
    pub(crate) group: Name,
    pub(crate) kind: ChangeKind,
    /// Whether it counts, or counted, for spreads and distinct properties.
    pub(crate) live: bool,
}

/// The direction of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChangeKind {
    Added,
    Removed,
}
