//! Rights of a task's identity, and ACL events in the event stream.

use http_body_util::BodyExt;
use serde_json::{Value, json};

use super::acl::secured;
use super::populate::World;

/// A cluster with its first token.
async fn begin() -> (World, String) {
    let world = secured();
    let root = world.ask_as("", "POST", "/v1/acl/bootstrap", None).await.json();
    (world, root["SecretID"].as_str().unwrap().to_owned())
}

async fn put(world: &World, token: &str, path: &str, body: Value) -> Value {
    let answer = world.ask_as(token, "PUT", path, Some(body.to_string())).await;
    assert_eq!(answer.status, 200, "{path}: {}", answer.text);
    serde_json::from_str(&answer.text).unwrap_or(Value::Null)
}

#[tokio::test]
async fn a_task_reads_its_own_variables_and_what_policies_of_its_job_allow() {
    let (world, root) = begin().await;
    for path in ["nomad/jobs", "nomad/jobs/web", "nomad/jobs/web/g/t", "nomad/jobs/db", "shared/x"] {
        put(&world, &root, &format!("/v1/var/{path}"), json!({ "Path": path, "Items": { "a": "1" } })).await;
    }
    let rules = r#"namespace "default" { capabilities = ["list-jobs"]
        variables { path "shared/*" { capabilities = ["read"] } } }"#;
    let job = json!({ "Namespace": "default", "JobID": "web" });
    put(&world, &root, "/v1/acl/policy/of-web", json!({ "Name": "of-web", "Rules": rules, "JobACL": job }))
        .await;
    let mut seen = String::new();
    for token in ["workload.default.web", "workload.default.db", "workload.other.web"] {
        seen += &format!("{token}:");
        for (method, path) in [
            ("GET", "/v1/var/nomad/jobs"),
            ("GET", "/v1/var/nomad/jobs/web"),
            ("GET", "/v1/var/nomad/jobs/web/g/t"),
            ("GET", "/v1/var/nomad/jobs/db"),
            ("GET", "/v1/var/shared/x"),
            ("PUT", "/v1/var/nomad/jobs/web"),
            ("GET", "/v1/jobs"),
            ("GET", "/v1/nodes"),
            ("GET", "/v1/acl/tokens"),
        ] {
            let body =
                (method == "PUT").then(|| json!({ "Path": "nomad/jobs/web", "Items": {} }).to_string());
            seen += &format!(" {}", world.ask_as(token, method, path, body).await.status);
        }
        seen.push('\n');
    }
    expect_test::expect![[r#"
        workload.default.web: 200 200 200 403 200 403 200 403 403
        workload.default.db: 200 403 403 200 403 403 403 403 403
        workload.other.web: 403 403 403 403 403 403 403 403 403
    "#]]
    .assert_eq(&seen);
}

#[tokio::test]
async fn the_event_stream_tells_managers_of_acls_and_nobody_a_secret() {
    let (world, root) = begin().await;
    put(
        &world,
        &root,
        "/v1/acl/policy/p",
        json!({ "Name": "p", "Rules": r#"namespace "*" { policy = "write" }"# }),
    )
    .await;
    let token = put(&world, &root, "/v1/acl/token", json!({ "Type": "client", "Policies": ["p"] })).await;
    let secret = token["SecretID"].as_str().unwrap();
    world.ask_as(&root, "DELETE", "/v1/acl/policy/p", None).await;
    let topics = "/v1/event/stream?index=1&topic=ACLPolicy&topic=ACLToken";
    let mut body = world.open_as(&root, "GET", topics, None).await.into_body();
    let (mut kinds, mut text) = (Vec::new(), String::new());
    while kinds.len() < 4 {
        let line = body.frame().await.unwrap().unwrap().into_data().unwrap();
        text += &String::from_utf8_lossy(&line);
        let line: Value = serde_json::from_slice(&line).unwrap();
        let events = line["Events"].as_array().cloned().unwrap_or_default();
        let shown = |event: &Value| {
            let document = &event["Payload"][event["Topic"].as_str().unwrap()];
            format!("{} {}", event["Type"], document["Name"])
        };
        kinds.extend(events.iter().map(shown));
    }
    let wanted = [
        r#""ACLTokenUpserted" "Bootstrap Token""#,
        r#""ACLPolicyUpserted" "p""#,
        r#""ACLTokenUpserted" """#,
        r#""ACLPolicyDeleted" "p""#,
    ];
    assert_eq!(kinds, wanted);
    assert!(!text.contains(secret) && !text.contains(&root), "{text}");
    let other = world.open_as(secret, "GET", topics, None).await.into_body().collect().await.unwrap();
    assert!(other.to_bytes().is_empty(), "whoever does not manage tokens is told nothing");
}

#[tokio::test]
async fn what_is_deleted_of_acls_is_sent_as_it_last_was() {
    let (world, root) = begin().await;
    let method = json!({
        "Name": "m", "Type": "JWT", "TokenLocality": "local", "MaxTokenTTL": "1h",
        "Config": { "JWKSURL": "http://127.0.0.1:1/keys" },
    });
    put(&world, &root, "/v1/acl/auth-method", method).await;
    put(&world, &root, "/v1/acl/policy/p", json!({ "Name": "p", "Rules": r#"node { policy = "read" }"# }))
        .await;
    for (kind, id, document) in [
        ("role", "ID", json!({ "Name": "r", "Policies": [{ "Name": "p" }] })),
        ("token", "AccessorID", json!({ "Name": "t", "Type": "client", "Policies": ["p"] })),
        ("binding-rule", "ID", json!({ "AuthMethod": "m", "BindType": "policy", "BindName": "p" })),
    ] {
        let made = put(&world, &root, &format!("/v1/acl/{kind}"), document).await;
        let path = format!("/v1/acl/{kind}/{}", made[id].as_str().unwrap());
        assert_eq!(world.ask_as(&root, "DELETE", &path, None).await.status, 200, "{path}");
    }
    assert_eq!(world.ask_as(&root, "DELETE", "/v1/acl/auth-method/m", None).await.status, 200);
    for (topic, key, pointer, value) in [
        ("ACLRole", "r", "/ACLRole/Name", "r"),
        ("ACLToken", "*", "/ACLToken/Name", "t"),
        ("ACLBindingRule", "m", "/ACLBindingRule/BindName", "p"),
        ("ACLAuthMethod", "m", "/AuthMethod/Type", "JWT"),
    ] {
        let path = format!("/v1/event/stream?index=1&topic={topic}:{key}");
        let mut body = world.open_as(&root, "GET", &path, None).await.into_body();
        let deleted = async {
            loop {
                let line = body.frame().await.unwrap().unwrap().into_data().unwrap();
                let line: Value = serde_json::from_slice(&line).unwrap();
                if line["Events"][0]["Type"] == format!("{topic}Deleted") {
                    break line["Events"][0]["Payload"].clone();
                }
            }
        };
        let payload = tokio::time::timeout(std::time::Duration::from_secs(10), deleted).await.unwrap();
        assert_eq!(payload.pointer(pointer), Some(&json!(value)), "{payload}");
    }
}

#[tokio::test]
async fn a_policy_shows_its_rules_as_json() {
    let (world, root) = begin().await;
    let rules = "host_volume \"data*\" {\n policy = \"write\"\n}\nplugin {\n policy = \"list\"\n}\n";
    put(&world, &root, "/v1/acl/policy/p", json!({ "Name": "p", "Rules": rules })).await;
    let policy = world.ask_as(&root, "GET", "/v1/acl/policy/p", None).await.json();
    let volume =
        json!({ "Capabilities": ["mount-readonly", "mount-readwrite"], "Name": "data*", "Policy": "write" });
    assert_eq!(policy["RulesJSON"]["HostVolumes"], json!([volume]));
    assert_eq!(policy["RulesJSON"]["Plugin"], json!({ "Policy": "list" }));
    assert_eq!(policy["RulesJSON"]["Raw"], rules);
}

#[tokio::test]
async fn a_job_mounts_the_volumes_that_its_writer_may_mount() {
    let (world, root) = begin().await;
    let mut seen = String::new();
    for (name, rules) in [
        ("nothing", ""),
        ("reader", r#"host_volume "data-*" { policy = "read" }"#),
        ("writer", r#"host_volume "data-*" { policy = "write" }"#),
    ] {
        let rules = format!("namespace \"default\" {{ policy = \"write\" }}\n{rules}");
        put(&world, &root, &format!("/v1/acl/policy/{name}"), json!({ "Name": name, "Rules": rules })).await;
        let token = json!({ "Type": "client", "Policies": [name] });
        let token = put(&world, &root, "/v1/acl/token", token).await;
        seen += &format!("{name}:");
        for (source, read_only) in [("data-1", true), ("data-1", false), ("other", true)] {
            let volume = json!({ "Name": "v", "Type": "host", "Source": source, "ReadOnly": read_only });
            let task = json!({ "Name": "t", "Driver": "mock_driver" });
            let group = json!({ "Name": "g", "Count": 1, "Tasks": [task], "Volumes": { "v": volume } });
            let job = json!({ "ID": "j", "Name": "j", "Type": "service", "TaskGroups": [group] });
            let body = json!({ "Job": job }).to_string();
            let secret = token["SecretID"].as_str().unwrap();
            for path in ["/v1/jobs", "/v1/job/j/plan"] {
                seen += &format!(" {}", world.ask_as(secret, "PUT", path, Some(body.clone())).await.status);
            }
        }
        seen.push('\n');
    }
    expect_test::expect![[r#"
        nothing: 403 403 403 403 403 403
        reader: 200 200 403 403 403 403
        writer: 200 200 200 200 403 403
    "#]]
    .assert_eq(&seen);
}
