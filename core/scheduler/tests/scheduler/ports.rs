//! Ports on nodes whose allocations are read only when they may be in the way.

use std::collections::BTreeSet;

use model::{Job, Node, NodeId, Outcome};
use scheduler::verify;
use serde_json::json;
use state::Snapshot;

use crate::bench::{cluster_of, committed, job, node, placed, register, with_job};

/// One node with so many dynamic ports.
fn with_ports(count: u16) -> Snapshot {
    let mut node = node(0);
    node.resources.dynamic_ports.max = node.resources.dynamic_ports.min + count - 1;
    cluster_of([node].into_iter(), "pack")
}

/// A job whose allocations have a dynamic port each.
fn listening(number: u64, count: u32) -> Job {
    let groups = json!([{
        "Name": "g", "Count": count, "Networks": [{"Mode": "host", "DynamicPorts": [{"Label": "http"}]}],
        "Tasks": [{"Name": "t", "Driver": "exec", "Resources": {"CPU": 10, "MemoryMB": 10}}],
    }]);
    Job {
        id: format!("job-{number}"),
        create_index: 20 + number,
        ..job("service", 1, &json!({"TaskGroups": groups}))
    }
}

fn ports(outcome: &Outcome) -> Vec<u16> {
    let placements = outcome.plan.placements.iter().flat_map(|run| &run.placements);
    placements.map(|placement| placement.assigned.ports[0].value).collect()
}

#[test]
fn jobs_take_the_ports_of_a_node_until_none_is_left() {
    let (mut snapshot, mut taken) = (with_ports(20), Vec::new());
    for (number, expected) in (0..).zip([6, 6, 6, 2, 0]) {
        let job = listening(number, 6);
        snapshot = with_job(&snapshot, &job);
        let outcome = register(&snapshot, &job);
        assert_eq!(placed(&outcome), expected);
        assert!(verify(&snapshot, outcome.plan.clone(), &[]).is_complete());
        taken.extend(ports(&outcome));
        snapshot = committed(&snapshot, outcome);
    }
    assert_eq!(taken.into_iter().collect::<BTreeSet<_>>().len(), 20);
}

#[test]
fn nodes_that_differ_only_in_their_ports_are_told_apart() {
    let changes: [fn(&mut Node); 3] = [
        |node| node.resources.dynamic_ports.max = node.resources.dynamic_ports.min - 1,
        |node| {
            node.reserved.ports =
                (node.resources.dynamic_ports.min..=node.resources.dynamic_ports.max).collect()
        },
        |node| node.resources.networks.iter_mut().for_each(|network| network.ip = "".into()),
    ];
    for change in changes {
        let twin = |number: u128| {
            let mut twin = Node { id: NodeId(number), ..node(0) };
            twin.resources.dynamic_ports.max = twin.resources.dynamic_ports.min + 9;
            if number > 1 {
                change(&mut twin);
            }
            twin
        };
        let job = listening(0, 4);
        let outcome = register(&with_job(&cluster_of((1..=8).map(twin), "pack"), &job), &job);
        let placements = outcome.plan.placements.iter().flat_map(|run| &run.placements);
        assert_eq!(placements.map(|placement| placement.node).collect::<Vec<_>>(), [NodeId(1); 4]);
    }
}

#[test]
fn nodes_that_keep_as_many_ports_but_other_ones_are_told_apart() {
    let twin = |number: u128| {
        let mut twin = Node { id: NodeId(number), ..node(0) };
        let min = twin.resources.dynamic_ports.min;
        twin.resources.dynamic_ports.max = min + 9;
        let first = if number == 1 { min + 10 } else { min };
        twin.reserved.ports = (first..first + 9).collect();
        twin
    };
    let groups = json!([{
        "Name": "g", "Count": 4, "Networks": [{"Mode": "host", "DynamicPorts": [{"Label": "a"}, {"Label": "b"}]}],
        "Tasks": [{"Name": "t", "Driver": "exec", "Resources": {"CPU": 10, "MemoryMB": 10}}],
    }]);
    let job = job("service", 1, &json!({"TaskGroups": groups}));
    let outcome = register(&with_job(&cluster_of((1..=8).map(twin), "pack"), &job), &job);
    let placements = outcome.plan.placements.iter().flat_map(|run| &run.placements);
    assert_eq!(placements.map(|placement| placement.node).collect::<Vec<_>>(), [NodeId(1); 4]);
}

#[test]
fn only_placements_whose_port_was_taken_meanwhile_are_rejected() {
    let (first, second) = (listening(0, 12), listening(1, 12));
    let before = with_job(&with_job(&with_ports(20), &first), &second);
    let (early, late) = (register(&before, &first), register(&before, &second));
    let (taken, wanted) = (ports(&early), ports(&late));
    let verified = verify(&committed(&before, early), late.plan.clone(), &[]);
    let free: Vec<u16> = wanted.into_iter().filter(|port| !taken.contains(port)).collect();
    assert!((1..12).contains(&free.len()), "{free:?}");
    assert_eq!(ports(&Outcome { plan: verified.plan, ..late }), free);
}

/// Three nodes of one host.
fn shared_host() -> Snapshot {
    let sibling = |number| {
        let mut sibling = Node { id: NodeId(number), ..node(0) };
        sibling.announce_shared_host();
        sibling
    };
    cluster_of((1..=3).map(sibling), "pack")
}

fn with_static_port(number: u64, count: u32, port: u16) -> Job {
    let groups = json!([{
        "Name": "g", "Count": count, "Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "http", "Value": port}]}],
        "Tasks": [{"Name": "t", "Driver": "exec", "Resources": {"CPU": 10, "MemoryMB": 10}}],
    }]);
    let task_groups = job("service", 1, &json!({"TaskGroups": groups})).task_groups;
    Job { task_groups, ..listening(number, count) }
}

#[test]
fn the_nodes_of_one_host_hand_out_a_static_port_once() {
    let mut snapshot = shared_host();
    for (number, port, expected) in [(0, 8080, 1), (1, 8080, 0), (2, 8081, 1)] {
        let job = with_static_port(number, 3, port);
        snapshot = with_job(&snapshot, &job);

        let outcome = register(&snapshot, &job);
        assert_eq!(placed(&outcome), expected, "job {number}");
        assert!(verify(&snapshot, outcome.plan.clone(), &[]).is_complete());
        snapshot = committed(&snapshot, outcome);
    }
}

#[test]
fn of_two_concurrent_plans_for_a_port_of_one_host_the_second_is_rejected() {
    let jobs = [0, 1].map(|number| with_static_port(number, 1, 8080));
    let snapshot = with_job(&with_job(&shared_host(), &jobs[0]), &jobs[1]);
    let [first, mut second] = jobs.map(|job| register(&snapshot, &job));
    second.plan.placements[0].placements[0].id = model::AllocId(1);

    assert!(!verify(&snapshot, second.plan.clone(), std::slice::from_ref(&first.plan)).is_complete());
    assert!(!verify(&committed(&snapshot, first), second.plan, &[]).is_complete());
}
