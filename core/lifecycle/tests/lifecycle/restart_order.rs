//! The order of tasks that restart together.

use std::sync::Arc;

use expect_test::expect;
use lifecycle::offer::CheckRestartRules;
use model::{Job, Name, Nanos, Task};

use crate::offers::{offer, up};
use crate::script::{check_taken_over, hook, steps_after, task, with_tasks};

const RUNNING: &str = "0s prepared
    0s init prepared
    0s init started
    0s init exit 0
    0s side prepared
    0s side started
    0s web prepared
    0s web started";

fn job() -> Arc<Job> {
    let tasks = vec![hook("init", "prestart", false), hook("side", "prestart", true), task("web")];
    with_tasks(testkit::job("web"), tasks)
}

#[test]
fn a_prestart_task_runs_again_between_the_old_main_task_and_the_new() {
    let script = "20s restart all
        22s web exit 0
        23s side exit 0
        24s side prepared
        24s side started
        24s init prepared
        24s init started
        26s init exit 0";
    expect![[r"
        20s web: stop by SIGINT within 5s
        22s side: stop by SIGINT within 5s
        23s init: prepare
        23s side: prepare
        26s web: prepare"]]
    .assert_eq(&steps_after(&job(), Vec::new(), RUNNING, script));
}

#[test]
fn a_sidecar_outlasts_the_main_task_whatever_restarts_them() {
    for cause in ["restart", "turn", "up fails", "restart\n21s stop", "restart\n21s shutdown"] {
        let tasks = vec![Name::from("side"), Name::from("web")];
        let rules = CheckRestartRules { limit: 1, grace: Nanos::ZERO, ignore_warnings: false, tasks };
        let offers = vec![offer(None, "group", vec![up(Some(rules))])];

        let steps = steps_after(&job(), offers, RUNNING, &format!("20s {cause}\n22s web exit 0"));
        assert_eq!(steps, "20s web: stop by SIGINT within 5s\n22s side: stop by SIGINT within 5s", "{cause}");
    }
}

#[test]
fn the_next_agent_keeps_the_order() {
    check_taken_over(
        &job(),
        &format!("{RUNNING}\n20s restart"),
        "22s web exit 0",
        expect![[r"
            0s begin
                init: destroy
                web: stop by SIGINT within 5s
                report running (Tasks are running) init=dead side=running web=running
            22s web exit 0
                web: destroy
                side: stop by SIGINT within 5s
                report running (Tasks are running) init=dead side=running web=pending
        "]],
    );
}

#[test]
fn a_mesh_sidecar_outlasts_other_sidecars() {
    let proxy = Task {
        driver: "builtin".into(),
        kind: "connect-proxy:web".into(),
        ..hook("proxy", "prestart", true)
    };
    let job = with_tasks(testkit::job("web"), vec![proxy, hook("side", "prestart", true), task("web")]);
    let running = "0s prepared
        0s proxy prepared
        0s proxy prepared
        0s proxy started
        0s side prepared
        0s side started
        0s web prepared
        0s web started";

    for cause in ["stop", "restart all", "shutdown"] {
        let script = format!("20s {cause}\n22s web exit 0\n24s side exit 0");
        let steps = steps_after(&job, Vec::new(), running, &script);
        assert!(steps.ends_with("24s proxy: stop by SIGINT within 5s"), "{cause}: {steps}");
    }
}

#[test]
fn a_mesh_sidecar_outlasts_poststop_tasks_but_never_holds_them_up() {
    let proxy = Task {
        driver: "builtin".into(),
        kind: "connect-proxy:web".into(),
        ..hook("proxy", "prestart", true)
    };
    let job = with_tasks(testkit::job("web"), vec![proxy, task("web"), hook("clean", "poststop", false)]);
    let running = "0s prepared\n0s proxy prepared\n0s proxy prepared\n0s proxy started\n0s web prepared\n0s web started";
    let steps = |script| steps_after(&job, Vec::new(), running, script);

    let served = steps("20s stop\n22s web exit 0\n22s clean prepared\n22s clean started\n24s clean exit 0");
    assert!(served.ends_with("22s clean: prepare\n24s proxy: stop by SIGINT within 5s"), "{served}");

    let crashed = steps("20s stop\n21s proxy exit 1\n22s web exit 0");
    assert!(crashed.ends_with("22s clean: prepare"), "{crashed}");
}
