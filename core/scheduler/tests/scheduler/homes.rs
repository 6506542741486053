//! Instances with a sticky disk whose node is full only for a moment.

use std::sync::Arc;

use model::{NodeId, Outcome};
use scheduler::{InFlightPlans, Options, schedule};
use serde_json::{Value, json};

use crate::world::{World, node_id};

const STOPPING: &str = "alloc big 0 a running desired=stop id=old";
const RUNNING: &str = "alloc big 0 a running";

/// An update of `db`, which runs on `a` beside these allocations of `big`. The node has room for `db` and one of them.
fn update_beside(neighbours: &[&str], group: &Value) -> World {
    let (old, new) = (json!({ "Group": group }), json!({ "Group": group, "Task": { "Env": { "V": "2" } } }));
    World::parse(&format!(
        "node a mem=2000\nnode b mem=2000\njob big service mem=1200\n{}
         job db service mem=100 {old}\nalloc db 0 a running\nversion db mem=100 {new}\neval db job-register",
        neighbours.join("\n")
    ))
}

fn sticky() -> Value {
    json!({ "EphemeralDisk": { "Sticky": true } })
}

fn run(world: &World, in_flight: Option<&InFlightPlans>) -> Outcome {
    let options = Options { now: world.now, in_flight, ..Options::default() };
    schedule(&Arc::new(world.state.clone()), world.eval.as_ref().unwrap(), &options).unwrap()
}

fn nodes(outcome: &Outcome) -> Vec<NodeId> {
    outcome.plan.placements.iter().flat_map(|run| &run.placements).map(|placement| placement.node).collect()
}

#[track_caller]
fn assert_waits(outcome: &Outcome) {
    assert_eq!(nodes(outcome), []);
    assert!(outcome.plan.stops.is_empty(), "the old version goes on");
    assert!(outcome.created.iter().any(|eval| !eval.wait_until.is_never()), "it is looked at again");
}

#[test]
fn an_instance_waits_while_a_neighbour_and_its_replacement_both_hold_room() {
    assert_waits(&run(&update_beside(&[STOPPING, RUNNING], &sticky()), None));
    assert_eq!(nodes(&run(&update_beside(&[RUNNING], &sticky()), None)), [node_id("a")]);
}

#[test]
fn it_also_waits_while_that_replacement_is_in_flight() {
    let world = update_beside(&[RUNNING], &sticky());
    let big = model::Job {
        priority: 90,
        ..model::Job::clone(world.state.jobs().find(|job| job.id == "big").unwrap())
    };
    let mut plans = InFlightPlans::default();
    plans.add(&world.state, &testkit::plan(&testkit::eval(9, &big), &big, &[node_id("a")]));
    assert_waits(&run(&world, Some(&plans)));
}

#[test]
fn a_node_that_stays_full_is_not_awaited() {
    let full = update_beside(&[STOPPING, RUNNING, "alloc big 1 a running"], &sticky());
    assert_eq!(nodes(&run(&full, None)), [node_id("b")]);
}

#[test]
fn a_disk_that_migrates_does_not_wait() {
    let group = json!({ "EphemeralDisk": { "Sticky": true, "Migrate": true } });
    assert_eq!(nodes(&run(&update_beside(&[STOPPING, RUNNING], &group), None)), [node_id("b")]);
}

#[test]
fn other_instances_are_placed_meanwhile() {
    let outcome = run(
        &update_beside(&[STOPPING, RUNNING], &json!({ "Count": 2, "EphemeralDisk": { "Sticky": true } })),
        None,
    );
    let placed = outcome.plan.placements.iter().flat_map(|run| &run.placements);
    assert_eq!(
        Vec::from_iter(placed.map(|placement| (placement.index, placement.node))),
        [(1, node_id("b"))]
    );
}

#[test]
fn a_gang_does_not_change_racks_while_only_one_of_its_members_fits() {
    let group = json!({ "EphemeralDisk": { "Sticky": true }, "Gang": { "Same": "${meta.rack}" } });
    let (old, new) = (json!({ "Group": group }), json!({ "Group": group, "Task": { "Env": { "V": "2" } } }));
    let world = World::parse(&format!(
        "node a mem=2000 meta.rack=1 attr.nomad.gangs=true
         node b mem=2000 meta.rack=2 attr.nomad.gangs=true
         job big service mem=700\n{STOPPING}\n{RUNNING}
         job db service count=2 mem=500 {old}\nalloc db 0 a running\nalloc db 1 a running
         version db count=2 mem=500 {new}\neval db job-register"
    ));
    assert_waits(&run(&world, None));
}
