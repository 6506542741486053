//! The logs of whole jobs, and what `job run` says of failing tasks.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use expect_test::expect;
use frontend::Environment;
use serde_json::{Value, json};

use crate::agent::Agent;
use crate::{Ran, run, run_with};

const ALLOCS: &str = "GET /v1/job/app/allocations";
const MISSPELT_JOB: &str = r#"job "app" {
  group "api" {
    task "api" {
      driver = "raw_exec"
      config {
        command = "api"
        arg     = ["-v"]
      }
    }
  }
}
"#;

/// An allocation whose only task has the name of its group.
fn alloc(number: u64, group: &str, status: &str) -> Value {
    let state = if matches!(status, "running" | "pending") { status } else { "dead" };
    json!({
        "ID": format!("a{number}"), "Name": format!("app.{group}[0]"), "TaskGroup": group, "CreateIndex": number,
        "DesiredStatus": "run", "ClientStatus": status, "TaskStates": { group: { "State": state } },
    })
}

fn frame(text: &str) -> String {
    json!({ "Data": STANDARD.encode(text), "File": "alloc/logs/api.stdout.0", "Offset": text.len() })
        .to_string()
}

fn logs(agent: &Agent, flags: &[&str]) -> String {
    let ran = run(&[&["alloc", "logs", "-address", &agent.address, "-job"], flags, &["app"]].concat());
    assert_eq!((ran.code, ran.err.as_str()), (0, ""));
    ran.out
}

fn run_job(agent: &Agent) -> Ran {
    run_with(&["job", "run", "-address", &agent.address, "-"], Environment::default(), MISSPELT_JOB)
}

#[test]
fn a_crashed_group_is_found_beside_a_running_one() {
    let allocs = json!([alloc(1, "api", "failed"), alloc(2, "api", "failed"), alloc(3, "db", "running")]);
    let agent = Agent::start(&[
        (ALLOCS, 200, &allocs.to_string()),
        ("GET /v1/allocation/a2", 200, &allocs[1].to_string()),
        ("GET /v1/client/fs/logs/a2", 200, "crash\n"),
        ("GET /v1/client/fs/logs/a3", 200, "ready\n"),
    ]);

    assert_eq!(logs(&agent, &["-all"]), "a2 api | crash\na3 db | ready\n");
    assert_eq!(logs(&agent, &["-task", "api"]), "crash\n");

    let line: Value = serde_json::from_str(&logs(&agent, &["-json", "-task", "api"])).unwrap();
    assert_eq!(line, json!({ "AllocID": "a2", "Task": "api", "Stream": "stdout", "Line": "crash" }));
}

