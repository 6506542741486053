//! The event stream: one JSON object a line, from an index on.

use std::time::Duration;

use http_api::Watch as _;
use http_body_util::BodyExt;
use serde_json::{Value, json};
use state::Command;
use state::apply::GcBatch;

use super::populate::World;

/// The events of the first batch that a stream sends.
pub(super) async fn first_batch(world: &World, query: &str) -> Vec<Value> {
    tokio::time::timeout(Duration::from_secs(5), read_batch(world, query)).await.unwrap()
}

async fn read_batch(world: &World, query: &str) -> Vec<Value> {
    let mut body = world.open(&format!("/v1/event/stream?{query}")).await;
    loop {
        let frame = body.frame().await.unwrap().unwrap().into_data().unwrap();
        let line: Value = serde_json::from_slice(&frame).unwrap();
        if let Some(events) = line["Events"].as_array() {
            return events.clone();
        }
        assert_eq!(line, json!({}), "a line without events is a heartbeat");
    }
}

#[tokio::test]
async fn a_stream_begins_at_its_index_and_keeps_to_its_topics() {
    let world = World::populated().await;
    let events = first_batch(&world, "topic=Job:versioned&index=1").await;
    assert_eq!(events.len(), 1, "{events:?}");
    assert_eq!((&events[0]["Topic"], &events[0]["Type"]), (&json!("Job"), &json!("JobRegistered")));
    assert_eq!(events[0]["Payload"]["Job"]["Version"], 0);

    let events = first_batch(&world, "topic=Allocation:web&index=1").await;
    assert!(!events.is_empty() && events.iter().all(|event| event["Topic"] == "Allocation"), "{events:?}");
    assert_eq!(events[0]["Payload"]["Allocation"]["JobID"], "web");
}

#[tokio::test]
async fn a_stream_without_an_index_begins_with_the_oldest_entry_that_is_kept() {
    let world = World::populated().await;
    let oldest = first_batch(&world, "topic=Job&index=0").await;
    assert_eq!(first_batch(&world, "topic=Job").await, oldest);
    assert_eq!(oldest[0]["Type"], "JobRegistered");
}

#[tokio::test]
async fn a_registration_is_one_event_for_every_kind_of_job() {
    let world = World::populated().await;
    let task = json!({ "Name": "t", "Driver": "raw_exec", "Config": { "command": "/bin/true" } });
    for (field, value) in [
        ("ParameterizedJob", json!({ "Payload": "optional" })),
        ("Periodic", json!({ "Spec": "@yearly" })),
        ("Priority", json!(50)),
    ] {
        let mut job =
            json!({ "ID": field, "Type": "batch", "TaskGroups": [{ "Name": "g", "Tasks": [task] }] });
        job[field] = value;
        assert_eq!(world.put("/v1/jobs", &json!({ "Job": job })).await.status, 200);

        let events = first_batch(&world, &format!("topic=Job:{field}")).await;
        let types: Vec<_> = events.iter().map(|event| event["Type"].as_str().unwrap()).collect();
        assert_eq!(types, ["JobRegistered"], "{field}");
    }
}

#[tokio::test]
async fn what_is_removed_is_sent_as_it_last_was() {
    let world = World::populated().await;
    let job = world.get("/v1/job/web").await.json();
    let pool = json!({ "Name": "spare", "Description": "for later" });
    assert_eq!(world.put("/v1/node/pools", &pool).await.status, 200);
    let index = world.fake.snapshot().index + 1;
    for path in ["/v1/job/web?purge=true", "/v1/node/pool/spare"] {
        assert_eq!(world.ask("DELETE", path, None).await.status, 200, "{path}");
    }
    let events = first_batch(&world, &format!("topic=Job&index={index}")).await;
    assert_eq!(events[0]["Type"], "JobDeregistered");
    assert_eq!(events[0]["Payload"], json!({ "Deleted": true, "Job": job }));
    let events = first_batch(&world, &format!("topic=NodePool&index={index}")).await;
    assert_eq!(events[0]["Type"], "NodePoolDeleted");
    assert_eq!(events[0]["Payload"]["NodePool"]["Description"], "for later");
}

#[tokio::test]
async fn a_topic_with_a_malformed_key_is_refused() {
    let world = World::populated().await;
    let answer = world.get("/v1/event/stream?topic=Evaluation:::*").await;
    assert_eq!(answer.status, 400);
    assert!(answer.text.starts_with("Invalid key value pair for topic"), "{}", answer.text);
}

