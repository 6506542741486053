//! Cohorts: the scores that evaluations share never outlive the state that they were derived from.

use std::sync::Arc;

use model::{Job, Outcome};
use serde_json::{Value, json};
use state::{Builder, Snapshot};

use crate::bench::{cluster, cluster_of, committed, job, node, placed, register, with_groups, with_job};

/// The same state, of which the scheduler has not seen anything yet.
fn unseen(snapshot: &Snapshot) -> Snapshot {
    let node = (**snapshot.node(node(0).id).unwrap()).clone();
    Arc::new(Builder::from_state((**snapshot).clone()).node(node).build())
}

fn best_scores(outcome: &Outcome) -> Vec<u64> {
    let placements = outcome.plan.placements.iter().flat_map(|run| &run.placements);
    placements.map(|placement| placement.scores[0].score.to_bits()).collect()
}

#[test]
fn a_plan_does_not_depend_on_the_snapshots_that_were_scheduled_before() {
    let first = job("service", 40, &json!({}));
    let empty = cluster(600, &first, "pack");
    let mut snapshot = Arc::clone(&empty);
    for number in 0..5 {
        let job = Job { id: format!("job-{number}"), create_index: 20 + number, ..first.clone() };
        snapshot = with_job(&snapshot, &job);
        let outcome = register(&snapshot, &job);
        assert_eq!(outcome.plan, register(&unseen(&snapshot), &job).plan, "{number}");
        snapshot = committed(&snapshot, outcome);
    }
    assert_eq!(register(&empty, &first).plan, register(&unseen(&empty), &first).plan);
}

#[test]
fn nodes_that_move_between_cohorts_are_ranked_as_if_all_were_sorted_anew() {
    let rules = json!({
        "Constraints": [{"LTarget": "${meta.rack}", "Operand": "!=", "RTarget": "r3"}],
        "Affinities": [{"LTarget": "${node.class}", "Operand": "=", "RTarget": "class-1", "Weight": 5}],
    });
    // Cohorts begin, grow, run out of room and end; with `spread` many nodes change, and end up alike.
    for (algorithm, nodes) in [("pack", 300), ("spread", 20), ("spread", 300)] {
        let mut snapshot = cluster(nodes, &job("batch", 1, &rules), algorithm);
        let mut seen = Vec::new();
        for number in 0..12_u32 {
            let (kind, count) = [("batch", 1), ("service", 3), ("batch", 35)][number as usize % 3];
            let (id, create_index) = (format!("job-{number}"), 20 + u64::from(number));
            let job = Job { id, create_index, ..job(kind, count, &rules) };
            snapshot = with_job(&snapshot, &job);
            let outcome = register(&snapshot, &job);
            assert_eq!(outcome.plan, register(&unseen(&snapshot), &job).plan, "{algorithm} {number}");
            seen.push((Arc::clone(&snapshot), job, outcome.plan.clone()));
            snapshot = committed(&snapshot, outcome);
        }
        // Backwards, nodes get their room back.
        for (snapshot, job, plan) in seen.iter().rev() {
            assert_eq!(register(snapshot, job).plan, *plan, "{algorithm} {}", job.id);
        }
    }
}

#[test]
fn each_of_many_groups_sees_the_room_that_those_before_it_took() {
    let one = job("batch", 300, &json!({}));
    let many = with_groups(job("batch", 1, &json!({})), 300);
    let snapshot = cluster(300, &many, "pack");
    let outcome = register(&snapshot, &many);
    assert_eq!(placed(&outcome), 300);
    assert_eq!(best_scores(&outcome), best_scores(&register(&cluster(300, &one, "pack"), &one)));
    assert_eq!(outcome.plan.placements.last().unwrap().pass.nodes_exhausted, 9);
    // The room that a plan takes is not taken for the next evaluation.
    assert_eq!(register(&snapshot, &many).plan, outcome.plan);
}

#[test]
fn the_best_nodes_of_a_spread_are_in_order_while_allocations_leave_filtered_nodes() {
    let targets: Vec<_> = (0..20).map(|rack| json!({"Value": format!("r{rack}"), "Percent": 5})).collect();
    let mut rules =
        json!({"Spreads": [{"Attribute": "${meta.rack}", "Weight": 50, "SpreadTarget": targets}]});
    let first = job("batch", 100, &rules);
    let empty = cluster(300, &first, "pack");
    let outcome = register(&empty, &first);
    let mut runs = outcome.plan.placements.clone();
    // Every rack has nodes in both datacenters. The smallest ones, which were filled, are in the first.
    rules["Constraints"] = json!([{"LTarget": "${node.datacenter}", "Operand": "=", "RTarget": "dc2"}]);
    let second = Job { version: 1, job_modify_index: 2_000, ..job("batch", 100, &rules) };
    let moved = register(&with_job(&committed(&empty, outcome), &second), &second);
    assert!(placed(&moved) > 0);
    runs.extend(moved.plan.placements);
    for placement in runs.iter().flat_map(|run| &run.placements) {
        let scores = &placement.scores;
        assert_eq!(scores.len(), 5);
        assert!(scores.is_sorted_by(|one, next| one.score >= next.score - 1e-9), "{scores:?}");
    }
}

