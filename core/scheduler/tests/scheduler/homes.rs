//! Instances with a sticky disk whose node is full only for a moment.

use std::sync::Arc;

use model::{Eval, NodeId, Outcome};
use scheduler::{InFlightPlans, Options, Verified, schedule, verify};
use serde_json::{Value, json};
use state::Builder;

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

/// An update of a job with the groups `db` and `web`, from and to these sizes in MB. Both run on `a`, which has 1,000.
fn resized(from: [u32; 2], to: [u32; 2], more: &str) -> World {
    let job = |[db, web]: [u32; 2], version: &str| {
        let group = |name: &str, memory: u32| {
            json!({
                "Name": name, "Count": u32::from(memory > 0), "EphemeralDisk": { "Sticky": name == "db" },
                "Tasks": [{ "Name": "t", "Driver": "exec", "Env": { "V": version }, "Resources": { "MemoryMB": memory.max(10) } }],
            })
        };
        json!({ "TaskGroups": [group("db", db), group("web", web)] })
    };
    let web = if from[1] > 0 { "alloc app 0 a running group=web id=web v=0" } else { "" };
    World::parse(&format!(
        "node a mem=1000\n{more}\njob app service {}\nalloc app 0 a running group=db\n{web}\nversion app {}\neval app job-register",
        job(from, "1"),
        job(to, "2"),
    ))
}

#[test]
fn an_instance_grows_into_the_room_of_a_group_that_is_replaced_with_it() {
    let placed = |to, more| nodes(&run(&resized([300, 600], to, more), None));
    let [a, b] = ["a", "b"].map(node_id);
    assert_eq!(placed([600, 300], ""), [a, a]);
    assert_eq!(placed([600, 600], "node b mem=1000"), [a, b]);
    assert_eq!(placed([600, 600], ""), [a], "the old `web` has nowhere to go, so only it is replaced");

    let over_quota = run(&resized([300, 600], [600, 600], "node b\nquota {\"MemoryMB\": 900}"), None);
    assert_eq!(over_quota.plan.placements.iter().map(|run| &*run.group).collect::<Vec<_>>(), ["web"]);
}

#[test]
fn the_awaited_room_is_kept_from_the_job_and_held_against_others() {
    for is_enabled in [true, false] {
        let holds = json!({ "QueueConfig": { "HoldsEnabled": is_enabled, "HoldLimit": 60_000_000_000_i64 } });
        let more = format!("config {holds}\nnode b mem=4000\njob big service mem=450\n{STOPPING}");
        let outcome = run(&resized([200, 0], [700, 340], &more), None);
        assert_eq!(nodes(&outcome), [node_id("b")]);

        let hold = outcome.created.iter().find_map(|eval| eval.hold.as_ref()).unwrap();
        assert_eq!(hold.on(node_id("a")).map(|room| (room.memory_mb, room.awaited.len())), Some((700, 2)));
    }
}

#[test]
fn a_preemption_takes_filler_and_what_is_stopping_before_an_instance_that_has_returned() {
    let preempts = json!({ "PreemptionConfig": { "ServiceSchedulerEnabled": true } });
    let world = World::parse(&format!(
        "config {preempts}\nnode a mem=1000
         job db service mem=200\nalloc db 0 a running desired=stop id=old\nversion db mem=600\nalloc db 0 a pending
         job fill service mem=280 {}\nalloc fill 0 a running
         job urgent service mem=250 {}\neval urgent job-register",
        json!({ "Priority": 10 }),
        json!({ "Priority": 90 }),
    ));
    let outcome = run(&world, None);
    let mut victims: Vec<&str> =
        outcome.plan.preemptions.iter().map(|victim| &*world.allocs[&victim.id]).collect();
    victims.sort_unstable();
    assert_eq!(victims, ["db/old", "fill/0"]);
}

