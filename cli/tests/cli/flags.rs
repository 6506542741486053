//! Flags and commands of Nomad that scripts use: each reaches the agent, or does what it says.

use serde_json::{Value, json};

use crate::agent::Agent;
use crate::{Ran, run};

const ID: &str = "333dc0f2-6a0f-e033-d1a3-ac9aa3d47fc5";

/// Runs a command against an agent; returns how it went and all requests, a line each.
fn against(answers: &[(&str, u16, &str)], command: &str, rest: &[&str]) -> (Ran, String) {
    let agent = Agent::start(answers);
    let mut words: Vec<&str> = command.split(' ').collect();
    words.extend(["-address", agent.address.as_str()]);
    words.extend_from_slice(rest);
    (run(&words), agent.asked().join("\n"))
}

#[test]
fn flags_become_part_of_the_request() {
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str, text: &str| {
        let path = folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path.to_str().unwrap().to_owned()
    };
    let volume = file("volume.hcl", "name = \"v\"\ntype = \"host\"\n");
    let job = file("job.hcl", "job \"j\" {\n task \"t\" {\n driver = \"exec\"\n }\n}\n");
    let (volume, job) = (volume.as_str(), job.as_str());
    let config = r#"{"SchedulerConfig":{"SchedulerAlgorithm":"binpack","ModifyIndex":1}}"#;
    let volumes = json!([{ "ID": ID }]).to_string();
    let answers =
        [("GET /v1/operator/scheduler/configuration", 200, config), ("GET /v1/volumes", 200, &volumes)];
    for (command, rest, wanted) in [
        ("acl token create", &["-accessor", ID, "-policy", "p"][..], "\"AccessorID\":\"333dc0f2-"),
        ("volume create", &["-id", ID, volume], "\"ID\":\"333dc0f2-"),
        ("volume register", &["-id", ID, volume], "\"ID\":\"333dc0f2-"),
        ("volume create", &["-id", "333d", volume], "\"ID\":\"333dc0f2-"),
        ("volume register", &["-id", "333d", volume], "\"ID\":\"333dc0f2-"),
        ("volume delete", &["-type", "host", "-force", ID], "force=true"),
        ("volume claim list", &["-volume-name", "data"], "volume_name=data"),
        ("job run", &["-preserve-resources", job], "\"PreserveResources\":true"),
        (
            "operator scheduler set-config",
            &["-node-limit-for-feasibility-checks", "7"],
            "\"NodeLimitForFeasibilityChecks\":7",
        ),
    ] {
        let (ran, asked) = against(&answers, command, rest);
        assert!(asked.contains(wanted), "{command}: {asked}\n{}", ran.err);
    }
}

#[test]
fn files_of_a_job_are_those_of_the_group_that_is_named() {
    let allocs = json!([
        { "ID": "aa", "TaskGroup": "back", "ClientStatus": "running", "CreateIndex": 1 },
        { "ID": "bb", "TaskGroup": "front", "ClientStatus": "running", "CreateIndex": 2 },
    ])
    .to_string();
    let answers = [("GET /v1/job/web/allocations", 200, allocs.as_str())];
    let (_, asked) = against(&answers, "alloc fs", &["-job", "-group", "back", "web"]);
    assert!(asked.contains("GET /v1/allocation/aa") && !asked.contains("/bb"), "{asked}");
}

#[test]
fn a_deployment_is_asked_about_with_the_wait_that_is_given() {
    let deployment = |status: &str| json!({ "ID": ID, "JobID": "web", "Status": status }).to_string();
    let (running, done) = (deployment("running"), deployment("successful"));
    let (listed, one) = (format!("[{running}]"), format!("GET /v1/deployment/{ID}"));
    let answers = [
        ("GET /v1/deployments", 200, listed.as_str()),
        (one.as_str(), 200, running.as_str()),
        (one.as_str(), 200, done.as_str()),
    ];
    let (ran, asked) = against(&answers, "deployment status", &["-monitor", "-wait", "7s", "333dc0f2"]);
    assert!(ran.code == 0 && asked.contains("wait=7000ms"), "{asked}\n{}", ran.err);
}

