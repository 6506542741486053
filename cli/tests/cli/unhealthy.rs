//! Reasons for the unhealthy allocations of a deployment that is being followed.

use expect_test::expect;
use serde_json::{Value, json};

use crate::agent::Agent;
use crate::run;

fn alloc(id: &str, healthy: bool, state: &str, events: &[(&str, &str)]) -> Value {
    let events: Vec<_> =
        events.iter().map(|(kind, text)| json!({ "Type": kind, "DisplayMessage": text })).collect();
    json!({
        "ID": id, "DesiredStatus": "run", "DeploymentStatus": { "Healthy": healthy },
        "TaskStates": { "web": { "State": state, "Failed": state == "dead", "Events": events } },
    })
}

/// Follows a deployment that has more unhealthy allocations at each look, and returns stderr.
fn follow(status: u16, allocs: &[Value]) -> String {
    let deployment = |status, unhealthy| {
        json!({ "ID": "dd", "Status": status, "TaskGroups": { "g": { "UnhealthyAllocs": unhealthy } } })
            .to_string()
    };
    let checks = json!({
        "1": { "Check": "alive", "Status": "success" },
        "2": { "Check": "ready", "Status": "failure", "StatusCode": 500, "Output": "no \u{1b}[2Jdatabase\nmore" },
    });
    let agent = Agent::start(&[
        ("GET /v1/evaluations", 200, r#"[{"ID":"ee"}]"#),
        ("GET /v1/evaluation/ee", 200, r#"{"ID":"ee","Status":"complete","DeploymentID":"dd"}"#),
        ("GET /v1/evaluation/ee/allocations", 200, "[]"),
        ("GET /v1/deployment/dd", 200, &deployment("running", 1)),
        ("GET /v1/deployment/dd", 200, &deployment("successful", 2)),
        ("GET /v1/deployment/allocations/dd", status, &json!(allocs).to_string()),
        ("GET /v1/client/allocation/a3/checks", 200, &checks.to_string()),
    ]);
    let ran = run(&["eval", "status", "-monitor", "-address", &agent.address, "ee"]);
    assert_eq!(ran.code, 0, "{}", ran.err);
    ran.err
}

#[test]
fn each_unhealthy_allocation_is_explained_once() {
    let verdict = ("Alloc Unhealthy", "Task not running by healthy_deadline");
    let allocs = [
        alloc("a0", true, "running", &[]),
        alloc(
            "a1",
            false,
            "dead",
            &[("Terminated", "Exit Code: 1"), ("Not Restarting", "No attempts"), verdict],
        ),
        alloc("a2", false, "pending", &[("Template", "Missing: nomad.var.block(db)"), verdict]),
        alloc("a3", false, "running", &[("Started", "Task started"), verdict]),
        alloc("a4", false, "running", &[("Started", "Task started"), verdict]),
        // One that was stopped before its health was known.
        alloc("a5", false, "running", &[("Started", "Task started")]),
    ];
    expect![[r#"
        Allocation "a1" is unhealthy: task "web": Exit Code: 1
        Allocation "a2" is unhealthy: task "web": Missing: nomad.var.block(db)
        Allocation "a3" is unhealthy: check "ready" fails with status 500: no [2Jdatabase
        Allocation "a4" is unhealthy: Task not running by healthy_deadline
    "#]]
    .assert_eq(&follow(200, &allocs));
}

#[test]
fn explanations_are_few_and_never_fail_the_command() {
    let failed = |number| alloc(&format!("b{number}"), false, "dead", &[("Terminated", "Exit Code: 1")]);
    assert_eq!(follow(200, &(0..50).map(failed).collect::<Vec<_>>()).lines().count(), 5);
    assert_eq!(follow(403, &[]), "");
}
