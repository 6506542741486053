//! Warnings: deprecated fields, services that go away without a delay, insecure identities.

use std::collections::BTreeSet;

use super::{Problems, identity, periodic, policy, sources};
use crate::{
    AddressMode, CheckType, Job, JobKind, JobLimits, Nanos, ServiceProvider, Task, TaskGroup, VolumeType,
};

/// Everything doubtful about a job, one sentence each.
pub(super) fn of(job: &Job, limits: &JobLimits) -> Vec<String> {
    let mut warnings = Vec::new();
    if job.periodic.as_ref().is_some_and(|periodic| !periodic.spec.is_empty()) {
        warnings
            .push("cron is deprecated and may be removed in a future release. Use crons instead".to_owned());
    }
    warnings.extend(job.periodic.iter().flat_map(periodic::doubts));
    auto_promote(job, &mut warnings);
    if !limits.integrations.consul {
        consul(job, &mut warnings);
    }
    for group in &job.task_groups {
        ignored(job, group, &mut warnings);
        deprecated(group, &mut warnings);
        task_restarts(group, &mut warnings);
        if !limits.memory_oversubscription {
            memory(group, &mut warnings);
        }
        services(group, &mut warnings);
        unknown_ports(group, &mut warnings);
        sources::doubts(group, &limits.integrations, &mut warnings);
        if limits.integrations.vault || !limits.refuse_vault {
            vault_policies(group, &mut warnings);
        }
    }
    warnings
}

/// A service that says nothing means Consul elsewhere; here it is registered natively. One line says so of all.
fn consul(job: &Job, warnings: &mut Vec<String>) {
    /// Services that are named.
    const NAMED: usize = 3;
    if !matches!(job.consul_namespace.as_str(), "" | "default") {
        warnings.push(format!(
            "the job asks for Consul namespace {:?}, and Consul is not configured: services are registered with \
             provider \"nomad\"",
            job.consul_namespace
        ));
    }
    let services = job
        .task_groups
        .iter()
        .flat_map(|group| group.services.iter().chain(group.tasks.iter().flat_map(|task| &task.services)));
    let names: BTreeSet<&str> = services
        .filter(|service| service.provider == ServiceProvider::Consul)
        .map(|service| service.name.as_str())
        .collect();
    let listed: Vec<String> = names.iter().take(NAMED).map(|name| format!("{name:?}")).collect();
    let more = if names.len() > NAMED { format!(" and {} more", names.len() - NAMED) } else { String::new() };
    match names.len() {
        0 => {}
        1 => warnings.push(format!(
            "service {} asks for Consul, which is not configured: it is registered with provider \"nomad\"",
            listed[0]
        )),
        _ => warnings.push(format!(
            "services {}{more} ask for Consul, which is not configured: they are registered with provider \"nomad\"",
            listed.join(", ")
        )),
    }
}

/// Warns of restart policies of tasks that would be refused in a group.
fn task_restarts(group: &TaskGroup, warnings: &mut Vec<String>) {
    for task in group.tasks.iter().filter(|task| task.restart != group.restart) {
        let Some(restart) = &task.restart else { continue };

        let mut doubts = Problems::default();
        policy::check_restart_limits(restart, &mut doubts);
        warnings.extend(
            doubts
                .lines()
                .map(|doubt| format!("group {:?} task {:?}: restart: {doubt}", group.name, task.name)),
        );
    }
}

fn vault_policies(group: &TaskGroup, warnings: &mut Vec<String>) {
    let has_policies = |task: &&Task| task.vault.as_ref().is_some_and(|vault| !vault.policies.is_empty());
    for task in group.tasks.iter().filter(has_policies) {
        warnings.push(format!(
            "group {:?} task {:?}: vault.policies is ignored, because tokens get their policies from roles: \
             set vault.role to a role that has them",
            group.name, task.name
        ));
    }
}

