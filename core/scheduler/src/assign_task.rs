//! Picking cores and devices on one node for one task.
//!
//! Cores are taken lowest first, devices from the group that the task likes best. A task with an affinity to NUMA
//! nodes gets its cores from one of them, and the devices that it names there from the same: a device tells its node,
//! or else its group does by the attribute `numa_node`; without either it is near every node. Where that is only preferred and not
//! possible, its cores are of as few NUMA nodes as can be.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use model::{
    AssignedDevice, AssignedTask, Core, DeviceAsk, Name, Node, NodeDevice, Resources, Share, Task, TaskGroup,
    TypedValue,
};

use crate::feasible::{DeviceRule, matches_name};
use crate::fits::Misfit;
use crate::rank::DeviceAffinity;
use crate::reason::Reason;
use crate::usage::NodeUse;

/// The context for picking one task's resources, including those assigned to the tasks before it.
struct Picking<'p> {
    node: &'p Node,
    used: &'p NodeUse,
    driver: &'p str,
    resources: &'p Resources,
    before: &'p [AssignedTask],
}

/// Cores and devices of one task; none when it asks for neither.
///
/// # Errors
/// What is missing.
pub(crate) fn pick_task(
    node: &Node,
    used: &NodeUse,
    task: &Task,
    before: &[AssignedTask],
    affinity: &mut DeviceAffinity,
) -> Result<Option<AssignedTask>, Reason> {
    let Some(resources) = &task.resources else { return Ok(None) };
    if resources.devices.is_empty() && resources.cores <= 0 {
        return Ok(None);
    }
    let picking = Picking { node, used, driver: &task.driver, resources, before };
    let (cores, devices) = picking.cores_and_devices(affinity)?;
    Ok(Some(AssignedTask {
        task: task.name.as_str().into(),
        cpu_shares: cores.iter().map(|core| core.mhz).sum(),
        cores: cores.iter().map(|core| core.id).collect(),
        devices,
    }))
}

impl<'p> Picking<'p> {
    fn cores_and_devices(
        &self,
        affinity: &mut DeviceAffinity,
    ) -> Result<(Vec<&'p Core>, Vec<AssignedDevice>), Reason> {
        let (devices, worth) = self.devices(affinity, None)?;
        if self.resources.cores <= 0 && self.resources.numa.as_ref().is_none_or(|numa| !numa.is_wanted()) {
            *affinity = worth;
            return Ok((Vec::new(), devices));
        }

        let mut free = self.free_cores();
        let wanted = usize::try_from(self.resources.cores).unwrap_or(0);
        if free.len() < wanted {
            return Err(Misfit::Cores.into());
        }
        if let Some(numa) = self.resources.numa.as_ref().filter(|numa| numa.is_wanted()) {
            let near = self.numa_nodes(&free, wanted);
            for (node, cores) in &near {
                if let Ok((devices, worth)) = self.devices(affinity, Some(*node)) {
                    *affinity = worth;
                    return Ok((cores.iter().take(wanted).copied().collect(), devices));
                }
            }
            if numa.is_required() {
                return Err(Reason::NumaCores);
            }
            free = near.into_iter().next().map_or_else(|| together(&free, wanted), |(_, cores)| cores);
        }
        *affinity = worth;
        free.truncate(wanted);
        Ok((free, devices))
    }

    /// The NUMA nodes with enough of the free cores, the fullest first, then the first.
    fn numa_nodes(&self, free: &[&'p Core], wanted: usize) -> Vec<(u8, Vec<&'p Core>)> {
        let mut by_node = by_numa_node(free);
        if wanted == 0 {
            // Devices may be near a node whose cores are all taken.
            self.node.resources.cores.iter().for_each(|core| _ = by_node.entry(core.numa).or_default());
        }
        let mut enough: Vec<(u8, Vec<&Core>)> =
            by_node.into_iter().filter(|(_, cores)| cores.len() >= wanted).collect();
        enough.sort_by_key(|(numa, cores)| (cores.len(), *numa));
        enough
    }

    /// Cores that may be taken, in the order of their ids.
    fn free_cores(&self) -> Vec<&'p Core> {
        let taken =
            |id: u16| !self.used.core_free(id) || self.before.iter().any(|task| task.cores.contains(&id));
        let cores = self.node.resources.cores.iter();
        let mut free: Vec<&Core> = cores.filter(|core| !core.disabled && !taken(core.id)).collect();
        free.sort_by_key(|core| core.id);
        free
    }

