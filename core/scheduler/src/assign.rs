//! Picking ports, cores and devices on one node for one allocation.
//!
//! Dynamic ports start at a place that follows from the allocation's id, and the next free one is taken, so
//! that parallel plans rarely want the same. Tasks' cores and devices: `assign_task`.

use model::{
    AllocId, Assigned, AssignedPort, AssignedTask, DEFAULT_NETWORK, Exclusive, GroupAsk, Name, NetworkAsk,
    Node, PortAsk, Task, TaskGroup,
};
use smallvec::SmallVec;

use crate::assign_task::pick_task;
use crate::feasible::host_network;
use crate::fits::{fits, host_keeps};
use crate::rank::DeviceAffinity;
use crate::reason::Reason;
use crate::usage::{Claim, NodeUse};

/// The resources picked for an allocation.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct Picked {
    pub(crate) assigned: Assigned,
    pub(crate) affinity: DeviceAffinity,
}

/// Picks what a group asks for beyond plain numbers.
///
/// # Errors
/// What is missing.
pub(crate) fn pick(node: &Node, used: &NodeUse, group: &TaskGroup, id: AllocId) -> Result<Picked, Reason> {
    let mut picked = Picked::default();
    picked.assigned.ports = pick_ports(node, used, group, id)?.into();
    let mut tasks: Vec<AssignedTask> = Vec::new();
    for task in &group.tasks {
        tasks.extend(pick_task(node, used, task, &tasks, &mut picked.affinity)?);
    }
    if !tasks.is_empty() {
        picked.assigned.exclusive = Some(Box::new(Exclusive { tasks }));
    }
    Ok(picked)
}

/// Whether the instance `index` of a group fits on a node. `used` is left as it was.
pub(crate) fn has_room(node: &Node, used: &mut NodeUse, group: &TaskGroup, index: u32) -> bool {
    try_room(node, used, group, index, false)
}

/// Like [`has_room`], but adds the instance to `used` if it fits.
pub(crate) fn take_room(node: &Node, used: &mut NodeUse, group: &TaskGroup, index: u32) -> bool {
    try_room(node, used, group, index, true)
}

fn try_room(node: &Node, used: &mut NodeUse, group: &TaskGroup, index: u32, stays: bool) -> bool {
    let Ok(Picked { assigned, .. }) = pick(node, used, group, AllocId::NONE) else { return false };
    // Each that stays needs an id of its own.
    let id = AllocId(u128::from(used.allocs) + 1);
    let claim = Claim { id, ask: GroupAsk::of(group), group: Some(group), assigned: &assigned, index };
    used.add(&claim);
    let has_room = fits(node, used).is_ok();
    if !(has_room && stays) {
        used.remove(&claim);
    }
    has_room
}

/// Picks the ports of a group's network and of its tasks' own. Static ones come first, so that no dynamic one takes
/// their numbers.
///
/// # Errors
/// What is missing.
pub(crate) fn pick_ports(
    node: &Node,
    used: &NodeUse,
    group: &TaskGroup,
    id: AllocId,
) -> Result<Vec<AssignedPort>, Reason> {
    let asked = group.all_networks().map(|(_, ask)| ask.reserved_ports.len() + ask.dynamic_ports.len());
    let mut ports: Vec<AssignedPort> = Vec::with_capacity(asked.sum());
    for (task, network) in group.all_networks() {
        let of_others = ports.len();
        for ask in &network.reserved_ports {
            let (ips, host_network) = addresses(node, group, ask)?;
            let Ok(value) = u16::try_from(ask.value) else {
                return Err(Reason::PortInvalid(ask.value));
            };

            // Only ports of a group can be shared.
            let shared = ask.ignore_collision && task.is_none();
            // Repeats within one block and host network are left to validation.
            let is_repeat = |ip: &Name| {
                let (others, own) = ports.split_at(of_others);
                let mut on_other_networks = own.iter().filter(|port| port.host_network != host_network);
                holds(others, ip, value)
                    || on_other_networks.any(|port| port.value == value && port.host_ip == *ip)
            };
            let is_free =
                |ip: &Name| used.port_free(ip, value) && !host_keeps(node, ip, value) && !is_repeat(ip);
            let wildcard_collides =
                &*host_network == DEFAULT_NETWORK && !node.addresses_in(DEFAULT_NETWORK).all(is_free);
            let free = ips.into_iter().find(|ip| shared || (is_free(ip) && !wildcard_collides));
            let Some(ip) = free else {
                return Err(Reason::PortTaken { label: ask.label.as_str().into(), port: value });
            };
            ports.push(assigned(task, ask, ip.clone(), host_network, value, true));
        }
    }
    for (task, network) in group.all_networks() {
        for ask in &network.dynamic_ports {
            let (ips, host_network) = addresses(node, group, ask)?;
            let free = ips.into_iter().find_map(|ip| Some((ip, free_port(node, used, ip, &ports, id)?)));
            let (ip, value) = free.ok_or(Reason::DynamicPorts)?;
            ports.push(assigned(task, ask, ip.clone(), host_network, value, false));
        }
    }
    Ok(ports)
}

