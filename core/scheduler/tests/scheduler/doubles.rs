//! Two allocations under one number: one of them stops, or is replaced under a free number.

use expect_test::expect;

use crate::decisions::check;

#[test]
fn the_namesake_of_a_canary_stops_though_a_new_version_overtook_the_promotion() {
    check(
        r#"
        node a
        job web service count=2
        version web count=2
        version web count=2
        alloc web 0 a running v=0
        alloc web 1 a running v=0
        alloc web 0 a running v=1 id=c healthy deployment=1
        deployment web 1 v=1 {"DesiredTotal": 2, "DesiredCanaries": 1, "Canaries": ["c"], "Promoted": true}
        eval web job-register
        "#,
        &expect![[r#"
            stop web/0 "alloc not needed due to job update"
            update web/1 to version 2
            update web/c to version 2
            deployment old cancelled: Cancelled due to newer version of job
        "#]],
    );
}

#[test]
fn doubles_are_replaced_as_many_at_a_time_as_updates_and_need_no_canaries() {
    check(
        r#"
        node a
        job web service count=2 {"Group": {"Update": {"MaxParallel": 1, "Canary": 2}}}
        version web count=4 {"Group": {"Update": {"MaxParallel": 1, "Canary": 2}}}
        alloc web 0 a running v=0
        alloc web 1 a running v=0
        alloc web 0 a running v=0 id=x0
        alloc web 1 a running v=0 id=x1
        eval web job-register
        "#,
        &expect![[r#"
            place g[2] on a deployed after web/x0
            stop web/x0 "alloc is being updated due to job update"
            update web/0 to version 1 deployed
            update web/1 to version 1 deployed
            deployment of g: 4 wanted, 0 canaries: Deployment is running
        "#]],
    );
}

#[test]
fn a_double_waits_until_the_last_replacement_is_healthy_and_its_deployment_with_it() {
    check(
        r#"
        node a
        job web service count=3 {"Group": {"Update": {"MaxParallel": 1}}}
        alloc web 0 a running deployment=1 healthy
        alloc web 0 a running id=x0 deployment=1 healthy
        alloc web 1 a running deployment=1
        deployment web 1 {"DesiredTotal": 3, "Placed": 4, "Healthy": 3}
        eval web deployment-watcher
        "#,
        &expect![[""]],
    );
}

#[test]
fn a_double_of_the_current_version_is_replaced_without_a_deployment_whatever_its_number() {
    for number in [0, 7] {
        check(
            &format!(
                r#"
                node a
                job web service count=3 {{"Group": {{"Update": {{"MaxParallel": 1, "Canary": 1}}}}}}
                alloc web {number} a running
                alloc web {number} a running id=x0
                alloc web {} a running
                eval web node-update
                "#,
                if number == 0 { 2 } else { 0 }
            ),
            &expect![[r#"
                place g[1] on a after web/x0
                stop web/x0 "alloc is being updated due to job update"
            "#]],
        );
    }
}

#[test]
fn a_double_is_not_replaced_while_no_number_is_free() {
    check(
        r#"
        node a
        node b status=disconnected
        job web service count=2 {"Group": {"Disconnect": {"LostAfter": 60000000000, "Replace": false}}}
        alloc web 0 a running
        alloc web 0 a running id=x0
        alloc web 1 b unknown unknown_at=990
        eval web node-update
        "#,
        &expect![[""]],
    );
}

#[test]
fn a_double_does_not_stop_for_a_replacement_that_a_failed_deployment_holds_back() {
    check(
        r#"
        now 1000
        node a
        job web service count=2 {"Group": {"Update": {"MaxParallel": 1}, "ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}}}
        alloc web 0 a running
        alloc web 0 a running id=x0
        alloc web 1 a failed ended=990 deployment=1 unhealthy reschedule
        deployment web 1 {"Status": "failed", "DesiredTotal": 2, "Placed": 1, "Unhealthy": 1}
        eval web alloc-failure
        "#,
        &expect![[""]],
    );
}

#[test]
fn a_double_stops_before_one_that_moves() {
    check(
        r"
        node a drain
        node b
        job web service count=2
        alloc web 0 b running
        alloc web 0 b running id=x0
        alloc web 1 a running migrate
        eval web node-drain
        ",
        &expect![[r#"
            place g[1] on b after web/1
            stop web/1 "alloc is being migrated"
            stop web/x0 "alloc not needed due to job update"
        "#]],
    );
}

#[test]
fn a_double_that_moves_gets_a_number_that_no_other_takes_along() {
    check(
        r"
        node a drain
        node b
        job web service count=3
        alloc web 0 a running migrate
        alloc web 0 b running id=x0
        alloc web 1 a running migrate
        eval web node-drain
        ",
        &expect![[r#"
            place g[1] on b after web/1
            place g[2] on b after web/0
            stop web/0 "alloc is being migrated"
            stop web/1 "alloc is being migrated"
        "#]],
    );
}

#[test]
fn the_number_of_a_lost_one_is_free_when_its_replacement_has_another() {
    check(
        r#"
        node a status=disconnected
        node b
        job web service count=2 {"Group": {"Disconnect": {"LostAfter": 60000000000}}}
        alloc web 1 a unknown unknown_at=930 next=new
        alloc web 0 b running id=new previous=1
        eval web max-disconnect-timeout
        "#,
        &expect![[r#"
            place g[1] on b
            stop web/1 as lost "alloc is lost since its node is down"
        "#]],
    );
}

#[test]
fn a_double_does_not_bring_its_disk_to_a_number_that_has_one() {
    for double in ["running", "running migrate", "failed force"] {
        check(
            &format!(
                r#"
                node a
                job web service count=2 {{"Group": {{"EphemeralDisk": {{"Sticky": true}}}}}}
                alloc web 0 a running
                alloc web 0 a {double} id=x0
                alloc web 1 a complete desired=evict
                eval web node-update
                "#
            ),
            &expect![[r#"
                place g[1] on a after web/1
                stop web/x0 "alloc not needed due to job update"
            "#]],
        );
    }
}

#[test]
fn the_one_that_stays_stands_for_its_disk_again_when_a_newer_double_goes() {
    check(
        r#"
        node a
        job web service {"Group": {"EphemeralDisk": {"Sticky": true}}}
        alloc web 0 a running
        alloc web 0 a pending id=x0 unknown_at=500 back_at=600
        eval web node-update
        "#,
        &expect![[r#"
            stop web/x0 "alloc not needed due to job update"
            update web/0 state running
        "#]],
    );
}

#[test]
fn an_instance_keeps_its_disk_when_a_healthy_canary_has_ended_beside_it() {
    let group =
        r#"{"Group": {"EphemeralDisk": {"Sticky": true}, "Update": {"MaxParallel": 1, "Canary": 1}}}"#;
    check(
        &format!(
            r#"
            node a
            job web service count=2 {group}
            version web count=2 cpu=600 {group}
            alloc web 0 a running v=0
            alloc web 1 a running v=0
            alloc web 0 a lost desired=stop v=1 id=c canary healthy deployment=1 created=200
            alloc web 1 a running v=1 id=d canary healthy deployment=1 created=300
            deployment web 1 v=1 {{"DesiredTotal": 2, "DesiredCanaries": 1, "Canaries": ["c", "d"], "Placed": 2, "Healthy": 2}}
            eval web deployment-watcher
            "#
        ),
        &expect![[r#"
            update web/0 state running
        "#]],
    );
}

#[test]
fn a_failed_allocation_gives_way_to_its_promoted_canary_even_if_that_fails_too() {
    check(
        r#"
        now 1000
        node a
        job web service count=1 {"Group": {"EphemeralDisk": {"Sticky": true}}}
        version web count=1 cpu=600 {"Group": {"EphemeralDisk": {"Sticky": true}}}
        alloc web 0 a failed v=0 ended=100
        alloc web 0 a failed v=1 id=c healthy ended=900
        eval web alloc-failure
        "#,
        &expect![[r#"
            stop web/0 "alloc not needed due to job update"
        "#]],
    );
}
