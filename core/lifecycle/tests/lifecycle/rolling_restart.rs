//! An allocation's turn in a rolling restart.

use expect_test::expect;

use crate::script::{check, check_alone, task, with_tasks};

#[test]
fn only_the_new_process_counts_towards_health() {
    check_alone(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         20s turn
         21s turn
         35s web exit 0
         36s web prepared
         36s web started
         60s turn",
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
            20s turn
                web: stop by SIGINT within 5s
                report running (Tasks are running) web=running, restarting
            21s turn
            30s (tick)
                web: kill
            35s web exit 0
                web: destroy
                report pending (No tasks have started) web=pending, restarting
            35s (tick)
                web: prepare
            36s web prepared
                web: start
            36s web started
                report running (Tasks are running) web=running, restarting
            46s (tick)
                report running (Tasks are running) web=running, restarted
            1m0s turn
        "#]],
    );
}

#[test]
fn a_task_that_does_not_come_back_fails_the_turn() {
    check_alone(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         20s turn
         21s web exit 0
         10m turn",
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
            20s turn
                web: stop by SIGINT within 5s
                report running (Tasks are running) web=running, restarting
            21s web exit 0
                web: destroy
                report pending (No tasks have started) web=pending, restarting
            21s (tick)
                web: prepare
            5m20s (tick)
                report pending (No tasks have started) web=pending, restart failed
            10m0s turn
        "#]],
    );
}

#[test]
fn a_turn_does_not_wait_for_the_delay_after_a_crash() {
    check_alone(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         20s web exit 130
         21s turn
         21s web prepared
         21s web started
         40s turn",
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
            20s web exit 130
                web: destroy
                report pending (No tasks have started) web=pending
            21s turn
                web: prepare
                report pending (No tasks have started) web=pending, restarting
            21s web prepared
                web: start
            21s web started
                report running (Tasks are running) web=running, restarting
            31s (tick)
                report running (Tasks are running) web=running, restarted
            40s turn
        "#]],
    );
}

#[test]
fn a_passed_turn_overrules_a_missed_deadline() {
    check(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "0s prepared
         0s web prepared
         400s web started
         420s turn
         421s web exit 0
         422s web prepared
         422s web started
         480s turn",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            0s prepared
                web: prepare
            0s web prepared
                web: start
            5m0s (tick)
                report pending (No tasks have started) web=pending unhealthy
            6m40s web started
                report running (Tasks are running) web=running unhealthy
            7m0s turn
                web: stop by SIGINT within 5s
                report running (Tasks are running) web=running unhealthy, restarting
            7m1s web exit 0
                web: destroy
                report pending (No tasks have started) web=pending unhealthy, restarting
            7m1s (tick)
                web: prepare
            7m2s web prepared
                web: start
            7m2s web started
                report running (Tasks are running) web=running unhealthy, restarting
            7m12s (tick)
                report running (Tasks are running) web=running healthy, restarted
            8m0s turn
        "#]],
    );
}
