//! GPUs in explanations, simulations, the devices of a node and the pages.

use model::Node;
use serde_json::{Value, json};
use state::Command;

use super::populate::World;

/// A node with 4,000 MHz and two cards.
fn gpu_node(number: u64) -> Node {
    testkit::with_gpus(testkit::node(number), 2)
}

fn world(gpu_nodes: u64, plain_nodes: u64) -> World {
    let world = World::with_node(gpu_node(1));
    for node in (2..=gpu_nodes).map(gpu_node).chain((100..100 + plain_nodes).map(testkit::node)) {
        world.fake.apply(Command::RegisterNode { node: Box::new(node), evals: Vec::new() });
    }
    world
}

fn job(id: &str, count: u32, cpu: u32, share: Option<f64>) -> Value {
    let resources = json!({ "CPU": cpu, "Devices": [{ "Name": "nvidia/gpu", "Count": 1, "Share": share }] });
    let task = json!({ "Name": "t", "Driver": "mock_driver", "Resources": resources });
    json!({ "Job": { "ID": id, "Type": "batch", "TaskGroups": [{ "Name": "g", "Count": count, "Tasks": [task] }] } })
}

async fn run(world: &World, job: &Value) {
    let answer = world.put("/v1/jobs", job).await;
    assert_eq!(answer.status, 200, "{}", answer.text);
    world.settle();
}

async fn explain(world: &World, id: &str) -> Value {
    world.get(&format!("/v1/job/{id}/explain")).await.json()["Groups"][0].take()
}

async fn what_if(world: &World, job: &Value) -> Value {
    world.put("/v1/whatif", &json!({ "Run": job })).await.json()
}

#[tokio::test]
async fn all_views_agree_on_used_free_and_stranded_gpus() {
    let world = world(1, 1);
    let hog = job("hog", 1, 4_000, Some(0.25));
    let expected = json!({ "Total": 2, "Used": 0.25, "Free": 1.75, "Stranded": 1.75 });

    let simulated = what_if(&world, &hog).await;
    assert_eq!(simulated["Before"]["GPUs"], json!({ "Total": 2, "Used": 0, "Free": 2, "Stranded": 0 }));
    assert_eq!(simulated["After"]["GPUs"], expected);

    run(&world, &hog).await;
    let node = gpu_node(1).id;
    assert_eq!(explain(&world, "hog").await["GPUs"], expected);
    assert_eq!(world.get(&format!("/v1/node/{node}/devices")).await.json()[0]["Usage"], expected);
    for page in ["overview", "topology?colour=gpu", &format!("client/{node}"), "job/hog?view=placement"] {
        let html = world.get(&format!("/v1/ui/{page}")).await.text;
        assert!(html.contains("0.25 used, 1.75 free (1.75 stranded)"), "{page}: {html}");
    }
}

#[tokio::test]
async fn nodes_with_busy_gpus_are_listed_before_nodes_without_any() {
    let world = world(2, 30);
    run(&world, &job("busy", 4, 2_000, None)).await;
    run(&world, &job("late", 1, 2_000, None)).await;

    let group = explain(&world, "late").await;
    assert_eq!(group["Ask"]["Devices"], json!([{ "Name": "nvidia/gpu", "Amount": 1 }]));
    assert_eq!(group["Changes"][0]["Stopping"][0]["JobID"], "busy");

    let in_use = r#"has "nvidia/gpu/H200" (2 of 2 in use)"#;
    let details = [0, 1, 2].map(|row| group["Nodes"][row]["Lacks"][0]["Detail"].as_str().unwrap());
    assert_eq!(details, [in_use, in_use, r#"has no "nvidia/gpu""#]);
    assert_eq!(group["Metric"]["NearestMiss"][1]["Detail"], in_use);
}

#[tokio::test]
async fn a_share_that_fits_on_no_card_may_be_lowered_or_freed() {
    let world = world(1, 0);
    run(&world, &job("busy", 2, 100, Some(0.7))).await;
    run(&world, &job("late", 1, 100, Some(0.5))).await;

    let group = explain(&world, "late").await;
    let detail = &group["Nodes"][0]["Lacks"][0]["Detail"];
    assert_eq!(detail, r#"has "nvidia/gpu/H200" (1.4 of 2 in use, at most 0.3 free on one)"#);
    assert_eq!(group["Changes"][0]["To"], 300_000);
    assert_eq!(group["Changes"][1]["By"], 200_000);
}

#[tokio::test]
async fn a_simulation_marks_ties_and_names_the_real_victims() {
    let world = world(8, 0);
    let config = json!({ "PreemptionConfig": { "BatchSchedulerEnabled": true } });
    assert_eq!(world.put("/v1/operator/scheduler/configuration", &config).await.status, 200);

    let filler = job("filler", 16, 100, None);
    assert_eq!(what_if(&world, &filler).await["Moves"][0]["Tied"], true);
    run(&world, &filler).await;

    let mut urgent = job("urgent", 5, 100, None);
    urgent["Job"]["Priority"] = 90.into();
    let simulated = what_if(&world, &urgent).await;
    run(&world, &urgent).await;

    let moves = simulated["Moves"].as_array().unwrap();
    let victims: Vec<_> = moves.iter().filter(|change| change["Preempted"] == true).collect();
    assert_eq!(victims.len(), 5);
    for victim in victims {
        let path = format!("/v1/allocation/{}", victim["AllocID"].as_str().unwrap());
        assert_eq!(world.get(&path).await.json()["DesiredStatus"], "evict");
    }
}
