//! `job restart`.

use serde_json::{Value, json};

use crate::agent::Agent;
use crate::jobs::QUICK;
use crate::recorded::check;
use crate::{Ran, run};

const FIRST: &str = "2083285a-0000-0000-0000-000000000000";
const SECOND: &str = "03a127ea-0000-0000-0000-000000000000";

/// An allocation whose only task is in this state after so many restarts.
fn alloc(id: &str, state: &str, restarts: u64) -> Value {
    let (state, status) = if state == "failed" { ("dead", state) } else { (state, state) };
    json!({
        "ID": id, "CreateIndex": if id == FIRST { 5 } else { 9 }, "TaskGroup": "g", "DesiredStatus": "run",
        "ClientStatus": status,
        "TaskStates": { "t": { "State": state, "Failed": status == "failed", "Restarts": restarts } },
    })
}

/// Calls `test` with the answers about a job of two running allocations. The restart of the first is answered with `status`, and
/// each look at it finds the next of `states`.
fn with_answers<T>(status: u16, states: &[(&str, u64)], test: impl FnOnce(&[(&str, u16, &str)]) -> T) -> T {
    let failed = alloc("ffffffff-0000-0000-0000-000000000000", "failed", 0);
    let allocs = json!([alloc(SECOND, "running", 0), alloc(FIRST, "running", 0), failed]).to_string();
    let [first, second] = [FIRST, SECOND].map(|id| format!("PUT /v1/client/allocation/{id}/restart"));
    let look = format!("GET /v1/allocation/{FIRST}");
    let states: Vec<_> =
        states.iter().map(|(state, restarts)| alloc(FIRST, state, *restarts).to_string()).collect();
    let mut answers = vec![
        QUICK,
        ("GET /v1/job/quick/allocations", 200, &allocs),
        (&first, status, if status == 200 { "{}" } else { "no client" }),
        (&second, 200, "{}"),
    ];
    answers.extend(states.iter().map(|state| (&*look, 200, &**state)));
    test(&answers)
}

/// Also returns the requests about single allocations, as their method and the first digits of the id.
fn restart(status: u16, states: &[(&str, u64)], flags: &[&str]) -> (Ran, Vec<String>) {
    let agent = with_answers(status, states, Agent::start);
    let ran = run(&[&["job", "restart", "-address", &agent.address, "-yes"], flags, &["quick"]].concat());
    let short =
        |asked: &String| Some(format!("{} {}", &asked[..3], &asked.split_once("/allocation/")?.1[..2]));
    (ran, agent.asked().iter().filter_map(short).collect())
}

#[test]
fn a_job_is_restarted_batch_by_batch() {
    let asked = with_answers(200, &[("running", 0), ("running", 1)], |answers| check("job-restart", answers));
    assert!(asked.last().unwrap().contains(SECOND), "{asked:?}");
}

#[test]
fn the_next_batch_waits_until_the_tasks_run_again() {
    // The task has crashed twice since the allocations were listed.
    let (ran, asked) = restart(200, &[("running", 2), ("running", 2), ("pending", 3), ("running", 3)], &[]);
    assert_eq!(asked, ["GET 20", "PUT 20", "GET 20", "GET 20", "GET 20", "PUT 03"]);
    assert_eq!(ran.code, 0);
}

#[test]
fn a_task_that_does_not_come_back_spares_the_others() {
    let (ran, asked) = restart(200, &[("running", 0), ("failed", 1)], &[]);
    assert_eq!(asked, ["GET 20", "PUT 20", "GET 20"]);
    assert!(ran.code == 1 && ran.out.contains("task \"t\" has failed"), "{}", ran.out);
}

#[test]
fn a_refused_restart_ends_the_command() {
    let (ran, _) = restart(500, &[("running", 0)], &["-on-error", "fail"]);
    assert_eq!(ran.code, 1);
    assert!(
        ran.out.contains("no client") && ran.err.contains("\"2083285a\" was not restarted"),
        "{}",
        ran.err
    );
}

#[test]
fn wrong_flags_restart_nothing() {
    for (flags, message) in [
        (&["-batch-size", "0"][..], "Invalid -batch-size value \"0\""),
        (&["-batch-wait", "soon"], "Invalid -batch-wait value \"soon\""),
        (&["-group", "none"], "No allocations found for group \"none\""),
        (&["-reschedule", "-task", "t"], "The -reschedule option cannot be used"),
    ] {
        let (ran, asked) = restart(200, &[], flags);
        assert!(ran.code == 1 && ran.err.contains(message) && asked.is_empty(), "{flags:?}: {}", ran.err);
    }
}

#[test]
fn a_job_with_only_failed_allocations_gets_a_remedy() {
    let allocs = json!([alloc(FIRST, "failed", 0)]).to_string();
    let agent = Agent::start(&[QUICK, ("GET /v1/job/quick/allocations", 200, &allocs)]);
    let ran = run(&["job", "restart", "-address", &agent.address, "quick"]);
    assert_eq!((ran.code, ran.out.trim()), (0, "No allocations to restart"));
    assert!(ran.err.contains("job eval -force-reschedule quick"), "{}", ran.err);
}

#[test]
fn cancel_restarts_nothing_with_or_without_rolling() {
    for flags in [&["-cancel"][..], &["-rolling", "-cancel"]] {
        let agent = Agent::start(&[QUICK, ("DELETE /v1/jobs/restart", 400, "none in progress")]);
        let ran = run(&[&["job", "restart", "-address", &agent.address], flags, &["quick"]].concat());
        assert!(ran.code == 1 && ran.err.contains("none in progress"), "{}", ran.err);
        assert!(agent.asked().iter().all(|asked| !asked.starts_with("PUT")));
    }
}
