//! System and sysbatch jobs: one allocation on every node.

use expect_test::expect;

use crate::decisions::{check, decisions};

#[test]
fn every_node_gets_one() {
    check(
        r##"
        node a
        node b
        node c ineligible
        node d dc=dc2
        job logs system {"Datacenters": ["dc1"]}
        eval logs job-register
        "##,
        &expect![[r#"
            place g[0] on a
            place g[0] on b
        "#]],
    );
}

#[test]
fn of_two_on_one_node_one_is_stopped() {
    check(
        r##"
        node a
        job logs system
        alloc logs 0 a running
        alloc logs 0 a running id=b
        eval logs job-register
        "##,
        &expect![[r#"
            stop logs/b "alloc not needed due to job update"
        "#]],
    );
}

#[test]
fn a_node_that_left_the_datacenters_stops_it() {
    check(
        r##"
        node a
        node b dc=dc2
        job logs system {"Datacenters": ["dc1"]}
        alloc logs 0 a running
        alloc logs 0 b running id=b
        eval logs job-register
        "##,
        &expect![[r#"
            stop logs/b "alloc not needed due to job update"
        "#]],
    );
}

#[test]
fn a_node_that_a_new_constraint_excludes_is_left() {
    check(
        r##"
        node a meta.rack=r1
        node b meta.rack=r2
        node c meta.rack=r2 driver=!exec
        job logs system
        version logs {"Constraints": [{"LTarget": "${meta.rack}", "Operand": "=", "RTarget": "r2"}]}
        alloc logs 0 a running v=0
        alloc logs 0 b running v=0 id=b
        alloc logs 0 c running v=0 id=c
        eval logs job-register
        "##,
        &expect![[r#"
            stop logs/0 "alloc not needed due to job update"
            update logs/b to version 1
        "#]],
    );
}

#[test]
fn what_ended_is_placed_again() {
    check(
        r##"
        node a
        job logs system
        alloc logs 0 a failed ended=900
        eval logs node-update
        "##,
        &expect![[r#"
            place g[0] on a after logs/0
        "#]],
    );
}

#[test]
fn what_a_sysbatch_job_finished_is_not_done_again() {
    check(
        r##"
        node a
        node b
        job once sysbatch
        alloc once 0 a complete
        eval once node-update
        "##,
        &expect![[r#"
            place g[0] on b
        "#]],
    );
}

#[test]
fn each_node_without_room_waits_alone() {
    check(
        r##"
        node a cpu=100
        node b cpu=200
        node c
        job logs system
        eval logs job-register
        "##,
        &expect![[r#"
            place g[0] on c
            failed g 2
              cpu exhausted 1, alone 1, nearest a short of 400 of 500 MHz
            eval blocked queued-allocs for a
            eval blocked queued-allocs for b
        "#]],
    );
}

#[test]
fn one_that_waits_for_its_node_goes_on_waiting() {
    check(
        r##"
        node a cpu=100
        node b
        job logs system
        alloc logs 0 b running
        eval logs queued-allocs status=blocked node=a
        "##,
        &expect![[r#"
            failed g 1
              cpu exhausted 1, alone 1, nearest a short of 400 of 500 MHz
            blocked ""
        "#]],
    );
}

#[test]
fn updates_are_made_two_at_a_time() {
    check(
        r##"
        node a
        node b
        node c
        job logs system {"Group": {"Update": {"MaxParallel": 2}}}
        version logs cpu=600 {"Group": {"Update": {"MaxParallel": 2}}}
        alloc logs 0 a running v=0
        alloc logs 0 b running v=0 id=b
        alloc logs 0 c running v=0 id=c
        eval logs job-register
        "##,
        &expect![[r#"
            place g[0] on a deployed after logs/0
            place g[0] on b deployed after logs/b
            stop logs/0 "alloc is being updated due to job update"
            stop logs/b "alloc is being updated due to job update"
            deployment of g: 3 wanted, 0 canaries: Deployment is running
            deployment new running: Deployment is running
        "#]],
    );
}

#[test]
fn a_failed_update_is_not_repeated_and_takes_a_place_of_max_parallel() {
    check(
        r##"
        node a
        node b
        node c
        job logs system {"Group": {"Update": {"MaxParallel": 2}}}
        version logs cpu=600 {"Group": {"Update": {"MaxParallel": 2}}}
        alloc logs 0 a failed v=1 deployment=1 ended=900
        alloc logs 0 b running v=0 id=b
        alloc logs 0 c running v=0 id=c
        deployment logs 1 v=1 {"DesiredTotal": 3, "Placed": 1}
        eval logs node-update
        "##,
        &expect![[r#"
            place g[0] on b deployed after logs/b
            stop logs/b "alloc is being updated due to job update"
        "#]],
    );
}

#[test]
fn a_node_that_drains_stops_it() {
    check(
        r##"
        node a drain
        node b
        job logs system
        alloc logs 0 a running migrate
        alloc logs 0 b running id=b
        eval logs node-drain
        "##,
        &expect![[r#"
            stop logs/0 "alloc not needed as node is tainted"
        "#]],
    );
}

#[test]
fn it_evicts_what_is_less_important() {
    check(
        r##"
        node a cpu=1000
        job low service prio=20 cpu=800
        job logs system prio=70 cpu=500
        alloc low 0 a running
        eval logs job-register
        "##,
        &expect![[r#"
            place g[0] on a evicts low/0
        "#]],
    );
}

#[test]
fn a_changed_job_waits_for_a_client_that_is_awaited() {
    check(
        r##"
        node a status=disconnected awaited
        node b
        job logs system
        version logs cpu=600
        alloc logs 0 a running v=0
        alloc logs 0 b running v=0 id=b
        eval logs job-register
        "##,
        &expect![[r#"
            place g[0] on b after logs/b
            stop logs/b "alloc is being updated due to job update"
        "#]],
    );
}

#[test]
fn a_client_that_stays_away_is_given_up() {
    check(
        r##"
        now 1000
        node a status=disconnected
        node b status=disconnected
        job logs system {"Group": {"Disconnect": {"LostAfter": 60000000000}}}
        alloc logs 0 a unknown unknown_at=900
        alloc logs 0 b pending id=b
        eval logs max-disconnect-timeout
        "##,
        &expect![[r#"
            stop logs/0 as lost "alloc is lost since its node is down"
            stop logs/b as lost "alloc is lost since its node is down"
        "#]],
    );
}

#[test]
fn a_rollout_ends_without_the_node_that_went_away() {
    check(
        r##"
        node a
        node b
        node c status=down
        job logs system {"Group": {"Update": {"MaxParallel": 1}}}
        version logs cpu=600 {"Group": {"Update": {"MaxParallel": 1}}}
        alloc logs 0 a running v=1 deployment=1 healthy
        alloc logs 0 b running v=1 deployment=1 healthy id=b
        alloc logs 0 c lost v=0 id=c desired=stop
        deployment logs 1 v=1 {"DesiredTotal": 3, "Placed": 2, "Healthy": 2}
        eval logs node-update
        "##,
        &expect![[r#"
            deployment old successful: Deployment completed successfully
        "#]],
    );
}

#[test]
fn the_first_rollout_ends_without_the_node_that_a_constraint_excludes() {
    check(
        r##"
        node a meta.rack=r1
        node b meta.rack=r2
        job logs system {"Group": {"Update": {"MaxParallel": 1}, "Constraints": [{"LTarget": "${meta.rack}", "Operand": "=", "RTarget": "r1"}]}}
        alloc logs 0 a running deployment=1 healthy
        deployment logs 1 v=0 {"DesiredTotal": 1, "Placed": 1, "Healthy": 1}
        eval logs deployment-watcher
        "##,
        &expect![[r#"
            deployment old successful: Deployment completed successfully
        "#]],
    );
}

#[test]
fn what_comes_back_with_an_older_version_is_updated() {
    check(
        r##"
        node a
        node b
        job logs system {"Group": {"Update": {"MaxParallel": 1}}}
        version logs cpu=600 {"Group": {"Update": {"MaxParallel": 1}}}
        alloc logs 0 a running v=1 deployment=1 healthy
        alloc logs 0 b running v=0 id=b
        deployment logs 1 v=1 {"Status": "successful", "DesiredTotal": 1, "Placed": 1, "Healthy": 1}
        eval logs node-update
        "##,
        &expect![[r#"
            place g[0] on b after logs/b
            stop logs/b "alloc is being updated due to job update"
        "#]],
    );
}

#[test]
fn a_disconnected_client_is_marked_unknown() {
    check(
        r##"
        node a status=disconnected
        node b
        job logs system {"Group": {"Disconnect": {"LostAfter": 60000000000}}}
        alloc logs 0 a running
        alloc logs 0 b running id=b
        eval logs node-update
        "##,
        &expect![[r#"
            update logs/0 client unknown state unknown eval 0
            eval pending max-disconnect-timeout at 1060
        "#]],
    );
}

#[test]
fn the_first_version_of_a_system_job_is_rolled_out_by_a_deployment() {
    check(
        r##"
        node a
        node b
        job logs system {"Group": {"Update": {"MaxParallel": 1}}}
        eval logs job-register
        "##,
        &expect![[r#"
            place g[0] on a deployed
            place g[0] on b deployed
            deployment of g: 2 wanted, 0 canaries: Deployment is running
            deployment new running: Deployment is running
        "#]],
    );
}

#[test]
fn a_later_version_that_replaces_nothing_has_a_deployment_too() {
    check(
        r#"
        node a
        job logs system {"Group": {"Update": {"MaxParallel": 1}}}
        version logs cpu=600 {"Group": {"Update": {"MaxParallel": 1}}}
        eval logs job-register
        "#,
        &expect![[r#"
            place g[0] on a deployed
            deployment of g: 1 wanted, 0 canaries: Deployment is running
            deployment new running: Deployment is running
        "#]],
    );
}

/// Decides during the rollout of version 1 over a stable version 0.
fn rollout(deployment: &str, world: &str) -> String {
    decisions(&format!(
        r#"
        job logs system {{"Stable": true, "Group": {{"Update": {{"MaxParallel": 1}}}}}}
        version logs cpu=600 {{"Group": {{"Update": {{"MaxParallel": 1}}}}}}
        {world}
        deployment logs 1 v=1 {{"DesiredTotal": 2, {deployment}}}
        eval logs node-update
        "#
    ))
}

const UPDATED_NODE_IS_DOWN: &str = "node a status=down
    node b
    alloc logs 0 a running v=1 deployment=1
    alloc logs 0 b running v=0 id=b";

#[test]
fn a_rollout_goes_on_when_the_updating_node_leaves() {
    let lost = rollout(r#""Placed": 1"#, UPDATED_NODE_IS_DOWN);
    assert!(lost.contains("place g[0] on b deployed"), "{lost}");

    let draining = "node a drain
        node b
        alloc logs 0 a running v=1 deployment=1 migrate
        alloc logs 0 b running v=0 id=b healthy";
    let drained = rollout(r#""Placed": 1"#, draining);
    assert!(drained.contains("place g[0] on b deployed") || drained.contains("eval pending"), "{drained}");
}

const ONE_CANARY: &str = r#""Placed": 1, "DesiredCanaries": 1, "Canaries": ["0"]"#;

#[test]
fn a_canary_whose_node_left_is_replaced() {
    let elsewhere = rollout(ONE_CANARY, UPDATED_NODE_IS_DOWN);
    assert!(elsewhere.contains("place g[0] on b canary deployed"), "{elsewhere}");

    let vacant = rollout(ONE_CANARY, "node a\nnode b\nalloc logs 0 a complete deployment=1 desired=stop");
    assert_eq!(vacant.matches("canary deployed").count(), 1, "{vacant}");
}

#[test]
fn a_failed_version_does_not_spread_to_vacant_nodes() {
    let plan =
        rollout(r#""Status": "failed""#, "node a\nnode b\nalloc logs 0 a failed deployment=1 ended=900");
    assert!(plan.contains("on a version 0") && plan.contains("on b version 0"), "{plan}");
}

#[test]
fn a_new_node_gets_the_stable_version_until_the_promotion() {
    let world = "node a\nnode b\nalloc logs 0 a running deployment=1 healthy";
    assert_eq!(rollout(ONE_CANARY, world), "place g[0] on b version 0\n");
    let promoted = format!(r#"{ONE_CANARY}, "Promoted": true"#);
    assert_eq!(rollout(&promoted, world), "place g[0] on b deployed\n");
}

#[test]
fn a_full_node_does_not_keep_a_rollout_from_the_others() {
    let world = "node a cpu=550
        node b
        alloc logs 0 a running v=0 healthy
        alloc logs 0 b running v=0 id=b healthy";
    let decided = rollout(r#""Placed": 0"#, world);
    assert!(decided.contains("place g[0] on b deployed") && !decided.contains("stop logs/0"), "{decided}");
}
