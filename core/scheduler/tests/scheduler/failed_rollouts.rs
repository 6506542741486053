//! Instances of the stable version that have to move after a rolling update has failed.

use crate::decisions::decisions;

/// Returns the placements of a job whose second version failed on its first instance.
fn placements(stable: bool, second_instance: &str) -> String {
    let decided = decisions(&format!(
        r#"
        node a
        job web service count=2 {{"Stable": {stable}, "Group": {{"Update": {{"MaxParallel": 1}}}}}}
        version web count=2 cpu=600 {{"Group": {{"Update": {{"MaxParallel": 1}}}}}}
        alloc web 0 a running v=1 unhealthy deployment=1
        {second_instance}
        deployment web 1 v=1 {{"Status": "failed", "DesiredTotal": 2}}
        eval web node-update
        "#
    ));
    decided.lines().filter(|line| line.starts_with("place")).collect()
}

#[test]
fn drained_and_lost_instances_keep_the_stable_version() {
    for instance in [
        "node b drain\nalloc web 1 b running v=0 migrate",
        "node b status=down\nalloc web 1 b running v=0",
        // It found no room at first.
        "node b drain\nalloc web 1 b complete v=0 migrate desired=stop",
    ] {
        let placed = placements(true, instance);
        assert!(
            placed.starts_with("place g[1] on a") && placed.contains("version 0"),
            "{instance}: {placed}"
        );
    }
}

#[test]
fn a_version_that_was_never_stable_is_not_kept() {
    let placed = placements(false, "node b drain\nalloc web 1 b running v=0 migrate");
    assert!(placed.starts_with("place g[1] on a") && !placed.contains("version 0"), "{placed}");
}

#[test]
fn an_instance_that_was_stopped_on_purpose_does_not_come_back() {
    assert_eq!(placements(true, "alloc web 1 a complete v=0 desired=stop"), "");
}

#[test]
fn a_rollback_hands_a_sticky_disk_over_instead_of_placing_a_canary() {
    let group = r#""Group": {"Update": {"MaxParallel": 1, "Canary": 1}, "EphemeralDisk": {"Sticky": true}}"#;
    for (status, cpu, expected) in [
        ("failed ended=999", 500, "after web/0"),
        ("running", 500, "after web/0"),
        ("running", 700, "on a canary"),
    ] {
        let decided = decisions(&format!(
            r#"
            node a
            job web service cpu=500 {{"Stable": true, {group}}}
            version web cpu=600 {{{group}}}
            version web cpu={cpu} {{{group}}}
            alloc web 0 a {status} v=1 unhealthy deployment=1
            deployment web 1 v=1 {{"Status": "failed", "DesiredTotal": 1}}
            eval web deployment-watcher
            "#
        ));
        assert!(decided.contains(expected), "{status}: {decided}");
    }
}

/// Returns the placements of a group with sticky disks whose rollout has come to a halt after a promotion.
fn halted(status: &str, allocs: &str) -> Vec<String> {
    let group = r#""Group": {"Update": {"MaxParallel": 1, "Canary": 1}, "EphemeralDisk": {"Sticky": true}}"#;
    let decided = decisions(&format!(
        r#"
        node a
        node b drain
        node c status=down
        job web service count=3 {{"Stable": true, {group}}}
        version web count=3 cpu=600 {{{group}}}
        {allocs}
        deployment web 1 v=1 {{"Status": "{status}", "DesiredTotal": 3, "DesiredCanaries": 1, "Canaries": ["0"], "Promoted": true}}
        eval web node-update
        "#
    ));
    decided
        .lines()
        .filter(|line| line.starts_with("place"))
        .map(|line| line.replace(" deployed", ""))
        .collect()
}

#[test]
fn a_promoted_canary_is_replaced_like_any_instance() {
    for status in ["failed", "paused"] {
        for fate in ["b running migrate", "c running"] {
            let placed = halted(status, &format!("alloc web 0 {fate} healthy deployment=1"));
            assert_eq!(placed, ["place g[0] on a after web/0"], "{status}: {fate}");
        }
    }
}

