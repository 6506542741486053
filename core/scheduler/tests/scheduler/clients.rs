//! Clients that go away and come back.

use expect_test::expect;

use crate::decisions::check;

#[test]
fn a_client_that_went_away_is_unknown_and_replaced() {
    check(
        r##"
        node a status=disconnected
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000}}}
        alloc web 0 a running
        eval web node-update
        "##,
        &expect![[r#"
            place g[0] on b after web/0 moved@1000+0.000000001
            update web/0 client unknown state unknown eval 0
            eval pending max-disconnect-timeout at 1060
        "#]],
    );
}

#[test]
fn a_client_that_was_back_for_a_moment_is_not_replaced_again() {
    check(
        r##"
        node a status=disconnected
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000}}}
        alloc web 0 a running unknown_at=995 next=new
        alloc web 0 b running id=new previous=0
        eval web node-update
        "##,
        &expect![[r#"
            update web/0 client unknown state unknown eval 0
            eval pending max-disconnect-timeout at 1060
        "#]],
    );
}

#[test]
fn a_client_that_went_away_is_replaced_after_the_delay_and_once() {
    check(
        r##"
        now 1000
        node a status=disconnected
        node b
        node c status=disconnected
        job web service count=2 {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 5000000000, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000}}}
        alloc web 0 a unknown unknown_at=995 followup=7
        alloc web 1 c unknown unknown_at=990 next=new
        alloc web 1 b running id=new previous=1
        eval web alloc-reschedule id=7
        "##,
        &expect![[r#"
            place g[0] on b after web/0 moved@1000+5
        "#]],
    );
}

#[test]
fn a_lost_one_that_was_replaced_before_gives_its_number_to_nobody_else() {
    check(
        r##"
        now 1000
        node a status=disconnected
        node b
        job web service count=2 {"Group": {"Disconnect": {"LostAfter": 60000000000}}}
        alloc web 1 a unknown unknown_at=930 next=new
        alloc web 1 b running id=new previous=1
        eval web max-disconnect-timeout
        "##,
        &expect![[r#"
            place g[0] on b
            stop web/1 as lost "alloc is lost since its node is down"
        "#]],
    );
}

#[test]
fn nothing_moves_while_a_silent_client_is_awaited() {
    for job in ["web", "db", "logs"] {
        let world = r##"
        node a status=disconnected awaited
        node b
        job web service count=2
        job db service {"Group": {"Disconnect": {"LostAfter": 60000000000}}}
        job logs system
        alloc web 0 a running
        alloc web 1 a pending
        alloc db 0 a running
        alloc logs 0 a running
        alloc logs 0 b running id=b
        "##;
        check(&format!("{world}\n eval {job} node-update"), &expect![""]);
    }
}

#[test]
fn without_a_disconnect_block_it_is_lost() {
    check(
        r##"
        node a status=disconnected
        node b
        job web service
        alloc web 0 a running
        eval web node-update
        "##,
        &expect![[r#"
            place g[0] on b after web/0
            stop web/0 as lost "alloc is lost since its node is down"
        "#]],
    );
}

#[test]
fn without_replacement_it_is_only_marked() {
    check(
        r##"
        node a status=disconnected
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000, "Replace": false}}}
        alloc web 0 a running
        eval web node-update
        "##,
        &expect![[r#"
            update web/0 client unknown state unknown eval 0
            eval pending max-disconnect-timeout at 1060
        "#]],
    );
}

#[test]
fn what_had_not_started_is_lost_at_once() {
    check(
        r##"
        node a status=disconnected
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000}}}
        alloc web 0 a pending
        eval web node-update
        "##,
        &expect![[r#"
            place g[0] on b after web/0
            stop web/0 as lost "alloc is lost since its node is down"
        "#]],
    );
}

#[test]
fn after_its_time_an_unknown_one_is_lost() {
    check(
        r##"
        now 1000
        node a status=disconnected
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000}}}
        alloc web 0 a unknown unknown_at=900
        eval web max-disconnect-timeout
        "##,
        &expect![[r#"
            place g[0] on b after web/0
            stop web/0 as lost "alloc is lost since its node is down"
        "#]],
    );
}

#[test]
fn a_client_came_back_keep_original() {
    check(
        r##"
        now 1000
        node a
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000, "Reconcile": "keep_original"}}}
        alloc web 0 a running started=100 unknown_at=800 next=new
        alloc web 0 b running id=new started=900 previous=0
        eval web reconnect
        "##,
        &expect![[r#"
            stop web/new "alloc not needed due to disconnected client reconnect"
            update web/0 state running
        "#]],
    );
}

