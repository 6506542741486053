//! Updates of two groups that need each other's room.

use serde_json::{Value, json};

use crate::decisions::decisions;

/// The groups `a` and `b`, each with its static port and its memory in MB.
fn groups(sizes: [(u16, u32); 2], volumes: &Value, version: &str) -> Value {
    let group = |name: &str, (port, memory): (u16, u32)| {
        json!({
            "Name": name, "Count": 1, "Volumes": volumes, "Networks": [{ "ReservedPorts": [{ "Label": "p", "Value": port }] }],
            "Tasks": [{ "Name": "t", "Driver": "exec", "Env": { "V": version }, "Resources": { "MemoryMB": memory } }],
        })
    };
    json!({ "TaskGroups": [group("a", sizes[0]), group("b", sizes[1])] })
}

/// Updates groups that use 700 MB of a node. Filler has its other 300.
fn update_to(sizes: [(u16, u32); 2], volumes: &Value) -> String {
    let (old, new) = (groups([(8000, 200), (8001, 500)], volumes, "1"), groups(sizes, volumes, "2"));
    decisions(&format!(
        r#"config {{"PreemptionConfig": {{"ServiceSchedulerEnabled": true}}}}
        node n mem=1000 volume.v=rw
        job fill service prio=10 mem=300
        alloc fill 0 n running
        job app service {old}
        alloc app 0 n running group=a id=a port=8000
        alloc app 0 n running group=b id=b port=8001
        version app {new}
        eval app job-register"#
    ))
}

#[test]
fn groups_swap_their_ports_or_memory_without_evicting() {
    for sizes in [[(8001, 200), (8000, 500)], [(8000, 500), (8001, 200)]] {
        let decided = update_to(sizes, &json!({}));
        let is_whole = decided.contains("place a[0]") && decided.contains("place b[0]");
        assert!(is_whole && !decided.contains("evicts"), "{decided}");
    }
}

#[test]
fn both_go_on_if_only_one_would_fit_after_the_swap() {
    let decided = update_to([(8001, 200), (8000, 900)], &json!({}));
    assert!(!decided.contains("place ") && !decided.contains("stop "), "{decided}");
}

#[test]
fn groups_with_a_host_volume_swap_where_they_are() {
    let decided = update_to([(8001, 200), (8000, 500)], &json!({ "v": { "Type": "host", "Source": "v" } }));
    assert!(decided.contains("place a[0]") && decided.contains("place b[0]"), "{decided}");
}

#[test]
fn a_step_with_more_of_one_group_than_of_the_other_swaps_one_pair() {
    let job = |ports: [u16; 2]| {
        let mut job = groups(ports.map(|port| (port, 200)), &json!({}), "1");
        for (group, max_parallel) in [(0, 10), (1, 1)] {
            job["TaskGroups"][group]["Count"] = json!(10);
            job["TaskGroups"][group]["Update"] = json!({ "MaxParallel": max_parallel });
        }
        job
    };
    let node = |index: u32| {
        format!(
            "node n{index}
             alloc app {index} n{index} running group=a id=a{index} port=8000
             alloc app {index} n{index} running group=b id=b{index} port=8001"
        )
    };
    let nodes = Vec::from_iter((0..10).map(node)).join("\n");
    let (old, new) = (job([8000, 8001]), job([8001, 8000]));
    let decided =
        decisions(&format!("job app service {old}\n{nodes}\nversion app {new}\neval app job-register"));
    assert_eq!((decided.matches("place ").count(), decided.matches("stop ").count()), (2, 2), "{decided}");
}

#[test]
fn a_group_that_a_swap_leaves_out_is_queued() {
    let job = |ports: [u16; 2], memory: u32| {
        let mut job = groups(ports.map(|port| (port, 200)), &json!({}), "1");
        let task = json!({ "Name": "t", "Driver": "exec", "Resources": { "MemoryMB": memory } });
        let all = job["TaskGroups"].as_array_mut().unwrap();
        all.push(json!({ "Name": "c", "Count": 1, "Tasks": [task] }));
        all.iter_mut().for_each(|group| group["Update"] = json!({ "MaxParallel": 0 }));
        job
    };
    let decided = decisions(&format!(
        "node n mem=1000\njob app service {}
         alloc app 0 n running group=a id=a port=8000\nalloc app 0 n running group=b id=b port=8001
         alloc app 0 n running group=c id=c\nversion app {}\neval app job-register",
        job([8000, 8001], 100),
        job([8001, 8000], 2000),
    ));
    assert!(decided.matches("place ").count() == 2 && decided.contains("failed c 1"), "{decided}");
}

#[test]
fn a_sticky_instance_swaps_with_its_neighbour_whatever_their_indexes() {
    let job = |ports: [u16; 2]| {
        let mut job = groups(ports.map(|port| (port, 200)), &json!({}), "1");
        for group in job["TaskGroups"].as_array_mut().unwrap() {
            (group["Count"], group["Update"]) = (json!(2), json!({ "MaxParallel": 1 }));
        }
        job["TaskGroups"][0]["EphemeralDisk"] = json!({ "Sticky": true });
        job
    };
    let decided = decisions(&format!(
        "node m\nnode n\njob app service {}
         alloc app 0 m running group=a id=a0 port=8000\nalloc app 1 n running group=a id=a1 port=8000
         alloc app 1 m running group=b id=b1 port=8001\nalloc app 0 n running group=b id=b0 port=8001
         version app {}\neval app job-register",
        job([8000, 8001]),
        job([8001, 8000]),
    ));
    assert!(decided.contains("place a[0] on m") && decided.contains("place b[1] on m"), "{decided}");
}
