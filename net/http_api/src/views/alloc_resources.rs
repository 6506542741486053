//! The resources that the scheduler gave an allocation.

use std::collections::BTreeMap;

use model::{Alloc, AssignedDevice, AssignedPort, Lifecycle, Name, NetworkAsk, PortAsk, Share, Task};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Doc, is_default, non_empty};

/// A network with the ports that it got.
pub(super) type Network = Doc<'static, NetworkAsk>;

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct AllocatedResources<'a> {
    shared: AllocatedSharedResources,
    task_lifecycles: BTreeMap<&'a str, Option<Doc<'a, Lifecycle>>>,
    tasks: BTreeMap<&'a str, AllocatedTaskResources<'a>>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct AllocatedSharedResources {
    #[serde(rename = "DiskMB")]
    disk_mb: i64,
    networks: Option<Vec<Network>>,
    ports: Option<Vec<AllocatedPort>>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct AllocatedPort {
    #[serde(rename = "HostIP", skip_serializing_if = "is_default")]
    host_ip: Name,
    #[serde(skip_serializing_if = "is_default")]
    label: Name,
    #[serde(skip_serializing_if = "is_default")]
    to: u16,
    #[serde(skip_serializing_if = "is_default")]
    value: u16,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct AllocatedTaskResources<'a> {
    cpu: AllocatedCpu<'a>,
    devices: Option<Vec<AllocatedDevice<'a>>>,
    memory: AllocatedMemory,
    networks: Option<Vec<Network>>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct AllocatedCpu<'a> {
    cpu_shares: i64,
    reserved_cores: Option<&'a [u16]>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct AllocatedMemory {
    #[serde(rename = "MemoryMB")]
    memory_mb: i64,
    #[serde(rename = "MemoryMaxMB")]
    memory_max_mb: i64,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct AllocatedDevice<'a> {
    #[serde(rename = "DeviceIDs")]
    ids: &'a [Name],
    name: &'a str,
    #[serde(rename = "Type")]
    device_type: &'a str,
    vendor: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    share: Option<f64>,
}

impl<'a> From<&'a Alloc> for AllocatedResources<'a> {
    fn from(alloc: &'a Alloc) -> Self {
        let ports = alloc.task_group().into_iter().flat_map(|group| alloc.assigned.ports_of_group(group));
        let ports = ports.map(|AssignedPort { host_ip, label, to, value, .. }| AllocatedPort {
            host_ip,
            label,
            to,
            value,
        });
        let lifecycle = |task: &'a Task| (task.name.as_str(), task.lifecycle.as_ref().map(Doc::Borrowed));
        Self {
            shared: AllocatedSharedResources {
                disk_mb: disk_mb(alloc),
                networks: non_empty(group_network(alloc)),
                ports: non_empty(ports),
            },
            task_lifecycles: tasks(alloc).map(lifecycle).collect(),
            tasks: tasks(alloc)
                .map(|task| (task.name.as_str(), AllocatedTaskResources::new(alloc, task)))
                .collect(),
        }
    }
}

impl<'a> AllocatedTaskResources<'a> {
    fn new(alloc: &'a Alloc, task: &Task) -> Self {
        let wanted = task.resources.clone().unwrap_or_default();
        let mut exclusive = alloc.assigned.exclusive.iter().flat_map(|exclusive| &exclusive.tasks);
        let assigned = exclusive.find(|assigned| *assigned.task == task.name);
        let with_cores = assigned.filter(|assigned| !assigned.cores.is_empty());

        // The secrets are memory, too; -1 stays what it is, no limit.
        let with_secrets = |memory_mb: i64| memory_mb.saturating_add(wanted.secrets_mb.max(0));
        let max = memory_max_of(alloc, &wanted);
        Self {
            cpu: AllocatedCpu {
                cpu_shares: with_cores.map_or(wanted.cpu, |assigned| assigned.cpu_shares.into()),
                reserved_cores: with_cores.map(|assigned| assigned.cores.as_slice()),
            },
            devices: assigned
                .and_then(|assigned| non_empty(assigned.devices.iter().map(AllocatedDevice::from))),
            memory: AllocatedMemory {
                memory_mb: with_secrets(wanted.memory_mb),
                memory_max_mb: if max > 0 { with_secrets(max) } else { max },
            },
            networks: non_empty(task_network(alloc, task)),
        }
    }
}

impl<'a> From<&'a AssignedDevice> for AllocatedDevice<'a> {
    fn from(AssignedDevice { vendor, device_type, name, ids, share }: &'a AssignedDevice) -> Self {
        Self { ids, name, device_type, vendor, share: share.map(Share::as_f64) }
    }
}

pub(super) fn tasks(alloc: &Alloc) -> impl Iterator<Item = &Task> {
    alloc.task_group().into_iter().flat_map(|group| &group.tasks)
}

pub(super) fn disk_mb(alloc: &Alloc) -> i64 {
    alloc.task_group().and_then(|group| group.ephemeral_disk.as_ref()).map_or(0, |disk| disk.size_mb)
}

/// Returns a task's maximum memory; 0 if its cluster does not oversubscribe memory.
pub(super) fn memory_max_of(alloc: &Alloc, wanted: &model::Resources) -> i64 {
    if alloc.assigned.memory_max { wanted.memory_max_mb } else { 0 }
}

pub(super) fn group_network(alloc: &Alloc) -> Option<Network> {
    let group = alloc.task_group()?;
    Some(network(group.networks.first()?, &alloc.assigned.ports_of_group(group)))
}

pub(super) fn task_network(alloc: &Alloc, task: &Task) -> Option<Network> {
    Some(network(task.own_network()?, &alloc.assigned.ports_of_task(task)))
}

fn network(wanted: &NetworkAsk, assigned: &[AssignedPort]) -> Network {
    let shown = |port: &AssignedPort| PortAsk {
        label: port.label.to_string(),
        value: port.value.into(),
        to: port.to.into(),
        host_network: port.host_network.to_string(),
        ignore_collision: false,
    };
    Doc::owned(NetworkAsk {
        ip: assigned.first().map_or_else(|| wanted.ip.clone(), |first| first.host_ip.to_string()),
        reserved_ports: assigned.iter().filter(|port| port.reserved).map(shown).collect(),
        dynamic_ports: assigned.iter().filter(|port| !port.reserved).map(shown).collect(),
        ..wanted.clone()
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use serde_json::json;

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
        let whole = json!(crate::views::Allocation::from(&alloc));
        let shown = &whole["AllocatedResources"];
        assert!(shown["Shared"]["Ports"].is_null() && shown["Shared"]["Networks"].is_null(), "{shown}");
        let own = &shown["Tasks"]["web"]["Networks"];
        assert_eq!((&own[0]["IP"], &own[0]["MBits"]), (&json!("10.0.0.1"), &json!(10)));
        assert_eq!(
            own[0]["DynamicPorts"],
            json!([{ "HostNetwork": "default", "Label": "http", "Value": 20_001 }])
        );
        let (all, tasks) = (&whole["Resources"], &whole["TaskResources"]);
        assert_eq!((&all["Networks"], &tasks["web"]["Networks"]), (own, own));
    }
}
