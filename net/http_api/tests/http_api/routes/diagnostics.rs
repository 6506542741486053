//! Looking into an agent, and searching by a part of a name.

use serde_json::json;

use super::acl::secured;
use super::populate::World;
use super::shapes::check;

#[tokio::test]
async fn an_agent_reads_as_recorded() {
    check(
        &World::populated().await,
        &[
            ("427-agent-servers", ""),
            ("428-agent-schedulers", ""),
            ("433-agent-join-none", ""),
            ("436-agent-force-leave-none", ""),
            ("437-agent-join-get", ""),
            ("440-agent-monitor-bad", ""),
            ("443-agent-pprof-404", ""),
            ("445-agent-sched-config-bad", ""),
            ("451-metrics-json", ""),
            ("454-metrics-pretty", ""),
            ("471-operator-sched-get2", ""),
            ("479-operator-utilization", ""),
            ("480-operator-license-put", ""),
            ("482-operator-upgrade-check-bad", ""),
            ("490-ent-sentinel", ""),
            ("494-ent-sentinel-p", ""),
            ("037-options-jobs", ""),
            ("1114-srv-transfer-self", ""),
            ("1116-srv-agent-reload", ""),
            ("1119-srv-monitor-export-nosvc", ""),
        ],
    )
    .await;
}

#[tokio::test]
async fn a_part_of_a_name_finds_as_recorded() {
    check(
        &World::populated().await,
        &[
            ("388-search-fuzzy-all", ""),
            ("389-search-fuzzy-jobs", ""),
            ("391-search-fuzzy-node", ""),
            ("392-search-fuzzy-none", ""),
        ],
    )
    .await;
}

#[tokio::test]
async fn earlier_and_shorter_matches_come_first() {
    let world = World::populated().await;
    let found = world.put("/v1/search/fuzzy", &json!({ "Text": "canary", "Context": "jobs" })).await.json();
    assert_eq!(found["Matches"]["jobs"], json!([{ "ID": "canary-app", "Scope": ["default", "canary-app"] }]));
    let found = world.put("/v1/search/fuzzy", &json!({ "Text": "E", "Context": "jobs" })).await;
    assert_eq!(found.text, "fuzzy search query must be at least 2 characters, got 1");
}

#[tokio::test]
async fn prometheus_reads_text() {
    let world = World::populated().await;
    let answer = world.get("/v1/metrics?format=prometheus").await;
    assert_eq!(answer.content_type, "text/plain; version=0.0.4; charset=utf-8; escaping=underscores");
    assert!(answer.text.contains("nomad_client_allocated_cpu{host=\"vm\"} 390\n"), "{}", answer.text);
}

#[tokio::test]
async fn the_workers_of_a_server_are_told_what_to_do() {
    let world = World::populated().await;
    let path = "/v1/agent/schedulers/config";
    let known = world.get(path).await.json();
    assert_eq!(known["enabled_schedulers"], json!(["service", "batch", "system", "sysbatch", "_core"]));
    let set = async |body| world.put(path, &body).await.status;
    assert_eq!(set(json!({ "num_schedulers": 1, "enabled_schedulers": ["batch", "_core"] })).await, 200);
    assert_eq!(set(json!({ "num_schedulers": 3 })).await, 400, "more than the host has cores");
    assert_eq!(set(json!({ "enabled_schedulers": ["cron"] })).await, 400);
}

#[tokio::test]
async fn the_journal_is_read_of_units_of_this_program_only() {
    let world = World::populated().await;
    let path = "/v1/agent/monitor/export?plain=true&service_name=";
    let read = world.get(&format!("{path}nomadctl&logs_since=1h&follow=true")).await;
    assert!(read.text.contains(r#"unit: "nomadctl""#) && read.text.contains("follow: true"), "{}", read.text);
    for wrong in ["sshd", "--file=nomad", "nomad%20-f", "nomad&logs_since=soon", "nomad&on_disk=true"] {
        assert_eq!(world.get(&format!("{path}{wrong}")).await.status, 400, "{wrong}");
    }
}

#[tokio::test]
async fn with_acls_a_token_opens_an_agent_and_without_them_the_configuration_does() {
    for path in ["/v1/agent/host", "/v1/agent/pprof/cmdline"] {
        assert_eq!(World::one_node().get(path).await.status, 200, "{path}: enable_debug is set");
        let world = secured();
        let bootstrapped = world.ask("PUT", "/v1/acl/bootstrap", None).await.json();
        let token = bootstrapped["SecretID"].as_str().unwrap();
        assert_eq!(
            world.ask_as(token, "GET", path, None).await.status,
            200,
            "{path}: enable_debug is not set"
        );
        assert_eq!(world.get(path).await.status, 403, "{path}: without a token");
        assert_eq!(world.ask_as(token, "GET", "/debug/pprof/cmdline", None).await.status, 404);
    }
}
