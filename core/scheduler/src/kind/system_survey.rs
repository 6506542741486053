//! The nodes on which a system job may have something to do. The others run its current version, and are not examined.
//!
//! An evaluation cannot be limited to the node that it names, since the broker drops older ones of its job in its favour.
//! Limits: it takes one look at each node and allocation.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, ClientStatus, Job, NodeId};
use state::State;
use state::availability::was_unknown;

use crate::feasible::in_scope;

/// A job's nodes and allocations, less those that are settled.
#[derive(Debug, Default)]
pub(super) struct Survey {
    /// The nodes on which it may be placed, by ID.
    pub(super) usable: Vec<NodeId>,
    /// By ID.
    pub(super) allocs: Vec<Arc<Alloc>>,
    /// The number of nodes that were left out. Each has every instance of every group.
    pub(super) settled: u64,
}

impl Survey {
    pub(super) fn of(state: &State, job: &Job) -> Self {
        let key = job.key();
        let is_held = state.held_groups(&key).is_some();
        let mut by_node: Vec<_> = state.allocs_of_job(&key).map(|alloc| (alloc.node, alloc)).collect();
        by_node.sort_unstable_by_key(|(node, _)| *node);

        let (mut survey, mut rest) = (Self::default(), by_node.as_slice());
        let mut scope_by_class = BTreeMap::new();
        // Both are in the order of IDs, and the columns spare a look at the node itself.
        for (node, row) in state.nodes().zip(state.columns().in_order()) {
            if !row.ready || !*scope_by_class.entry(row.class).or_insert_with(|| in_scope(job, node)) {
                continue;
            }
            survey.keep(take_while(&mut rest, |id| id < row.id));
            let own = take_while(&mut rest, |id| id == row.id);
            if !is_held && is_settled(job, own) {
                survey.settled += 1;
            } else {
                survey.usable.push(row.id);
                survey.keep(own);
            }
        }

        survey.keep(rest);
        survey.allocs.sort_unstable_by_key(|alloc| alloc.id);
        survey
    }

    fn keep(&mut self, allocs: &[(NodeId, &Arc<Alloc>)]) {
        self.allocs.extend(allocs.iter().map(|(_, alloc)| Arc::clone(alloc)));
    }
}

fn take_while<'a, T>(rest: &mut &'a [(NodeId, T)], is_taken: impl Fn(NodeId) -> bool) -> &'a [(NodeId, T)] {
    let taken;
    (taken, *rest) = rest.split_at(rest.iter().take_while(|(node, _)| is_taken(*node)).count());
    taken
}

/// Whether a ready node has each instance once, in the current version and undisturbed.
fn is_settled(job: &Job, allocs: &[(NodeId, &Arc<Alloc>)]) -> bool {
    let live = || allocs.iter().map(|(_, alloc)| *alloc).filter(|alloc| !alloc.is_terminal());
    let is_undisturbed = |alloc: &Arc<Alloc>| {
        (alloc.job.job_modify_index, alloc.job.version) == (job.job_modify_index, job.version)
            && job.group(&alloc.group).is_some_and(|group| i64::from(alloc.index) < group.count)
            && alloc.client != ClientStatus::Unknown
            && was_unknown(alloc).is_none()
            && !alloc.transition().should_migrate()
    };
    let wanted: usize = job.task_groups.iter().map(|group| usize::try_from(group.count).unwrap_or(0)).sum();
    let distinct = || BTreeSet::from_iter(live().map(|alloc| (&alloc.group, alloc.index))).len();
    live().count() == wanted && live().all(is_undisturbed) && (wanted == 1 || distinct() == wanted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_nodes_that_lack_something_are_examined() {
        let job = Arc::new(testkit::system_job("logs"));
        let mut builder = state::Builder::new().job(Arc::clone(&job));
        for number in 1..=50 {
            let node = testkit::node(number.into());
            let alloc = Alloc { index: 0, ..testkit::alloc(&job, number, &node) };
            builder = match number {
                7 => builder.node(node),
                8 => builder.node(model::Node { eligible: false, ..node }).alloc(alloc),
                _ => builder.node(node).alloc(alloc),
            };
        }

        let survey = Survey::of(&builder.build(), &job);
        assert_eq!((survey.settled, survey.usable), (48, vec![testkit::node_id(7)]));
        assert_eq!(Vec::from_iter(survey.allocs.iter().map(|alloc| alloc.node)), [testkit::node_id(8)]);
    }
}
