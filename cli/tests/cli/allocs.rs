//! Looking into allocations, and what is said of nodes, as Nomad's command line prints it.

use serde_json::{Value, json};

use crate::recorded::{Recorded, check};

const POD: &str = "97a44980-50a5-5b63-38ae-242e32cdc049";
const WEB: &str = "0575852b-e51b-ed75-0b34-ab8225a1f2e5";
const COUNT: &str = "5c3127e6-5e7e-f4cf-c17c-9f43acc4baa0";
const LINES: &str = r#"{"Data":"bGluZSAxCmxpbmUgMgpsaW5lIDMKbGluZSA0CmxpbmUgNQo=","File":"a.0","Offset":35}"#;

/// Checks a recorded command about an allocation with these tasks; `answers` are for paths that end so.
fn check_alloc(name: &str, id: &str, tasks: &[&str], answers: &[(&str, u16, &str)]) -> Vec<String> {
    let tasks: Vec<Value> = tasks.iter().map(|task| json!({ "Name": task })).collect();
    let alloc = json!({
        "ID": id, "TaskGroup": "g", "Job": { "ID": "j", "TaskGroups": [{ "Name": "g", "Tasks": tasks }] },
    });
    let (stubs, alloc, path) =
        (json!([{ "ID": id }]).to_string(), alloc.to_string(), format!("/v1/allocation/{id}"));
    let mut table =
        vec![("GET /v1/allocations".to_owned(), 200, stubs.as_str()), (format!("GET {path}"), 200, &alloc)];
    table.extend(answers.iter().map(|(path, status, text)| (path.replace("ID", id), *status, *text)));
    let table: Vec<(&str, u16, &str)> =
        table.iter().map(|(path, status, text)| (path.as_str(), *status, *text)).collect();
    check(name, &table)
}

