//! Routes as other people's clients rely on them, beside what was recorded.

use http_api::Watch as _;
use serde_json::{Value, json};

use super::populate::World;

#[tokio::test]
async fn ids_are_found_by_a_prefix_without_dashes_and_in_capitals() {
    let world = World::populated().await;
    let state = world.fake.snapshot();
    let alloc = state.allocs().next().unwrap();
    for (path, id) in [
        ("allocations", alloc.id.to_string()),
        ("nodes", alloc.node.to_string()),
        ("evaluations", alloc.eval.to_string()),
        ("deployments", state.deployments().next().unwrap().id.to_string()),
    ] {
        let bare: String = id.replace('-', "").chars().take(14).collect();
        for prefix in [bare.to_uppercase(), bare] {
            let found = world.get(&format!("/v1/{path}?namespace=*&prefix={prefix}")).await.json();
            let ids: Vec<&Value> = found.as_array().unwrap().iter().map(|one| &one["ID"]).collect();
            assert_eq!(ids, [&json!(id)], "{path} {prefix}");
        }
    }
    let search = json!({ "Prefix": alloc.id.to_string().replace('-', "")[..20], "Context": "allocs" });
    let found = world.put("/v1/search?namespace=*", &search).await.json();
    assert_eq!(found["Matches"]["allocs"], json!([alloc.id.to_string()]));
}

#[tokio::test]
async fn what_is_not_there_is_stopped_already_and_has_nothing() {
    let world = World::one_node();
    let stopped = world.ask("DELETE", "/v1/job/nosuch", None).await;
    assert_eq!((stopped.status, &stopped.json()["EvalID"]), (200, &json!("")));
    for path in
        ["/v1/job/nosuch/allocations", "/v1/job/nosuch/evaluations", "/v1/allocations", "/v1/evaluations"]
    {
        let answer = world.get(path).await;
        assert_eq!((answer.status, answer.text.as_str(), answer.index), (200, "[]", 0), "{path}");
    }
    assert_eq!(world.get("/v1/node/nope/allocations").await.text, "[]");
}

#[tokio::test]
async fn a_job_without_an_id_is_invalid_and_no_bad_request() {
    let answer = World::one_node().put("/v1/validate/job", &json!({ "Job": { "Name": "a" } })).await;
    let errors = answer.json()["ValidationErrors"].to_string();
    assert!(answer.status == 200 && errors.contains("Missing job ID"), "{} {errors}", answer.status);
}

#[tokio::test]
async fn a_group_is_missed_before_its_job() {
    let world = World::one_node();
    for (group, status) in [("", 400), ("g", 404)] {
        let body = json!({ "Count": 1, "Target": { "Group": group } });
        assert_eq!(world.put("/v1/job/nosuch/scale", &body).await.status, status, "{group:?}");
    }
}

#[tokio::test]
async fn resources_are_kept_when_a_client_asks_for_it() {
    let world = World::populated().await;
    let mut job = world.get("/v1/job/web").await.json();
    let cpu = |job: &Value| job["TaskGroups"][0]["Tasks"][0]["Resources"]["CPU"].as_u64().unwrap();
    let before = cpu(&job);
    job["TaskGroups"][0]["Tasks"][0]["Resources"]["CPU"] = (before + 7).into();
    for (keep, expected) in [(true, before), (false, before + 7)] {
        let body = json!({ "Job": job, "PreserveResources": keep });
        assert_eq!(world.put("/v1/jobs", &body).await.status, 200);
        assert_eq!(cpu(&world.get("/v1/job/web").await.json()), expected, "{keep}");
    }
}

