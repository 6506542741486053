//! Commands that change nodes, pools, namespaces, deployments and the scheduler, as Nomad's print them.

use std::fmt::Write;

use api::view::AllocView;
use commands::show::DrainMonitor;
use expect_test::expect;
use serde_json::{Value, json};

use crate::agent::Agent;
use crate::{Ran, golden, recorded_stdout, run, trimmed};

const NODE: &str = "0d9bcedd-bc55-14ec-80b0-9877f7368a28";

/// Runs the recorded command against an agent and compares text and exit code; returns what was asked.
fn check(name: &str, answers: &[(&str, u16, &str)]) -> Vec<String> {
    check_in(name, answers, &[])
}

/// The same with files that the command reads.
fn check_in(name: &str, answers: &[(&str, u16, &str)], files: &[(&str, &str)]) -> Vec<String> {
    let recorded = golden(&format!("texts/{name}.txt"));
    let folder = tempfile::tempdir().unwrap();
    let command = recorded.lines().next().unwrap().strip_prefix("$ nomad ").unwrap();
    let mut words: Vec<String> = command.split(' ').map(str::to_owned).collect();
    for (file, text) in files {
        let path = folder.path().join(file);
        std::fs::write(&path, text).unwrap();
        let path = path.to_str().unwrap().to_owned();
        words.iter_mut().filter(|word| word == file).for_each(|word| word.clone_from(&path));
    }
    let agent = Agent::start(answers);
    let flags = words.iter().position(|word| word.starts_with('-')).unwrap_or_else(|| {
        let nouns =
            ["pool", "scheduler", "identity"].iter().any(|noun| words.iter().any(|word| word == noun));
        if nouns { 3 } else { 2 }
    });
    let address = ["-address".to_owned(), agent.address.clone()];
    words.splice(flags.min(words.len())..flags.min(words.len()), address);
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let ran = run(&words);
    assert_eq!(trimmed(&ran.out), recorded_stdout(&recorded), "{name}: {}", ran.err);
    assert_eq!(ran.err.trim(), recorded_stderr(&recorded).replace("'nomad ", "'nomadctl "), "{name}");
    assert_eq!(format!("exit {}", ran.code), recorded.lines().last().unwrap(), "{name}");
    agent.asked()
}

fn recorded_stderr(recorded: &str) -> String {
    let (_, stderr) = recorded.split_once("--- stderr\n").unwrap_or_default();
    stderr.rsplit_once("exit ").map_or(String::new(), |(text, _)| text.trim().to_owned())
}

#[test]
fn namespaces_read_as_nomad_shows_them() {
    let team_c = recorded_stdout(&golden("texts/namespace-inspect.txt"));
    let list = json!([
        { "Name": "default", "Description": "Default shared namespace" },
        { "Name": "team-a", "Description": "Team A" },
        { "Name": "team-b", "Description": "Team B" },
    ]);
    check("namespace-list", &[("GET /v1/namespaces", 200, &list.to_string())]);
    check("namespace-status", &[("GET /v1/namespace/team-c", 200, &team_c)]);
    check("namespace-inspect", &[("GET /v1/namespace/team-c", 200, &team_c)]);
    check("namespace-apply-noargs", &[]);
}

#[test]
fn a_namespace_file_becomes_what_the_api_takes() {
    let file = r#"name        = "team-c"
description = "Team C"
capabilities {
  enabled_task_drivers  = ["raw_exec", "mock_driver"]
  disabled_task_drivers = ["docker"]
}
meta {
  owner = "carol"
}
"#;
    let asked = check_in("namespace-apply-file", &[("PUT /v1/namespace", 200, "")], &[("ns-c.hcl", file)]);
    let body: Value =
        serde_json::from_str(asked[0].split_once('{').map(|(_, rest)| format!("{{{rest}")).unwrap().as_str())
            .unwrap();
    let wanted: Value =
        serde_json::from_str(&recorded_stdout(&golden("texts/namespace-inspect.txt"))).unwrap();
    for key in ["Name", "Description", "Meta", "Quota"] {
        assert_eq!(body[key], wanted[key], "{key}");
    }
    assert_eq!(body["Capabilities"]["EnabledTaskDrivers"], wanted["Capabilities"]["EnabledTaskDrivers"]);
}

