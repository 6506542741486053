//! Resources of an allocation, in the three forms that the API shows.

use model::{Alloc, AssignedPort, AssignedTask, NetworkAsk, Task};
use serde_json::{Map, Value, json};

use super::{list, put_unless_empty};

/// `AllocatedResources`: what the scheduler gave.
pub(super) fn allocated(alloc: &Alloc) -> Value {
    let Some(group) = alloc.task_group() else { return Value::Null };
    let tasks: Map<String, Value> =
        group.tasks.iter().map(|task| (task.name.clone(), allocated_task(alloc, task))).collect();
    let lifecycles: Map<String, Value> = group
        .tasks
        .iter()
        .map(|task| {
            (task.name.clone(), task.lifecycle.as_ref().map_or(Value::Null, model::Lifecycle::to_json))
        })
        .collect();
    let ports = alloc.assigned.ports_of_group(group).iter().map(port).collect();
    json!({
        "Shared": {
            "DiskMB": group.ephemeral_disk.as_ref().map_or(0, |disk| disk.size_mb),
            "Networks": networks(alloc),
            "Ports": list(ports),
        },
        "TaskLifecycles": lifecycles,
        "Tasks": tasks,
    })
}

fn assigned_task<'a>(alloc: &'a Alloc, task: &Task) -> Option<&'a AssignedTask> {
    alloc.assigned.exclusive.as_ref()?.tasks.iter().find(|assigned| *assigned.task == task.name)
}

fn allocated_task(alloc: &Alloc, task: &Task) -> Value {
    let asked = task.resources.clone().unwrap_or_default();
    let assigned = assigned_task(alloc, task);
    let devices = assigned.map(|assigned| assigned.devices.iter().map(device).collect()).unwrap_or_default();
    let shares = assigned.filter(|assigned| !assigned.cores.is_empty()).map(|assigned| assigned.cpu_shares);
    // The secrets are memory, too; -1 stays what it is, no limit.
    let most = memory_max_of(alloc, &asked);
    let with_secrets = |memory_mb: i64| memory_mb.saturating_add(asked.secrets_mb.max(0));
    let most = if most > 0 { with_secrets(most) } else { most };
    json!({
        "Cpu": {
            "CpuShares": shares.map_or_else(|| Value::from(asked.cpu), Value::from),
            "ReservedCores": assigned.map_or(Value::Null, |assigned| {
                list(assigned.cores.iter().map(|core| Value::from(*core)).collect())
            }),
        },
        "Devices": list(devices),
        "Memory": { "MemoryMB": with_secrets(asked.memory_mb), "MemoryMaxMB": most },
        "Networks": list(task_network(alloc, task).into_iter().collect()),
    })
}

/// Returns a task's maximum memory; 0 if its cluster does not oversubscribe memory.
fn memory_max_of(alloc: &Alloc, asked: &model::Resources) -> i64 {
    if alloc.assigned.memory_max { asked.memory_max_mb } else { 0 }
}

fn device(device: &model::AssignedDevice) -> Value {
    let mut view = json!({
        "DeviceIDs": device.ids.iter().map(|id| &**id).collect::<Vec<&str>>(), "Name": &*device.name,
        "Type": &*device.device_type, "Vendor": &*device.vendor,
    });
    if let Some(share) = device.share {
        view["Share"] = share.as_f64().into();
    }
    view
}

fn port(port: &AssignedPort) -> Value {
    let mut object = Map::new();
    put_unless_empty(&mut object, "HostIP", (*port.host_ip).into());
    put_unless_empty(&mut object, "Label", (*port.label).into());
    put_unless_empty(&mut object, "To", port.to.into());
    put_unless_empty(&mut object, "Value", port.value.into());
    object.into()
}

/// The group's network with the ports it got; null without one.
pub(super) fn networks(alloc: &Alloc) -> Value {
    list(group_network(alloc).into_iter().collect())
}

fn group_network(alloc: &Alloc) -> Option<Value> {
    let group = alloc.task_group()?;
    Some(network(group.networks.first()?, &alloc.assigned.ports_of_group(group)))
}

/// A task's own network with the ports it got.
fn task_network(alloc: &Alloc, task: &Task) -> Option<Value> {
    Some(network(task.own_network()?, &alloc.assigned.ports_of_task(task)))
}

