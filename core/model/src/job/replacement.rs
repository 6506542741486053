//! Differences between job versions that force a replacement instead of an update in place.
//!
//! Keys declare this with `replaces`. The code here pairs the blocks of both versions, and implements the conditions
//! of `replaces_if`; a test changes every key and compares the outcome with its declaration.

use crate::document::{Document, GoMap, OnChange};
use crate::{ConsulBlock, Gang, Job, NetworkAsk, Resources, Service, Task, TaskGroup};

/// Whether a group changed so that its allocations have to be replaced.
#[must_use]
pub fn needs_replacement(old: &Job, new: &Job, group: &str) -> bool {
    let (Some(old_group), Some(new_group)) = (old.group(group), new.group(group)) else { return true };
    if old_group.tasks.len() != new_group.tasks.len()
        || keys_differ(old, new)
        || keys_differ(old_group, new_group)
    {
        return true;
    }
    let renders = |group: &TaskGroup| group.restart.as_ref().is_some_and(|restart| restart.render_templates);
    networks_differ(&old_group.networks, &new_group.networks)
        || place_in_gang(old, group) != place_in_gang(new, group)
        || keys_differ(&consul(old_group.consul.as_ref()), &consul(new_group.consul.as_ref()))
        || renders(old_group) != renders(new_group)
        || services_differ(&old_group.services, &new_group.services)
        || new_group.tasks.iter().any(|task| {
            let before = old_group.task(&task.name);
            before.is_none_or(|before| {
                task_differs(before, task)
                    || merged_meta(old, old_group, before) != merged_meta(new, new_group, task)
            })
        })
}

/// Whether two blocks differ in one of their own keys that is declared with `replaces`.
fn keys_differ<T: Document>(old: &T, new: &T) -> bool {
    old.with_values(|old| {
        new.with_values(|new| {
            T::fields().iter().zip(old.iter().zip(new)).any(|(field, (old, new))| {
                field.key.is_some_and(|key| key.on_change == OnChange::Replace) && !old.equals(*new)
            })
        })
    })
}

/// The rules and size of a group's gang and the group's first rank, which its tasks have been told.
fn place_in_gang<'a>(job: &'a Job, group: &str) -> Option<(&'a Gang, u32, u32)> {
    job.gang_of(group).map(|gang| (gang.rules, gang.size(), gang.rank(group, 0)))
}

/// The settings for Consul; a block that says nothing is the same as none.
fn consul(block: Option<&ConsulBlock>) -> ConsulBlock {
    let mut settings = block.cloned().unwrap_or_default();
    if settings.cluster.is_empty() {
        "default".clone_into(&mut settings.cluster);
    }
    settings
}

fn merged_meta(job: &Job, group: &TaskGroup, task: &Task) -> GoMap {
    let mut meta = job.meta.clone();
    meta.extend(group.meta.clone());
    meta.extend(task.meta.clone());
    meta
}

fn task_differs(old: &Task, new: &Task) -> bool {
    let logs = |task: &Task| task.log_config.clone().unwrap_or_default();
    keys_differ(old, new)
        || keys_differ(&consul(old.consul.as_ref()), &consul(new.consul.as_ref()))
        || keys_differ(&logs(old), &logs(new))
        || resources_differ(old.resources.as_ref(), new.resources.as_ref())
}

fn resources_differ(old: Option<&Resources>, new: Option<&Resources>) -> bool {
    let (Some(old), Some(new)) = (old, new) else { return old.is_some() != new.is_some() };
    keys_differ(old, new) || networks_differ(&old.networks, &new.networks)
}

fn networks_differ(old: &[NetworkAsk], new: &[NetworkAsk]) -> bool {
    old.len() != new.len() || old.iter().zip(new).any(|(old, new)| without_values(old) != without_values(new))
}

/// The network with the numbers of its dynamic ports left out.
fn without_values(network: &NetworkAsk) -> NetworkAsk {
    let mut network = network.clone();
    for port in &mut network.dynamic_ports {
        port.value = 0;
    }
    network.reserved_ports.sort_by(|left, right| left.label.cmp(&right.label));
    network.dynamic_ports.sort_by(|left, right| left.label.cmp(&right.label));
    network
}

/// Whether the mesh settings of services differ; all else about services changes in place.
fn services_differ(old: &[Service], new: &[Service]) -> bool {
    let meshed = |services: &[Service]| services.iter().filter(|service| service.connect.is_some()).count();
    if meshed(old) != meshed(new) {
        return true;
    }
    new.iter().filter(|service| service.connect.is_some()).any(|service| {
        let before = old.iter().find(|before| before.name == service.name && before.connect.is_some());
        before.is_none_or(|before| mesh_differs(before, service))
    })
}

fn mesh_differs(old: &Service, new: &Service) -> bool {
    let (Some(old_mesh), Some(new_mesh)) = (&old.connect, &new.connect) else { return true };
    // A proxy keeps its listeners, and tasks the addresses of upstreams, for as long as they run.
    let sidecars_differ = match (&old_mesh.sidecar_service, &new_mesh.sidecar_service) {
        (Some(old), Some(new)) => keys_differ(old, new),
        (old, new) => old.is_some() != new.is_some(),
    };
    old.port_label != new.port_label
        || old.cluster != new.cluster
        || keys_differ(old_mesh, new_mesh)
        || sidecars_differ
}