#[test]
fn a_short_volume_has_no_allocations() {
    let volume = json!({ "ID": ID, "Name": "data" }).to_string();
    let (listed, one) = (format!("[{volume}]"), format!("GET /v1/volume/host/{ID}"));
    let answers = [("GET /v1/volumes", 200, listed.as_str()), (one.as_str(), 200, volume.as_str())];
    for (flag, whole) in [("-short", false), ("-verbose", true)] {
        let (ran, _) = against(&answers, "volume status", &["-type", "host", flag, ID]);
        assert_eq!((ran.code, ran.out.contains("Allocations")), (0, whole), "{}{}", ran.out, ran.err);
    }
}

#[test]
fn the_example_of_a_volume_in_json_can_be_created() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("volume.json");
    let path = path.to_str().unwrap();
    assert_eq!(run(&["volume", "init", "-json", path]).code, 0);
    let written: Value = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
    assert_eq!(written["plugin_id"], "mkdir");
    let (ran, asked) = against(&[], "volume create", &[path]);
    assert!(asked.contains("\"PluginID\":\"mkdir\""), "{asked}\n{}", ran.err);
}

#[test]
fn a_lock_is_asked_for_again_after_longer_and_longer_pauses() {
    let answers = [("PUT /v1/var/a", 500, "not now")];
    let begun = std::time::Instant::now();
    let (ran, asked) = against(&answers, "var lock", &["-backoff=20ms", "-max-retry=4", "a", "true"]);
    assert_eq!((ran.code, asked.matches("lock-acquire").count()), (1, 5), "{asked}\n{}", ran.err);
    assert!(begun.elapsed().as_millis() >= 20 + 40 + 80 + 160);
    let (ran, asked) = against(&answers, "var lock", &["-backoff=soon", "a", "true"]);
    assert!(asked.is_empty() && ran.err.contains("Invalid value \"soon\" for -backoff"), "{}", ran.err);
}

#[test]
fn commands_without_a_meaning_here_say_so() {
    for words in [
        &["recommendation", "list"][..],
        &["recommendation", "apply", "a"],
        &["sentinel", "apply", "a", "b"],
        &["sentinel", "read", "a"],
        &["sentinel", "delete", "a"],
        &["operator", "utilization"],
    ] {
        let ran = run(words);
        assert_eq!((ran.code, ran.err.trim()), (1, "Error: Nomad Enterprise only endpoint"), "{words:?}");
    }
    let ran = run(&["operator", "raft", "migrate-backend", "data"]);
    assert!(ran.code == 0 && ran.out.starts_with("There is nothing to migrate"), "{}", ran.out);
}

#[test]
fn the_status_of_a_node_is_found_by_its_name() {
    let listed = json!([{ "ID": ID, "Name": "alpha" }]).to_string();
    let (node, one) = (json!({ "ID": ID, "Name": "alpha" }).to_string(), format!("GET /v1/node/{ID}"));
    let allocs = format!("{one}/allocations");
    let answers = [
        ("GET /v1/nodes", 200, listed.as_str()),
        (one.as_str(), 200, node.as_str()),
        (allocs.as_str(), 200, "[]"),
    ];
    let (ran, asked) = against(&answers, "node status", &["-short", "alpha"]);
    assert!(ran.code == 0 && asked.contains("filter=Name"), "{asked}\n{}", ran.err);
    assert!(ran.out.contains("\nDrivers ") && !ran.out.contains("Driver Status"), "{}", ran.out);
}

#[test]
fn a_forced_evaluation_is_followed_into_its_deployment() {
    let eval = json!({ "ID": "e1", "JobID": "web", "Status": "complete", "DeploymentID": "d1" }).to_string();
    let answers = [
        ("GET /v1/jobs", 200, r#"[{"ID":"web","Namespace":"default"}]"#),
        ("PUT /v1/job/web/evaluate", 200, r#"{"EvalID":"e1"}"#),
        ("GET /v1/evaluation/e1", 200, eval.as_str()),
        ("GET /v1/evaluation/e1/allocations", 200, "[]"),
        ("GET /v1/deployment/d1", 200, r#"{"ID":"d1","JobID":"web","Status":"successful"}"#),
    ];
    let (ran, asked) = against(&answers, "job eval", &["web"]);
    assert!(ran.code == 0 && asked.contains("GET /v1/deployment/d1"), "{asked}\n{}", ran.err);
}