fn network(asked: &NetworkAsk, assigned: &[AssignedPort]) -> Value {
    let mut network = asked.clone();
    network.reserved_ports.clear();
    network.dynamic_ports.clear();
    let mut object = network.to_json();
    for (key, reserved) in [("DynamicPorts", false), ("ReservedPorts", true)] {
        let ports: Vec<Value> =
            assigned.iter().filter(|port| port.reserved == reserved).map(network_port).collect();
        if !ports.is_empty() {
            object[key] = ports.into();
        }
    }
    if let Some(first) = assigned.first() {
        object["IP"] = (*first.host_ip).into();
    }
    object
}

fn network_port(port: &AssignedPort) -> Value {
    let mut object = Map::new();
    put_unless_empty(&mut object, "HostNetwork", (*port.host_network).into());
    put_unless_empty(&mut object, "Label", (*port.label).into());
    put_unless_empty(&mut object, "To", port.to.into());
    put_unless_empty(&mut object, "Value", port.value.into());
    object.into()
}

/// The older forms: `Resources` of all tasks, `SharedResources`, `TaskResources` by task.
pub(super) fn legacy(alloc: &Alloc) -> (Value, Value, Value) {
    let Some(group) = alloc.task_group() else { return (Value::Null, Value::Null, Value::Null) };
    let disk = group.ephemeral_disk.as_ref().map_or(0, |disk| disk.size_mb);
    let networks = networks(alloc);
    let (mut cpu, mut memory, mut memory_max) = (0, 0, 0);
    let mut tasks = Map::new();
    for task in &group.tasks {
        let asked = task.resources.clone().unwrap_or_default();
        cpu += asked.cpu;
        memory += asked.memory_mb;
        let most = memory_max_of(alloc, &asked);
        memory_max += if most > 0 { most } else { asked.memory_mb };
        let own = list(task_network(alloc, task).into_iter().collect());
        tasks.insert(task.name.clone(), resources(asked.cpu, asked.memory_mb, most, 0, &own));
    }
    let of_tasks = group.tasks.iter().filter_map(|task| task_network(alloc, task));
    let all = list(of_tasks.chain(group_network(alloc)).collect());
    (resources(cpu, memory, memory_max, disk, &all), resources(0, 0, 0, disk, &networks), tasks.into())
}

fn resources(cpu: i64, memory: i64, memory_max: i64, disk: i64, networks: &Value) -> Value {
    json!({
        "CPU": cpu, "Cores": 0, "Devices": null, "DiskMB": disk, "IOPS": 0, "MemoryMB": memory,
        "MemoryMaxMB": memory_max, "NUMA": null, "Networks": networks, "SecretsMB": 0,
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use model::PortAsk;

    use super::*;

    #[test]
    fn ports_of_a_tasks_own_network_are_shown_with_the_task() {
        let mut job = testkit::job("web");
        let dynamic_ports = vec![PortAsk { label: "http".to_owned(), ..PortAsk::default() }];
        job.task_groups[0].tasks[0].resources.as_mut().unwrap().networks =
            vec![NetworkAsk { mbits: 10, dynamic_ports, ..NetworkAsk::default() }];
        let mut alloc = testkit::alloc(&Arc::new(job), 0, &testkit::node(1));
        alloc.assigned.ports = Box::new([AssignedPort {
            label: AssignedPort::label_of_task("web", "http"),
            value: 20_001,
            to: 0,
            host_ip: "10.0.0.1".into(),
            host_network: "default".into(),
            reserved: false,
        }]);
        let shown = allocated(&alloc);
        assert!(shown["Shared"]["Ports"].is_null() && shown["Shared"]["Networks"].is_null(), "{shown}");
        let own = &shown["Tasks"]["web"]["Networks"];
        assert_eq!((&own[0]["IP"], &own[0]["MBits"]), (&json!("10.0.0.1"), &json!(10)));
        assert_eq!(
            own[0]["DynamicPorts"],
            json!([{ "HostNetwork": "default", "Label": "http", "Value": 20_001 }])
        );
        let (all, _, tasks) = legacy(&alloc);
        assert_eq!((&all["Networks"], &tasks["web"]["Networks"]), (own, own));
    }
}