#[test]
fn a_client_came_back_keep_replacement() {
    check(
        r##"
        now 1000
        node a
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000, "Reconcile": "keep_replacement"}}}
        alloc web 0 a running started=100 unknown_at=800 next=new
        alloc web 0 b running id=new started=900 previous=0
        eval web reconnect
        "##,
        &expect![[r#"
            stop web/0 "alloc not needed due to job update"
        "#]],
    );
}

#[test]
fn a_client_came_back_longest_running() {
    check(
        r##"
        now 1000
        node a
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000, "Reconcile": "longest_running"}}}
        alloc web 0 a running started=100 unknown_at=800 next=new
        alloc web 0 b running id=new started=900 previous=0
        eval web reconnect
        "##,
        &expect![[r#"
            stop web/new "alloc not needed due to disconnected client reconnect"
            update web/0 state running
        "#]],
    );
}

#[test]
fn a_client_came_back_best_score() {
    check(
        r##"
        now 1000
        node a
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000, "Reconcile": "best_score"}}}
        alloc web 0 a running started=100 unknown_at=800 next=new
        alloc web 0 b running id=new started=900 previous=0
        eval web reconnect
        "##,
        &expect![[r#"
            stop web/new "alloc not needed due to disconnected client reconnect"
            update web/0 state running
        "#]],
    );
}

#[test]
fn one_that_failed_while_away_stops_and_its_replacement_stays() {
    check(
        r##"
        now 1000
        node a
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000}}}
        alloc web 0 a failed ended=950 unknown_at=800 next=new
        alloc web 0 b running id=new started=900 previous=0
        eval web reconnect
        "##,
        &expect![[r#"
            stop web/0 as failed "alloc was rescheduled because it failed"
        "#]],
    );
}

#[test]
fn one_that_came_back_with_an_old_version_stops() {
    check(
        r##"
        now 1000
        node a
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000}}}
        version web cpu=600 {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000}}}
        alloc web 0 a running v=0 started=100 unknown_at=800 next=new
        alloc web 0 b running v=1 id=new started=900 previous=0
        eval web reconnect
        "##,
        &expect![[r#"
            stop web/0 "alloc not needed due to job update"
        "#]],
    );
}

