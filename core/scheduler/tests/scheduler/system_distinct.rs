//! System jobs with a `distinct_property`.

use expect_test::expect;
use serde_json::json;

use crate::decisions::decisions;

const TWO_RACKS: &str = "node a meta.rack=r1
    node b meta.rack=r1
    node c meta.rack=r2";
const ONE_PER_RACK: &str = r#"{"Group": {"Update": {"MaxParallel": 1}, "Constraints": [{"LTarget": "${meta.rack}", "Operand": "distinct_property"}]}}"#;

#[test]
fn a_rollout_ends_without_the_nodes_that_a_distinct_property_excludes() {
    let decided = decisions(&format!(
        r#"{TWO_RACKS}
        job logs system {ONE_PER_RACK}
        alloc logs 0 a running deployment=1 healthy
        alloc logs 0 c running deployment=1 id=c healthy
        deployment logs 1 v=0 {{"DesiredTotal": 3, "Placed": 2, "Healthy": 2}}
        eval logs deployment-watcher"#
    ));
    assert!(decided.contains("Deployment completed successfully"), "{decided}");
}

/// Schedules the version that adds the rule. Its deployment has the fields of `deployment`.
fn tighten(deployment: &str, world: &str) -> String {
    decisions(&format!(
        r#"job logs system {{"Stable": true, "Group": {{"Update": {{"MaxParallel": 1}}}}}}
        version logs cpu=600 {ONE_PER_RACK}
        {world}
        deployment logs 1 v=1 {{"DesiredTotal": 4, {deployment}}}
        eval logs deployment-watcher"#
    ))
}

/// Describes a node that runs the old version.
fn outdated(node: &str, properties: &str) -> String {
    format!("node {node} {properties}\nalloc logs 0 {node} running v=0 id={node} healthy\n")
}

fn two_in_each_rack() -> String {
    [("a", 1), ("b", 1), ("c", 2), ("d", 2)]
        .map(|(node, rack)| outdated(node, &format!("meta.rack=r{rack}")))
        .concat()
}

