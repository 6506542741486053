//! Routes of nodes and node pools.

use http_api::{DATA_AWAITED, DATA_UNREACHABLE, Watch};
use model::NodeStatus;
use serde_json::json;
use state::Command;

use super::populate::World;

#[tokio::test]
async fn a_pool_may_be_named_like_a_route_of_a_node() {
    let world = World::one_node();
    for name in ["allocations", "drain", "eligibility", "evaluate", "purge"] {
        let path = format!("/v1/node/pool/{name}");
        let written = world.put(&path, &json!({ "Name": name })).await;
        assert_eq!(written.status, 200, "{name}: {}", written.text);
        assert_eq!(world.get(&path).await.json()["Name"], name);
    }
}

#[tokio::test]
async fn pools_have_an_algorithm_and_a_score_of_their_own() {
    let world = World::one_node();
    let put = async |scheduler: serde_json::Value| {
        let pool = json!({ "Name": "gpu", "SchedulerConfiguration": scheduler });
        world.ask("PUT", "/v1/node/pools", Some(pool.to_string())).await
    };
    for (written, algorithm, score) in [
        (json!({ "SchedulerAlgorithm": "binpack", "BinpackScore": "nomad" }), "binpack", "nomad"),
        (json!({ "SchedulerAlgorithm": "binpack" }), "binpack", "nomad"),
        (json!({ "SchedulerAlgorithm": "pack" }), "binpack", "pack"),
        (json!({ "MemoryOversubscriptionEnabled": true }), "", "-"),
    ] {
        assert_eq!(put(written.clone()).await.status, 200, "{written}");
        for seen in [world.get("/v1/node/pool/gpu").await.json(), world.get("/v1/node/pools").await.json()] {
            let pools = seen.as_array().cloned().unwrap_or_else(|| vec![seen.clone()]);
            let pool = pools.iter().find(|pool| pool["Name"] == "gpu").unwrap();
            let config = &pool["SchedulerConfiguration"];
            let words =
                ["SchedulerAlgorithm", "BinpackScore"].map(|name| config[name].as_str().unwrap_or("-"));
            assert_eq!(words, [algorithm, score], "{written}");
        }
    }
    let refused = put(json!({ "SchedulerAlgorithm": "best" })).await;
    assert_eq!(refused.status, 400, "{}", refused.text);
}

/// Runs a service with a disk that migrates.
async fn register_db(world: &World) {
    let task = json!({ "Name": "t", "Driver": "raw_exec", "Config": { "command": "/bin/true" } });
    let group =
        json!({ "Name": "db", "EphemeralDisk": { "Sticky": true, "Migrate": true }, "Tasks": [task] });
    let registered =
        world.put("/v1/jobs", &json!({ "Job": { "ID": "db", "Name": "db", "TaskGroups": [group] } })).await;
    assert_eq!(registered.status, 200, "{}", registered.text);
    world.settle();
}

#[tokio::test]
async fn heirs_of_every_release_are_told_to_wait_for_an_unreachable_node() {
    let world = World::one_node();
    register_db(&world).await;

    let holder = world.fake.snapshot().allocs().next().unwrap().id;
    let stopped = world.ask("PUT", &format!("/v1/allocation/{holder}/stop"), None).await;
    assert_eq!(stopped.status, 200, "{}", stopped.text);
    world.schedule();

    let state = world.fake.snapshot();
    let heir = state.allocs().find(|alloc| alloc.previous == holder).unwrap();
    let answer = world.open_as_heir(heir).await;
    assert_eq!(answer.status().as_u16(), 409, "the only status at which 0.2 and 0.3 keep waiting");
    assert!(answer.headers().contains_key(DATA_UNREACHABLE));

    for (awaited, expected) in [(true, 409), (false, 410)] {
        let (id, status) = (heir.node, NodeStatus::Disconnected);
        world.fake.apply(Command::SetNodeStatus { id, status, awaited, event: None, evals: Vec::new() });
        let answer = world.open_as_heir(heir).await;
        assert_eq!(
            (answer.status().as_u16(), answer.headers().contains_key(DATA_AWAITED)),
            (expected, awaited)
        );
    }

    let stopped = world.ask("DELETE", "/v1/job/db", None).await;
    assert_eq!(stopped.status, 200, "{}", stopped.text);
    world.schedule();
    let answer = world.open_as_heir(heir).await;
    assert!(answer.headers().contains_key(DATA_UNREACHABLE), "a stopped heir waits until it hears of that");
}

#[tokio::test]
async fn a_node_counts_the_allocations_that_are_yet_to_stop() {
    let world = World::one_node();
    register_db(&world).await;
    let path = format!("/v1/node/{}", world.fake.snapshot().allocs().next().unwrap().node);
    let stopping = async || world.get(&path).await.json().get("StoppingAllocs").cloned();
    assert_eq!(stopping().await, None);

    let stopped = world.ask("DELETE", "/v1/job/db", None).await;
    assert_eq!(stopped.status, 200, "{}", stopped.text);
    world.schedule();
    assert_eq!(stopping().await, Some(json!(1)));
}