#[test]
fn each_instance_that_found_no_room_returns_with_its_own_version() {
    for status in ["failed", "paused"] {
        for fate in ["b complete migrate desired=stop", "c lost desired=stop", "a complete desired=evict"] {
            let placed =
                halted(status, &format!("alloc web 0 {fate} healthy deployment=1\nalloc web 2 {fate} v=0"));
            assert_eq!(
                placed,
                ["place g[0] on a after web/0", "place g[2] on a version 0 after web/2"],
                "{status}: {fate}"
            );
        }
    }
}

#[test]
fn an_instance_that_never_became_healthy_does_not_return() {
    assert_eq!(
        halted("failed", "alloc web 0 b complete migrate desired=stop unhealthy deployment=1"),
        [""; 0]
    );
}

/// Returns the allocations that a decision stops, in order.
fn stopped(decided: &str) -> Vec<&str> {
    let mut names: Vec<_> =
        decided.lines().filter_map(|line| line.strip_prefix("stop ")?.split(' ').next()).collect();
    names.sort_unstable();
    names
}

#[test]
fn a_lower_count_keeps_the_last_working_instance_unless_numbers_own_data() {
    for (first, sticky, count, expected) in [
        ("running unhealthy", false, 1, "web/0 web/2"),
        ("running unhealthy", true, 1, "web/1 web/2"),
        ("running unhealthy", false, 2, "web/2"),
        ("pending", false, 1, "web/1 web/2"),
    ] {
        let decided = decisions(&format!(
            r#"
            node a
            job web service count=3 {{"Group": {{"EphemeralDisk": {{"Sticky": {sticky}}}}}}}
            version web count={count} {{"Group": {{"EphemeralDisk": {{"Sticky": {sticky}}}}}}}
            alloc web 0 a {first} v=0
            alloc web 1 a running healthy v=0
            alloc web 2 a running healthy v=0
            eval web job-scaling
            "#
        ));
        assert_eq!(stopped(&decided).join(" "), expected, "{decided}");
    }
}

#[test]
fn a_lower_count_keeps_a_working_instance_rather_than_one_that_is_away_or_moving() {
    for first in [
        "node b status=disconnected awaited\nalloc web 0 b running healthy v=0",
        "alloc web 0 a complete v=0 desired=stop id=old\nalloc web 0 a pending v=0 previous=old",
    ] {
        let decided = decisions(&format!(
            "node a
            job web service count=2
            version web count=1
            {first}
            alloc web 1 a running healthy v=0
            eval web job-scaling"
        ));
        assert_eq!(stopped(&decided), ["web/0"], "{decided}");
    }
}

