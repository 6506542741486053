//! Versions that lower the count and begin with a canary.

use expect_test::{Expect, expect};

use crate::decisions;

/// Checks a job that goes from three instances, two of them on `a` and `b`, to one.
fn check(change: &str, rest: &str, expected: &Expect) {
    let json = r#"{"Constraints": [{"Operand": "distinct_hosts", "RTarget": "true"}], "Group": {"Update": {"MaxParallel": 1, "Canary": 1}}}"#;
    let world = format!(
        r#"
        node a
        node b
        job web service count=3 {json}
        version web count=1 {change} {json}
        alloc web 0 a running v=0
        alloc web 1 b running v=0
        deployment web 0 v=0 {{"Status": "successful", "DesiredTotal": 3, "Placed": 3, "Healthy": 3}}
        {rest}
        eval web job-register
        "#
    );
    decisions::check(&world, expected);
}

#[test]
fn all_old_instances_run_beside_the_canary() {
    check(
        "cpu=600",
        "node c",
        &expect![[r#"
            place g[0] on c canary deployed
            deployment of g: 1 wanted, 1 canaries: Deployment is running but requires manual promotion
        "#]],
    );
}

#[test]
fn the_surplus_stops_if_the_canary_needs_its_room() {
    check(
        "cpu=600",
        "",
        &expect![[r#"
            place g[0] on b canary deployed
            stop web/1 "alloc not needed due to job update"
            deployment of g: 1 wanted, 1 canaries: Deployment is running but requires manual promotion
        "#]],
    );
}

#[test]
fn the_surplus_stays_if_the_canary_fits_nowhere() {
    let decided = decisions::decisions(
        r#"
        node a
        job web service count=2 {"Group": {"Update": {"MaxParallel": 1, "Canary": 1}}}
        version web count=1 cpu=900000 {"Group": {"Update": {"MaxParallel": 1, "Canary": 1}}}
        alloc web 0 a running v=0
        alloc web 1 a running v=0
        eval web job-register
        "#,
    );

    assert!(decided.contains("failed g 1"), "{decided}");
    assert!(!decided.contains("stop web"), "{decided}");
}

#[test]
fn a_failed_canary_gives_its_room_back_to_the_old_version() {
    check(
        "cpu=600",
        r#"node c
        alloc web 0 c running v=1 id=c canary unhealthy deployment=1
        deployment web 1 v=1 {"Status": "failed", "DesiredTotal": 1, "DesiredCanaries": 1, "Canaries": ["c"]}"#,
        &expect![[r#"
            place g[2] on c version 0 deployed
            stop web/c "alloc not needed due to job update"
        "#]],
    );
}

#[test]
fn the_promotion_stops_the_surplus() {
    check(
        "cpu=600",
        r#"node c
        alloc web 0 c running v=1 id=c healthy deployment=1
        deployment web 1 v=1 {"DesiredTotal": 1, "DesiredCanaries": 1, "Canaries": ["c"], "Promoted": true, "Healthy": 1}"#,
        &expect![[r#"
            stop web/0 "alloc not needed due to job update"
            stop web/1 "alloc not needed due to job update"
            deployment old successful: Deployment completed successfully
        "#]],
    );
}

#[test]
fn a_lower_count_alone_takes_effect_at_once() {
    check(
        "",
        "",
        &expect![[r#"
            stop web/1 "alloc not needed due to job update"
            update web/0 to version 1 deployed
            deployment of g: 1 wanted, 0 canaries: Deployment is running
        "#]],
    );
}
