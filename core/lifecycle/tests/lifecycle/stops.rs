//! Stops that the driver cannot carry out at once.

use expect_test::expect;

use crate::script::{check_alone, task, with_tasks};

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
