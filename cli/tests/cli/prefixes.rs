//! Prefixes of ids. Agents look up whole bytes, so their answer to `db1` has every id that begins with `db`.

use serde_json::json;

use crate::agent::Agent;
use crate::{Ran, run};

const WANTED: &str = "db100000-0000-0000-0000-000000000000";
const OTHER: &str = "db700000-0000-0000-0000-000000000000";

/// Commands that take a prefix, with the list in which they look it up.
const COMMANDS: [(&[&str], &str); 6] = [
    (&["alloc", "stop"], "GET /v1/allocations"),
    (&["alloc", "logs"], "GET /v1/allocations"),
    (&["deployment", "fail"], "GET /v1/deployments"),
    (&["eval", "status"], "GET /v1/evaluations"),
    (&["explain", "eval"], "GET /v1/evaluations"),
    (&["node", "eligibility", "-disable"], "GET /v1/nodes"),
];

/// Runs a command against an agent whose list has these ids, answer by answer. Also returns its requests.
fn run_on(command: &[&str], list: &str, answers: [&[&str]; 2], prefix: &str) -> (Ran, String) {
    let stubs =
        |ids: &[&str]| json!(ids.iter().map(|id| json!({ "ID": id })).collect::<Vec<_>>()).to_string();
    let [first, second] = answers.map(stubs);
    let agent = Agent::start(&[(list, 200, &first), (list, 200, &second)]);
    let ran = run(&[command, &["-address", &agent.address, prefix]].concat());
    (ran, agent.asked().join("\n"))
}

#[test]
fn an_id_with_another_last_digit_is_left_alone() {
    for (command, list) in COMMANDS {
        let (ran, asked) = run_on(command, list, [&[OTHER], &[]], "db1");
        assert!(ran.code == 1 && !asked.contains(OTHER), "{command:?}: {asked}");
    }
}

#[test]
fn the_last_digit_tells_two_ids_apart() {
    for (command, list) in COMMANDS {
        let (_, asked) = run_on(command, list, [&[WANTED, OTHER], &[]], "DB1");
        assert!(asked.contains(WANTED) && !asked.contains(OTHER), "{command:?}: {asked}");
    }
}

#[test]
fn a_node_named_like_a_prefix_is_found_by_its_name() {
    let named = "11111111-0000-0000-0000-000000000000";
    let (_, asked) =
        run_on(&["node", "eligibility", "-disable"], "GET /v1/nodes", [&[OTHER], &[named]], "db1");
    assert!(asked.contains(named) && !asked.contains(OTHER), "{asked}");
}

#[test]
fn a_name_is_not_sent_as_a_prefix() {
    for (command, list) in COMMANDS {
        let (ran, asked) = run_on(command, list, [&[], &[]], "shop");
        assert!(
            ran.code == 1 && ran.err.contains("\"shop\"") && !asked.contains("prefix"),
            "{command:?}: {asked}"
        );
    }
    let (ran, _) = run_on(&["alloc", "logs"], "GET /v1/allocations", [&[], &[]], "shop");
    assert!(ran.err.contains("job allocs -address=") && ran.err.contains(" shop' lists"), "{}", ran.err);
}

#[test]
fn a_token_that_may_not_list_jobs_names_one_by_its_whole_id() {
    let parameterized = r#"{"ID":"build","ParameterizedJob":{}}"#;
    for (status, job, code) in [
        (200, parameterized, 0),
        (403, "Permission denied", 0),
        (200, r#"{"ID":"build"}"#, 1),
        (404, "job not found", 1),
    ] {
        let agent = Agent::start(&[
            ("GET /v1/jobs", 403, "Permission denied"),
            ("GET /v1/job/build", status, job),
            ("PUT /v1/job/build/dispatch", 200, r#"{"DispatchedJobID":"build/dispatch-1"}"#),
        ]);
        let ran = run(&["job", "dispatch", "-detach", "-address", &agent.address, "build"]);
        assert_eq!(ran.code, code, "{status} {job}: {}", ran.err);
    }
}