#[test]
fn files_are_listed_described_and_printed() {
    let file = r#"{"ContentType":"text/plain; charset=utf-8","FileMode":"-rw-r--r--","IsDir":false,
        "ModTime":"2026-11-22T15:58:33.1Z","Name":"index.html","Size":13}"#;
    let dir = r#"{"FileMode":"drwxrwxrwx","IsDir":true,"ModTime":"2026-11-22T15:58:33Z","Name":"local","Size":4096}"#;
    let root = r#"[{"FileMode":"drwxrwxrwx","IsDir":true,"ModTime":"2026-11-22T15:58:32Z","Name":"alloc","Size":4096},
        {"FileMode":"drwxrwxrwx","IsDir":true,"ModTime":"2026-11-22T15:58:33Z","Name":"server","Size":4096}]"#;
    let (stat, list, stream) =
        ("GET /v1/client/fs/stat/ID", "GET /v1/client/fs/ls/ID", "GET /v1/client/fs/stream/ID");
    check_alloc(
        "alloc-fs-cat",
        WEB,
        &["server"],
        &[(stat, 200, file), (stream, 200, r#"{"Data":"aGVsbG8gZnJvbSAyCg=="}"#)],
    );
    check_alloc("alloc-fs-stat", WEB, &["server"], &[(stat, 200, file)]);
    check_alloc("alloc-fs-dir", WEB, &["server"], &[(stat, 200, dir), (list, 200, &format!("[{file}]"))]);
    check_alloc("alloc-fs-root", WEB, &["server"], &[(list, 200, root)]);
    let missing = format!("stat /tmp/NomadClient2586065716/{WEB}/nope: no such file or directory");
    check_alloc("alloc-fs-missing", WEB, &["server"], &[(stat, 404, &missing)]);
}

#[test]
fn logs_are_printed_whole_or_from_their_end() {
    let logs = "GET /v1/client/fs/logs/ID";
    let plain = "line 1\nline 2\nline 3\nline 4\nline 5\n";
    check_alloc("alloc-logs", COUNT, &["count"], &[(logs, 200, plain)]);
    check_alloc("alloc-logs-stderr", COUNT, &["count"], &[(logs, 200, "done\n")]);
    check_alloc("alloc-logs-tail", COUNT, &["count"], &[(logs, 200, LINES)]);
    let asked =
        check_alloc("alloc-logs-task-flag", POD, &["prep", "main", "side"], &[(logs, 200, "prepared\n")]);
    assert!(asked.last().unwrap().contains("task=prep&type=stdout"), "{asked:?}");
    check_alloc("alloc-logs-needtask", POD, &["prep", "main", "side"], &[]);
    check_alloc("alloc-exec-needtask", POD, &["prep", "main", "side"], &[]);
}

#[test]
fn tasks_are_restarted_and_signalled() {
    let (restart, signal) = ("PUT /v1/client/allocation/ID/restart", "PUT /v1/client/allocation/ID/signal");
    let dead = "restart of an alloc that should not run";
    check_alloc("alloc-restart-dead", COUNT, &["count"], &[(restart, 500, dead)]);
    let asked = check_alloc("alloc-restart-task", POD, &["main", "side"], &[(restart, 200, "{}")]);
    assert!(asked.last().unwrap().contains(r#""TaskName":"side""#), "{asked:?}");
    check_alloc("alloc-restart", "c0fe3c5b-0000-0000-0000-000000000000", &["t"], &[(restart, 200, "{}")]);
    let asked = check_alloc("alloc-signal", POD, &["main", "side"], &[(signal, 200, "{}")]);
    assert!(asked.last().unwrap().contains(r#""Signal":"SIGUSR1""#), "{asked:?}");
    let typo = crate::run(&["alloc", "signal", "-s", "SIGHPU", "97a44980"]);
    assert_eq!((typo.code, typo.err.trim()), (1, r#"There is no signal "SIGHPU". Did you mean "SIGHUP"?"#));
    let short = crate::run(&["alloc", "signal", "-s", "hup", "97a44980"]);
    assert_eq!((short.code, short.err.trim()), (1, r#"There is no signal "hup". Did you mean "SIGHUP"?"#));
}

#[test]
fn the_schedule_of_a_task_is_overruled() {
    let pause = "/v1/client/allocation/ID/pause";
    let id = "97a44980-50a5-5b63-38ae-242e32cdc049";
    let alloc = json!({
        "ID": id, "TaskGroup": "g", "Job": { "TaskGroups": [{ "Name": "g", "Tasks": [{ "Name": "main" }] }] },
    });
    let ran = |words: &[&str], status, answer| {
        let path = pause.replace("ID", id);
        let agent = crate::agent::Agent::start(&[
            ("GET /v1/allocations", 200, &json!([{ "ID": id }]).to_string()),
            (&format!("GET /v1/allocation/{id}"), 200, &alloc.to_string()),
            (&format!("GET {path}"), status, answer),
            (&format!("PUT {path}"), status, answer),
        ]);
        let ran =
            crate::run(&[&["alloc", "pause", "-address", &agent.address], words, &["97a44980"]].concat());
        (ran.code, ran.out + &ran.err, agent.asked().last().unwrap().clone())
    };
    let (code, text, asked) = ran(&["-state", "run"], 200, "{}");
    assert_eq!((code, text.as_str()), (0, ""));
    assert!(asked.ends_with(r#"{"Task":"main","ScheduleState":"run"}"#), "{asked}");
    let shown = ran(&["-status"], 200, r#"{"State":"pause"}"#);
    assert_eq!((shown.0, shown.1.as_str()), (0, "Pause state: \"pause\"\n"));
    let refused = ran(&[], 500, "task has no schedule");
    assert_eq!(refused.0, 1);
    assert!(refused.1.contains("task has no schedule"), "{}", refused.1);
}

#[test]
fn checks_are_shown_with_what_they_were_answered() {
    let checks = json!({ "c": {
        "Check": "conn", "Group": "web.front[2]", "Mode": "healthiness", "Output": "nomad: tcp ok",
        "ID": "e729e37d89e7dd1cece654049258c0f86f4cce5191ea968dc6d2eef1842f5897",
        "Service": "web-http", "Status": "success", "Timestamp": 1_795_363_608,
    }, "u": {
        "Check": "up", "Group": "web.front[2]", "Mode": "healthiness", "Output": "nomad: http ok",
        "ID": "22384b23288b482f47ef46fbff617b681e81e1d5d1c8fce5a73dd5af13efff93",
        "Service": "web-http", "Status": "success", "StatusCode": 200, "Timestamp": 1_795_363_609,
    } });
    let agent = crate::agent::Agent::start(&[
        ("GET /v1/allocations", 200, &json!([{ "ID": WEB }]).to_string()),
        (&format!("GET /v1/allocation/{WEB}"), 200, &json!({ "ID": WEB }).to_string()),
        (&format!("GET /v1/client/allocation/{WEB}/checks"), 200, &checks.to_string()),
    ]);
    let ran = Recorded::load("alloc-checks").run(&agent, None);
    let recorded = crate::golden("texts/alloc-checks.txt");
    let blocks: Vec<&str> = ran.out.trim_end().split("\n\n").collect();
    assert_eq!(
        (ran.code, blocks.len(), blocks[0]),
        (0, 3, "Status of 2 Nomad Service Checks"),
        "{}",
        ran.err
    );
    for block in &blocks[1..] {
        assert!(recorded.contains(block), "{block}");
    }
}

#[test]
fn nodes_say_what_is_said_of_them() {
    let fixed = json!({
        "rack": "r1", "tier": "gold", "connect.log_level": "info", "connect.proxy_concurrency": "1",
        "connect.sidecar_image": "docker.io/envoyproxy/envoy:v${NOMAD_envoy_version}",
        "connect.gateway_image": "docker.io/envoyproxy/envoy:v${NOMAD_envoy_version}",
        "connect.transparent_proxy.default_uid": "101",
        "connect.transparent_proxy.default_outbound_port": "15001",
    });
    let mut all = fixed.clone();
    all.as_object_mut().unwrap().remove("rack");
    (all["old"], all["zone"]) = ("".into(), "z9".into());
    let answer =
        json!({ "Meta": all, "Dynamic": { "old": "", "rack": null, "zone": "z9" }, "Static": fixed });
    check("node-meta-read", &[("GET /v1/client/metadata", 200, &answer.to_string())]);
    let asked = check("node-meta-apply", &[("POST /v1/client/metadata", 200, &answer.to_string())]);
    assert_eq!(asked, [r#"POST /v1/client/metadata {"NodeID":"","Meta":{"color":"blue","old":""}}"#]);
    let agent = crate::agent::Agent::start(&[("PUT /v1/agent/servers", 200, "")]);
    let words = ["node", "config", "-address", &agent.address, "-update-servers", "10.0.0.1,10.0.0.2:4647"];
    let ran = crate::run(&words);
    assert_eq!((ran.code, ran.out.as_str()), (0, "Updated server list\n"), "{}", ran.err);
    assert_eq!(agent.asked()[0], "PUT /v1/agent/servers?address=10.0.0.1&address=10.0.0.2%3A4647 null");
    check("node-config-servers", &[("GET /v1/agent/servers", 200, r#"["127.0.0.1:4647"]"#)]);
}

#[test]
fn nodes_are_found_by_their_name() {
    let node = json!([{ "ID": "5f1dd2a7-1b0c-4ad2-9b56-7a1c8e0fd001", "Name": "alpha" }]).to_string();
    let status = |nodes: &str| {
        let path = "PUT /v1/node/5f1dd2a7-1b0c-4ad2-9b56-7a1c8e0fd001/eligibility";
        let agent = crate::agent::Agent::start(&[("GET /v1/nodes", 200, nodes), (path, 200, "{}")]);
        let ran = crate::run(&["node", "eligibility", "-address", &agent.address, "-disable", "alpha"]);
        (ran.code, ran.err, agent.asked())
    };
    let (code, error, asked) = status(&node);
    assert_eq!((code, error.as_str()), (0, ""));
    assert!(
        asked[0].contains("filter=Name+%3D%3D+%22alpha%22")
            || asked[0].contains("filter=Name%20%3D%3D%20%22alpha%22"),
        "{asked:?}"
    );
    let (code, error, _) = status("[]");
    assert_eq!((code, error.trim()), (1, "No node has the name or ID prefix \"alpha\""));
}
