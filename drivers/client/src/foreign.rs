//! Foreign allocations, which this node runs for another cluster than the one whose servers it has met.
//!
//! It goes on, and the servers are told of it with the node: its room counts as kept for the host, its devices as out of
//! order, and attributes name it. Limits: [`MAX_NAMED`] are named, all are counted.

use model::{AllocId, Assigned, GroupAsk, Job, Name, Node, Reserved};

/// Allocations that the node's attributes name.
const MAX_NAMED: usize = 256;
/// Attribute with their number.
const COUNT: &str = "unique.foreign.count";

/// An allocation of another cluster, and what it holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Foreign {
    id: AllocId,
    /// Namespace, job and group.
    name: Name,
    holds: Reserved,
    /// Ids of its devices.
    devices: Vec<Name>,
}

impl Foreign {
    /// Builds the summary of an allocation that has not ended.
    pub(crate) fn new(id: AllocId, job: &Job, group: &Name, assigned: &Assigned) -> Self {
        let exclusive = assigned.exclusive.as_deref();
        let ask = job.group(group).map(GroupAsk::of).unwrap_or_default();
        let tasks = || exclusive.into_iter().flat_map(|exclusive| &exclusive.tasks);
        let devices = tasks().flat_map(|task| &task.devices).flat_map(|device| &device.ids);
        Self {
            id,
            name: Name::from(format!("{}/{}/{group}", job.namespace, job.id)),
            holds: Reserved {
                cpu_mhz: u32::try_from(ask.cpu_with_cores(exclusive)).unwrap_or(u32::MAX),
                cores: tasks().flat_map(|task| task.cores.iter().copied()).collect(),
                memory_mb: ask.memory_mb,
                disk_mb: ask.disk_mb,
                ports: assigned.ports.iter().map(|port| port.value).collect(),
            },
            devices: devices.cloned().collect(),
        }
    }
}

/// Describes a node with what it runs for another cluster.
pub(crate) fn describe(node: &mut Node, foreign: &[Foreign]) {
    if foreign.is_empty() {
        return;
    }
    for one in foreign {
        let (kept, holds) = (&mut node.reserved, &one.holds);
        kept.cpu_mhz = kept.cpu_mhz.saturating_add(holds.cpu_mhz);
        kept.memory_mb = kept.memory_mb.saturating_add(holds.memory_mb);
        kept.disk_mb = kept.disk_mb.saturating_add(holds.disk_mb);
        kept.cores.extend(&holds.cores);
        kept.ports.extend(&holds.ports);
        let instances = node.resources.devices.iter_mut().flat_map(|device| &mut device.instances);
        for instance in instances.filter(|instance| one.devices.contains(&instance.id)) {
            instance.healthy = false;
            instance.health_description =
                Name::from(format!("allocation {} of another cluster has it", one.id));
        }
    }
    for list in [&mut node.reserved.cores, &mut node.reserved.ports] {
        list.sort_unstable();
        list.dedup();
    }
    let named = foreign.iter().take(MAX_NAMED);
    let attribute =
        |one: &Foreign| (Name::from(format!("{}{}", model::FOREIGN_ALLOC, one.id)), Name::clone(&one.name));
    node.attributes.extend(named.map(attribute));
    node.attributes.insert(Name::from(COUNT), Name::from(foreign.len().to_string()));
}

#[cfg(test)]
mod tests {
    use model::DeviceInstance;

    use super::*;

    #[test]
    fn the_room_of_what_runs_for_another_cluster_is_taken() {
        let mut node = testkit::node(1);
        node.reserved = Reserved { cpu_mhz: 100, ports: vec![22, 80], ..Reserved::default() };
        let instance = |id: &str| DeviceInstance {
            id: id.into(),
            healthy: true,
            health_description: "".into(),
            pci_bus: "".into(),
            numa_node: None,
        };
        let before = node.clone();
        describe(&mut node, &[]);
        assert_eq!(node, before);
        node.resources.devices = vec![model::NodeDevice {
            vendor: "nvidia".into(),
            device_type: "gpu".into(),
            name: "H200".into(),
            attributes: std::collections::BTreeMap::new(),
            instances: vec![instance("gpu-0"), instance("gpu-1")],
        }];
        let holds =
            Reserved { cpu_mhz: 500, cores: vec![3], memory_mb: 256, disk_mb: 300, ports: vec![80, 20_000] };
        let foreign =
            Foreign { id: AllocId(7), name: "default/web/g".into(), holds, devices: vec!["gpu-1".into()] };
        describe(&mut node, &[foreign]);
        let expected = Reserved {
            cpu_mhz: 600,
            cores: vec![3],
            memory_mb: 256,
            disk_mb: 300,
            ports: vec![22, 80, 20_000],
        };
        assert_eq!(node.reserved, expected);
        let usable: Vec<bool> = node.resources.devices[0].instances.iter().map(|one| one.healthy).collect();
        assert_eq!(usable, [true, false]);
        assert_eq!(&*node.attributes[COUNT], "1");
        assert_eq!(&*node.attributes[&*format!("{}{}", model::FOREIGN_ALLOC, AllocId(7))], "default/web/g");
    }
}