/// Whether a group can have its ports on a node on which nothing runs. At least `free` dynamic ones are free there.
pub(crate) fn has_ports_when_idle(node: &Node, group: &TaskGroup, free: usize) -> bool {
    let networks = || group.all_networks().map(|(_, network)| network);
    let asks = || networks().flat_map(|network| &network.dynamic_ports);
    if networks().any(|network| !network.reserved_ports.is_empty()) || asks().count() > free {
        return pick_ports(node, &NodeUse::default(), group, AllocId::NONE).is_ok();
    }
    asks().all(|ask| addresses(node, group, ask).is_ok())
}

fn holds(ports: &[AssignedPort], ip: &str, port: u16) -> bool {
    ports.iter().any(|taken| taken.value == port && &*taken.host_ip == ip)
}

fn assigned(
    task: Option<&Task>,
    ask: &PortAsk,
    host_ip: Name,
    host_network: Name,
    value: u16,
    reserved: bool,
) -> AssignedPort {
    let to = if ask.to == -1 { value } else { u16::try_from(ask.to).unwrap_or(0) };
    let label = match task {
        Some(task) => AssignedPort::label_of_task(&task.name, &ask.label),
        None => Name::from(ask.label.as_str()),
    };
    AssignedPort { label, value, to, host_ip, host_network, reserved }
}

/// The addresses that a port may be taken from, in the order in which they are tried, and the name of their host network.
///
/// Lost ones come last, and only for a group with local data: its filters keep it off them unless an instance returns to its data.
fn addresses<'a>(
    node: &'a Node,
    group: &TaskGroup,
    ask: &PortAsk,
) -> Result<(SmallVec<&'a Name, 2>, Name), Reason> {
    let name = host_network(node, ask).unwrap_or_default();
    let mut ips: SmallVec<&Name, 2> = node.port_addresses(&name).collect();
    ips.retain(|ip| !node.has_lost(ip) || group.has_local_data());
    ips.sort_by_key(|ip| node.has_lost(ip));
    match node.resources.networks.iter().find(|network| *network.alias == *name) {
        Some(network) if !ips.is_empty() => Ok((ips, network.alias.clone())),
        Some(_) | None => Err(Reason::AddressMissing { network: name.to_string() }),
    }
}

/// The first free dynamic port from a place that follows from the allocation.
fn free_port(node: &Node, used: &NodeUse, ip: &Name, ports: &[AssignedPort], id: AllocId) -> Option<u16> {
    let range = node.resources.dynamic_ports;
    let width = u64::from(range.max.checked_sub(range.min)?) + 1;
    #[expect(clippy::cast_possible_truncation, reason = "only some bits of the id are wanted")]
    let start = model::splitmix(id.0 as u64) % width;
    let candidates = (0..width).map(|step| range.min + u16::try_from((start + step) % width).unwrap_or(0));
    let mut free = candidates
        .filter(|&port| !holds(ports, ip, port) && used.port_free(ip, port) && !host_keeps(node, ip, port));
    free.next()
}

/// Counts the free dynamic ports on the addresses that a group's first dynamic port is taken from, excluding its static ones.
pub(crate) fn free_ports(node: &Node, used: &NodeUse, group: &TaskGroup, network: &NetworkAsk) -> u64 {
    let Some(Ok((ips, _))) = network.dynamic_ports.first().map(|ask| addresses(node, group, ask)) else {
        return 0;
    };
    let fixed = |port: u16| network.reserved_ports.iter().any(|ask| ask.value == i64::from(port));
    let range = node.resources.dynamic_ports;
    let free_on = |ip: &Name| {
        (range.min..=range.max)
            .filter(|&port| !fixed(port) && used.port_free(ip, port) && !host_keeps(node, ip, port))
            .count()
    };
    ips.into_iter().map(free_on).sum::<usize>() as u64
}