#[test]
fn a_job_is_found_by_a_prefix() {
    let running = alloc(1, "api", "running");
    let agent = Agent::start(&[
        ("GET /v1/jobs", 200, r#"[{"ID":"apple"}]"#),
        ("GET /v1/job/apple/allocations", 200, &json!([running]).to_string()),
        ("GET /v1/allocation/a1", 200, &running.to_string()),
        ("GET /v1/client/fs/logs/a1", 200, "ready\n"),
    ]);

    assert_eq!(logs(&agent, &[]), "ready\n");
    assert_eq!(logs(&agent, &["-all"]), "a1 api | ready\n");
}

#[test]
fn a_job_is_followed_across_replacements_until_it_ends() {
    let job = json!({ "Status": "running", "TaskGroups": [{ "Name": "api", "Count": 1, "Tasks": [{ "Name": "api" }] }] });
    let agent = Agent::start(&[
        (ALLOCS, 200, &json!([alloc(1, "api", "running")]).to_string()),
        (ALLOCS, 200, &json!([alloc(1, "api", "complete"), alloc(2, "api", "failed")]).to_string()),
        ("GET /v1/job/app", 200, &job.to_string()),
        ("GET /v1/job/app", 200, r#"{"Status":"dead"}"#),
        ("GET /v1/client/fs/logs/a1", 404, "No path to node"),
        ("GET /v1/client/fs/logs/a1", 200, &frame("old\n")),
        ("GET /v1/client/fs/logs/a2", 200, &frame("new")),
    ]);

    let output = logs(&agent, &["-f", "-all", "-stdout"]);
    let mut lines: Vec<&str> = output.lines().collect();
    lines.sort_unstable();
    assert_eq!(lines, ["a1 api | old", "a2 api | new"]);
}

#[test]
fn following_continues_exactly_behind_the_tail() {
    let running = alloc(1, "api", "running");
    let agent = Agent::start(&[
        (ALLOCS, 200, &json!([running]).to_string()),
        ("GET /v1/allocation/a1", 200, &running.to_string()),
        ("GET /v1/client/fs/logs/a1", 200, &frame("1\n2\n")),
        ("GET /v1/client/fs/logs/a1", 200, &frame("1\n2\n3\n")),
    ]);

    assert_eq!(logs(&agent, &["-f", "-stdout", "-tail", "-n", "1"]), "2\n3\n");
    assert!(agent.asked().last().unwrap().contains("resume=0%3A3"));
}

#[test]
fn a_run_reports_downloads_and_each_failure_once() {
    let pending = |number, group: &str, events: &[(&str, &str)]| {
        let mut alloc = alloc(number, group, "pending");
        alloc["TaskStates"][group]["Events"] =
            events.iter().map(|(kind, text)| json!({ "Type": kind, "DisplayMessage": text })).collect();
        alloc
    };
    let (started, exited, restarting) = (("Started", ""), ("Terminated", "Exit Code: 1"), ("Restarting", ""));
    let allocs = json!([
        pending(1, "api", &[started, exited, restarting]),
        pending(2, "api", &[started, exited, restarting]),
        pending(3, "db", &[("Driver", "Downloading image redis:7")]),
        pending(4, "web", &[("Failed Validation", "unknown key"), restarting]),
        pending(5, "proxy", &[started, ("Restart Signaled", ""), exited, restarting]),
    ]);
    let agent = Agent::start(&[
        ("PUT /v1/jobs", 200, r#"{"EvalID":"ee"}"#),
        ("GET /v1/evaluation/ee", 200, r#"{"ID":"ee","Status":"complete","DeploymentID":"dd"}"#),
        ("GET /v1/evaluation/ee/allocations", 200, "[]"),
        (
            "GET /v1/deployment/dd",
            200,
            r#"{"ID":"dd","Status":"failed","TaskGroups":{"api":{"PlacedAllocs":2}}}"#,
        ),
        ("GET /v1/deployment/allocations/dd", 200, &allocs.to_string()),
        ("GET /v1/client/fs/logs/a1", 200, &frame("line 3\r\n\u{1b}[31mSyntaxError\u{1b}[0m\u{7}\n")),
    ]);

    let ran = run_job(&agent);
    let (warning, news) = ran.err.split_once('\n').unwrap();
    assert!(warning.starts_with("Warning: ") && warning.contains("args"), "{warning}");
    expect![[r#"
        Task "api" in allocation "a1" failed: Exit Code: 1
          Last lines of its stderr:
          | line 3
          | SyntaxError
        Task "db" in allocation "a3": Downloading image redis:7
        Task "web" in allocation "a4" could not start: unknown key
    "#]]
    .assert_eq(news);
}

#[test]
fn a_run_that_changes_nothing_says_so() {
    let agent = Agent::start(&[
        ("PUT /v1/jobs", 200, r#"{"Index":5,"JobModifyIndex":5}"#),
        ("PUT /v1/jobs", 200, r#"{"Index":9,"JobModifyIndex":5}"#),
    ]);

    assert!(!run_job(&agent).err.contains("is unchanged"));
    assert!(run_job(&agent).err.contains("is unchanged"));
}
