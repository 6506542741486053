//! Quotas: written, read with what is used of them, and kept from whoever may not see their namespaces.

use serde_json::{Value, json};

use super::acl::secured;
use super::populate::World;

fn quota() -> Value {
    json!({ "Name": "team", "Description": "One team", "Limits": [
        { "Region": "global", "RegionLimit": { "CPU": 5000, "MemoryMB": 3000 }, "VariablesLimit": 7 },
        { "Region": "other", "RegionLimit": { "CPU": 1 } },
    ] })
}

#[tokio::test]
async fn a_quota_is_read_with_what_is_used_of_it() {
    let world = World::populated().await;
    let put = async |path: &str, body: Value| {
        let answer = world.ask("PUT", path, Some(body.to_string())).await;
        (answer.status, answer.text)
    };
    let missing = put("/v1/namespace", json!({ "Name": "default", "Quota": "team" })).await;
    assert_eq!(missing, (500, "quota \"team\" not found".to_owned()));
    assert_eq!(put("/v1/quota/other", quota()).await.0, 400);
    assert_eq!(put("/v1/quota", quota()).await, (200, String::new()));
    assert_eq!(put("/v1/namespace", json!({ "Name": "default", "Quota": "team" })).await.0, 200);

    let spec = world.get("/v1/quota/team").await.json();
    assert_eq!(spec, world.get("/v1/quotas?prefix=te").await.json()[0]);
    let limit = &spec["Limits"][0];
    assert_eq!(limit["RegionLimit"]["Storage"]["VariablesMB"], 7);
    let usage = world.get("/v1/quota/usage/team").await.json();
    assert_eq!(usage, world.get("/v1/quota-usages").await.json()[0]);
    let used = &usage["Used"][limit["Hash"].as_str().unwrap()]["RegionLimit"];
    assert!(used["MemoryMB"].as_u64().unwrap() > 0, "{usage}");

    assert_eq!(world.ask("DELETE", "/v1/quota/team", None).await.status, 500);
    assert_eq!(put("/v1/namespace", json!({ "Name": "default" })).await.0, 200);
    assert_eq!(world.ask("DELETE", "/v1/quota/team", None).await.status, 200);
    assert_eq!(world.get("/v1/quota/team").await.status, 404);
    assert_eq!(world.ask("DELETE", "/v1/quota/team", None).await.status, 404);
}

#[tokio::test]
async fn a_quota_is_seen_by_those_who_see_one_of_its_namespaces() {
    let world = secured();
    let root = world.ask_as("", "POST", "/v1/acl/bootstrap", None).await.json();
    let root = root["SecretID"].as_str().unwrap().to_owned();
    let put = async |path: &str, body: Value| {
        let answer = world.ask_as(&root, "PUT", path, Some(body.to_string())).await;
        assert_eq!(answer.status, 200, "{path}: {}", answer.text);
        serde_json::from_str::<Value>(&answer.text).unwrap_or(Value::Null)
    };
    put("/v1/quota", quota()).await;
    let rules = r#"quota { policy = "read" } namespace "open" { policy = "read" }"#;
    put("/v1/acl/policy/reader", json!({ "Name": "reader", "Rules": rules })).await;
    let token = put("/v1/acl/token", json!({ "Type": "client", "Policies": ["reader"] })).await;
    let token = token["SecretID"].as_str().unwrap();
    let seen = async || world.ask_as(token, "GET", "/v1/quotas", None).await.json().as_array().unwrap().len();
    assert_eq!(seen().await, 1);
    put("/v1/namespace", json!({ "Name": "open", "Quota": "team" })).await;
    assert_eq!(seen().await, 1);
    put("/v1/namespace", json!({ "Name": "hidden", "Quota": "team" })).await;
    assert_eq!(seen().await, 1);
    put("/v1/namespace", json!({ "Name": "open" })).await;
    assert_eq!(seen().await, 0);
    assert_eq!(world.ask_as(token, "GET", "/v1/quota/team", None).await.status, 403);
}
