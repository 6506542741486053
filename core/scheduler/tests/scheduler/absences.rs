//! Allocations that may still run on a client that is away.

use expect_test::expect;

use crate::decisions::{check, decisions};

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
            eval pending alloc-failure at 1092
        "#]],
    );
}

#[test]
fn sysbatch_work_on_a_node_that_is_down_is_unknown_until_its_job_is_evaluated() {
    let world = |status: &str, trigger: &str| {
        format!(
            "now 1000\n node a status=down\n job once sysbatch\n alloc once 0 a {status}\n eval once {trigger}"
        )
    };
    check(
        &world("running", "node-update"),
        &expect![[r#"
            update once/0 client unknown state unknown
        "#]],
    );
    check(&world("unknown unknown_at=900", "node-update"), &expect![""]);
    check(
        &world("unknown unknown_at=900", "job-register"),
        &expect![[r#"
            stop once/0 as lost "alloc is lost since its node is down"
        "#]],
    );
}

/// A batch job whose reschedule delay has passed, with node `a` in that `status`.
fn batch_work(replace: bool, status: &str, allocs: &str) -> String {
    format!(
        r#"
        now 1000
        node a status={status}
        node b
        job sum batch {{"Group": {{"ReschedulePolicy": {{"Unlimited": true, "Delay": 5000000000, "DelayFunction": "constant"}}, "Disconnect": {{"LostAfter": 60000000000, "Replace": {replace}}}}}}}
        {allocs}
        eval sum alloc-reschedule id=7
        "#
    )
}

#[test]
fn batch_work_is_replaced_unless_its_group_forbids_it() {
    let away = "alloc sum 0 a unknown unknown_at=995 followup=7";
    check(
        &batch_work(true, "disconnected", away),
        &expect![[r#"
            place g[0] on b after sum/0 moved@1000+5
        "#]],
    );
    check(&batch_work(false, "disconnected", away), &expect![""]);
}

#[test]
fn batch_work_that_its_replacement_has_finished_stops_when_it_returns() {
    let allocs = "alloc sum 0 a running unknown_at=990 next=new\n alloc sum 0 b complete id=new previous=0";
    let plan = decisions(&batch_work(true, "ready", allocs));
    assert!(plan.starts_with("stop sum/0 ") && plan.lines().count() == 1, "{plan}");
}

#[test]
fn batch_work_that_has_returned_and_finished_does_not_run_again() {
    let allocs = "alloc sum 0 a complete next=new\n alloc sum 0 b complete desired=stop id=new previous=0";
    check(&batch_work(true, "ready", allocs), &expect![""]);
}

#[test]
fn a_returning_sticky_disk_outlasts_a_new_count_but_not_new_tasks() {
    let group = r#""Group": {"EphemeralDisk": {"Sticky": true}, "Disconnect": {"LostAfter": 60000000000, "Reconcile": "keep_original"}}"#;
    for (cpu, stopped) in [(500, "stop web/new"), (600, "stop web/0")] {
        let decided = crate::decisions::decisions(&format!(
            "node a
            node b
            job web service count=2 cpu=500 {{{group}}}
            version web count=1 cpu={cpu} {{{group}}}
            alloc web 0 a running v=0 unknown_at=990 next=new
            alloc web 0 b running v=1 id=new previous=0
            eval web node-update"
        ));
        let stops: Vec<_> = decided.lines().filter(|line| line.starts_with("stop")).collect();
        assert!(matches!(stops[..], [stop] if stop.starts_with(stopped)), "{decided}");
    }
}

#[test]
fn a_returning_instance_catches_up_without_a_second_deployment() {
    let group = r#""Group": {"Update": {"MaxParallel": 1}, "EphemeralDisk": {"Sticky": true},
        "Disconnect": {"LostAfter": 60000000000, "Reconcile": "keep_original"}}"#
        .replace('\n', "");
    let decided = crate::decisions::decisions(&format!(
        r#"
        node a
        node b
        job web service count=1 {{{group}}}
        version web count=2 {{{group}}}
        alloc web 0 a running v=0 unknown_at=990 next=new
        alloc web 0 b running healthy v=1 deployment=1 id=new previous=0
        alloc web 1 b running healthy v=1 deployment=1
        deployment web 1 v=1 {{"Status": "successful", "DesiredTotal": 2, "Healthy": 2}}
        eval web node-update
        "#
    ));
    assert!(decided.contains("stop web/new") && !decided.contains("deployment of"), "{decided}");
}

#[test]
fn an_original_that_was_judged_unhealthy_gives_way_unless_it_is_to_be_kept() {
    for (rule, stopped) in
        [("best_score", "web/0"), ("longest_running", "web/0"), ("keep_original", "web/new")]
    {
        let decided = decisions(&format!(
            r#"node a
            node b
            job web service {{"Group": {{"Disconnect": {{"LostAfter": 60000000000, "Reconcile": "{rule}"}}}}}}
            alloc web 0 a running started=100 unknown_at=800 next=new unhealthy
            alloc web 0 b running id=new started=900 previous=0 healthy
            eval web reconnect"#
        ));
        assert!(decided.starts_with(&format!("stop {stopped} ")), "{rule}: {decided}");
    }
}
