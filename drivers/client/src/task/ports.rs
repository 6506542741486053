//! Ports of a task: those of its group, and those of the deprecated `network` block in its `resources`.
//!
//! A container gets all ports of its task's own network, whether its `config` names them or not; `port_map` says where
//! they lead.

use driver::ConfigMap;
use driver::config::{objects, text};
use model::{Assigned, AssignedPort, Task, TaskGroup};
use serde_json::Value;

use super::AllocContext;

/// The ports that a task knows by their labels; its own hide those of the group. Without a task, the group's.
pub(crate) fn known_ports(assigned: &Assigned, group: &TaskGroup, task: Option<&Task>) -> Vec<AssignedPort> {
    let own = task.map(|task| own_ports(assigned, task)).unwrap_or_default();
    let mut ports = assigned.ports_of_group(group);
    ports.retain(|shared| own.iter().all(|port| port.label != shared.label));
    ports.extend(own);
    ports
}

/// The ports of a task's own network, each leading where `port_map` says.
pub(crate) fn own_ports(assigned: &Assigned, task: &Task) -> Vec<AssignedPort> {
    let mut ports = assigned.ports_of_task(task);
    for port in &mut ports {
        let inner = mapped(task, &port.label).and_then(text).and_then(|inner| inner.parse().ok());
        port.to = inner.unwrap_or(port.to);
    }
    ports
}

/// Has a container publish the ports of its task's own network, unless its `config` lists `ports` itself.
pub(super) fn publish_own_ports(assigned: &Assigned, task: &Task, config: &mut ConfigMap) {
    let ports = assigned.ports_of_task(task);
    // The driver publishes those of `port_map` anyway.
    let unmapped = ports.iter().filter(|port| mapped(task, &port.label).is_none());
    let labels: Vec<Value> = unmapped.map(|port| Value::from(&*port.label)).collect();
    if is_container(task) && !labels.is_empty() {
        config.entry("ports").or_insert(Value::Array(labels));
    }
}

/// Whether a task is a container that publishes the port with this label.
pub(super) fn is_published_by(task: &Task, label: &str) -> bool {
    let listed = task.config.as_ref().and_then(|config| config.entries()?.get("ports")?.as_array());
    is_container(task)
        && (listed.into_iter().flatten().any(|port| port == label) || mapped(task, label).is_some())
}

fn is_container(task: &Task) -> bool {
    matches!(task.driver.as_str(), "docker" | "podman")
}

/// Looks up a label in the `port_map` of a container.
fn mapped<'a>(task: &'a Task, label: &str) -> Option<&'a Value> {
    let config = task.config.as_ref().filter(|_| is_container(task))?.entries()?;
    objects(config.get("port_map")?)?.into_iter().find_map(|map| map.get(label))
}

/// Returns the ports of an allocation's group and of its tasks.
pub(crate) fn published_ports(alloc: &AllocContext) -> Vec<AssignedPort> {
    let Some(group) = alloc.task_group() else { return Vec::new() };
    let mut all = alloc.assigned.ports_of_group(group);
    all.extend(group.tasks.iter().flat_map(|task| own_ports(&alloc.assigned, task)));
    all
}

/// Returns the number that a port has within an allocation's own network.
pub(crate) const fn inner_port(port: &AssignedPort) -> u16 {
    if port.to > 0 { port.to } else { port.value }
}

#[cfg(test)]
mod tests {
    use model::document::Any;
    use model::{NetworkAsk, PortAsk};
    use serde_json::json;

    use super::*;

    #[test]
    fn a_container_gets_all_ports_of_its_own_network() {
        let ask = |label: &str| PortAsk { label: label.to_owned(), ..PortAsk::default() };
        let mut group = testkit::group("web", 1);
        let task = &mut group.tasks[0];
        task.driver = "docker".to_owned();
        task.config = Some(Any(json!({ "port_map": [{ "http": 80 }] })));
        task.resources.as_mut().unwrap().networks =
            vec![NetworkAsk { dynamic_ports: vec![ask("http"), ask("admin")], ..NetworkAsk::default() }];
        let port = |(label, value): (&str, u16)| AssignedPort {
            label: label.into(),
            value,
            to: 0,
            host_ip: "10.0.0.1".into(),
            host_network: "default".into(),
            reserved: false,
        };
        let ports = [("db", 20_001), ("http", 20_002), ("web/http", 20_003), ("web/admin", 20_004)].map(port);
        let assigned = Assigned { ports: Box::new(ports), ..Assigned::default() };
        let known = |task: Option<&Task>| -> Vec<String> {
            let ports = known_ports(&assigned, &group, task);
            ports.iter().map(|port| format!("{} {} {}", port.label, port.value, port.to)).collect()
        };
        assert_eq!(known(None), ["db 20001 0", "http 20002 0"]);
        assert_eq!(known(group.tasks.first()), ["db 20001 0", "http 20003 80", "admin 20004 0"]);

        let mut config = ConfigMap::new();
        publish_own_ports(&assigned, &group.tasks[0], &mut config);
        assert_eq!(config["ports"], json!(["admin"]));
    }
}
