//! Ties in large clusters, where the best of many equal nodes are found without a look at each.

use std::collections::BTreeSet;

use model::{Job, NodeId};
use serde_json::json;

use crate::bench::{cluster_of, job, node, register, with_job};

#[test]
fn few_placements_take_the_nodes_that_many_begin_with_and_other_jobs_take_others() {
    let few = job("service", 20, &json!({}));
    let without_gpus = (0..2_100).map(node).map(|mut node| {
        node.resources.devices.clear();
        node
    });
    let empty = cluster_of(without_gpus, "pack");
    let nodes = |job: &Job| -> Vec<NodeId> {
        let plan = register(&with_job(&empty, job), job).plan;
        plan.placements.iter().flat_map(|run| &run.placements).map(|placement| placement.node).collect()
    };
    // So many are found by a look at each of the 525 smallest nodes.
    let many = nodes(&job("service", 400, &json!({})));
    assert_eq!(many.iter().collect::<BTreeSet<_>>().len(), 400);
    assert_eq!(nodes(&few), many[..20]);
    let one = job("service", 1, &json!({}));
    let firsts: BTreeSet<NodeId> =
        (0..60).map(|at| nodes(&Job { create_index: 20 + at, ..one.clone() })[0]).collect();
    assert!(firsts.len() >= 45, "{}", firsts.len());
}
