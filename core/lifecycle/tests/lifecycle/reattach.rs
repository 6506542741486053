//! Recovery of tasks that an earlier agent started.

use std::collections::BTreeMap;

use expect_test::expect;
use lifecycle::reattach::TaskRecovery;
use model::{Name, Nanos, RunState, TaskEvent, TaskEventKind, TaskState, TaskStates};

use crate::script::{BEGIN, check_restored, check_taken_over, task, with_tasks};

fn recorded(state: RunState) -> TaskStates {
    let mut task = TaskState::pending();
    task.state = state;
    TaskStates::from([(Name::from("web"), task)])
}

fn found(found: TaskRecovery) -> BTreeMap<Name, TaskRecovery> {
    BTreeMap::from([(Name::from("web"), found)])
}

#[test]
fn a_task_that_is_found_goes_on() {
    let job = with_tasks(testkit::job("web"), vec![task("web")]);
    check_restored(
        &job,
        recorded(RunState::Running),
        found(TaskRecovery::Recovered),
        "5s stop
         6s web exit 0",
        expect![[r#"
            0s begin
                report running (Tasks are running) web=running
            5s stop
                web: stop by SIGINT within 5s
            6s web exit 0
                web: destroy
                cleanup
                report complete (All tasks have completed) web=dead
        "#]],
    );
}

#[test]
fn a_task_that_died_with_its_agent_is_started_again_whatever_its_policy_says() {
    let job = with_tasks(testkit::job("web"), vec![task("web")]);
    check_restored(
        &job,
        recorded(RunState::Running),
        found(TaskRecovery::Lost { message: Name::from("its process is gone"), rebooted: false }),
        "30s web prepared
         30s web started",
        expect![[r#"
            0s begin
                web: destroy
                web: prepare
                report pending (No tasks have started) web=pending
            30s web prepared
                web: start
            30s web started
                report running (Tasks are running) web=running
        "#]],
    );
}

#[test]
fn a_reboot_of_the_host_is_no_fault_of_the_task() {
    let job = with_tasks(testkit::batch_job("sum"), vec![task("web")]);
    check_restored(
        &job,
        recorded(RunState::Running),
        found(TaskRecovery::Lost { message: Name::from("the host was rebooted"), rebooted: true }),
        "1s prepared
         1s web prepared
         1s web started",
        expect![[r#"
            0s begin
                web: destroy
                prepare
                report pending (No tasks have started) web=pending
            1s prepared
                web: prepare
            1s web prepared
                web: start
            1s web started
                report running (Tasks are running) web=running
        "#]],
    );
}

#[test]
fn a_dead_task_stays_dead() {
    let job = with_tasks(testkit::batch_job("sum"), vec![task("web")]);
    check_restored(
        &job,
        recorded(RunState::Dead),
        BTreeMap::new(),
        "1s forget",
        expect![[r#"
        0s begin
            web: destroy
            cleanup
            report complete (All tasks have completed) web=dead
        1s forget
            remove
    "#]],
    );
}

#[test]
fn a_task_without_handle_starts_in_its_order() {
    let job = with_tasks(testkit::job("web"), vec![task("web")]);
    check_restored(
        &job,
        recorded(RunState::Pending),
        BTreeMap::new(),
        "1s prepared
         1s web prepared",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            1s prepared
                web: prepare
            1s web prepared
                web: start
        "#]],
    );
}

#[test]
fn an_allocation_that_could_not_be_prepared_stays_failed() {
    let job = with_tasks(testkit::batch_job("web"), vec![task("web")]);
    let expected = expect![[r#"
        0s begin
            web: destroy
            cleanup
            report failed (no room for the directory) web=dead
    "#]];
    check_taken_over(&job, "1s prepare failed", "", expected);
}

#[test]
fn a_restart_delay_outlasts_its_agent() {
    let mut state = TaskState::pending();
    let time = BEGIN.date - Nanos::from_secs(10);
    let kind = TaskEventKind::Restarting { reason: Name::default(), start_delay: Nanos::from_secs(25) };
    state.last_restart = time;
    state.push_event(TaskEvent { time, kind });
    check_restored(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        TaskStates::from([(Name::from("web"), state)]),
        BTreeMap::new(),
        "1s prepared
         16s web prepared",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            1s prepared
            15s (tick)
                web: prepare
            16s web prepared
                web: start
        "#]],
    );
}
