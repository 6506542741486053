//! Allocations that may still run on a client that is away.

use expect_test::expect;

use crate::decisions::check;

#[test]
fn a_pending_one_that_may_run_again_is_awaited() {
    for (kind, started) in [("service", "started=100"), ("service", ""), ("system", "started=100")] {
        check(
            &format!(
                r#"
                now 1000
                node a status=disconnected
                job web {kind} {{"Group": {{"Disconnect": {{"LostAfter": 60000000000, "Replace": false}}}}}}
                alloc web 0 a pending {started}
                eval web node-update
                "#
            ),
            &expect![[r#"
                update web/0 client unknown state unknown eval 0
                eval pending max-disconnect-timeout at 1060
            "#]],
        );
    }
}

#[test]
fn a_replacement_waits_for_the_shutdown_delays_of_one_that_its_client_stops() {
    check(
        r#"
        now 1000
        node a status=down
        node b
        job web service {"Group": {"ShutdownDelay": 45000000000, "Disconnect": {"StopOnClientAfter": 30000000000}}, "Task": {"ShutdownDelay": 2000000000, "KillTimeout": 5000000000}}
        alloc web 0 a running
        eval web node-update
        "#,
        &expect![[r#"
            stop web/0 as lost "alloc is lost since its node is down" eval 0
            eval pending alloc-failure at 1082
        "#]],
    );
}
