//! Jobs of many groups.

use std::collections::BTreeSet;

use model::{Node, NodeStatus};
use scheduler::verify;
use serde_json::json;
use state::Builder;

use crate::bench::{cluster, job, placed, register, with_groups};

#[test]
fn only_the_first_thousand_groups_that_fail_name_their_near_misses() {
    let mut large = job("service", 1, &json!({}));
    large.task_groups[0].tasks[0].resources.as_mut().unwrap().memory_mb = 1 << 20;
    let large = with_groups(large, 1_002);
    let failed = register(&cluster(1, &large, "pack"), &large).eval.failed;
    assert_eq!(failed.values().filter(|metric| metric.pass.nodes_exhausted == 1).count(), 1_002);
    assert_eq!(failed.values().filter(|metric| !metric.pass.near_misses.is_empty()).count(), 1_000);
}

#[test]
fn a_system_job_names_near_misses_for_a_thousand_groups_as_well() {
    let rule = json!({"LTarget": "${attr.kernel.name}", "Operand": "=", "RTarget": "windows"});
    let nowhere = with_groups(job("system", 1, &json!({"Constraints": [rule]})), 1_002);
    let failed = register(&cluster(1, &nowhere, "pack"), &nowhere).eval.failed;
    assert_eq!(failed.values().filter(|metric| metric.pass.nodes_filtered == 1).count(), 1_002);
    assert_eq!(failed.values().filter(|metric| !metric.pass.near_misses.is_empty()).count(), 1_000);
}

#[test]
fn the_groups_of_a_system_job_see_what_the_others_took() {
    let system = with_groups(job("system", 1, &json!({})), 100);
    let outcome = register(&cluster(4, &system, "pack"), &system);
    // The nodes have room for 32, 64, 128 and 256.
    assert_eq!(placed(&outcome), 32 + 64 + 100 + 100);
    assert_eq!(outcome.eval.failed.len(), 100 - 32);
    let groups: BTreeSet<&str> = outcome.plan.placements.iter().map(|run| &*run.group).collect();
    assert_eq!((groups.len(), outcome.plan.placements.len()), (100, 100));
}

#[test]
fn rules_of_the_job_hold_across_its_groups() {
    let hosts = json!({"Operand": "distinct_hosts", "RTarget": "true"});
    let racks = json!({"Operand": "distinct_property", "LTarget": "${meta.rack}", "RTarget": "1"});
    for (rule, room) in [(hosts, 100), (racks, 75)] {
        let apart = with_groups(job("service", 2, &json!({"Constraints": [rule]})), 60);
        let outcome = register(&cluster(100, &apart, "pack"), &apart);
        let placements = outcome.plan.placements.iter().flat_map(|run| &run.placements);
        let nodes: BTreeSet<_> = placements.map(|placement| placement.node).collect();
        assert_eq!((placed(&outcome), nodes.len()), (room, room));
        assert!(outcome.eval.failed.values().all(|metric| metric.pass.nodes_filtered == 100));
    }
}

#[test]
fn repairs_keep_the_distinct_rules() {
    let hosts = json!({"Operand": "distinct_hosts", "RTarget": "true"});
    let racks = json!({"Operand": "distinct_property", "LTarget": "${meta.rack}", "RTarget": "1"});
    for (rule, by_rack, groups) in [(hosts, false, 4), (racks, true, 75)] {
        let apart = with_groups(job("service", 1, &json!({"Constraints": [rule]})), groups);
        let before = cluster(150, &apart, "pack");
        let plan = register(&before, &apart).plan;
        let down = plan.placements[..2].iter().map(|run| Node {
            status: NodeStatus::Down,
            ..Node::clone(before.node(run.placements[0].node).unwrap())
        });
        let after = Builder::from_state((*before).clone()).nodes(down).build();
        let verified = verify(&after, plan, &[]);
        let placements = verified.plan.placements.iter().flat_map(|run| &run.placements);
        let nodes = placements.map(|placement| after.node(placement.node).unwrap());
        let values: Vec<&str> =
            nodes.map(|node| if by_rack { &*node.meta["rack"] } else { &*node.name }).collect();
        assert_eq!(values.iter().collect::<BTreeSet<_>>().len(), values.len(), "{values:?}");
        assert_eq!(values.len() + verified.rejected.len(), groups as usize);
        assert!(by_rack || verified.repaired == 2, "{}", verified.repaired);
    }
}