#[tokio::test]
async fn an_evaluation_keeps_what_it_placed_when_another_one_stops_it() {
    let world = World::one_node();
    world.run_file("web").await;
    world.settle();
    let placed = world.get("/v1/job/web/allocations").await.json();
    let eval = placed[0]["EvalID"].as_str().unwrap().to_owned();
    assert_eq!(world.ask("DELETE", "/v1/job/web", None).await.status, 200);
    world.settle();
    let stopped = world.get("/v1/job/web/allocations").await.json();
    assert_eq!((&stopped[0]["DesiredStatus"], &stopped[0]["EvalID"]), (&json!("stop"), &json!(eval)));
    let found = world.get(&format!("/v1/evaluation/{eval}/allocations")).await.json();
    assert_eq!(found.as_array().unwrap().len(), placed.as_array().unwrap().len());
}

#[tokio::test]
async fn a_service_that_waits_for_room_is_shown_as_running() {
    let world = World::populated().await;
    for (job, status) in [("too-big", "running"), ("gpu-train", "pending")] {
        assert_eq!(world.get(&format!("/v1/job/{job}")).await.json()["Status"], status, "{job}");
        assert_eq!(world.get(&format!("/v1/jobs?prefix={job}")).await.json()[0]["Status"], status, "{job}");
    }
}

#[tokio::test]
async fn a_write_to_an_unclean_path_stays_a_write() {
    let world = World::one_node();
    assert_eq!(world.put("/v1/job//scale", &json!({})).await.status, 307);
    assert_eq!(world.get("/v1//jobs").await.status, 301);
}

#[tokio::test]
async fn what_clients_cannot_do_is_told_before_a_job_is_registered() {
    let world = World::one_node();
    let task = json!({
        "Name": "t", "Driver": "mock_driver", "Config": { "run_for": "1h" },
        "Resources": { "Networks": [{ "MBits": 1, "DynamicPorts": [{ "Label": "h" }] }] },
        "Consul": { "Partition": "p" },
    });
    let body =
        json!({ "Job": { "ID": "old", "Type": "batch", "TaskGroups": [{ "Name": "g", "Tasks": [task] }] } });
    for path in ["/v1/validate/job", "/v1/job/old/plan", "/v1/jobs"] {
        let answer = world.put(path, &body).await;
        assert_eq!(answer.text.matches("not supported yet").count(), 1, "{path}: {}", answer.text);
        assert!(
            answer.text.contains("partitions of Consul are not supported yet"),
            "{path}: {}",
            answer.text
        );
    }
}

#[tokio::test]
async fn a_gateway_of_the_provider_consul_is_refused_with_the_setting_that_allows_it() {
    let world = World::one_node();
    let listener = json!({ "Port": 8080, "Protocol": "tcp", "Services": [{ "Name": "a" }] });
    let connect = json!({ "Gateway": { "Ingress": { "Listeners": [listener] } } });
    let service = json!({ "Name": "s", "PortLabel": "8080", "Connect": connect });
    let group = json!({ "Name": "g", "Networks": [{ "Mode": "bridge" }], "Services": [service] });
    let body = json!({ "Job": { "ID": "gateway", "TaskGroups": [group] } });
    for path in ["/v1/job/gateway/plan", "/v1/jobs"] {
        let answer = world.put(path, &body).await;
        assert_eq!(answer.status, 500, "{path}: {}", answer.text);
        assert!(answer.text.contains("mesh_for_consul_services = true"), "{path}: {}", answer.text);
    }
}

#[tokio::test]
async fn the_next_launch_is_told_in_the_zone_of_the_job() {
    let task = json!({ "Name": "t", "Driver": "mock_driver", "Config": { "run_for": "1h" } });
    let periodic =
        json!({ "Enabled": true, "SpecType": "cron", "Specs": ["0 2 * * *"], "TimeZone": "Asia/Tokyo" });
    let groups = json!([{ "Name": "g", "Tasks": [task] }]);
    let body = json!({ "Job": { "ID": "j", "Type": "batch", "Periodic": periodic, "TaskGroups": groups } });
    let world = World::one_node();
    let answer = world.put("/v1/job/j/plan", &body).await;
    assert!(answer.text.contains("T02:00:00+09:00"), "{}", answer.text);
}
