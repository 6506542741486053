//! Suggested commands keep the target of the command that prints them, and none of its secrets.

use frontend::Environment;

use crate::agent::Agent;
use crate::run_with;

const JOB: &str = r#"
variable "price" { default = "" }
job "web" {
  namespace = "shop"
  task "t" {
    driver = "raw_exec"
    config { command = "/bin/true" }
  }
}"#;
const TARGET: &str = "-address=ADDRESS -context=none -region=eu";

/// Runs a command with a target, a token and [`JOB`] as its input, and checks that it prints `hint`.
#[track_caller]
fn assert_hint(command: &str, rest: &[&str], answers: &[(&str, u16, &str)], hint: &str) {
    let agent = Agent::start(answers);
    let flags = ["-address", &agent.address, "--context=none", "-region", "eu", "-token", "hunter2"];
    let words: Vec<&str> = command.split(' ').chain(flags).chain(rest.iter().copied()).collect();

    let ran = run_with(&words, Environment::default(), JOB);
    let printed = (ran.out + &ran.err).replace(&agent.address, "ADDRESS");
    assert!(printed.contains(hint) && !printed.contains("hunter2"), "{printed}");
}

#[test]
fn a_plan_suggests_the_same_job_for_the_same_target() {
    assert_hint(
        "job plan",
        &["-namespace", "shop", "-hcl2-strict=false", "-var", "price=$5", "-"],
        &[("PUT /v1/job/web/plan", 200, r#"{"JobModifyIndex":7}"#)],
        "\nnomadctl job run -check-index 7 -address=ADDRESS -context=none -namespace=shop -region=eu \
         -hcl2-strict=false -var='price=$5' -\n",
    );
}

#[test]
fn a_hint_about_a_job_has_the_namespace_of_its_file() {
    let answers = [("PUT /v1/jobs", 200, r#"{"JobModifyIndex":3,"Index":7}"#)];
    assert_hint("job run", &["-"], &answers, &format!("'nomadctl job restart {TARGET} -namespace=shop web'"));
}

#[test]
fn remedies_keep_the_target() {
    let answers = [
        ("GET /v1/allocations", 200, "[]"),
        ("GET /v1/status/leader", 200, r#""127.0.0.1:4647""#),
        ("GET /v1/operator/scheduler/configuration", 200, r#"{"SchedulerConfig":{}}"#),
        ("GET /v1/operator/autopilot/configuration", 200, r#"{"CleanupDeadServers":false}"#),
    ];
    assert_hint("alloc status", &["web"], &answers, &format!("job allocs {TARGET} web"));
    assert_hint("eval delete", &["abcd"], &answers, &format!("set-config {TARGET} -pause-eval-broker=true"));
    assert_hint("job adopt", &[], &answers, &format!("job adopt -all -dry-run {TARGET}"));
    assert_hint("operator audit", &[], &answers, &format!("set-config {TARGET} -cleanup-dead-servers=true"));
}

#[test]
fn the_command_for_the_next_page_has_no_secrets() {
    assert_hint(
        "volume snapshot list",
        &["-plugin", "my ebs", "-secret", "password=hunter2", "-page-token", "old"],
        &[("GET /v1/volumes/snapshot", 200, r#"{"Snapshots":[{"ID":"snap-1"}],"NextToken":"new"}"#)],
        "list -address=ADDRESS -context=none -plugin='my ebs' -region=eu -page-token new\n",
    );
}
