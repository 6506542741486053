//! Ports on host networks that have several addresses, or share one.

use serde_json::{Value, json};

use crate::decisions::decisions;

/// Asks one node for three allocations with this network, and returns the ports that were assigned.
fn assigned_ports(node: &str, network: &Value) -> Vec<String> {
    let job = json!({ "Group": { "Networks": [network] } });
    let decided = decisions(&format!("node a {node}\njob web service count=3 {job}\neval web job-register"));

    let placements = decided.lines().filter(|line| line.starts_with("place "));
    placements.map(|line| line.split_once(" on a ").unwrap().1.to_owned()).collect()
}

#[test]
fn a_static_port_is_given_out_once_on_each_address_of_a_family() {
    let network = json!({ "ReservedPorts": [{ "Label": "p", "Value": 80, "HostNetwork": "m" }] });
    assert_eq!(
        assigned_ports("net.m=10.9.1.1,10.9.1.2,fd00::1", &network),
        ["p=10.9.1.1:80", "p=10.9.1.2:80"]
    );
}

#[test]
fn the_default_network_gives_out_a_port_once() {
    let network = json!({ "ReservedPorts": [{ "Label": "p", "Value": 80 }] });
    assert_eq!(assigned_ports("net.default=10.0.0.2", &network), ["p=10.0.0.1:80"]);
}

#[test]
fn dynamic_ports_overflow_to_the_next_address() {
    let network = json!({ "DynamicPorts": [{ "Label": "p", "HostNetwork": "m" }] });
    assert_eq!(assigned_ports("net.m=10.9.1.1,10.9.1.2 ports=20000-20000", &network).len(), 2);
}

#[test]
fn two_host_networks_do_not_share_a_port_on_a_common_address() {
    let port = |name: &str| json!({ "Label": name, "Value": 84, "HostNetwork": name });
    let network = json!({ "ReservedPorts": [port("m"), port("n")] });

    assert!(assigned_ports("net.m=10.9.1.1 net.n=10.9.1.1", &network).is_empty());
    assert_eq!(
        assigned_ports("net.m=10.9.1.1 net.n=10.9.1.1,10.9.1.2", &network),
        ["m=10.9.1.1:84 n=10.9.1.2:84"]
    );
}

#[test]
fn a_lost_address_gives_out_no_port() {
    let port = |name: &str| json!({ "ReservedPorts": [{ "Label": "p", "Value": 80, "HostNetwork": name }] });
    assert_eq!(assigned_ports("net.m=10.9.1.1,10.9.1.2 lost=10.9.1.1", &port("m")), ["p=10.9.1.2:80"]);
    assert!(assigned_ports("net.default=fd00::1 lost=10.0.0.1", &port("default")).is_empty());
}

#[test]
fn new_groups_avoid_a_lost_address() {
    let placed_on = |nodes: &str, group: Value| {
        let job = json!({ "Group": group });
        let decided = decisions(&format!("{nodes}\njob web service count=4 {job}\neval web job-register"));
        ["a", "b"].map(|node| {
            let placements = decided.lines().filter(|line| line.starts_with("place "));
            placements.filter(|line| line.split(' ').any(|word| word == node)).count()
        })
    };
    let networks = json!([{ "DynamicPorts": [{ "Label": "p" }] }]);
    assert_eq!(placed_on("node a lost=10.0.0.1\nnode b", json!({ "Networks": networks })), [0, 4]);
    assert_eq!(placed_on("node a\nnode b lost=10.0.0.1", json!({ "Networks": networks })), [4, 0]);

    let sticky = json!({ "Networks": networks, "EphemeralDisk": { "Sticky": true } });
    assert_eq!(placed_on("node a lost=10.0.0.1\nnode b", sticky.clone()), [0, 4]);
    assert_eq!(placed_on("node a lost=10.0.0.1", sticky), [0, 0]);
    assert_eq!(
        placed_on("node a lost=10.0.0.1", json!({})),
        [4, 0],
        "a group without ports needs no address"
    );
}

/// Returns the nodes of all placements, in their order.
fn nodes(decided: &str) -> Vec<&str> {
    decided.lines().filter_map(|line| line.strip_prefix("place ")?.split_once(" on ")?.1.get(..1)).collect()
}

fn prefers_a() -> Value {
    json!([{ "LTarget": "${node.class}", "Operand": "=", "RTarget": "a", "Weight": 100 }])
}

