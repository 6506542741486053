//! `job run -wait`: what is said while a batch job is awaited, and at its end.

use frontend::Environment;
use serde_json::{Value, json};

use crate::agent::Agent;
use crate::{Ran, run_with};

pub(crate) const FILE: &str = r#"job "once" {
  type = "batch"
  group "g" {
    task "t" {
      driver = "mock_driver"
      config { run_for = "1s" }
    }
  }
}
"#;
const OVER: &str = r#"{"ID":"once","Type":"batch","Status":"dead","TaskGroups":[{"Name":"g","Count":1}]}"#;

/// An allocation that was made at an index and succeeded.
fn done(placed: u64) -> Value {
    json!({
        "ID": "a1", "Name": "once.g[0]", "DesiredStatus": "run", "ClientStatus": "complete", "CreateIndex": placed,
    })
}

/// Waits for a job of one allocation, whose evaluation has index 5.
fn waited(failed_groups: &Value, job: &[(u16, &str)], alloc: &Value) -> Ran {
    waited_through(failed_groups, job, &[alloc])
}

/// Waits for such a job while its allocation goes through several states.
fn waited_through(failed_groups: &Value, job: &[(u16, &str)], states: &[&Value]) -> Ran {
    let eval = json!({ "ID": "e1", "Status": "complete", "CreateIndex": 5, "FailedTGAllocs": failed_groups });
    let eval = eval.to_string();
    let lists: Vec<String> = states.iter().map(|alloc| json!([alloc]).to_string()).collect();
    let mut answers = vec![
        ("PUT /v1/jobs", 200, r#"{"EvalID":"e1"}"#),
        ("GET /v1/evaluation/e1", 200, eval.as_str()),
        ("GET /v1/job/once/summary", 200, "{}"),
    ];
    answers.extend(lists.iter().map(|list| ("GET /v1/job/once/allocations", 200, list.as_str())));
    answers.extend(job.iter().map(|&(status, body)| ("GET /v1/job/once", status, body)));
    let agent = Agent::start(&answers);
    run_with(&["job", "run", "-wait", "-address", &agent.address, "-"], Environment::default(), FILE)
}

#[test]
fn waiting_outlasts_an_agent_that_cannot_answer_but_not_a_refusal() {
    let ran = waited(&json!({}), &[(502, "Bad Gateway"), (200, OVER)], &done(6));
    assert_eq!((ran.code, ran.err.as_str()), (0, ""));
    assert_eq!(waited(&json!({}), &[(403, "Permission denied"), (200, OVER)], &done(6)).code, 1);
}

#[test]
fn who_waits_hears_why_the_job_cannot_start() {
    let full =
        json!({ "g": { "NodesEvaluated": 1, "NodesExhausted": 1, "DimensionExhausted": { "memory": 1 } } });
    let ran = waited(&full, &[(200, OVER)], &done(6));
    assert_eq!(ran.code, 0);
    assert!(ran.err.contains("* Dimension \"memory\" exhausted on 1 nodes"), "{}", ran.err);
}

#[test]
fn the_result_of_an_earlier_run_is_called_so() {
    let ran = waited(&json!({}), &[(200, OVER)], &done(4));
    assert_eq!(ran.code, 0);
    assert_eq!(ran.err, "Job \"once\" was not started again: this is the result of its earlier run\n");
}

#[test]
fn work_that_ran_out_of_time_is_no_success() {
    let mut alloc = done(6);
    alloc["ClientDescription"] = "allocation exceeded max_run_duration".into();
    let ran = waited(&json!({}), &[(200, OVER)], &alloc);
    assert_eq!(ran.code, 1);
    assert!(
        ran.err.ends_with("1 stopped of 1 wanted; allocation exceeded max_run_duration\n"),
        "{}",
        ran.err
    );
}

#[test]
fn work_that_its_client_interrupted_is_no_success() {
    let code = |kinds: &[&str]| {
        let mut alloc = done(6);
        let events: Vec<_> = kinds.iter().map(|kind| json!({ "Type": kind })).collect();
        alloc["TaskStates"] = json!({ "t": { "Events": events } });
        waited(&json!({}), &[(200, OVER)], &alloc).code
    };
    assert_eq!(code(&["Started", "Killing", "Terminated", "Killed"]), 1);
    assert_eq!(code(&["Started", "Terminated", "Restarting", "Killing"]), 1);
    assert_eq!(code(&["Killing", "Started", "Terminated", "Killed"]), 1, "it was still starting");
    assert_eq!(code(&["Started", "Killing", "Stop Given Up", "Terminated"]), 0);
    assert_eq!(code(&["Leader Task Dead", "Killing", "Started", "Killing", "Terminated", "Killed"]), 0);
    for cause in ["Main Tasks Dead", "Leader Task Dead", "Finished Before Signal"] {
        assert_eq!(code(&[cause, "Restarting", "Started", "Killing"]), 1, "{cause} in an earlier run");
        assert_eq!(code(&["Started", cause, "Killing", "Terminated", "Killed"]), 0, "{cause}");
        assert_eq!(code(&["Started", "Killing", cause, "Terminated"]), 0, "{cause} during a restart");
    }
    assert_eq!(code(&["Started", "Killing", "Terminated", "Restarting", "Started", "Terminated"]), 0);
    assert_eq!(code(&["Started", "Terminated", "Killing"]), 0, "it had ended by itself");
}

/// An allocation that a drain has ended, and whose task has events of these kinds.
fn drained(status: &str, kinds: &[&str]) -> Value {
    let mut alloc = done(6);
    let events: Vec<_> = kinds.iter().map(|kind| json!({ "Type": kind })).collect();
    alloc["ClientStatus"] = json!(status);
    alloc["DesiredStatus"] = json!("stop");
    alloc["DesiredTransition"] = json!({ "MigrateDisablePlacement": true });
    alloc["TaskStates"] = json!({ "t": { "State": "dead", "Events": events } });
    alloc
}

#[test]
fn drained_work_that_is_lost_is_awaited_as_long_as_its_job_is_pending() {
    let (lost, finished) = (drained("lost", &["Started"]), drained("complete", &["Started", "Terminated"]));
    let pending = OVER.replace("dead", "pending");
    let job = [(200, OVER), (200, pending.as_str()), (200, OVER)];
    let purged = waited(&json!({}), &[job[0], job[1], job[1], (404, "job not found")], &lost);
    assert!(purged.err.contains("was purged"), "the job is read until it ends: {}", purged.err);
    assert_eq!(waited(&json!({}), &job, &lost).code, 2);
    assert_eq!(waited_through(&json!({}), &[(200, OVER)], &[&lost, &finished]).code, 0, "between two reads");
}

#[test]
fn drained_work_is_a_success_only_if_it_finished_by_itself() {
    let code = |kinds: &[&str]| waited(&json!({}), &[(200, OVER)], &drained("complete", kinds)).code;
    assert_eq!(code(&["Started", "Killing", "Terminated", "Restarting", "Started", "Terminated"]), 0);
    assert_eq!(code(&["Started", "Killing", "Finished Before Signal", "Terminated", "Killed"]), 0);
    assert_eq!(code(&["Started", "Killing", "Terminated", "Killed"]), 1);
    assert_eq!(code(&["Started", "Failed Restoring Task"]), 1, "a reboot has ended it");
    assert_eq!(code(&["Signaling", "Terminated"]), 0, "its start is not among the last events");
}

#[test]
fn a_task_that_ran_out_of_memory_says_so() {
    let mut alloc = done(6);
    let exit = json!({ "Type": "Terminated", "Details": { "exit_code": "137", "oom_killed": "true" } });
    alloc["ClientStatus"] = json!("failed");
    alloc["TaskStates"] = json!({ "t": { "Failed": true, "Events": [exit] } });
    let ran = waited(&json!({}), &[(200, OVER)], &alloc);
    assert!(ran.err.contains("task \"t\" exited with code 137: out of memory"), "{}", ran.err);
}

#[test]
fn a_task_that_never_ran_says_why() {
    let mut alloc = done(6);
    alloc["ClientStatus"] = "failed".into();
    alloc["TaskStates"] = json!({ "t": { "Failed": true, "Events": [
        { "Type": "Driver Failure", "DisplayMessage": "no such program" },
        { "Type": "Not Restarting", "DisplayMessage": "Error was unrecoverable" },
    ] } });
    let ran = waited(&json!({}), &[(200, OVER)], &alloc);
    assert_eq!(ran.code, 2);
    assert!(ran.err.ends_with("1 failed of 1 wanted; task \"t\": no such program\n"), "{}", ran.err);
}

#[test]
fn a_result_is_not_promised_to_who_does_not_wait() {
    let agent = Agent::start(&[]);
    for flag in ["-exit-code", "-logs"] {
        let words = ["job", "dispatch", "-detach", flag, "-address", &agent.address, "once"];
        let ran = run_with(&words, Environment::default(), "");
        assert_eq!((ran.code, ran.err.as_str()), (1, "-exit-code and -logs cannot be used with -detach\n"));
    }
}

#[test]
fn a_job_that_is_collected_meanwhile_is_judged_only_by_what_was_read() {
    for (allocs, code) in [(json!([done(6)]), 0), (json!([]), 1)] {
        let allocs = allocs.to_string();
        let agent = Agent::start(&[
            ("PUT /v1/jobs", 200, r#"{"EvalID":"e1"}"#),
            ("GET /v1/evaluation/e1", 404, "eval not found"),
            ("GET /v1/job/once/summary", 404, "job not found"),
            ("GET /v1/job/once/allocations", 200, allocs.as_str()),
            ("GET /v1/job/once", 200, OVER),
        ]);
        let ran =
            run_with(&["job", "run", "-wait", "-address", &agent.address, "-"], Environment::default(), FILE);
        assert_eq!((ran.code, ran.err.contains("garbage collected")), (code, code == 1), "{}", ran.err);
    }
}

#[test]
fn the_task_that_failed_first_is_blamed() {
    let failed = |code: &str, time: i64| json!({ "Failed": true, "Events": [{ "Type": "Terminated", "Time": time, "Details": { "exit_code": code } }] });
    let mut alloc = done(6);
    alloc["ClientStatus"] = json!("failed");
    alloc["TaskStates"] = json!({ "cleanup": failed("1", 20), "t": failed("42", 10) });
    let ran = waited(&json!({}), &[(200, OVER)], &alloc);
    assert!(ran.err.contains("task \"t\" exited with code 42"), "{}", ran.err);
}

#[test]
fn the_success_of_a_later_version_does_not_count() {
    let version = |version: u64, status: &str, command: &str| {
        let groups = json!([{ "Name": "g", "Count": 1, "Tasks": [{ "Config": { "command": command } }] }]);
        let index = 5 + 3 * version;
        json!({ "ID": "once", "Type": "batch", "Status": status, "TaskGroups": groups, "Version": version, "JobModifyIndex": index })
            .to_string()
    };
    let ended = |placed, command| {
        let mut alloc = done(placed);
        alloc["JobVersion"] = json!(1);
        waited(
            &json!({}),
            &[(200, &version(0, "pending", "own")), (200, &version(1, "dead", command))],
            &alloc,
        )
    };
    let replaced = ended(9, "other");
    assert!(replaced.code == 1 && replaced.err.contains("was replaced by version 1"), "{}", replaced.err);
    assert_eq!(ended(9, "own").code, 0, "it does the same");
    assert_eq!(ended(6, "other").code, 0, "it was updated in place");
}

#[test]
fn logs_are_printed_once_the_server_has_caught_up() {
    let mut alloc = done(6);
    alloc["TaskStates"] = json!({ "t": { "Events": [{ "Type": "Started" }] } });
    let agent = Agent::start(&[
        ("PUT /v1/jobs", 200, "{}"),
        ("GET /v1/job/once", 200, OVER),
        ("GET /v1/job/once/summary", 200, "{}"),
        ("GET /v1/job/once/allocations", 200, &json!([alloc]).to_string()),
        ("GET /v1/client/fs/logs/a1", 404, "Unknown allocation"),
        ("GET /v1/client/fs/logs/a1", 200, "result\n"),
    ]);
    let ran =
        run_with(&["job", "run", "-logs", "-address", &agent.address, "-"], Environment::default(), FILE);
    assert!(ran.out.ends_with("result\n") && !ran.err.contains("404"), "{}", ran.err);
}
