//! The JSON flags: errors, and what the older ones keep. `binary/json_walk` has the documents of all commands.

use serde_json::{Value, json};

use crate::agent::Agent;
use crate::jobs::QUICK;
use crate::{Ran, run_with};

fn against(answers: &[(&str, u16, &str)], line: &str) -> Ran {
    let agent = Agent::start(answers);
    let env = frontend::Environment::of([("NOMAD_ADDR", agent.address.as_str())]);
    run_with(&line.split(' ').collect::<Vec<_>>(), env, "")
}

fn parse(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text}"))
}

#[test]
fn usage_errors_are_json_and_keep_their_exit_codes() {
    for (line, code) in [
        ("jbo status -json-output", 127),
        ("job stauts -json-output", 1),
        ("-json-output job status", 1),
        ("job scale -json", 1),
        ("job scale -wrong --json=true web 1", 1),
        ("job scale -json -check-index x web 1", 1),
        ("job scale -json web many", 1),
        ("job stop web -json-output", 1),
        ("job status -json-output -t x", 1),
        ("var get -json -out table secret", 1),
        ("alloc exec -json-output abcd true", 1),
    ] {
        let ran = against(&[], line);
        assert_eq!((ran.code, ran.out.as_str()), (code, ""), "{line}");
        assert_eq!(parse(&ran.err)["kind"], "usage", "{line}");
    }
}

#[test]
fn refused_requests_have_a_kind_and_a_status() {
    for (status, text, kind) in [
        (400, "bad filter", "invalid"),
        (403, "ACL token not found", "permission_denied"),
        (404, "", "not_found"),
        (500, "namespace not found", "not_found"),
        (500, "No cluster leader", "unavailable"),
        (500, "something else", "failed"),
    ] {
        let error = parse(&against(&[("PUT /v1/system/gc", status, text)], "system gc -json").err);
        assert_eq!((&error["kind"], &error["status"]), (&json!(kind), &json!(status)));
    }
}

#[test]
fn older_flags_keep_their_errors_as_text() {
    for line in [
        "job status -json",
        "job run -json-output missing.hcl",
        "job validate -json missing.hcl",
        "system gc -json -json=false",
    ] {
        let ran = against(&[], line);
        assert!(ran.err.starts_with("Error "), "{line}: {}", ran.err);
    }
}

#[test]
fn help_and_values_that_look_like_the_flag_stay_text() {
    assert!(against(&[], "version -json -help").out.starts_with("Usage:"));
    assert!(against(&[], "system gc -region -json").err.starts_with("Error "));
}

#[test]
fn only_the_new_flag_follows_a_stopped_job() {
    let answers = [
        QUICK,
        ("DELETE /v1/job/quick", 200, r#"{"EvalID":"e1"}"#),
        ("GET /v1/evaluation/e1", 200, r#"{"ID":"e1","Status":"failed"}"#),
        ("GET /v1/evaluation/e1/allocations", 200, "[]"),
    ];

    let old = against(&answers, "job stop -json quick");
    assert_eq!((old.code, old.err.as_str()), (0, ""));
    assert_eq!(parse(&old.out)[0].get("Evaluation"), None);

    let new = against(&answers, "job stop -json-output quick");
    assert_eq!(new.code, 1);
    assert_eq!(parse(&new.out)[0]["Evaluation"]["Status"], "failed");
    assert_eq!(parse(&new.err)["kind"], "failed");
}

#[test]
fn a_monitored_deployment_is_a_line_for_each_change() {
    let running = ("GET /v1/deployment/abcd", 200, r#"{"ID":"abcd","Status":"running"}"#);
    let successful = ("GET /v1/deployment/abcd", 200, r#"{"ID":"abcd","Status":"successful"}"#);
    let answers = [("GET /v1/deployments", 200, r#"[{"ID":"abcd"}]"#), running, running, successful];

    let ran = against(&answers, "deployment status -json -monitor abcd");
    let statuses: Vec<Value> = ran.out.lines().map(|line| parse(line)["Status"].take()).collect();
    assert_eq!(statuses, ["running", "successful"]);
}

#[test]
fn an_ambiguous_allocation_is_a_list_as_in_text() {
    let ran = against(
        &[("GET /v1/allocations", 200, r#"[{"ID":"ab01"},{"ID":"ab02"}]"#)],
        "alloc status -json-output ab",
    );
    assert_eq!((ran.code, parse(&ran.out)), (0, json!([{ "ID": "ab01" }, { "ID": "ab02" }])));
}

#[test]
fn operator_api_fails_only_when_told_to() {
    let answers = [("GET /v1/jobs", 403, "Permission denied")];
    let lenient = against(&answers, "operator api -X GET /v1/jobs");
    assert_eq!((lenient.code, lenient.out.as_str()), (0, "Permission denied"));

    let strict = against(&answers, "operator api -fail -X GET /v1/jobs");
    assert_eq!((strict.code, strict.out.as_str()), (1, ""));
    assert!(strict.err.contains("403 (Permission denied)"), "{}", strict.err);
}