    /// One group of instances for every request, and what devices are worth with them. On a NUMA node, if one is
    /// given, where the task names the devices.
    fn devices(
        &self,
        worth: &DeviceAffinity,
        numa: Option<u8>,
    ) -> Result<(Vec<AssignedDevice>, DeviceAffinity), Reason> {
        let mut worth = *worth;
        let mut devices: Vec<AssignedDevice> = Vec::new();
        let near = self.resources.numa.iter().flat_map(|numa| &numa.devices);
        let near: Vec<&String> = near.collect();
        for ask in &self.resources.devices {
            let numa = numa.filter(|_| near.contains(&&ask.name));
            let device = self.device(ask, &devices, numa, &mut worth);
            devices.push(device.ok_or(Reason::DevicesTaken)?);
        }
        Ok((devices, worth))
    }

    /// The device group with the highest affinity that has enough free instances.
    fn device(
        &self,
        ask: &DeviceAsk,
        same_task: &[AssignedDevice],
        numa: Option<u8>,
        worth: &mut DeviceAffinity,
    ) -> Option<AssignedDevice> {
        let mut best: Option<(f64, DeviceAffinity, &NodeDevice, Vec<Name>, u64)> = None;
        for (device, mut ids) in usable(self.node, self.used, self.before, same_task, ask, self.driver) {
            let free = ids.len() as u64;
            ids.retain(|id| numa.is_none_or(|numa| is_near(device, id, numa)));
            if (ids.len() as u64) < ask.count {
                continue;
            }
            let affinity = DeviceAffinity::of(ask, device);
            let score = affinity.score().unwrap_or(0.0);
            if best.as_ref().is_none_or(|best| score > best.0) {
                let ids = ids.into_iter().take(usize::try_from(ask.count).ok()?).collect();
                best = Some((score, affinity, device, ids, free));
            }
        }
        let (_, affinity, device, ids, free) = best?;
        let instances = device.instances.len() as u64;
        worth.met += affinity.met;
        worth.total += affinity.total;
        worth.instances += instances;
        worth.taken += (instances - free) + ask.count;
        Some(AssignedDevice {
            vendor: device.vendor.clone(),
            device_type: device.device_type.clone(),
            name: device.name.clone(),
            ids,
            share: ask.share.map(Share::from_fraction),
        })
    }
}

/// A request for devices that cannot be met.
#[derive(Debug)]
pub(crate) struct Unmet<'g> {
    pub(crate) ask: &'g DeviceAsk,
    /// The driver of its task.
    pub(crate) driver: &'g str,
    /// The resources assigned to the tasks before its own.
    pub(crate) before: Vec<AssignedTask>,
    /// The devices assigned to earlier requests of its task.
    pub(crate) same_task: Vec<AssignedDevice>,
    /// The most instances that are free in one group that it may be met from.
    pub(crate) free: u64,
}

/// The first request of a group for devices that a node cannot meet now.
pub(crate) fn unmet_devices<'g>(node: &Node, used: &NodeUse, group: &'g TaskGroup) -> Option<Unmet<'g>> {
    let mut before: Vec<AssignedTask> = Vec::new();
    for task in &group.tasks {
        let Some(resources) = &task.resources else { continue };
        let mut given = AssignedTask {
            task: task.name.as_str().into(),
            cores: Vec::new(),
            cpu_shares: 0,
            devices: Vec::new(),
        };
        for ask in &resources.devices {
            let picking = Picking { node, used, driver: &task.driver, resources, before: &before };
            match picking.device(ask, &given.devices, None, &mut DeviceAffinity::default()) {
                Some(device) => given.devices.push(device),
                None => {
                    let (driver, same_task) = (task.driver.as_str(), given.devices);
                    let groups = usable(node, used, &before, &same_task, ask, driver);
                    let free = groups.iter().map(|group| group.1.len() as u64).max().unwrap_or(0);
                    return Some(Unmet { ask, driver, before, same_task, free });
                }
            }
        }
        before.push(given);
    }
    None
}

