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
