//! Cores and devices of one NUMA node, for tasks that must or should have them there.

use expect_test::expect;

use crate::decisions::{check, decisions};

#[test]
fn cores_of_one_numa_node_are_required() {
    check(
        r##"
        node a cores=4 numa=2
        job old service cores=1
        job web service cores=2 {"Task": {"Resources": {"CPU": 0, "NUMA": {"Affinity": "require"}}}}
        alloc old 0 a running cores=0
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a cores=[2, 3]
        "#]],
    );
}

#[test]
fn too_few_cores_on_every_numa_node_are_not_enough() {
    check(
        r##"
        node a cores=4 numa=2
        job web service cores=3 {"Task": {"Resources": {"CPU": 0, "NUMA": {"Affinity": "require"}}}}
        eval web job-register
        "##,
        &expect![[r#"
            failed g 1
              numa-cores exhausted 1, alone 1, nearest a
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn cores_of_one_numa_node_are_preferred() {
    check(
        r##"
        node a cores=4 numa=2
        job old service cores=1
        job web service cores=2 {"Task": {"Resources": {"CPU": 0, "NUMA": {"Affinity": "prefer"}}}}
        alloc old 0 a running cores=0
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a cores=[2, 3]
        "#]],
    );
}

#[test]
fn cores_of_as_few_numa_nodes_as_can_be_are_preferred() {
    check(
        r##"
        node a cores=9 numa=3
        job old service cores=1
        job web service cores=4 {"Task": {"Resources": {"CPU": 0, "NUMA": {"Affinity": "prefer"}}}}
        alloc old 0 a running cores=0
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a cores=[3, 4, 5, 6]
        "#]],
    );
}

#[test]
fn devices_without_cores_are_kept_on_one_numa_node() {
    let devices = r#"[{"Name": "gpu", "Count": 1}, {"Name": "fpga", "Count": 1}]"#;
    let job = |affinity: &str| {
        format!(
            r#"job web service {{"Task": {{"Resources": {{"Devices": {devices}, "NUMA": {{"Affinity": "{affinity}", "Devices": ["gpu", "fpga"]}}}}}}}}"#
        )
    };
    let near = "node a cores=4 numa=2 device.x/gpu/A=1,numa_node:0 device.x/gpu/B=1,numa_node:1 \
                device.x/fpga/C=1,numa_node:1";
    check(
        &format!("{near}\n{}\neval web job-register", job("require")),
        &expect![[r#"
            place g[0] on a x/gpu/B=["B-0"] x/fpga/C=["C-0"]
        "#]],
    );
    let far = "node a cores=4 numa=2 device.x/gpu/A=1,numa_node:0 device.x/fpga/C=1,numa_node:1";
    check(
        &format!("{far}\n{}\neval web job-register", job("prefer")),
        &expect![[r#"
            place g[0] on a x/gpu/A=["A-0"] x/fpga/C=["C-0"]
        "#]],
    );
    check(
        &format!("{far}\n{}\neval web job-register", job("require")),
        &expect![[r#"
            failed g 1
              numa-cores exhausted 1, alone 1, nearest a
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn cores_are_taken_beside_the_device_that_the_task_names() {
    check(
        r##"
        node a cores=8 numa=2 device.nvidia/gpu/H200=1,numa_node:1
        job sums batch {"Task": {"Resources": {"Cores": 2, "Devices": [{"Name": "nvidia/gpu", "Count": 1}], "NUMA": {"Affinity": "require", "Devices": ["nvidia/gpu"]}}}}
        job far batch {"Task": {"Resources": {"Cores": 2, "NUMA": {"Affinity": "require"}}}}
        eval sums job-register
        "##,
        &expect![[r#"
            place g[0] on a cores=[4, 5] nvidia/gpu/H200=["H200-0"]
        "#]],
    );
}

#[test]
fn too_few_cores_beside_the_device_are_not_enough_where_that_is_required() {
    check(
        r##"
        node a cores=4 numa=2 device.nvidia/gpu/H200=1,numa_node:1
        job other service {"Task": {"Resources": {"Cores": 1}}}
        job sums batch {"Task": {"Resources": {"Cores": 2, "Devices": [{"Name": "nvidia/gpu", "Count": 1}], "NUMA": {"Affinity": "require", "Devices": ["nvidia/gpu"]}}}}
        alloc other 0 a running cores=3
        eval sums job-register
        "##,
        &expect![[r#"
            failed g 1
              numa-cores exhausted 1, alone 1, nearest a
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn cards_of_one_model_are_told_apart_by_their_numa_nodes() {
    let plan = |count: u32| {
        let job = serde_json::json!({"Task": {"Resources": {
            "Cores": 1,
            "Devices": [{"Name": "gpu", "Count": count}],
            "NUMA": {"Affinity": "require", "Devices": ["gpu"]},
        }}});
        decisions(&format!(
            "node a cores=4 numa=2 device.x/gpu/A=4,sockets:2
             job sums batch {job}
             eval sums job-register"
        ))
    };
    assert!(plan(2).contains(r#"["A-0", "A-2"]"#), "{}", plan(2));
    assert!(plan(3).contains("failed g 1"), "{}", plan(3));
}

#[test]
fn only_the_holder_beside_a_free_card_is_evicted() {
    let job = serde_json::json!({"Task": {"Resources": {
        "Devices": [{"Name": "gpu", "Count": 2}],
        "NUMA": {"Affinity": "require", "Devices": ["gpu"]},
    }}});
    // Each in turn, since IDs decide between equal victims.
    for [near, far, other] in [[0, 1, 2], [1, 2, 0], [2, 0, 1]] {
        let plan = decisions(&format!(
            r#"
            node a cores=4 numa=2 device.x/gpu/A=4,sockets:2
            config {{"PreemptionConfig": {{"BatchSchedulerEnabled": true}}}}
            job low batch prio=10 count=3
            job sums batch prio=70 {job}
            alloc low {far} a running device=x/gpu/A:A-1
            alloc low {near} a running device=x/gpu/A:A-2
            alloc low {other} a running device=x/gpu/A:A-3
            eval sums job-register
            "#
        ));
        assert!(plan.contains(&format!("evicts low/{near}\n")), "{plan}");
    }
}
