//! Hosts that shut down, lose a network or a container engine, or have their date set.

use std::sync::Arc;

use expect_test::expect;
use lifecycle::alloc::{Action, AllocMachine, AllocRules, Event};
use model::{Job, Nanos, Now, Timestamp};

use crate::script::{check_alone, check_taken_over, hook, rules_with, task, with_tasks};

const RUNNING: &str = "0s prepared\n0s work prepared\n0s work started\n";
const WITH_SIDECAR: &str =
    "0s prepared\n0s proxy prepared\n0s proxy started\n0s work prepared\n0s work started\n";

fn batch() -> Job {
    testkit::batch_job("work")
}

fn with_hooks() -> Arc<Job> {
    with_tasks(
        batch(),
        vec![hook("proxy", "prestart", true), task("work"), hook("report", "poststop", false)],
    )
}

#[test]
fn a_shutdown_ends_tasks_in_order_and_leaves_their_work_unfinished() {
    let script = format!("{WITH_SIDECAR}1s shutdown\n2s work exit 0\n3s proxy exit 0\n90s shutdown");
    check_alone(
        &with_hooks(),
        &script,
        expect![[r#"
        0s begin
            prepare
            report pending (No tasks have started) proxy=pending report=pending work=pending
        0s prepared
            proxy: prepare
        0s proxy prepared
            proxy: start
        0s proxy started
            work: prepare
            report running (Tasks are running) proxy=running report=pending work=pending
        0s work prepared
            work: start
        0s work started
            report running (Tasks are running) proxy=running report=pending work=running
        1s shutdown
            work: stop by SIGINT within 5s
        2s work exit 0
            work: destroy
            proxy: stop by SIGINT within 5s
            report running (Tasks are running) proxy=running report=pending work=pending
        3s proxy exit 0
            proxy: destroy
            report pending (No tasks have started) proxy=pending report=pending work=pending
        1m30s shutdown
    "#]],
    );
}

#[test]
fn work_that_was_signalled_by_an_agent_that_died_runs_again() {
    let job = with_tasks(batch(), vec![task("work")]);
    check_taken_over(
        &job,
        &format!("{RUNNING}1s shutdown"),
        "2s work exit 0\n3s work prepared",
        expect![[r#"
            0s begin
                work: stop by SIGINT within 5s
                report running (Tasks are running) work=running
            2s work exit 0
                work: destroy
                report pending (No tasks have started) work=pending
            2s (tick)
                work: prepare
            3s work prepared
                work: start
        "#]],
    );
}

#[test]
fn a_lost_network_is_made_again_once_its_last_task_has_left() {
    let script = format!("{WITH_SIDECAR}1s work interrupted\n1s network lost\n2s proxy exit 0\n3s prepared");
    check_alone(
        &with_hooks(),
        &script,
        expect![[r#"
        0s begin
            prepare
            report pending (No tasks have started) proxy=pending report=pending work=pending
        0s prepared
            proxy: prepare
        0s proxy prepared
            proxy: start
        0s proxy started
            work: prepare
            report running (Tasks are running) proxy=running report=pending work=pending
        0s work prepared
            work: start
        0s work started
            report running (Tasks are running) proxy=running report=pending work=running
        1s work interrupted
            work: destroy
            report running (Tasks are running) proxy=running report=pending work=pending
        1s network lost
            proxy: stop by SIGINT within 5s
        2s proxy exit 0
            proxy: destroy
            prepare
            report pending (No tasks have started) proxy=pending report=pending work=pending
        3s prepared
            proxy: prepare
    "#]],
    );
}

#[test]
fn jumps_of_the_date_neither_end_work_nor_delay_its_restart() {
    let mut job = batch();
    job.task_groups[0].max_run_duration = Some(Nanos::from_secs(100));
    let script = format!(
        "{RUNNING}1s date jumps 2h\n2s work exit 1\n3s date jumps -9000h\n60s work prepared\n60s work started\n101s work exit 0"
    );
    check_alone(
        &with_tasks(job, vec![task("work")]),
        &script,
        expect![[r#"
        0s begin
            prepare
            report pending (No tasks have started) work=pending
        0s prepared
            work: prepare
        0s work prepared
            work: start
        0s work started
            report running (Tasks are running) work=running
        2s work exit 1
            work: destroy
            report pending (No tasks have started) work=pending
        19.3s (tick)
            work: prepare
        1m0s work prepared
            work: start
        1m0s work started
            report running (Tasks are running) work=running
        1m40s (tick)
            work: stop by SIGINT within 5s
        1m41s work exit 0
            work: destroy
            cleanup
            report complete (allocation exceeded max_run_duration) work=dead
    "#]],
    );
}

#[test]
fn a_shutdown_keeps_the_protection_of_a_disconnect_block() {
    let mut job = batch();
    job.task_groups[0].disconnect = Some(model::Disconnect::default());
    let script = format!("{RUNNING}1s shutdown\n2s work exit 0");
    check_alone(
        &with_tasks(job, vec![task("work")]),
        &script,
        expect![[r#"
        0s begin
            prepare
            report pending (No tasks have started) work=pending
        0s prepared
            work: prepare
        0s work prepared
            work: start
        0s work started
            report running (Tasks are running) work=running
        1s shutdown
            work: stop by SIGINT within 5s
        2s work exit 0
            work: destroy
            report running (Tasks wait for their host to start again) work=pending
    "#]],
    );
}

#[test]
fn work_that_finishes_before_the_signal_is_done() {
    let mut work = task("work");
    work.shutdown_delay = Nanos::from_secs(5);
    let script = format!("{RUNNING}1s shutdown\n2s work exit 0");
    check_alone(
        &with_tasks(batch(), vec![work]),
        &script,
        expect![[r#"
        0s begin
            prepare
            report pending (No tasks have started) work=pending
        0s prepared
            work: prepare
        0s work prepared
            work: start
        0s work started
            report running (Tasks are running) work=running
        1s shutdown
        2s work exit 0
            work: destroy
            cleanup
            report complete (All tasks have completed) work=dead
    "#]],
    );
}

#[test]
fn a_lost_network_does_not_wait_for_a_task_that_is_being_prepared() {
    let script = "0s prepared\n1s network lost\n2s work step given up\n3s prepared";
    check_alone(
        &with_tasks(batch(), vec![task("work")]),
        script,
        expect![[r#"
        0s begin
            prepare
            report pending (No tasks have started) work=pending
        0s prepared
            work: prepare
        1s network lost
            work: interrupt
        2s work step given up
            prepare
        3s prepared
            work: prepare
    "#]],
    );
}

#[test]
fn the_wait_for_evicted_work_does_not_count_as_run_time() {
    let at = |seconds| Now::steady(Timestamp(1) + Nanos::from_secs(seconds));
    let mut job = batch();
    job.task_groups[0].max_run_duration = Some(Nanos::from_secs(6));
    let rules = rules_with(&with_tasks(job, vec![task("work")]), Vec::new());
    let rules = AllocRules { received: at(0).uptime, run_delay: None, in_deployment: false, ..rules };

    let (mut machine, _) = AllocMachine::new(at(0), rules);
    let _ = machine.handle(at(7), Event::Tick);
    let actions = machine.handle(at(10), Event::Prepared { network: None });
    assert!(actions.iter().any(|action| matches!(action, Action::WakeAt(end) if *end == at(16).uptime)));
    assert_eq!(machine.run_delay(), Some(Nanos::from_secs(10)));
}
