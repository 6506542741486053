//! Preemption: the allocations that make room for more important ones.

use std::sync::Arc;

use expect_test::expect;
use scheduler::{Options, schedule, verify};

use crate::decisions::{check, decisions};
use crate::world::World;

#[test]
fn the_lowest_priority_is_evicted_first() {
    check(
        r##"
        node a cpu=2000
        config {"PreemptionConfig": {"ServiceSchedulerEnabled": true}}
        job low service prio=10 cpu=900
        job mid service prio=30 cpu=900
        job web service prio=70 cpu=900
        alloc low 0 a running
        alloc mid 0 a running
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a evicts low/0
        "#]],
    );
}

#[test]
fn one_victim_is_preferred_to_many_on_a_fuller_node() {
    let small: String = (0..10).map(|index| format!("alloc small {index} a running\n")).collect();
    let world = format!(
        r#"
        node a cpu=2000
        node b cpu=2000
        config {{"SchedulerAlgorithm": "pack", "PreemptionConfig": {{"BatchSchedulerEnabled": true}}}}
        job small batch prio=20 cpu=200 count=10
        job large batch prio=20 cpu=1500
        job urgent batch prio=80 cpu=1900
        {small}
        alloc large 0 b running
        eval urgent job-register
        "#
    );
    check(
        &world,
        &expect![[r#"
            place g[0] on b evicts large/0
        "#]],
    );
}

#[test]
fn the_holder_of_a_static_port_is_evicted() {
    check(
        r##"
        node a
        config {"PreemptionConfig": {"ServiceSchedulerEnabled": true}}
        job low service prio=10
        job mid service prio=20 {"Group": {"Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "p", "Value": 80}]}]}}
        job web service prio=70 {"Group": {"Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "http", "Value": 80}]}]}}
        alloc low 0 a running
        alloc mid 0 a running port=80
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a http=10.0.0.1:80 evicts mid/0
        "#]],
    );
}

#[test]
fn holders_of_other_ports_are_left_alone() {
    check(
        r##"
        node a
        config {"PreemptionConfig": {"ServiceSchedulerEnabled": true}}
        job low service prio=10 {"Group": {"Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "p", "Value": 81}]}]}}
        job mid service prio=20 count=2 {"Group": {"Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "p", "Value": 80}]}]}}
        job web service prio=70 {"Group": {"Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "http", "Value": 80}, {"Label": "https", "Value": 443}]}]}}
        alloc low 0 a running port=81
        alloc mid 0 a running port=80
        alloc mid 1 a running port=443
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a http=10.0.0.1:80 https=10.0.0.1:443 evicts mid/0 evicts mid/1
        "#]],
    );
}

#[test]
fn the_holder_of_a_device_is_evicted() {
    check(
        r##"
        node a device.nvidia/gpu/T4=1
        config {"PreemptionConfig": {"BatchSchedulerEnabled": true}}
        job low service prio=10
        job mid service prio=20 {"Task": {"Resources": {"Devices": [{"Name": "gpu", "Count": 1}]}}}
        job sums batch prio=70 {"Task": {"Resources": {"Devices": [{"Name": "gpu", "Count": 1}]}}}
        alloc low 0 a running
        alloc mid 0 a running device=nvidia/gpu/T4:T4-0
        eval sums job-register
        "##,
        &expect![[r#"
            place g[0] on a nvidia/gpu/T4=["T4-0"] evicts mid/0
        "#]],
    );
}

#[test]
fn the_device_group_with_the_least_important_holders_is_freed() {
    check(
        r##"
        node a device.nvidia/gpu/T4=2 device.nvidia/gpu/H200=2
        config {"PreemptionConfig": {"BatchSchedulerEnabled": true}}
        job one service prio=10 count=2 {"Task": {"Resources": {"Devices": [{"Name": "gpu", "Count": 1}]}}}
        job two service prio=15 {"Task": {"Resources": {"Devices": [{"Name": "gpu", "Count": 1}]}}}
        job big service prio=20 {"Task": {"Resources": {"Devices": [{"Name": "gpu", "Count": 2}]}}}
        job sums batch prio=70 {"Task": {"Resources": {"Devices": [{"Name": "gpu", "Count": 2}]}}}
        alloc one 0 a running device=nvidia/gpu/T4:T4-0
        alloc two 0 a running device=nvidia/gpu/T4:T4-1
        alloc big 0 a running device=nvidia/gpu/H200:H200-0,H200-1
        eval sums job-register
        "##,
        &expect![[r#"
            place g[0] on a nvidia/gpu/T4=["T4-0", "T4-1"] evicts one/0 evicts two/0
        "#]],
    );
}

#[test]
fn bandwidth_is_freed_by_whom_comes_closest() {
    check(
        r##"
        node a
        config {"PreemptionConfig": {"ServiceSchedulerEnabled": true}}
        job small service prio=10 {"Group": {"Networks": [{"Mode": "host", "MBits": 100}]}}
        job right service prio=10 {"Group": {"Networks": [{"Mode": "host", "MBits": 400}]}}
        job large service prio=10 {"Group": {"Networks": [{"Mode": "host", "MBits": 500}]}}
        job web service prio=70 {"Group": {"Networks": [{"Mode": "host", "MBits": 350}]}}
        alloc small 0 a running
        alloc right 0 a running
        alloc large 0 a running
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a evicts right/0
        "#]],
    );
}

#[test]
fn too_small_a_difference_of_priority_evicts_nothing() {
    check(
        r##"
        node a cpu=1000
        config {"PreemptionConfig": {"ServiceSchedulerEnabled": true}}
        job low service prio=61 cpu=900
        job web service prio=70 cpu=900
        alloc low 0 a running
        eval web job-register
        "##,
        &expect![[r#"
            failed g 1
              cpu exhausted 1, alone 1, nearest a short of 800 of 900 MHz
            eval blocked queued-allocs
        "#]],
    );
}

/// The capacity of all nodes, the usage of one of them, and the requests of the unimportant job and the important one.
const FULL: [(&str, &str, &str, &str); 9] = [
    ("cpu=1000", "", "cpu=900", "cpu=900"),
    ("mem=1000", "", "mem=1000", "mem=900"),
    ("disk=1000", "", "disk=1000", "disk=10"),
    ("max=1", "", "", ""),
    ("cores=2", "cores=0,1", "cores=2 cpu=0", "cores=1 cpu=0"),
    ("cores=2", "", "cpu=2000", "cores=2 cpu=0"),
    (
        "cores=4 numa=2",
        "cores=1,2",
        "cores=2 cpu=0",
        r#"cores=2 cpu=0 {"Task": {"Resources": {"NUMA": {"Affinity": "require"}}}}"#,
    ),
    (
        "ports=20000-20000",
        "port=20000",
        r#"{"Group": {"Networks": [{"Mode": "host", "DynamicPorts": [{"Label": "p"}]}]}}"#,
        r#"{"Group": {"Networks": [{"Mode": "host", "DynamicPorts": [{"Label": "p"}]}]}}"#,
    ),
    (
        "",
        "",
        r#"{"Group": {"Networks": [{"Mode": "host", "MBits": 1000}]}}"#,
        r#"{"Group": {"Networks": [{"Mode": "host", "MBits": 10}]}}"#,
    ),
];

#[test]
fn where_every_node_is_full_somebody_makes_room_in_each_dimension() {
    for kind in ["service", "system"] {
        for (node, used, low, web) in FULL {
            let world = format!(
                "config {{\"PreemptionConfig\": {{\"ServiceSchedulerEnabled\": true, \"SystemSchedulerEnabled\": true}}}}\n\
                 node a {node}\nnode b {node}\njob low service prio=10 {low}\njob web {kind} prio=70 {web}\n\
                 alloc low 0 a running {used}\nalloc low 1 b running {used}\neval web job-register"
            );
            let told = decisions(&world);
            let evicted = told.matches("evicts low/").count();
            assert_eq!(evicted, if kind == "system" { 2 } else { 1 }, "{world}\n{told}");
        }
    }
}

#[test]
fn work_that_is_evicted_after_its_time_limit_does_not_run_again() {
    for (state, runs_again) in
        [("running expired=900", false), ("complete expired=900", false), ("complete", true)]
    {
        let plan = decisions(&format!(
            "node a
             job train batch
             alloc train 0 a {state} desired=evict
             eval train job-register"
        ));
        assert_eq!(plan.contains("place g[0]"), runs_again, "{state}: {plan}");
    }
}

#[test]
fn sysbatch_work_that_is_evicted_after_its_time_limit_does_not_run_again() {
    for (state, runs_again) in [("complete expired=900", false), ("complete", true)] {
        let plan = decisions(&format!(
            "node a
             job train sysbatch
             alloc train 0 a {state} desired=evict
             eval train job-register"
        ));
        assert_eq!(plan.contains("place g[0]"), runs_again, "{state}: {plan}");
    }
}

#[test]
fn an_evicted_gang_runs_again_only_if_a_member_had_time_left() {
    for (peer, runs_again) in
        [("running expired=900 desired=evict", false), ("complete", false), ("complete desired=evict", true)]
    {
        let plan = decisions(&format!(
            r#"
            node a attr.nomad.gangs=true
            job train batch count=2 {{"Group": {{"Gang": {{}}}}}}
            alloc train 0 a complete expired=900 desired=evict
            alloc train 1 a {peer}
            eval train job-register
            "#
        ));
        assert_eq!(plan.contains("place g[0]"), runs_again, "{peer}: {plan}");
    }
}

const PREEMPTS: &str = r#"config {"PreemptionConfig": {"ServiceSchedulerEnabled": true}}"#;

/// Forty racks of one node are full of filler. The allocation on node `z` is more important, but stopping.
fn filler_and_one_that_stops(urgent: &str) -> String {
    let node = |name: &str| format!("node {name} cpu=2000 meta.rack={name} attr.nomad.gangs=true\n");
    let nodes: String = (0..40).map(|index| node(&format!("n{index}"))).chain([node("z")]).collect();
    let filler: Vec<_> = (0..40).map(|index| format!("alloc fill {index} n{index} running")).collect();
    decisions(&format!(
        "{PREEMPTS}\n{nodes}job fill service prio=10 cpu=1800 count=40\n{}
         job old service prio=50 cpu=1800\nalloc old 0 z running desired=stop
         job urgent service prio=90 {urgent}\neval urgent job-register",
        filler.join("\n")
    ))
}

#[test]
fn a_node_whose_victim_is_stopping_is_found_among_many() {
    for urgent in ["cpu=1000", r#"cpu=1000 {"Group": {"Gang": {"Same": "${meta.rack}"}}}"#] {
        assert_eq!(filler_and_one_that_stops(urgent), "place g[0] on z evicts old/0\n", "{urgent}");
    }
}

#[test]
fn running_work_makes_up_only_for_what_stopping_work_does_not_free() {
    let filler: Vec<_> = (0..4).map(|index| format!("alloc fill {index} a running")).collect();
    let decided = decisions(&format!(
        "{PREEMPTS}\nnode a cpu=2000\njob fill service prio=10 cpu=250 count=4\n{}
         job old service prio=50 cpu=1000\nalloc old 0 a running desired=stop
         job urgent service prio=90 cpu=1200\neval urgent job-register",
        filler.join("\n")
    ));
    assert_eq!((decided.matches("old/").count(), decided.matches("fill/").count()), (1, 1), "{decided}");
}

#[test]
fn a_victim_that_was_told_to_stop_is_awaited_and_keeps_its_reason() {
    let world = World::parse(&format!(
        "{PREEMPTS}\nnode a cpu=2000\njob old service prio=50 cpu=1800 count=0
         alloc old 0 a running desired=stop unneeded\njob urgent service prio=90 cpu=1000\neval urgent job-register"
    ));
    let state = Arc::new(world.state.clone());
    let outcome = schedule(&state, world.eval.as_ref().unwrap(), &Options::default()).unwrap();
    let plan = verify(&state, outcome.plan, &[]).plan;

    let awaited = &plan.placements[0].placements[0].rare.as_ref().unwrap().preempted;
    assert_eq!(Vec::from_iter(awaited.iter().map(|id| &*world.allocs[id])), ["old/0"]);
    assert_eq!(plan.preemptions, []);
}

#[test]
fn stopping_work_is_awaited_only_where_it_is_in_the_way_and_the_slowest_last() {
    let victims = |cpu: u32| {
        let decided = decisions(&format!(
            r#"{PREEMPTS}
            node a cpu=2000
            job fill service prio=10 cpu=1600
            job slow service prio=20 cpu=200 {{"Group": {{"ShutdownDelay": 3600000000000}}}}
            job quick service prio=50 cpu=200
            alloc fill 0 a running
            alloc slow 0 a running desired=stop
            alloc quick 0 a running desired=stop
            job urgent service prio=90 cpu={cpu}
            eval urgent job-register"#
        ));
        ["fill", "slow", "quick"]
            .into_iter()
            .filter(|job| decided.contains(job))
            .collect::<Vec<_>>()
            .join(" ")
    };
    assert_eq!([200, 400, 1500, 1700].map(victims), ["quick", "slow quick", "fill", "fill quick"]);
}

#[test]
fn a_stopping_member_of_a_gang_with_data_keeps_its_priority() {
    for (is_sticky, expected) in [(true, "on a evicts fill/0"), (false, "on b evicts train/0")] {
        let decided = decisions(&format!(
            r#"{PREEMPTS}
            node a cpu=2000
            node b cpu=2000
            job fill service prio=10 cpu=1800
            job train batch prio=50 cpu=1800 {{"Group": {{"Gang": {{}}, "EphemeralDisk": {{"Sticky": {is_sticky}}}}}}}
            alloc fill 0 a running
            alloc train 0 b running desired=stop
            job urgent service prio=90 cpu=1000
            eval urgent job-register"#
        ));
        assert_eq!(decided, format!("place g[0] {expected}\n"));
    }
}

#[test]
fn a_small_victim_is_enough_beside_large_stopping_work() {
    let decided = decisions(&format!(
        "{PREEMPTS}\nnode a cpu=2000 mem=2000
         job small service prio=10 cpu=100 mem=100\nalloc small 0 a running
         job large service prio=10 cpu=1000 mem=1000\nalloc large 0 a running
         job old service prio=50 cpu=900 mem=900\nalloc old 0 a running desired=stop
         job urgent service prio=90 cpu=1000 mem=1000\neval urgent job-register"
    ));
    assert_eq!(decided, "place g[0] on a evicts small/0 evicts old/0\n");
}
