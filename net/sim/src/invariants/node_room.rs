//! No node and no GPU is given more than it has, whoever led while plans were committed.
//!
//! Limits: counts what is wanted on a node. What it was told to stop may still be stopping there while the successor that
//! the same plan placed waits for it, so [`State::over_committed`], which counts that too, is no rule for every moment.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Name, Node, NodeId};
use scheduler::{Claim, NodeUse, fits};
use state::State;

/// Returns which of these nodes are over-committed.
pub(crate) fn violations<'a>(state: &State, nodes: impl Iterator<Item = &'a Arc<Node>>) -> Vec<String> {
    nodes
        .filter(|node| node.is_ready())
        .filter_map(|node| {
            if let Some((card, sum)) = overfull_card(state, node.id) {
                return Some(format!(
                    "card {card} of node {} is over-committed, {sum} in all: {}",
                    node.id,
                    load(state, node.id)
                ));
            }

            let mut used = NodeUse::default();
            for alloc in state.allocs_on_node(node.id).filter(|alloc| !alloc.is_terminal()) {
                used.add(&Claim::of(alloc));
            }
            let misfit = fits(node, &used).err()?;
            Some(format!("node {} is over-committed, {misfit:?}: {}", node.id, load(state, node.id)))
        })
        .collect()
}

/// Finds a card whose holders ask for more than all of it. It reads their jobs, so as not to trust the scheduler's accounting.
fn overfull_card(state: &State, node: NodeId) -> Option<(&Name, f64)> {
    const ROUNDING: f64 = 1e-9;

    let mut cards = BTreeMap::new();
    for alloc in state.allocs_on_node(node).filter(|alloc| !alloc.is_terminal()) {
        let tasks = alloc.task_group().into_iter().flat_map(|group| &group.tasks);
        let asks = tasks.flat_map(|task| &task.resources).flat_map(|resources| &resources.devices);
        let assigned = alloc.assigned.exclusive.iter().flat_map(|exclusive| &exclusive.tasks);

        for (ask, device) in asks.zip(assigned.flat_map(|task| &task.devices)) {
            for id in &device.ids {
                *cards.entry(id).or_insert(0.0) += ask.share.unwrap_or(1.0);
            }
        }
    }
    cards.into_iter().find(|(_, sum)| *sum > 1.0 + ROUNDING)
}

/// Returns what counts on a node, oldest last change first.
fn load(state: &State, node: NodeId) -> String {
    let mut allocs: Vec<_> = state.allocs_on_node(node).filter(|alloc| !alloc.is_terminal()).collect();
    allocs.sort_by_key(|alloc| (alloc.modify_index, alloc.id));
    let texts = allocs.iter().map(|alloc| {
        format!(
            "{} of {} version {}, {}/{}, created at {}, changed at {}",
            alloc.id.short(),
            alloc.job.id,
            alloc.job.version,
            alloc.desired,
            alloc.client,
            alloc.create_index,
            alloc.modify_index
        )
    });
    texts.collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use model::{AssignedDevice, AssignedTask, Exclusive};

    use super::*;

    #[test]
    fn a_card_with_too_many_shares_on_it_is_found() {
        let node = testkit::with_gpus(testkit::node(1), 2);
        let job = Arc::new(testkit::asking_gpu(testkit::job("web"), Some(0.5)));
        let holder = |number| {
            let [vendor, device_type, name, id] = ["nvidia", "gpu", "H200", "GPU-0"].map(Name::from);
            let devices = vec![AssignedDevice { vendor, device_type, name, ids: vec![id], share: None }];
            let tasks = vec![AssignedTask { task: "web".into(), cores: Vec::new(), cpu_shares: 0, devices }];

            let mut alloc = testkit::alloc(&job, number, &node);
            alloc.assigned.exclusive = Some(Box::new(Exclusive { tasks }));
            alloc
        };

        let excess = |count: u32| {
            let builder = state::Builder::new().node(node.clone()).job(Arc::clone(&job));
            let state = builder.allocs((0..count).map(holder)).build();
            overfull_card(&state, node.id).map(|(_, sum)| sum)
        };
        assert_eq!([2, 3].map(excess), [None, Some(1.5)]);
    }

    #[test]
    fn a_node_with_too_much_on_it_is_found() {
        let (node, job) = (testkit::node(1), Arc::new(testkit::job("web")));
        let allocs: Vec<_> = (0..9).map(|number| testkit::alloc(&job, number, &node)).collect();
        let state_of = |count: usize| {
            let builder = state::Builder::new().node(node.clone()).job(Arc::clone(&job));
            builder.allocs(allocs[..count].iter().cloned()).build()
        };
        let check = |state: State| violations(&state, state.nodes());
        assert_eq!(check(state_of(8)), Vec::<String>::new());
        let found = check(state_of(9));
        assert_eq!(found.len(), 1);
        assert!(found[0].starts_with(&format!("node {} is over-committed", node.id)), "{found:?}");
    }
}
