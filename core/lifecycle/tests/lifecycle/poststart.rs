//! Poststart tasks beside main tasks that finish.

use expect_test::expect;
use model::Task;

use crate::script::{check_alone, hook, task, with_tasks};

#[test]
fn a_poststart_task_outlasts_the_main_task_and_keeps_its_sidecars() {
    check_alone(
        &with_tasks(
            testkit::batch_job("web"),
            vec![task("web"), hook("proxy", "poststart", true), hook("after", "poststart", false)],
        ),
        "0s prepared
         0s web prepared
         0s web started
         0s proxy prepared
         0s proxy started
         1s web exit 0
         2s after prepared
         2s after started
         30s after exit 0
         31s proxy exit 0",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) after=pending proxy=pending web=pending
            0s prepared
                web: prepare
            0s web prepared
                web: start
            0s web started
                proxy: prepare
                after: prepare
                report running (Tasks are running) after=pending proxy=pending web=running
            0s proxy prepared
                proxy: start
            0s proxy started
                report running (Tasks are running) after=pending proxy=running web=running
            1s web exit 0
                web: destroy
                report running (Tasks are running) after=pending proxy=running web=dead
            2s after prepared
                after: start
            2s after started
                report running (Tasks are running) after=running proxy=running web=dead
            30s after exit 0
                after: destroy
                proxy: stop by SIGINT within 5s
                report running (Tasks are running) after=dead proxy=running web=dead
            31s proxy exit 0
                proxy: destroy
                cleanup
                report complete (All tasks have completed) after=dead proxy=dead web=dead
        "#]],
    );
}

#[test]
fn a_poststart_task_runs_although_the_main_tasks_never_ran_together() {
    check_alone(
        &with_tasks(
            testkit::batch_job("web"),
            vec![task("web"), task("late"), hook("after", "poststart", false)],
        ),
        "0s prepared
         0s web prepared
         0s web started
         1s web exit 0
         2s late prepared
         2s late started
         3s late exit 0
         4s after prepared
         4s after start refused",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) after=pending late=pending web=pending
            0s prepared
                web: prepare
                late: prepare
            0s web prepared
                web: start
            0s web started
                report running (Tasks are running) after=pending late=pending web=running
            1s web exit 0
                web: destroy
                report pending (No tasks have started) after=pending late=pending web=dead
            2s late prepared
                late: start
            2s late started
                after: prepare
                report running (Tasks are running) after=pending late=running web=dead
            3s late exit 0
                late: destroy
                report pending (No tasks have started) after=pending late=dead web=dead
            4s after prepared
                after: start
            4s after start refused
                after: destroy
                cleanup
                report failed (Failed tasks) after=dead! late=dead web=dead
        "#]],
    );
}

#[test]
fn the_end_of_a_leader_stops_a_poststart_task() {
    check_alone(
        &with_tasks(
            testkit::batch_job("web"),
            vec![Task { leader: true, ..task("web") }, hook("after", "poststart", false)],
        ),
        "0s prepared
         0s web prepared
         0s web started
         0s after prepared
         0s after started
         1s web exit 0",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) after=pending web=pending
            0s prepared
                web: prepare
            0s web prepared
                web: start
            0s web started
                after: prepare
                report running (Tasks are running) after=pending web=running
            0s after prepared
                after: start
            0s after started
                report running (Tasks are running) after=running web=running
            1s web exit 0
                web: destroy
                after: stop by SIGINT within 5s
                report running (Tasks are running) after=running web=dead
        "#]],
    );
}