/// Canaries are promoted together, so one group without automatic promotion holds up all.
fn auto_promote(job: &Job, warnings: &mut Vec<String>) {
    let updates = || job.task_groups.iter().filter_map(|group| group.update.as_ref());
    if updates().any(|update| update.auto_promote) && !updates().all(|update| update.auto_promote) {
        warnings.push("auto_promote must be true for all groups to enable automatic promotion".to_owned());
    }
}

/// Warns of settings that have no effect, or a surprising one.
fn ignored(job: &Job, group: &TaskGroup, warnings: &mut Vec<String>) {
    let name = &group.name;
    let update = group.update.as_ref().filter(|_| job.job_type == JobKind::Service && group.count > 0);
    if let Some(update) = update.filter(|update| update.max_parallel > group.count) {
        warnings.push(format!(
            "group {name:?} updates {} allocations in parallel but has {}: all of them are replaced at once",
            update.max_parallel, group.count
        ));
    }
    let mut old = |field: &str, instead: &str| {
        warnings.push(format!("group {name:?}: {field} is deprecated and ignored; {instead}"));
    };
    if group.max_client_disconnect.is_some() {
        old("max_client_disconnect", "use lost_after in a disconnect block");
    }
    if group.stop_after_client_disconnect.is_some() {
        old("stop_after_client_disconnect", "use stop_on_client_after in a disconnect block");
    }
    if group.prevent_reschedule_on_lost {
        old("prevent_reschedule_on_lost", "use replace in a disconnect block");
    }
    if group.networks.iter().any(|network| network.mbits > 0) {
        warnings.push(format!(
            "group {name:?}: mbits is deprecated, but still limits how many allocations fit on a node"
        ));
    }
    no_effect(group, warnings);
    for task in &group.tasks {
        let Some(resources) = &task.resources else { continue };
        let mut old = |field: &str, instead: &str| {
            let task = &task.name;
            warnings.push(format!("group {name:?} task {task:?}: {field} is deprecated; {instead}"));
        };
        if resources.iops > 0 {
            old("iops", "it is ignored");
        }
        if !resources.networks.is_empty() {
            old("a network block in resources", "write it in the group");
        }
        if resources.disk_mb > 0 {
            old("disk in resources", "it is ignored, write size in the group's ephemeral_disk block");
        }
    }
}

/// Warns of a group's settings that cannot take effect.
fn no_effect(group: &TaskGroup, warnings: &mut Vec<String>) {
    let name = &group.name;
    if let Some(disconnect) = &group.disconnect
        && disconnect.replace == Some(false)
        && disconnect.lost_after.is_none_or(|span| span == Nanos::ZERO)
    {
        warnings.push(format!(
            "group {name:?}: replace = false has no effect without lost_after; allocations are replaced once their node is down"
        ));
    }
    for network in group.networks.iter().filter(|network| !network.hostname.is_empty()) {
        if network.mode != "bridge" && !network.mode.starts_with("cni/") {
            warnings.push(format!(
                "group {name:?}: hostname has no effect; it needs a network of mode bridge or cni/<name>"
            ));
        }
    }
    for task in &group.tasks {
        let Some(network) = task.own_network() else { continue };
        let mut ports = network.reserved_ports.iter().chain(&network.dynamic_ports);
        let keys = [
            ("mode", !matches!(network.mode.as_str(), "" | "host")),
            ("hostname", !network.hostname.is_empty()),
            ("dns", network.dns.is_some()),
            ("cni", network.cni.is_some()),
            ("ignore_collision", ports.any(|port| port.ignore_collision)),
        ];
        for (key, _) in keys.into_iter().filter(|(_, given)| *given) {
            warnings.push(format!(
                "group {name:?} task {:?}: {key} has no effect in a task's network; move the block to the group",
                task.name
            ));
        }
    }
    for (volume, ask) in group.volumes.iter().filter(|(_, ask)| ask.volume_type == VolumeType::Csi) {
        if ask.access_mode.is_misspelt() {
            warnings.push(format!(
                "group {name:?} volume {volume:?}: there is no access mode {:?}, so no volume has it",
                ask.access_mode
            ));
        }
    }
}