#[test]
fn the_surplus_of_a_tighter_limit_does_not_keep_a_replacement_out() {
    expect![[r#"
        place g[0] on a deployed after logs/a
        stop logs/a "alloc is being updated due to job update"
        eval pending rolling-update at 1001
    "#]]
    .assert_eq(&tighten(r#""Placed": 0"#, &two_in_each_rack()));
}

#[test]
fn a_halted_rollout_stops_nothing_beyond_its_limit() {
    for status in ["paused", "failed"] {
        assert_eq!(tighten(&format!(r#""Status": "{status}""#), &two_in_each_rack()), "");
    }
}

#[test]
fn the_node_with_room_for_the_new_version_keeps_the_job() {
    let world = outdated("a", "meta.rack=r1 cpu=550") + &outdated("b", "meta.rack=r1");
    expect![[r#"
        place g[0] on b deployed after logs/b
        stop logs/b "alloc is being updated due to job update"
        failed g 1
          cpu exhausted 1, alone 1, nearest a short of 50 of 600 MHz
        eval pending rolling-update at 1001
        eval blocked queued-allocs for a
    "#]]
    .assert_eq(&tighten(r#""Placed": 0"#, &world));
}

#[test]
fn nothing_stops_for_a_version_that_fits_nowhere() {
    for properties in ["meta.rack=r1 cpu=550", "meta.mistyped=r1"] {
        let decided = tighten(r#""Placed": 0"#, &["a", "b"].map(|node| outdated(node, properties)).concat());
        assert!(!decided.contains("stop"), "{decided}");
    }
}

#[test]
fn allocations_that_can_never_be_replaced_stop_once_the_new_version_is_healthy() {
    let others = outdated("b", "meta.rack=r1") + &outdated("c", "");
    let decide = |health: &str| {
        let world =
            format!("node a meta.rack=r1\nalloc logs 0 a running v=1 deployment=1 {health}\n{others}");
        tighten(r#""Placed": 1"#, &world)
    };
    assert!(!decide("").contains("stop"));
    expect![[r#"
        stop logs/b "alloc not needed due to job update"
        stop logs/c "alloc not needed due to job update"
        deployment old successful: Deployment completed successfully
    "#]]
    .assert_eq(&decide("healthy"));
}

#[test]
fn the_surplus_serves_until_the_promotion() {
    let world = format!(
        "node a meta.rack=r1\nalloc logs 0 a running v=1 deployment=1 healthy\n{}",
        outdated("b", "meta.rack=r1")
    );
    let canary = r#""Placed": 1, "Healthy": 1, "DesiredCanaries": 1, "Canaries": ["0"]"#;
    assert!(!tighten(canary, &world).contains("stop"));
    assert!(tighten(&format!(r#"{canary}, "Promoted": true"#), &world).contains("stop logs/b"));
}

#[test]
fn a_node_that_the_limit_would_admit_only_in_part_is_surplus() {
    let rule =
        r#"{"Constraints": [{"LTarget": "${meta.rack}", "RTarget": "3", "Operand": "distinct_property"}]}"#;
    let decided = decisions(&format!(
        "{TWO_RACKS}
        job logs system count=2
        version logs count=2 cpu=600 {rule}
        alloc logs 0 a running v=1 healthy
        alloc logs 1 a running v=1 healthy
        alloc logs 0 b running v=0 id=b0 healthy
        alloc logs 1 b running v=0 id=b1 healthy
        eval logs node-update"
    ));
    assert!(decided.contains("stop logs/b0") && decided.contains("stop logs/b1"), "{decided}");
}

#[test]
fn a_property_that_no_node_has_is_reported() {
    expect![[r#"
        failed g 1
          missing property "${meta.rack}" filtered 1, alone 1, nearest a
    "#]]
    .assert_eq(&tighten(r#""Placed": 0"#, &outdated("a", "meta.mistyped=r1")));
}

/// Schedules a version that limits the groups `g`, `h` and `i` to `limit` allocations in each rack.
fn limit_three_groups(limit: u32, allocs: &str) -> String {
    let groups = |cpu: u32| {
        let tasks = json!([{"Name": "t", "Driver": "exec", "Resources": {"CPU": cpu}}]);
        ["g", "h", "i"].map(|name| json!({"Name": name, "Count": 1, "Tasks": tasks}))
    };
    let rule =
        json!({"LTarget": "${meta.rack}", "RTarget": limit.to_string(), "Operand": "distinct_property"});
    decisions(&format!(
        "{TWO_RACKS}
        job logs system {}
        version logs {}
        {allocs}
        eval logs node-update",
        json!({"TaskGroups": groups(500)}),
        json!({"TaskGroups": groups(600), "Constraints": [rule]}),
    ))
}

#[test]
fn nothing_is_surplus_within_a_limit_that_is_below_one_node() {
    let decided = limit_three_groups(
        2,
        "alloc logs 0 a running v=1 healthy
        alloc logs 0 a running v=0 group=h id=old healthy
        alloc logs 0 c running v=1 group=h id=new healthy",
    );
    assert!(decided.contains(r#"stop logs/old "alloc is being updated"#), "{decided}");
}

#[test]
fn the_health_of_one_group_does_not_stop_the_last_instance_of_another() {
    let decided = limit_three_groups(
        1,
        "alloc logs 0 a running v=1 healthy
        alloc logs 0 a running v=0 group=h id=old healthy",
    );
    assert!(!decided.contains("stop logs/old"), "{decided}");
}

#[test]
fn rounding_to_whole_nodes_makes_no_surplus_within_the_limit() {
    let decided = limit_three_groups(
        4,
        "alloc logs 0 a running v=1 healthy
        alloc logs 0 a running v=1 group=h id=h healthy
        alloc logs 0 a running v=1 group=i id=i healthy
        alloc logs 0 b running v=0 id=old healthy",
    );
    assert!(decided.contains(r#"stop logs/old "alloc is being updated"#), "{decided}");
}