/// Decides on the version that follows a failed one with three instances and `cpu=600`.
fn after_failure(canary: u32, unhealthy: u32, change: &str) -> String {
    let group = format!(r#""Group": {{"Update": {{"MaxParallel": 1, "Canary": {canary}}}}}"#);
    let first = if canary == 0 { "unhealthy v=1 deployment=1" } else { "healthy v=0" };
    decisions(&format!(
        r#"
        node a
        job web service count=3 {{"Stable": true, {group}}}
        version web count=3 cpu=600 {{{group}}}
        version web {change} {{{group}}}
        alloc web 0 a running {first}
        alloc web 1 a running healthy v=0
        alloc web 2 a running healthy v=0
        deployment web 1 v=1 {{"Status": "failed", "DesiredTotal": 3, "DesiredCanaries": {canary}, "Unhealthy": {unhealthy}}}
        eval web job-scaling
        "#
    ))
}

#[test]
fn a_lower_count_takes_effect_without_trying_a_failed_version_again() {
    for (canary, expected) in [(0, ["web/0", "web/2"]), (1, ["web/1", "web/2"])] {
        let decided = after_failure(canary, 1, "count=1 cpu=600");
        assert_eq!(stopped(&decided), expected, "{decided}");
        assert!(!decided.contains("place g") && !decided.contains("deployment of"), "{decided}");
    }
}

#[test]
fn a_lower_count_stops_the_broken_instances_of_a_version_that_works_in_part() {
    let group = r#""Group": {"Update": {"MaxParallel": 1}}"#;
    for second in ["running", "failed ended=999"] {
        let decided = decisions(&format!(
            r#"
            node a
            job web service count=4 {{"Stable": true, {group}}}
            version web count=4 cpu=600 {{{group}}}
            version web count=2 cpu=600 {{{group}}}
            alloc web 0 a running healthy v=1 deployment=1
            alloc web 1 a {second} unhealthy v=1 deployment=1
            alloc web 2 a running healthy v=0
            alloc web 3 a running healthy v=0
            deployment web 1 v=1 {{"Status": "failed", "DesiredTotal": 4, "Healthy": 1, "Unhealthy": 1}}
            eval web job-scaling
            "#
        ));
        let stopped = stopped(&decided);
        assert!(stopped.contains(&"web/3") && !stopped.contains(&"web/2"), "{second}: {decided}");
        assert!(!decided.contains("place g") && !decided.contains("deployment of"), "{second}: {decided}");
    }
}

#[test]
fn a_faulty_instance_of_the_stable_version_keeps_its_number_through_a_lower_count() {
    let group = r#""Group": {"Update": {"MaxParallel": 1}}"#;
    let decided = decisions(&format!(
        r#"
        node a
        job web service count=4 {{"Stable": true, {group}}}
        version web count=4 cpu=600 {{{group}}}
        version web count=3 cpu=600 {{{group}}}
        alloc web 0 a running unhealthy v=1 deployment=1
        alloc web 1 a running unhealthy v=0
        alloc web 2 a running healthy v=0
        alloc web 3 a running healthy v=0
        deployment web 1 v=1 {{"Status": "failed", "DesiredTotal": 4, "Unhealthy": 1}}
        eval web job-scaling
        "#
    ));
    assert_eq!(stopped(&decided), ["web/0"], "{decided}");
}

#[test]
fn a_higher_count_tries_a_failed_version_again_without_stopping_a_healthy_instance() {
    for canary in [0, 1] {
        let decided = after_failure(canary, 1, "count=5 cpu=600");
        assert!(decided.contains("deployment of g"), "{decided}");
        assert!(stopped(&decided).into_iter().all(|name| canary == 0 && name == "web/0"), "{decided}");
    }
}

#[test]
fn other_changes_and_other_failures_get_a_new_deployment() {
    for (unhealthy, change) in [(1, "count=1 cpu=700"), (1, "count=4 cpu=600"), (0, "count=1 cpu=600")] {
        let decided = after_failure(1, unhealthy, change);
        assert!(decided.contains("deployment of g"), "{change}: {decided}");
    }
}

#[test]
fn only_an_automatic_revert_promotes_its_own_canaries() {
    let group = r#""Group": {"Update": {"MaxParallel": 1, "Canary": 1}}"#;
    for kind in ["service", "system"] {
        for (auto_revert, cpu, expected) in [(true, 500, true), (false, 500, false), (true, 700, false)] {
            let world = crate::world::World::parse(&format!(
                r#"
                node a
                job web {kind} cpu=500 {{"Stable": true, {group}}}
                version web cpu=600 {{{group}}}
                version web cpu={cpu} {{{group}}}
                alloc web 0 a running v=1 unhealthy deployment=1
                deployment web 1 v=1 {{"Status": "failed", "DesiredTotal": 1, "AutoRevert": {auto_revert}}}
                eval web deployment-watcher
                "#
            ));
            let options = scheduler::Options { now: world.now, ..scheduler::Options::default() };
            let outcome =
                scheduler::schedule(&std::sync::Arc::new(world.state), &world.eval.unwrap(), &options)
                    .unwrap();
            let deployment = outcome.plan.deployment.unwrap();
            let state = &deployment.groups["g"];
            assert_eq!(
                (state.desired_canaries, state.auto_promote),
                (1, expected),
                "{kind} {auto_revert} {cpu}"
            );
        }
    }
}
