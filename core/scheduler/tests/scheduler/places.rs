//! Placements: ranking, ports, cores, devices.

use expect_test::expect;

use crate::decisions::check;

#[test]
fn a_spread_with_targets_follows_its_shares() {
    check(
        r##"
        node a dc=dc1 cpu=8000
        node b dc=dc2 cpu=8000
        job web service count=4 {"Spreads": [{"Attribute": "${node.datacenter}", "Weight": 100, "SpreadTarget": [{"Value": "dc1", "Percent": 75}, {"Value": "dc2", "Percent": 25}]}]}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a
            place g[1] on b
            place g[2] on a
            place g[3] on a
        "#]],
    );
}

#[test]
fn an_even_spread_fills_racks_in_turn() {
    check(
        r##"
        node a meta.rack=r1
        node b meta.rack=r1
        node c meta.rack=r2
        node d
        job web service count=4 {"Spreads": [{"Attribute": "${meta.rack}", "Weight": 100}]}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b
            place g[1] on c
            place g[2] on b
            place g[3] on c
        "#]],
    );
}

#[test]
fn static_ports_are_taken_once_a_node() {
    check(
        r##"
        node a
        node b
        job web service count=3 {"Group": {"Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "http", "Value": 80}]}]}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b http=10.0.0.1:80
            place g[1] on a http=10.0.0.1:80
            failed g 1
              network: reserved port collision http=80 exhausted 2, alone 2, nearest a
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn a_node_on_which_two_have_one_port_takes_nothing_else() {
    check(
        r##"
        node a
        job old service count=2
        job web service
        alloc old 0 a running port=80
        alloc old 1 a running port=80
        eval web job-register
        "##,
        &expect![[r#"
            failed g 1
              network: port collision exhausted 1, alone 1, nearest a
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn ports_that_are_kept_for_the_host_are_not_given_away() {
    check(
        r##"
        node a keep=80
        job web service {"Group": {"Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "http", "Value": 80}]}]}}
        eval web job-register
        "##,
        &expect![[r#"
            failed g 1
              network: reserved port collision http=80 exhausted 1, alone 1, nearest a
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn ports_come_from_the_host_network_that_they_name() {
    check(
        r##"
        node a ip=10.0.0.1
        node b ip=10.0.0.2 net.public=192.0.2.1
        job web service {"Group": {"Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "http", "Value": 80, "HostNetwork": "public"}], "DynamicPorts": [{"Label": "admin"}]}]}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b http=192.0.2.1:80 admin=10.0.0.2:dynamic
        "#]],
    );
}

#[test]
fn ports_of_a_tasks_own_network_are_picked_beside_those_of_its_group() {
    check(
        r##"
        node a ip=10.0.0.1
        job web service {"Group": {"Networks": [{"Mode": "host", "DynamicPorts": [{"Label": "http"}]}]}, "Task": {"Name": "t", "Resources": {"Networks": [{"ReservedPorts": [{"Label": "db", "Value": 5432}], "DynamicPorts": [{"Label": "http"}]}]}}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a t/db=10.0.0.1:5432 http=10.0.0.1:dynamic t/http=10.0.0.1:dynamic
        "#]],
    );
    check(
        r##"
        node a ports=20000-20002
        job web service count=3 {"Task": {"Name": "t", "Resources": {"Networks": [{"DynamicPorts": [{"Label": "x"}, {"Label": "y"}]}]}}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a t/x=10.0.0.1:dynamic t/y=10.0.0.1:dynamic
            failed g 2
              network: dynamic port selection failed exhausted 1, alone 1, nearest a short of 1 of 2 ports
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn dynamic_ports_run_out() {
    check(
        r##"
        node a ports=20000-20002
        job web service count=3 {"Group": {"Networks": [{"Mode": "host", "DynamicPorts": [{"Label": "x"}, {"Label": "y"}]}]}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a x=10.0.0.1:dynamic y=10.0.0.1:dynamic
            failed g 2
              network: dynamic port selection failed exhausted 1, alone 1, nearest a short of 1 of 2 ports
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn a_task_with_a_network_of_its_own_needs_a_node_with_one() {
    check(
        r##"
        node a nonet
        node b
        job web service {"Task": {"Resources": {"Networks": [{"MBits": 1}]}}}
        job far service {"Datacenters": ["dc9"]}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b
        "#]],
    );
    check(
        r##"
        node a nonet
        job web service {"Task": {"Resources": {"Networks": [{}]}}}
        eval web job-register
        "##,
        &expect![[r#"
            failed g 1
              network: no networks available exhausted 1, alone 1, nearest a
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn a_node_takes_no_more_allocations_than_it_says() {
    check(
        r##"
        node a max=2
        job old service
        job web service count=2
        alloc old 0 a running
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a
            failed g 1
              max allocation exceeded exhausted 1, alone 1, nearest a short of 1 of 1 allocations
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn a_network_mode_that_the_node_lacks_keeps_it_off() {
    check(
        r##"
        node a
        node b mode=bridge
        job web service {"Group": {"Networks": [{"Mode": "bridge"}]}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b
        "#]],
    );
}

#[test]
fn cores_are_given_lowest_first_and_once() {
    check(
        r##"
        node a cores=4
        job web service count=2 cpu=0 cores=2 {"Task": {"Resources": {"CPU": 0}}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a cores=[0, 1]
            place g[1] on a cores=[2, 3]
        "#]],
    );
}

#[test]
fn cores_and_shares_of_one_node_add_up() {
    check(
        r##"
        node a cores=4
        job old service cpu=1500
        job web service cpu=0 cores=3 {"Task": {"Resources": {"CPU": 0}}}
        alloc old 0 a running
        eval web job-register
        "##,
        &expect![[r#"
            failed g 1
              cpu exhausted 1, alone 1, nearest a
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn devices_are_compared_in_units() {
    check(
        r##"
        node a device.nvidia/gpu/T4=2,memory:16GiB
        node b device.nvidia/gpu/H200=2,memory:141GiB
        job web service {"Task": {"Resources": {"Devices": [{"Name": "nvidia/gpu", "Count": 1, "Constraints": [{"LTarget": "${device.attr.memory}", "Operand": ">=", "RTarget": "80000 MiB"}]}]}}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b nvidia/gpu/H200=["H200-0"]
        "#]],
    );
}

#[test]
fn the_device_with_the_higher_affinity_is_taken() {
    check(
        r##"
        node a device.nvidia/gpu/T4=1,memory:16GiB device.nvidia/gpu/H200=1,memory:141GiB
        job web service {"Task": {"Resources": {"Devices": [{"Name": "gpu", "Count": 1, "Affinities": [{"LTarget": "${device.attr.memory}", "Operand": ">", "RTarget": "40 GiB", "Weight": 50}]}]}}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a nvidia/gpu/H200=["H200-0"]
        "#]],
    );
}

#[test]
fn memory_max_limits_nothing() {
    check(
        r##"
        node a mem=1000
        job web service mem=900 {"Task": {"Resources": {"MemoryMaxMB": 5000}}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a
        "#]],
    );
}

#[test]
fn prestart_and_main_tasks_share_their_room() {
    check(
        r##"
        node a mem=1000
        job web service {"Group": {"Tasks": [{"Name": "setup", "Driver": "exec", "Lifecycle": {"Hook": "prestart"}, "Resources": {"CPU": 100, "MemoryMB": 900}}, {"Name": "t", "Driver": "exec", "Resources": {"CPU": 100, "MemoryMB": 900}}]}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a
        "#]],
    );
}

#[test]
fn a_sticky_disk_goes_back_to_its_node() {
    check(
        r##"
        node a
        node b
        job web service {"Group": {"EphemeralDisk": {"Sticky": true}, "ReschedulePolicy": {"Unlimited": true, "Delay": 1, "DelayFunction": "constant"}}}
        version web cpu=600 {"Group": {"EphemeralDisk": {"Sticky": true}}}
        alloc web 0 b running v=0
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b after web/0
            stop web/0 "alloc is being updated due to job update"
        "#]],
    );
}

#[test]
fn a_sticky_disk_is_found_after_its_client_has_ended_the_allocation() {
    check(
        r##"
        node a
        node b
        job web service count=2 {"Group": {"EphemeralDisk": {"Migrate": true}}}
        alloc web 0 b complete v=0
        alloc web 1 a complete v=0
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b after web/0
            place g[1] on a after web/1
        "#]],
    );
}

#[test]
fn bandwidth_of_group_and_tasks_runs_out() {
    check(
        r##"
        node a
        job web service count=3 {"Group": {"Networks": [{"Mode": "host", "MBits": 100}]}, "Task": {"Resources": {"Networks": [{"MBits": 300}]}}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on a
            place g[1] on a
            failed g 1
              network: bandwidth exceeded exhausted 1, alone 1, nearest a short of 200 of 400 Mbit/s
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn pack_fills_a_device_group_before_it_opens_another() {
    check(
        r##"
        config {"SchedulerAlgorithm": "pack"}
        node a device.nvidia/gpu/T4=4
        node b device.nvidia/gpu/T4=4
        job other service {"Task": {"Resources": {"Devices": [{"Name": "gpu", "Count": 1}]}}}
        job small service
        job sums batch count=4 {"Task": {"Resources": {"Devices": [{"Name": "gpu", "Count": 1}]}}}
        alloc other 0 b running device=nvidia/gpu/T4:T4-0
        alloc small 0 a running
        alloc small 1 a running
        eval sums job-register
        "##,
        &expect![[r#"
            place g[0] on b nvidia/gpu/T4=["T4-1"]
            place g[1] on b nvidia/gpu/T4=["T4-2"]
            place g[2] on b nvidia/gpu/T4=["T4-3"]
            place g[3] on a nvidia/gpu/T4=["T4-0"]
        "#]],
    );
}

#[test]
fn a_read_only_volume_takes_readers_only() {
    check(
        r##"
        node a volume.data=ro
        node b volume.data=rw
        job web service count=1 {"Group": {"Volumes": {"data": {"Name": "data", "Type": "host", "Source": "data"}}}}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b
        "#]],
    );
}

#[test]
fn distinct_properties_limit_allocations_by_value() {
    check(
        r##"
        node a meta.rack=r1
        node b meta.rack=r1
        node c meta.rack=r2
        node d
        job web service count=5 {"Constraints": [{"LTarget": "${meta.rack}", "Operand": "distinct_property", "RTarget": "2"}]}
        eval web job-register
        "##,
        &expect![[r#"
            place g[0] on b
            place g[1] on a
            place g[2] on c
            place g[3] on c
            failed g 1
              distinct_property: ${meta.rack}=r1 used by 2 allocs filtered 2, alone 2, nearest a
              distinct_property: ${meta.rack}=r2 used by 2 allocs filtered 1, alone 1, nearest c
              missing property "${meta.rack}" filtered 1, alone 1, nearest d
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn a_count_of_a_distinct_property_that_is_no_number_keeps_every_node_off() {
    check(
        r##"
        node a meta.rack=r1
        node b
        job web service {"Constraints": [{"LTarget": "${meta.rack}", "Operand": "distinct_property", "RTarget": "two"}]}
        eval web job-register
        "##,
        &expect![[r#"
            failed g 1
              failed to convert RTarget "two" to uint64: strconv.ParseUint: parsing "two": invalid syntax filtered 2, alone 2, nearest a
            eval blocked queued-allocs
        "#]],
    );
}

#[test]
fn a_volume_with_a_single_writer_is_left_to_it() {
    let volume = |mode: &str| {
        format!(
            r#"{{"Group": {{"Volumes": {{"data": {{"Name": "data", "Type": "host", "Source": "data", "AccessMode": "{mode}"}}}}}}}}"#
        )
    };
    let (own, shared) = (volume("single-node-single-writer"), volume(""));
    let nodes = "node a volume.data=rw\nnode b volume.data=rw";
    // Who has it for itself keeps others off.
    check(
        &format!(
            "{nodes}\njob old service {own}\njob web service count=2 {shared}\nalloc old 0 a running\n\
             eval web job-register"
        ),
        &expect![[r#"
            place g[0] on b
            place g[1] on b
        "#]],
    );
    // Who wants it for itself needs one that nobody has.
    check(
        &format!(
            "{nodes}\njob old service {shared}\njob web service count=2 {own}\nalloc old 0 a running\n\
             eval web job-register"
        ),
        &expect![[r#"
            place g[0] on b
            failed g 1
              missing compatible host volumes filtered 2, alone 2, nearest a
            eval blocked queued-allocs
        "#]],
    );
    // Its next version takes it over.
    check(
        &format!(
            "node a volume.data=rw\njob web service {own}\nversion web cpu=600 {own}\nalloc web 0 a running v=0\n\
             eval web job-register"
        ),
        &expect![[r#"
            place g[0] on a after web/0
            stop web/0 "alloc is being updated due to job update"
        "#]],
    );
}