#[test]
fn only_the_instance_whose_data_is_there_takes_a_lost_address() {
    let group =
        json!({ "EphemeralDisk": { "Sticky": true }, "Networks": [{ "DynamicPorts": [{ "Label": "p" }] }] });
    let version =
        |name| json!({ "Affinities": prefers_a(), "Group": group, "Task": { "Env": { "V": name } } });
    let (old, new) = (version("1"), version("2"));

    // The second was kept at its client's return, in place of a replacement that is gone.
    for alloc in ["alloc db 0 a running", "alloc db 0 a running next=gone"] {
        let decided = decisions(&format!(
            "node a class=a lost=10.0.0.1\nnode b\njob db service {old}\n{alloc}
             version db count=3 {new}\neval db job-register"
        ));
        assert_eq!(nodes(&decided), ["a", "b", "b"], "{decided}");
    }
}

#[test]
fn a_group_with_local_data_prefers_the_addresses_that_are_left() {
    let network = json!([{ "DynamicPorts": [{ "Label": "p", "HostNetwork": "m" }] }]);
    let job = json!({ "Group": { "EphemeralDisk": { "Sticky": true }, "Networks": network } });
    let decided = decisions(&format!(
        "node a net.m=10.9.1.1,10.9.1.2 lost=10.9.1.1\njob db service {job}\neval db job-register"
    ));
    assert!(decided.contains("10.9.1.2:") && !decided.contains("10.9.1.1:"), "{decided}");
}

#[test]
fn a_group_does_not_take_over_the_right_to_a_lost_address_from_one_like_it() {
    let group = |name: &str, sticky: bool, version: &str| {
        json!({
            "Name": name,
            "Count": 1,
            "EphemeralDisk": { "Sticky": sticky },
            "Networks": [{ "DynamicPorts": [{ "Label": "p" }] }],
            "Tasks": [{ "Name": "t", "Driver": "exec", "Env": { "V": version } }],
        })
    };
    let job = |groups: &[Value]| json!({ "Affinities": prefers_a(), "TaskGroups": groups });
    let old = job(&[group("g", true, "1")]);
    let new = job(&[
        group("cache", true, "2"),
        group("g", true, "2"),
        group("log", true, "2"),
        group("web", false, "2"),
    ]);
    let decided = decisions(&format!(
        "node a class=a lost=10.0.0.1\nnode b\njob app service {old}\nalloc app 0 a running
         version app {new}\neval app job-register"
    ));

    let mut placed = nodes(&decided);
    placed.sort_unstable();
    assert_eq!(placed, ["a", "b", "b", "b"], "{decided}");
}

#[test]
fn an_instance_that_starts_empty_anyway_avoids_a_lost_address() {
    let group =
        json!({ "EphemeralDisk": { "Sticky": true }, "Networks": [{ "DynamicPorts": [{ "Label": "p" }] }] });
    let job = json!({ "Affinities": prefers_a(), "Group": group });
    let decided = decisions(&format!(
        "node a class=a lost=10.0.0.1\nnode b\njob db service {job}
         alloc db 0 a complete desired=stop unneeded\neval db job-register"
    ));
    assert_eq!(nodes(&decided), ["b"], "{decided}");
}

#[test]
fn a_new_address_does_not_move_an_instance_to_another_host_volume() {
    let group = json!({
        "Volumes": { "d": { "Name": "d", "Type": "host", "Source": "data" } },
        "Networks": [{ "DynamicPorts": [{ "Label": "p" }] }],
    });
    let job = json!({ "Affinities": prefers_a(), "Group": group });

    let failed = decisions(&format!(
        "node a class=a volume.data=rw\nnode b volume.data=rw lost=10.0.0.1\njob db service {job}
         alloc db 0 b failed force port=80\neval db alloc-failure"
    ));
    assert_eq!(nodes(&failed), ["a"], "{failed}");

    // The second has been stopped by an evaluation that could not place its replacement yet.
    for alloc in ["running migrate", "complete desired=stop"] {
        for (address, expected) in [("ip=10.0.0.2", "b"), ("lost=10.0.0.1", "b"), ("", "a")] {
            let decided = decisions(&format!(
                "node a class=a volume.data=rw\nnode b volume.data=rw {address}\njob db service {job}
                 alloc db 0 b {alloc} port=80\neval db alloc-stop"
            ));
            assert_eq!(nodes(&decided), [expected], "{alloc} {address}: {decided}");
        }
    }
}