#[test]
fn a_client_that_stops_its_own_delays_the_replacement() {
    check(
        r##"
        now 1000
        node a status=down
        node b
        job web service {"Group": {"Disconnect": {"StopOnClientAfter": 30000000000}}, "Task": {"KillTimeout": 5000000000}}
        alloc web 0 a running
        eval web node-update
        "##,
        &expect![[r#"
            stop web/0 as lost "alloc is lost since its node is down" eval 0
            eval pending alloc-failure at 1045
        "#]],
    );
}

#[test]
fn a_node_that_is_down_keeps_what_is_not_to_be_replaced() {
    check(
        r##"
        now 1000
        node a status=down
        node b
        job web service {"Group": {"ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}, "Disconnect": {"LostAfter": 60000000000, "Replace": false}}}
        alloc web 0 a running
        eval web node-update
        "##,
        &expect![[r#"
            update web/0 client unknown state unknown eval 0
            eval pending max-disconnect-timeout at 1060
        "#]],
    );
}

#[test]
fn beside_its_replacement_an_unknown_one_is_not_replaced_by_a_new_version() {
    check(
        r##"
        now 1000
        node a status=disconnected
        node b
        job web service {"Group": {"Disconnect": {"LostAfter": 60000000000}}}
        version web cpu=600 {"Group": {"Disconnect": {"LostAfter": 60000000000}}}
        alloc web 0 a unknown v=0 unknown_at=990 next=new
        alloc web 0 b running v=0 id=new previous=0
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b after web/new
            stop web/new "alloc is being updated due to job update"
            eval pending max-disconnect-timeout at 1050
        "#]],
    );
}

#[test]
fn one_that_comes_back_to_a_drain_is_not_replaced_again() {
    check(
        r##"
        now 1000
        node a draining
        node b
        job web service {"Group": {"Disconnect": {"LostAfter": 60000000000, "Reconcile": "keep_original"}}}
        alloc web 0 a running migrate unknown_at=990 next=new
        alloc web 0 b running id=new previous=0
        eval web node-update
        "##,
        &expect![[r#"
            stop web/0 "alloc not needed due to job update"
        "#]],
    );
}

/// Its replacement was replaced, too, and all their clients were away at one time: one of them goes on.
#[test]
fn of_a_line_of_replacements_one_goes_on() {
    for second in ["unknown", "running"] {
        let node = if second == "unknown" { "status=disconnected" } else { "" };
        check(
            &format!(
                r##"
                now 1000
                node a
                node b {node}
                node c
                job web service {{"Group": {{"Disconnect": {{"LostAfter": 60000000000, "Reconcile": "keep_original"}}}}}}
                alloc web 0 a running unknown_at=980 next=second
                alloc web 0 b {second} id=second previous=0 unknown_at=990 next=third
                alloc web 0 c running id=third previous=second
                eval web reconnect
                "##
            ),
            &expect![[r#"
                stop web/second "alloc not needed due to disconnected client reconnect"
                stop web/third "alloc not needed due to disconnected client reconnect"
                update web/0 state running
            "#]],
        );
    }
}

#[test]
fn a_replacement_that_comes_back_stops_where_the_original_runs_again() {
    check(
        r##"
        now 1000
        node a
        node b
        job web service count=2 {"Group": {"Disconnect": {"LostAfter": 60000000000, "Reconcile": "keep_original"}}}
        alloc web 0 a running next=second
        alloc web 0 b running id=second previous=0 unknown_at=990
        eval web reconnect
        "##,
        &expect![[r#"
            place g[1] on b
            stop web/second "alloc not needed due to job update"
        "#]],
    );
}

#[test]
fn without_a_time_to_wait_what_is_not_to_be_replaced_is_replaced_all_the_same() {
    let world = r##"
        now 1000
        node a status=down
        node b
        job web service {"Group": {"Disconnect": {"Replace": false}}}
        "##;
    check(
        &format!("{world}\n alloc web 0 a running\n eval web node-update"),
        &expect![[r#"
            update web/0 client unknown state unknown eval 0
            eval pending max-disconnect-timeout at 1000
        "#]],
    );
    check(
        &format!("{world}\n alloc web 0 a unknown unknown_at=1000\n eval web max-disconnect-timeout"),
        &expect![[r#"
            place g[0] on b after web/0
            stop web/0 as lost "alloc is lost since its node is down"
        "#]],
    );
}

/// Another job there waits for its client.
#[test]
fn a_system_job_on_a_disconnected_node_is_awaited_with_the_node() {
    let world = |status: &str, alloc: &str| {
        format!(
            "now 1000\n node a status={status}\n job logs system\n alloc logs 0 a {alloc}\n eval logs node-update"
        )
    };
    check(
        &world("disconnected", "running"),
        &expect![[r#"
            update logs/0 client unknown state unknown
        "#]],
    );
    check(&world("disconnected", "unknown unknown_at=900"), &expect![""]);
    check(
        &world("down", "unknown unknown_at=900"),
        &expect![[r#"
            stop logs/0 as lost "alloc is lost since its node is down"
        "#]],
    );
    check(
        &world("ready", "running unknown_at=900"),
        &expect![[r#"
            update logs/0 state running
        "#]],
    );
}