fn by_numa_node<'c>(cores: &[&'c Core]) -> BTreeMap<u8, Vec<&'c Core>> {
    let mut by_node: BTreeMap<u8, Vec<&Core>> = BTreeMap::new();
    cores.iter().for_each(|core| by_node.entry(core.numa).or_default().push(core));
    by_node
}

/// As many of the free cores as are wanted, of as few NUMA nodes as can be: those with most of them go first.
fn together<'c>(free: &[&'c Core], wanted: usize) -> Vec<&'c Core> {
    let mut nodes: Vec<Vec<&Core>> = by_numa_node(free).into_values().collect();
    nodes.sort_by_key(|cores| Reverse(cores.len()));
    let mut chosen: Vec<&Core> = nodes.into_iter().flatten().take(wanted).collect();
    chosen.sort_by_key(|core| core.id);
    chosen
}

/// Whether an instance of a device group is on a NUMA node, or does not tell.
pub(crate) fn is_near(device: &NodeDevice, id: &Name, numa: u8) -> bool {
    let instance = device.instances.iter().find(|instance| instance.id == *id);
    if let Some(own) = instance.and_then(|instance| instance.numa_node) {
        return own == numa;
    }
    match device.attributes.get("numa_node") {
        Some(TypedValue::Int(number, _)) => *number == i64::from(numa),
        Some(TypedValue::Bool(_) | TypedValue::Text(_) | TypedValue::Float(..)) | None => true,
    }
}

/// The device groups that a request may be met from, each with the instances that have room for it, fullest first.
pub(crate) fn usable<'n>(
    node: &'n Node,
    used: &NodeUse,
    before: &[AssignedTask],
    same_task: &[AssignedDevice],
    ask: &DeviceAsk,
    driver: &str,
) -> Vec<(&'n NodeDevice, Vec<Name>)> {
    let groups = eligible(node, used, before, same_task, ask, driver).into_iter();
    let with_room = groups.map(|(device, mut instances)| {
        instances.retain(|instance| instance.left >= ask.per_instance());
        instances.sort_by_key(|instance| instance.left);
        (device, instances.into_iter().map(|instance| instance.id.clone()).collect())
    });
    with_room.collect()
}

/// A device instance with the part of it that is still free.
#[derive(Debug, Clone, Copy)]
pub(crate) struct InstanceRoom<'n> {
    pub(crate) id: &'n Name,
    pub(crate) left: Share,
}

/// The device groups and instances that suit a request, however full they are. A task never gets an instance twice.
pub(crate) fn eligible<'n>(
    node: &'n Node,
    used: &NodeUse,
    before: &[AssignedTask],
    same_task: &[AssignedDevice],
    ask: &DeviceAsk,
    driver: &str,
) -> Vec<(&'n NodeDevice, Vec<InstanceRoom<'n>>)> {
    let rules: Vec<DeviceRule> = ask.constraints.iter().map(DeviceRule::of_constraint).collect();
    let room = |id: &'n Name| {
        let siblings = before.iter().flat_map(|task| &task.devices).filter(|device| device.ids.contains(id));
        let left = used.device_left(id).saturating_sub(siblings.map(AssignedDevice::per_instance).sum());
        InstanceRoom { id, left }
    };

    let groups = node.resources.devices.iter().filter(|device| {
        matches_name(&ask.name, device)
            && device.is_usable_by(driver)
            && rules.iter().all(|rule| rule.allows_group(device))
    });
    let with_instances = groups.map(|device| {
        let instances = device.instances.iter().filter(|instance| {
            instance.healthy
                && !same_task.iter().any(|own| own.ids.contains(&instance.id))
                && rules.iter().all(|rule| rule.allows_instance(&instance.id))
        });
        (device, instances.map(|instance| room(&instance.id)).collect())
    });
    with_instances.collect()
}
