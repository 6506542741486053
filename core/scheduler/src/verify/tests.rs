//! Tests of plans that are verified as a whole.

use std::sync::Arc;

use model::{AssignedPort, Namespace, NodeStatus, Quota, QuotaSpecDraft, splitmix};
use serde_json::json;
use state::Builder;

use super::*;

#[test]
fn a_large_plan_loses_only_what_finds_no_room() {
    let (job, other) = (testkit::job("web"), testkit::job("other"));
    let nodes = (0..8).map(testkit::node).chain([Node { status: NodeStatus::Down, ..testkit::node(8) }]);
    let state = Builder::new().nodes(nodes).job(job.clone()).job(other.clone()).build();
    // Eight allocations fill a node.
    let full: Vec<NodeId> = (0..8).map(testkit::node_id).cycle().take(MANY).collect();
    let rejected = |more: &[NodeId], in_flight: &[Plan]| {
        let plan = testkit::plan(&testkit::eval(1, &job), &job, &[full.as_slice(), more].concat());
        verify(&state, plan, in_flight).rejected
    };
    assert!(rejected(&[], &[]).is_empty());
    // One that is full, one that is down, and one that is unknown.
    for node in [3, 8, 9].map(testkit::node_id) {
        assert_eq!(rejected(&[node], &[]), BTreeMap::from([(node, 1)]));
    }
    let earlier = testkit::plan(&testkit::eval(2, &other), &other, &full[..1]);
    assert_eq!(rejected(&[], &[earlier]), BTreeMap::from([(full[0], 1)]));
}

/// A state, a plan and an earlier plan. Each obstacle is rare, so that it is often the only one: a node that is down
/// or full, a port that is taken, a quota, a volume that nobody registered.
fn seeded(mut seed: u64) -> (State, Plan, Plan) {
    let mut below = |bound: u64| {
        seed = splitmix(seed);
        seed % bound
    };
    let (mut job, other) = (testkit::job("web"), Arc::new(testkit::job("other")));
    if below(10) == 0 {
        job = testkit::asking_csi(job, "data", "multi-node-multi-writer");
    }
    let limits = json!([{ "Region": "global", "RegionLimit": { "CPU": 500 * (1 + below(80)) } }]);
    let spec = QuotaSpecDraft::from_json(&json!({ "Name": "team", "Limits": limits })).unwrap().resolve();
    let quota = Quota { spec: spec.normalised().unwrap(), region: "global".into() };
    let namespace =
        Namespace { name: "default".to_owned(), quota: "team".to_owned(), ..Namespace::default() };
    let mut builder =
        Builder::new().quota(quota).namespace(namespace).job(job.clone()).job(Arc::clone(&other));
    for number in 0..4 {
        let mut node = testkit::node(u64::from(number));
        node.status = if below(20) == 0 { NodeStatus::Down } else { NodeStatus::Ready };
        node.resources.max_allocs = if below(8) == 0 { 3 } else { 0 };
        let running = testkit::alloc(&other, 100 + number, &node);
        builder = builder.node(node).alloc(running);
    }
    let mut plan_for = |job: &Job, most: u64| {
        let count = 1 + below(most);
        let nodes: Vec<NodeId> = (0..count).map(|_| testkit::node_id(below(4))).collect();
        let mut plan = testkit::plan(&testkit::eval(most, job), job, &nodes);
        for placement in &mut plan.placements[0].placements {
            placement.assigned.ports = Box::new([AssignedPort {
                label: "http".into(),
                value: 20_000 + u16::try_from(below(100)).unwrap(),
                to: 0,
                host_ip: "10.0.0.1".into(),
                host_network: "default".into(),
                reserved: false,
            }]);
        }
        plan
    };
    (builder.build(), plan_for(&job, 20), plan_for(&other, 4))
}

#[test]
fn a_plan_is_taken_as_a_whole_only_if_each_placement_would_be_accepted() {
    let (kept, mut taken) = (BTreeSet::new(), 0);
    for seed in 0..500 {
        let (state, plan, earlier) = seeded(seed);
        let in_flight = [earlier];
        let rulings = Round::new(&state, &plan, &in_flight, &kept).rulings;
        if Verifier::new(&state, &plan, &in_flight, &kept).takes_all(rulings.len()) {
            assert!(rulings.iter().all(|ruling| matches!(ruling, Ruling::Accepted)), "seed {seed}");
            taken += 1;
        }
    }
    assert!((50..450).contains(&taken), "both answers are common, but {taken} were taken");
}