#[test]
fn a_spread_over_large_sets_chooses_the_nodes_that_a_look_at_each_does() {
    let spreads = json!([{"Attribute": "${node.class}", "Weight": 50}]);
    // Filters nothing, but has every row looked at alone.
    let limit = json!([{"LTarget": "${meta.rack}", "Operand": "distinct_property", "RTarget": "1000"}]);
    for (algorithm, kind, count) in
        [("pack", "service", 30), ("pack", "batch", 150), ("spread", "service", 90)]
    {
        let nodes = |rules: serde_json::Value| -> Vec<_> {
            let job = job(kind, count, &rules);
            let outcome = register(&cluster(1_200, &job, algorithm), &job);
            assert_eq!(placed(&outcome), count as usize);
            outcome.plan.placements.iter().flat_map(|run| &run.placements).map(|one| one.node).collect()
        };
        let alone = nodes(json!({"Spreads": spreads, "Constraints": limit}));
        assert_eq!(nodes(json!({"Spreads": spreads})), alone, "{algorithm} {kind}");
    }
}

/// Returns a group of one task with these resources, and with a network that has these static ports.
fn group_with(resources: &Value, ports: &[u16]) -> Value {
    let ports: Vec<_> =
        ports.iter().map(|port| json!({"Label": format!("p{port}"), "Value": port})).collect();
    json!({
        "Name": "g",
        "Networks": [{"Mode": "host", "ReservedPorts": ports}],
        "Tasks": [{"Name": "t", "Driver": "exec", "Resources": resources}],
    })
}

#[test]
fn cohorts_of_ports_numa_nodes_and_device_ids_are_judged_like_each_of_their_nodes() {
    let by_id = |pattern: &str, share: Option<f64>| {
        let rule = json!({"LTarget": "${device.ids}", "Operand": "regexp", "RTarget": pattern});
        json!({"CPU": 100, "Devices": [{"Name": "nvidia/gpu", "Count": 1, "Share": share, "Constraints": [rule]}]})
    };
    let on_numa_node = |cores: u32| json!({"CPU": 0, "Cores": cores, "NUMA": {"Affinity": "require"}});
    let groups = [
        group_with(&json!({"CPU": 300}), &[80]),
        group_with(&json!({"CPU": 200}), &[443, 80]),
        group_with(&on_numa_node(1), &[]),
        group_with(&on_numa_node(3), &[443]),
        group_with(&by_id("-0$", Some(0.5)), &[]),
        group_with(&by_id("6-1$|8-0$", None), &[]),
    ];
    let with_two_numa_nodes = |number: u32| {
        let mut node = node(number);
        node.resources.cores.iter_mut().for_each(|core| core.numa = u8::from(core.id % 2 == 1));
        node
    };

    for algorithm in ["pack", "spread"] {
        let mut snapshot = cluster_of((0..300).map(with_two_numa_nodes), algorithm);
        for (number, group) in (0..).zip(groups.iter().cycle().take(4 * groups.len())) {
            let job_of = |group: &Value, count: u32| {
                let mut job = job("batch", count, &json!({"TaskGroups": [group]}));
                job.task_groups[0].count = count.into();
                Job { id: format!("job-{number}"), create_index: 20 + number, ..job }
            };
            let judged = |group: &Value| {
                let outcome = register(&with_job(&snapshot, &job_of(group, 1)), &job_of(group, 1));
                let metrics = outcome.plan.placements.iter().map(|run| run.pass.dimension_exhausted.clone());
                (best_scores(&outcome), metrics.collect::<Vec<_>>())
            };
            // A task with a network of its own has every node examined.
            let mut one_by_one = group.clone();
            one_by_one["Tasks"][0]["Resources"]["Networks"] = json!([{"MBits": 0}]);
            assert_eq!(judged(group), judged(&one_by_one), "{algorithm} {number}");

            let filler =
                job_of(group, if group["Tasks"][0]["Resources"]["Devices"].is_null() { 70 } else { 9 });
            snapshot = with_job(&snapshot, &filler);
            snapshot = committed(&snapshot, register(&snapshot, &filler));
        }
    }
}