#[tokio::test]
async fn a_stream_that_misses_something_ends_and_says_where_to_go_on() {
    let world = World::populated().await;
    let newest = world.fake.snapshot().index + 1;
    let mut body = world.open(&format!("/v1/event/stream?index={newest}")).await;
    let mut lines = Vec::new();
    while let Some(frame) = tokio::time::timeout(Duration::from_secs(5), body.frame()).await.unwrap() {
        lines.push(serde_json::from_slice::<Value>(&frame.unwrap().into_data().unwrap()).unwrap());
        if lines.len() == 1 {
            world.fake.lose_an_event();
        }
    }
    let next = world.fake.snapshot().index + 1;
    assert_eq!((lines.len(), &lines[0], &lines[1]["ResumeIndex"]), (2, &json!({}), &json!(next)));
    assert!(lines[1]["Error"].as_str().unwrap().contains(&format!("index={next}")), "{lines:?}");

    // Who begins too early learns what is missing.
    for (index, complete) in [(next, true), (next - 2, false), (0, true)] {
        let mut body = world.open(&format!("/v1/event/stream?index={index}")).await;
        let frame = body.frame().await.unwrap().unwrap().into_data().unwrap();
        assert_eq!(&frame[..] == b"{}\n", complete, "{index}: {frame:?}");
    }
}

#[tokio::test]
async fn a_purged_node_is_sent_as_it_last_was() {
    let world = World::populated().await;
    let node = world.get("/v1/nodes").await.json()[0].clone();
    let index = world.fake.snapshot().index + 1;
    let path = format!("/v1/node/{}/purge", node["ID"].as_str().unwrap());
    assert_eq!(world.ask("PUT", &path, None).await.status, 200);
    let events = first_batch(&world, &format!("topic=Node&index={index}")).await;
    assert_eq!(events[0]["Type"], "NodeDeregistration");
    assert_eq!(events[0]["Payload"]["Node"]["Name"], node["Name"]);
}

#[tokio::test(start_paused = true)]
async fn only_stale_reads_outlast_the_leader() {
    let world = World::one_node();
    *world.fake.knows_leader.lock() = false;
    let patience = Duration::from_secs(15);
    for path in ["/v1/event/stream?topic=Job", "/v1/job/web?index=99"] {
        let answer = tokio::time::timeout(patience, world.get(path)).await.unwrap();
        assert!(answer.text.contains("No cluster leader"), "{path}: {}", answer.text);
        let stale = format!("{path}&stale");
        assert!(tokio::time::timeout(patience, world.get(&stale)).await.is_err(), "{stale}");
    }
}

#[tokio::test]
async fn the_last_of_many_topics_is_followed_too() {
    let others: Vec<_> = (0..100).map(|number| format!("topic=Job:j{number}")).collect();
    let events = first_batch(&World::one_node(), &format!("{}&topic=Node", others.join("&"))).await;
    assert_eq!(events[0]["Topic"], "Node");
}

#[tokio::test]
async fn events_have_the_types_that_nomad_gives_them() {
    let world = World::one_node();
    let from_now = |topic: &str| format!("topic={topic}&index={}", world.fake.snapshot().index + 1);
    world.run_file("too-big").await;
    let key = world.fake.snapshot().jobs().next().unwrap().key();
    let path = format!("/v1/job/{}", key.id);

    let stopped = from_now("Job");
    assert_eq!(world.put(&format!("{path}/versions/first/tag"), &json!({ "Version": 0 })).await.status, 200);
    assert_eq!(world.ask("DELETE", &path, None).await.status, 200);
    world.schedule();
    let collected = from_now("Job");
    world.fake.apply(Command::Gc(GcBatch { jobs: vec![key], ..GcBatch::default() }));
    world.run_file("web").await;
    let planned = from_now("Evaluation");
    world.schedule();
    let registered = from_now("Node");
    world.fake.apply(Command::RegisterNode { node: Box::new(testkit::big_node(1)), evals: Vec::new() });

    for (query, expected) in [
        (stopped, "JobDeregistered"),
        (collected, "JobBatchDeregistered"),
        (planned, "EvaluationUpdated"),
        (registered, "NodeRegistration"),
    ] {
        assert_eq!(first_batch(&world, &query).await[0]["Type"], expected);
    }
}

#[tokio::test]
async fn a_deleted_variable_is_marked() {
    let world = World::one_node();
    assert_eq!(world.put("/v1/var/x", &json!({ "Path": "x", "Items": { "a": "1" } })).await.status, 200);
    let index = world.ask("DELETE", "/v1/var/x", None).await.index;
    let events = first_batch(&world, &format!("topic=Variable&index={index}")).await;
    assert_eq!(events[0]["Payload"]["Deleted"], true);
}

#[tokio::test]
async fn an_index_from_the_future_gets_a_warning_and_what_happens_next() {
    let world = World::one_node();
    let mut body = world.open("/v1/event/stream?index=99999").await;
    assert_eq!(world.put("/v1/node/pools", &json!({ "Name": "spare" })).await.status, 200);
    for expected in ["Warning", "NodePoolUpserted"] {
        let line = body.frame().await.unwrap().unwrap().into_data().unwrap();
        assert!(String::from_utf8_lossy(&line).contains(expected), "{line:?}");
    }
    assert_eq!(first_batch(&world, "topic=Node&index=").await[0]["Topic"], "Node");
}
