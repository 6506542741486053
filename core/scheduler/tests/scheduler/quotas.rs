//! Quotas: what a namespace may use together decides before any node does.

use expect_test::expect;

use crate::decisions::check;

#[test]
fn a_group_is_placed_as_far_as_the_quota_goes() {
    check(
        r#"
        quota {"MemoryMB": 1000, "CPU": 600}
        node a
        job old service mem=100 cpu=100
        alloc old 0 a running
        alloc old 1 a complete
        job web service mem=300 cpu=100 count=5
        eval web job-register
        "#,
        &expect![[r#"
            place g[0] on a
            place g[1] on a
            place g[2] on a
            failed g 2
              quota: memory exhausted (1300 needed > 1000 limit)
            eval blocked queued-allocs and quota team
        "#]],
    );
}

#[test]
fn what_is_replaced_gives_back_before_its_replacement_takes() {
    check(
        r#"
        quota {"MemoryMB": 600}
        node a
        job web service mem=300 count=2
        alloc web 0 a running
        alloc web 1 a running
        version web mem=300 cpu=200 count=2
        eval web job-register
        "#,
        &expect![[r#"
            place g[0] on a after web/0
            place g[1] on a after web/1
            stop web/0 "alloc is being updated due to job update"
            stop web/1 "alloc is being updated due to job update"
        "#]],
    );
}

#[test]
fn a_device_that_the_quota_forbids_is_not_taken() {
    check(
        r#"
        quota {"Devices": [{"Name": "nvidia/gpu", "Count": 0}]}
        node a
        job web service {"Task": {"Resources": {"Devices": [{"Name": "gpu", "Count": 1}]}}}
        eval web job-register
        "#,
        &expect![[r#"
            failed g 1
              quota: device nvidia/gpu exhausted (1 needed > 0 limit)
            eval blocked queued-allocs and quota team
        "#]],
    );
}

#[test]
fn a_system_job_waits_for_its_quota_on_every_node_without_room_in_it() {
    check(
        r#"
        quota {"CPU": 500}
        node a
        node b
        job logs system
        eval logs job-register
        "#,
        &expect![[r#"
            place g[0] on a
            failed g 1
              quota: cpu exhausted (1000 needed > 500 limit)
            eval blocked queued-allocs for b and quota team
        "#]],
    );
}
