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