/// Doubts about the tasks of a group, nested as errors are.
fn deprecated(group: &TaskGroup, warnings: &mut Vec<String>) {
    let mut of_group = Problems::default();
    for task in &group.tasks {
        let mut of_task = Problems::default();
        for (at, template) in task.templates.iter().enumerate() {
            of_task.add_if(template.vault_grace != Nanos::ZERO, || {
                format!(
                    "Template[{at}] VaultGrace has been deprecated as of Nomad 0.11 and ignored since Vault 0.5. \
                     Please remove VaultGrace / vault_grace from template block."
                )
            });
        }
        identity::doubts(task, &mut of_task);
        of_group.nest_as("has warnings", &format!("Task {:?}", task.name), &of_task);
    }
    let mut all = Problems::default();
    all.nest_as("has warnings", &format!("Group {:?}", group.name), &of_group);
    warnings.extend(all.lines().map(|line| line.trim_end().to_owned()));
}

fn memory(group: &TaskGroup, warnings: &mut Vec<String>) {
    let more = |task: &&Task| task.resources.as_ref().is_some_and(|resources| resources.memory_max_mb != 0);
    for task in group.tasks.iter().filter(more) {
        warnings.push(format!(
            "Memory oversubscription is not enabled; Task \"{}.{}\" memory_max value will be ignored. Update the \
             Scheduler Configuration to allow oversubscription.",
            group.name, task.name
        ));
    }
}

/// Services that vanish at the same time as what they name.
fn services(group: &TaskGroup, warnings: &mut Vec<String>) {
    let at_once = |task: &&Task| task.shutdown_delay == Nanos::ZERO;
    if group.shutdown_delay.is_some_and(|delay| delay != Nanos::ZERO) {
        return;
    }
    for task in group.tasks.iter().filter(at_once) {
        if group.services.iter().any(|service| service.task_name == task.name) {
            warnings.push(format!(
                "group {:?} references task {:?} in a service definition, but the task has no shutdown_delay set",
                group.name, task.name
            ));
        }
        if !task.services.is_empty() {
            warnings.push(format!(
                "task {:?} in group {:?} defines services, but has no shutdown_delay set",
                task.name, group.name
            ));
        }
    }
    // The proxy that the mesh adds has a delay of its own.
    let meshed = group.networks.len() == 1 && group.services.iter().any(|service| service.connect.is_some());
    let of_the_group = !meshed && group.services.iter().any(|service| service.task_name.is_empty());
    if of_the_group && group.tasks.iter().all(|task| at_once(&task)) {
        warnings.push(format!(
            "group {:?} defines services, but neither the group nor any of its tasks have shutdown_delay set",
            group.name
        ));
    }
}

/// Warns of port labels in checks that no network of the group or its tasks defines.
fn unknown_ports(group: &TaskGroup, warnings: &mut Vec<String>) {
    let networks = group.networks.iter().chain(group.tasks.iter().filter_map(Task::own_network));
    let ports = networks.flat_map(|network| network.reserved_ports.iter().chain(&network.dynamic_ports));
    let defined: BTreeSet<&str> = ports.map(|port| port.label.as_str()).collect();
    let may_resolve = |label: &str| {
        // Servers add the ports of proxies, so a job file lacks them.
        let is_known_later = label.contains("${") || label.starts_with("connect-");
        label.is_empty() || is_known_later || label.parse::<u16>().is_ok() || defined.contains(label)
    };
    for service in group.services.iter().chain(group.tasks.iter().flat_map(|task| &task.services)) {
        let unknown: BTreeSet<&str> = service
            .checks
            .iter()
            .filter(|check| check.check_type.known_in_any_case() != Some(CheckType::Script))
            // A driver may have labels of its own.
            .filter(|check| check.address_mode != AddressMode::Driver && !may_resolve(&check.port_label))
            .map(|check| check.port_label.as_str())
            .collect();
        for label in unknown {
            warnings.push(format!(
                "group {:?} service {:?}: a check uses port {label:?}, which no network block defines",
                group.name, service.name
            ));
        }
    }
}
