//! Stops that cannot be carried out at once.

use expect_test::expect;
use model::{Disconnect, Job, Nanos, Task};

use crate::script::{check_alone, check_taken_over, task, with_tasks};

/// Has a client stop the job's allocations after so long without servers.
fn fenced(mut job: Job, after: Nanos) -> Job {
    job.task_groups[0].disconnect =
        Some(Disconnect { stop_on_client_after: Some(after), ..Disconnect::default() });
    job
}

#[test]
fn a_stop_is_repeated_until_the_task_is_gone_and_keeps_its_kill_timeout() {
    check_alone(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         1s stop
         1s web stop failed
         12s web stop failed
         12s web kill failed
         23s web exit 0",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            0s prepared
                web: prepare
            0s web prepared
                web: start
            0s web started
                report running (Tasks are running) web=running
            1s stop
                web: stop by SIGINT within 5s
            1s web stop failed
            3s (tick)
                web: stop by SIGINT within 5s
            12s web stop failed
                web: kill
            12s web kill failed
            14s (tick)
                web: stop by SIGINT within 5s
            23s web exit 0
                web: destroy
                cleanup
                report complete (All tasks have completed) web=dead
        "#]],
    );
}

#[test]
fn a_restart_waits_for_a_process_that_survives_its_kill() {
    check_alone(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         1s restart
         12s web stop failed
         15s web untracked
         16s web kill failed
         19s web stop failed
         20s web killed
         21s web prepared",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            0s prepared
                web: prepare
            0s web prepared
                web: start
            0s web started
                report running (Tasks are running) web=running
            1s restart
                web: stop by SIGINT within 5s
            11s (tick)
                web: kill
            12s web stop failed
            15s web untracked
            16s web kill failed
            18s (tick)
                web: stop by SIGINT within 5s
            19s web stop failed
                web: kill
            20s web killed
                web: destroy
                report pending (No tasks have started) web=pending
            20s (tick)
                web: prepare
            21s web prepared
                web: start
        "#]],
    );
}

#[test]
fn batch_work_that_is_cut_off_while_it_is_prepared_fails_without_a_failed_task() {
    let job = fenced(testkit::batch_job("web"), Nanos::from_secs(5));
    check_alone(
        &with_tasks(job, vec![task("web")]),
        "1s disconnected
         9s prepared",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            1s disconnected
            6s (tick)
                web: destroy
                report failed (the client was without servers for longer than stop_on_client_after) web=dead
            9s prepared
                cleanup
        "#]],
    );
}

#[test]
fn a_stop_that_was_due_under_an_earlier_agent_gets_no_second_shutdown_delay() {
    let mut job = fenced(testkit::job("web"), Nanos::from_secs(2));
    job.task_groups[0].shutdown_delay = Some(Nanos::from_secs(50));
    check_alone(
        &with_tasks(job, vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         4s disconnected for 3s
         5s web exit 0",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            0s prepared
                web: prepare
            0s web prepared
                web: start
            0s web started
                report running (Tasks are running) web=running
            4s disconnected for 3s
                web: stop by SIGINT within 5s
            5s web exit 0
                web: destroy
                cleanup
                report complete (All tasks have completed) web=dead
        "#]],
    );
}

#[test]
fn batch_work_that_an_earlier_agent_has_cut_off_still_fails() {
    let job = fenced(testkit::batch_job("web"), Nanos::from_secs(2));
    check_taken_over(
        &with_tasks(job, vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         4s disconnected for 3s",
        "5s web exit 0",
        expect![[r#"
            0s begin
                web: stop by SIGINT within 5s
                report running (Tasks are running) web=running
            5s web exit 0
                web: destroy
                cleanup
                report failed (Failed tasks) web=dead!
        "#]],
    );
}

#[test]
fn batch_work_that_finishes_in_an_earlier_agents_shutdown_delay_is_complete() {
    let job = fenced(testkit::batch_job("web"), Nanos::from_secs(2));
    check_taken_over(
        &with_tasks(job, vec![Task { shutdown_delay: Nanos::from_secs(50), ..task("web") }]),
        "0s prepared
         0s web prepared
         0s web started
         1s disconnected
         4s disconnected",
        "5s web exit 0",
        expect![[r#"
            0s begin
                report running (Tasks are running) web=running
            5s web exit 0
                web: destroy
                cleanup
                report complete (All tasks have completed) web=dead
        "#]],
    );
}