#[test]
fn the_example_namespace_is_applied_with_its_allow_lists() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("namespace.hcl");
    let path = path.to_str().unwrap();
    assert_eq!(run(&["namespace", "init", path]).code, 0);

    let agent = Agent::start(&[("PUT /v1/namespace", 200, "")]);
    let ran = run(&["namespace", "apply", "-address", &agent.address, path]);
    assert_eq!((ran.code, ran.err.as_str()), (0, ""));

    let request = &agent.asked()[0];
    let body: Value = serde_json::from_str(&request[request.find('{').unwrap()..]).unwrap();
    let pools = json!({ "Default": "default", "Allowed": null, "Denied": ["prod-*", "all"] });
    let clusters = json!({ "Default": "default", "Allowed": [], "Denied": null });
    assert_eq!(body["NodePoolConfiguration"], pools);
    assert_eq!(body["VaultConfiguration"], clusters);
    assert_eq!(body["ConsulConfiguration"], clusters);
}

#[test]
fn node_pools_read_as_nomad_shows_them() {
    let pool = json!({ "Name": "arm", "Description": "ARM nodes", "Meta": { "arch": "arm64" } });
    let list = json!([
        { "Name": "all", "Description": "Node pool with all nodes in the cluster." },
        { "Name": "default", "Description": "Default node pool." },
        { "Name": "gpu", "Description": "GPU nodes" },
    ]);
    let nodes = json!([{
        "ID": NODE, "Datacenter": "dc1", "Name": "golden-1", "NodeClass": "golden", "Drain": false,
        "SchedulingEligibility": "eligible", "Status": "ready",
    }]);
    check("node-pool-info", &[("GET /v1/node/pool/arm", 200, &pool.to_string())]);
    check("node-pool-list", &[("GET /v1/node/pools", 200, &list.to_string())]);
    check("node-pool-nodes", &[("GET /v1/node/pool/default/nodes", 200, &nodes.to_string())]);
    let file = "node_pool \"arm\" {\n  description = \"ARM nodes\"\n  meta {\n    arch = \"arm64\"\n  }\n}\n";
    let asked = check_in("node-pool-apply", &[("PUT /v1/node/pools", 200, "")], &[("pool.hcl", file)]);
    assert!(asked[0].contains(r#""Meta":{"arch":"arm64"}"#), "{asked:?}");
}

#[test]
fn deployments_are_paused_and_promoted() {
    let id = "52ad18ed-73a5-db15-3f46-5632cbce5def";
    let list = json!([{ "ID": id, "JobID": "canary-app", "Status": "running" }]).to_string();
    let changed = r#"{"EvalID":"69cf69de-e435-888c-0351-e7f408793b10"}"#;
    let pause = format!("PUT /v1/deployment/pause/{id}");
    let asked = check("deployment-pause", &[("GET /v1/deployments", 200, &list), (&pause, 200, "{}")]);
    assert!(asked[1].contains(r#""Pause":true"#), "{asked:?}");
    let promote = format!("PUT /v1/deployment/promote/{id}");
    let asked = check("deployment-promote", &[("GET /v1/deployments", 200, &list), (&promote, 200, changed)]);
    assert!(asked[1].contains(r#""All":true"#), "{asked:?}");
}

#[test]
fn evaluations_are_deleted_only_while_the_broker_is_paused() {
    const CONFIG: &str = "GET /v1/operator/scheduler/configuration";
    let running = r#"{"SchedulerConfig":{"PauseEvalBroker":false}}"#;
    crate::recorded::check("eval-delete", &[(CONFIG, 200, running)]);
    let paused = r#"{"SchedulerConfig":{"PauseEvalBroker":true}}"#;
    let answers = [(CONFIG, 200, paused), ("DELETE /v1/evaluations", 200, r#"{"Count":2}"#)];
    let agent = Agent::start(&answers);
    let ran = run(&["eval", "delete", "-address", &agent.address, "9b099ca1", "a2a0ff91"]);
    assert_eq!((ran.code, ran.out.as_str()), (0, "Successfully deleted 2 evaluations\n"), "{}", ran.err);
    assert!(agent.asked()[1].contains(r#""EvalIDs":["9b099ca1","a2a0ff91"]"#), "{:?}", agent.asked());
    // Whoever names a condition is asked, and the end of the input is a no.
    let agent = Agent::start(&answers[..1]);
    let ran = run(&["eval", "delete", "-address", &agent.address, "-filter", "Status == \"pending\""]);
    assert!(ran.code == 0 && ran.out.ends_with("Cancelling eval deletion\n"), "{}{}", ran.out, ran.err);
}

#[test]
fn a_deployment_is_unblocked() {
    let id = "52ad18ed-73a5-db15-3f46-5632cbce5def";
    let list = json!([{ "ID": id, "JobID": "canary-app", "Status": "running" }]).to_string();
    let unblock = format!("PUT /v1/deployment/unblock/{id}");
    let agent = Agent::start(&[("GET /v1/deployments", 200, &list), (&unblock, 200, "{}")]);
    let ran = run(&["deployment", "unblock", "-address", &agent.address, "52ad18ed"]);
    assert_eq!((ran.code, ran.out), (0, format!("Deployment {id:?} unblocked\n")), "{}", ran.err);
}

#[test]
fn a_new_client_is_introduced_by_a_token() {
    let path = "PUT /v1/acl/identity/client-introduction-token";
    let agent = Agent::start(&[(path, 200, r#"{"JWT":"a.b.c"}"#)]);
    let create = ["node", "intro", "create", "-address", &agent.address];
    let ran = run(&[&create[..], &["-node-name", "n1", "-ttl", "2m"]].concat());
    let printed = "Successfully generated client introduction token:\n\na.b.c\n".to_owned();
    assert_eq!((ran.code, ran.out), (0, printed), "{}", ran.err);
    let body = r#"{"TTL":120000000000,"NodeName":"n1","NodePool":"default"}"#;
    assert_eq!(agent.asked(), [format!("{path} {body}")]);
    let ran = run(&[&create[..], &["-ttl", "soon"]].concat());
    assert_eq!((ran.code, ran.err.as_str()), (1, "Invalid value \"soon\" for -ttl: write it as 5m\n"));
}

#[test]
fn the_scheduler_keeps_what_is_not_given() {
    let config = json!({ "SchedulerConfig": {
        "SchedulerAlgorithm": "binpack", "PreemptionConfig": { "SystemSchedulerEnabled": true },
        "NodeLimitForFeasibilityChecks": 0, "ModifyIndex": 266,
    }})
    .to_string();
    let path = "/v1/operator/scheduler/configuration";
    let (get, put) = (format!("GET {path}"), format!("PUT {path}"));
    check("sched-get", &[(&get, 200, &config)]);
    let asked = check("sched-set", &[(&get, 200, &config), (&put, 200, r#"{"Updated":true}"#)]);
    let written = &asked[1];
    for part in ["cas=266", r#""SchedulerAlgorithm":"spread""#, r#""SystemSchedulerEnabled":true"#] {
        assert!(written.contains(part), "{written}");
    }
}

#[test]
fn algorithm_and_score_are_written_so_that_servers_of_every_release_understand_them() {
    let path = "/v1/operator/scheduler/configuration";
    let (get, put) = (format!("GET {path}"), format!("PUT {path}"));
    for (known, given, algorithm) in [
        (("binpack", "pack"), &["-memory-oversubscription=true"][..], "pack"),
        (("binpack", "nomad"), &["-memory-oversubscription=true"], "binpack"),
        (("binpack", "pack"), &["-binpack-score", "nomad"], "binpack"),
        (("binpack", "nomad"), &["-binpack-score", "pack"], "pack"),
        (("binpack", "nomad"), &["-scheduler-algorithm", "pack"], "pack"),
        (("pack", ""), &["-binpack-score", "nomad"], "binpack"),
        (("pack", ""), &["-scheduler-algorithm", "spread"], "spread"),
    ] {
        let config = json!({ "SchedulerAlgorithm": known.0, "BinpackScore": known.1, "ModifyIndex": 1 });
        let answer = json!({ "SchedulerConfig": config }).to_string();
        let agent = Agent::start(&[(&get, 200, &answer), (&put, 200, r#"{"Updated":true}"#)]);
        let ran =
            run(&[&["operator", "scheduler", "set-config", "-address", &agent.address], given].concat());
        assert_eq!(ran.code, 0, "{}", ran.err);
        let written = format!("\"SchedulerAlgorithm\":\"{algorithm}\"");
        assert!(agent.asked()[1].contains(&written), "{given:?} after {known:?}: {:?}", agent.asked());
    }
}

#[test]
fn nodes_are_closed_for_new_allocations() {
    let nodes = json!([{ "ID": NODE }]).to_string();
    let put = format!("PUT /v1/node/{NODE}/eligibility");
    check("node-elig-disable", &[("GET /v1/nodes", 200, &nodes), (&put, 200, "{}")]);
    check("node-elig-noflag", &[]);
    check("node-drain-noflag", &[]);
    let idle = json!({ "ID": NODE, "Drain": false }).to_string();
    let get = format!("GET /v1/node/{NODE}");
    let list = format!("{get}/allocations");
    check(
        "node-drain-monitor-none",
        &[("GET /v1/nodes", 200, &nodes), (&get, 200, &idle), (&list, 200, "[]")],
    );
}

#[test]
fn a_cancelled_drain_is_not_reported_as_complete() {
    let nodes = json!([{ "ID": NODE }]).to_string();
    let draining = json!({ "ID": NODE, "Drain": true }).to_string();
    let cancelled = json!({ "ID": NODE, "Drain": false, "LastDrain": { "Status": "canceled" } }).to_string();
    let get = format!("GET /v1/node/{NODE}");
    let list = format!("{get}/allocations");
    let agent = Agent::start(&[
        ("GET /v1/nodes", 200, &nodes),
        (&get, 200, &draining),
        (&get, 200, &draining),
        (&get, 200, &cancelled),
        (&list, 200, "[]"),
    ]);
    let ran = run(&["node", "drain", "-monitor", "-address", &agent.address, "0d9bcedd"]);
    assert_eq!(ran.code, 1, "{}", ran.out);
    assert!(ran.err.contains("was cancelled") && !ran.out.contains("Drain complete"), "{}", ran.err);
}

#[test]
fn a_drain_that_is_over_is_monitored_until_its_allocations_have_ended() {
    let nodes = json!([{ "ID": NODE }]).to_string();
    let idle = json!({ "ID": NODE, "Drain": false }).to_string();
    let get = format!("GET /v1/node/{NODE}");
    let list = format!("{get}/allocations");
    let moved = |status: &str| {
        let transition = json!({ "Migrate": true });
        json!([{ "ID": "web", "DesiredStatus": "stop", "ClientStatus": status, "DesiredTransition": transition }])
            .to_string()
    };
    let (running, complete) = (moved("running"), moved("complete"));
    let agent = Agent::start(&[
        ("GET /v1/nodes", 200, &nodes),
        (&get, 200, &idle),
        (&list, 200, &running),
        (&list, 200, &running),
        (&list, 500, "No cluster leader"),
        (&list, 200, &complete),
    ]);
    let ran = run(&["node", "drain", "-monitor", "-address", &agent.address, "0d9bcedd"]);
    assert_eq!(ran.code, 0, "{}", ran.err);
    assert!(ran.out.contains("Alloc \"web\" status running -> complete"), "{}", ran.out);
}

/// Monitors a complete drain whose node has an allocation that the token cannot read, until the node is as given.
fn monitored_until(mut last: Value) -> Ran {
    last["ID"] = json!(NODE);
    let get = format!("GET /v1/node/{NODE}");
    let node = json!({
        "ID": NODE, "LastDrain": { "Status": "complete" }, "SchedulingEligibility": "ineligible", "StoppingAllocs": 1,
    });
    let node = node.to_string();
    let agent = Agent::start(&[
        ("GET /v1/nodes", 200, &format!("[{node}]")),
        (&get, 200, &node),
        (&get, 200, &node),
        (&get, 200, &node),
        (&get, 200, &last.to_string()),
        (&format!("{get}/allocations"), 200, "[]"),
    ]);
    run(&["node", "drain", "-monitor", "-address", &agent.address, "0d9bcedd"])
}

#[test]
fn a_drain_is_monitored_until_allocations_have_ended_that_the_token_cannot_read() {
    for (status, end) in [("ready", "have stopped\n"), ("down", "may still run\n")] {
        let ran = monitored_until(json!({ "SchedulingEligibility": "ineligible", "Status": status }));
        assert!(ran.out.contains("Waiting for allocations that this token cannot read"), "{}", ran.out);
        assert!(ran.code == 0 && ran.out.ends_with(end), "{}", ran.out);
    }
}

#[test]
fn a_drain_fails_if_its_node_takes_work_again_before_the_tasks_have_ended() {
    let ran = monitored_until(json!({ "SchedulingEligibility": "eligible" }));
    assert!(ran.code == 1 && ran.err.contains("was cancelled"), "{}", ran.err);
}

#[test]
fn allocations_are_stopped() {
    let alloc = json!([{ "ID": "017ec43b-0000-0000-0000-000000000000" }]).to_string();
    let put = "PUT /v1/allocation/017ec43b-0000-0000-0000-000000000000/stop";
    let eval = r#"{"EvalID":"237723e6-2f2d-4dfb-b3c2-504d691bd57c"}"#;
    check("alloc-stop", &[("GET /v1/allocations", 200, &alloc), (put, 200, eval)]);
    check("alloc-stop-notfound", &[("GET /v1/allocations", 200, "[]")]);
}

/// Lines of a monitor for a row of answers: whether the node drains, and allocations as
/// `name desired client [migrate]`.
fn monitored(answers: &[(bool, &[&str])]) -> String {
    let mut monitor = DrainMonitor::default();
    let mut text = String::new();
    for (drain, allocs) in answers {
        let node = serde_json::from_value(json!({ "ID": "n", "Drain": drain })).unwrap();
        let alloc = |words: &&str| {
            let words: Vec<&str> = words.split(' ').collect();
            serde_json::from_value(json!({
                "ID": words[0], "DesiredStatus": words[1], "ClientStatus": words[2],
                "DesiredTransition": { "Migrate": words.get(3).map(|_| true) },
            }))
            .unwrap()
        };
        let allocs: Vec<_> = allocs.iter().map(alloc).collect();
        for line in monitor.observe(&node, &allocs) {
            writeln!(text, "{line}").unwrap();
        }
    }
    writeln!(text, "done: {}", monitor.is_done()).unwrap();
    text
}

#[test]
fn a_drain_is_followed_until_everything_has_left() {
    let text = monitored(&[
        (true, &["web run running", "old stop complete", "sys run running"]),
        (true, &["web run running migrate", "sys run running"]),
        (true, &["web stop running migrate", "sys run running"]),
        (false, &["web stop running migrate", "sys run running"]),
        (false, &["web stop complete migrate", "sys run running"]),
    ]);
    expect![[r#"
        Alloc "web" marked for migration
        Alloc "web" draining
        Drain complete for node n
        Alloc "web" status running -> complete
        All allocations on node "n" have stopped
        done: true
    "#]]
    .assert_eq(&text);
}

/// An allocation of a batch job that a drain ends, with the events of its task.
fn ended_by_drain(id: &str, client: &str, events: &[&str]) -> Value {
    let events: Vec<Value> = events.iter().map(|kind| json!({ "Type": kind })).collect();
    json!({
        "ID": id, "JobID": "sums", "DesiredStatus": "stop", "ClientStatus": client,
        "DesiredTransition": { "Migrate": true, "MigrateDisablePlacement": true },
        "TaskStates": { "sum": { "State": "dead", "Events": events } },
    })
}

/// Returns what a drain says from the end of these allocations on.
fn last_lines(ended: &[Value]) -> String {
    let mut monitor = DrainMonitor::default();
    let mut observe = |drain: bool, allocs: Vec<AllocView>| {
        monitor.observe(&serde_json::from_value(json!({ "ID": "n", "Drain": drain })).unwrap(), &allocs)
    };
    let ended: Vec<AllocView> = serde_json::from_value(json!(ended)).unwrap();
    let running = |alloc: &AllocView| AllocView { client_status: "running".to_owned(), ..alloc.clone() };
    observe(true, ended.iter().map(running).collect());
    let said = observe(false, ended).into_iter().skip_while(|line| !line.starts_with("All allocations"));
    said.collect::<Vec<_>>().join("\n")
}

#[test]
fn the_last_line_of_a_drain_says_what_work_was_lost() {
    let cut_off = ["Received", "Started", "Killing", "Terminated", "Killed"];
    let by_itself = ["Received", "Started", "Terminated"];
    let allocs =
        [("a", &cut_off[..]), ("b", &["Received"]), ("c", &by_itself), ("d", &cut_off), ("e", &by_itself)];
    let mut allocs = allocs.map(|(id, events)| ended_by_drain(id, "complete", events));
    allocs[3]["NextAllocation"] = json!("f");
    allocs[4]["ClientStatus"] = json!("failed");
    expect![[r#"
        All allocations on node "n" have stopped
        Work was lost: 3 batch allocations ended unfinished and are not started elsewhere (3 of sums)"#]]
    .assert_eq(&last_lines(&allocs));
}

#[test]
fn drained_work_on_a_node_that_is_down_may_be_lost_whatever_its_client_last_said() {
    let mut allocs =
        [ended_by_drain("a", "lost", &["Started"]), ended_by_drain("b", "lost", &["Started", "Killing"])];
    for alloc in &mut allocs {
        alloc["TaskStates"]["sum"]["State"] = json!("running");
    }
    expect![[r#"
        All allocations on node "n" have stopped
        Work may be lost: 2 batch allocations had no result when the node went down and are not started elsewhere (2 of sums)"#]]
    .assert_eq(&last_lines(&allocs));
}

#[test]
fn a_drain_needs_consent_and_one_deadline() {
    let refused = |words: &[&str]| -> Ran { run(words) };
    let ran = refused(&["node", "drain", "-enable", "-force", "-no-deadline", "0d9bcedd"]);
    assert!(ran.err.starts_with("Only one of -deadline, -force and -no-deadline can be used"), "{}", ran.err);
    let nodes = json!([{ "ID": NODE }]).to_string();
    let agent = Agent::start(&[("GET /v1/nodes", 200, &nodes)]);
    let ran = run(&["node", "drain", "-enable", "-address", &agent.address, "0d9bcedd"]);
    assert_eq!(ran.code, 0);
    assert!(ran.out.ends_with("Canceling drain toggle\n"), "{}", ran.out);
    assert_eq!(agent.asked().len(), 1, "nothing was changed");
}

#[test]
fn a_node_says_by_what_it_is_known_as_recorded() {
    let id = "0d9bcedd-bc55-14ec-80b0-9877f7368a28";
    let claims = format!(
        r#"{{"Claims":{{"aud":"nomadproject.io","exp":1795449917,"iat":1795363517,"nbf":1795363517,
            "jti":"165681ef-ce78-a96a-ab74-f89f5dbd8cb8","sub":"node:global:default:{id}:default","nomad_node_id":"{id}",
            "nomad_node_pool":"default","nomad_node_datacenter":"dc1","nomad_node_class":"golden"}}}}"#
    );
    let nodes = format!(r#"[{{"ID":"{id}"}}]"#);
    let asked = check(
        "node-identity-get",
        &[("GET /v1/nodes", 200, &nodes), ("GET /v1/client/identity", 200, &claims)],
    );
    assert!(asked[1].contains(&format!("node_id={id}")), "{asked:?}");
}

#[test]
fn servers_are_a_list_for_programs() {
    let members = r#"{"ServerName":"a","Members":[{"Name":"a.global","Tags":{"build":"2.0.5"}}]}"#;
    let agent = Agent::start(&[("GET /v1/agent/members", 200, members)]);
    let ran =
        run(&["server", "members", "-t", "{{range .}}{{.Tags.build}}{{end}}", "-address", &agent.address]);
    assert_eq!((ran.code, ran.out.as_str()), (0, "2.0.5\n"), "{}", ran.err);
}

#[test]
fn a_page_of_evaluations_is_shown_newest_first() {
    let page = r#"[{"ID":"11111111","CreateIndex":1},{"ID":"22222222","CreateIndex":2}]"#;
    let agent = Agent::start(&[("GET /v1/evaluations", 200, page)]);
    let ran = run(&["eval", "list", "-address", &agent.address, "-per-page", "2"]);
    let ids: Vec<&str> = ran.out.lines().filter_map(|line| line.split(' ').next()).collect();
    assert_eq!(ids, ["ID", "22222222", "11111111"], "{}", ran.err);
    // As in Nomad, the first page has the oldest.
    assert!(agent.asked().iter().all(|line| !line.contains("reverse")), "{:?}", agent.asked());
}