/// Verifies a plan that `app` made before `db` began to wait for both nodes. Its first instance returns to `a` and grows; the second
/// is new, and is put on `node` with `a` as its runner-up. Each node has 100 MB left beside the hold, and `a` another 100 from `app`.
fn verified_beside_guards(memory: u32, node: &str) -> Verified {
    let (old, new) =
        (json!({ "Group": sticky() }), json!({ "Group": sticky(), "Task": { "Env": { "V": "2" } } }));
    let world = |eval: &str| {
        World::parse(&format!(
            "node a mem=2000\nnode b mem=1900\njob big service mem=800 count=2\n{STOPPING}
             alloc big 1 b running desired=stop
             job db service count=2 mem=100 {old}\nalloc db 0 a running\nalloc db 1 b running
             version db count=2 mem=1800 {new}
             job app service mem=100 {old}\nalloc app 0 a running\nversion app count=2 mem={memory} {new}\n{eval}"
        ))
    };
    let waiting = run(&world("eval db job-register"), None).created;
    let before = world("eval app job-register");
    let mut plan = run(&before, None).plan;
    let [_, second] = &mut plan.placements[0].placements[..] else { panic!("both instances are placed") };
    (second.node, second.runners_up) = (node_id(node), [node_id("a")].into_iter().collect());

    let waiting = waiting.into_iter().map(|eval| Eval { create_index: 1000, ..eval });
    let state = waiting.fold(Builder::from_state(before.state), Builder::eval).build();
    assert_eq!(state.holds().flat_map(|held| &held.hold.nodes).count(), 2);
    verify(&state, plan, &[])
}

#[test]
fn a_return_to_data_lets_no_other_placement_of_its_plan_take_guarded_room() {
    let elsewhere = verified_beside_guards(250, "b");
    assert_eq!((elsewhere.rejected, elsewhere.repaired), ([(node_id("b"), 1)].into(), 0));
    assert!(verified_beside_guards(250, "a").plan.placements.is_empty());
}

#[test]
fn it_passes_the_hold_if_the_other_placements_fit_beside_that() {
    assert!(verified_beside_guards(150, "a").is_complete());
}

/// An update in which `db` grows from 200 MB, and three workers shrink from 250 to 100. All are on `a`, which has 1,000.
/// Returns the group, version and node of each placement.
fn growing_beside_workers(db: u32, status: &str, other_node: &str) -> Vec<(String, u64, NodeId)> {
    let job = |db: u32, worker: u32| {
        let group = |name: &str, count: u32, memory: u32| {
            json!({
                "Name": name, "Count": count, "EphemeralDisk": { "Sticky": name == "db" }, "Update": { "MaxParallel": 1 },
                "Tasks": [{ "Name": "t", "Driver": "exec", "Resources": { "MemoryMB": memory } }],
            })
        };
        json!({ "TaskGroups": [group("db", 1, db), group("worker", 3, worker)] })
    };
    let workers: Vec<_> =
        (0..3).map(|index| format!("alloc app {index} a running group=worker id=w{index}")).collect();
    let mut world = World::parse(&format!(
        "node a mem=1000\n{other_node}\njob app service {}\nalloc app 0 a {status} group=db\n{}\nversion app {}\neval app job-register",
        job(200, 250),
        workers.join("\n"),
        job(db, 100),
    ));
    let first = world.state.job_version(&world.eval.as_ref().unwrap().job, 0).unwrap();
    let stable = model::Job { stable: true, ..model::Job::clone(first) };
    world.state = Builder::from_state(world.state).job_version(stable).build();

    let plan = run(&world, None).plan;
    let mut placed: Vec<_> = plan
        .placements
        .iter()
        .map(|run| (run.group.to_string(), run.job_version, run.placements[0].node))
        .collect();
    placed.sort();
    placed
}

fn on(group: &str, version: u64, node: &str) -> (String, u64, NodeId) {
    (group.to_owned(), version, node_id(node))
}

#[test]
fn an_instance_that_grows_waits_for_the_later_steps_of_a_group_that_shrinks() {
    let placed = |db, other_node| growing_beside_workers(db, "running", other_node);
    assert_eq!(placed(650, "node b mem=2000"), [on("worker", 1, "b")]);
    assert_eq!(placed(650, ""), [on("worker", 1, "a")], "its wait keeps no room from the others");
    assert_eq!(placed(1100, "node b mem=2000")[0], on("db", 1, "b"), "it would never fit");
}

#[test]
fn if_it_has_ended_meanwhile_it_returns_with_the_stable_version() {
    assert_eq!(growing_beside_workers(650, "complete", "node b mem=2000")[0], on("db", 0, "a"));
}
