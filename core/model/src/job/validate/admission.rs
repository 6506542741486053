//! Features that no server takes, whatever else the job says: those that need Enterprise, Vault or a mesh network.

use std::collections::BTreeSet;

use super::Problems;
use crate::{Job, JobLimits, Task, TaskGroup, VAULT_IDENTITY};

/// Checks the job as a whole.
pub(super) fn check(job: &Job, limits: &JobLimits, problems: &mut Problems) {
    for group in &job.task_groups {
        connect(group, problems);
    }
    let tasks = || job.task_groups.iter().flat_map(|group| &group.tasks);
    if limits.refuse_vault {
        vault(job, limits.integrations.vault, problems);
    }
    problems.add_if(job.multiregion.is_some(), || "Multiregion jobs are unlicensed.".to_owned());
    let scheduled = |task: &Task| task.schedule.is_some();
    problems.add_if(tasks().any(scheduled), || {
        format!("task schedules requires Nomad Enterprise{}", places(job, scheduled))
    });
}

/// Names every Vault that tasks ask for and cannot log in to.
fn vault(job: &Job, enabled: bool, problems: &mut Problems) {
    let cluster = |task: &Task| {
        let name = task.vault.as_ref()?.cluster.as_str();
        Some(if name.is_empty() { "default" } else { name }.to_owned())
    };
    let tasks = job.task_groups.iter().flat_map(|group| &group.tasks);
    let anonymous = |task: &Task| task.vault.is_some() && !task.has_identity(VAULT_IDENTITY);
    problems.add_if(enabled && tasks.clone().any(anonymous), || {
        format!(
            "a vault block needs an identity named {VAULT_IDENTITY:?}: add one to the task, or vault.default_identity \
             to the servers' configuration{}",
            places(job, anonymous)
        )
    });
    for vault in tasks.filter_map(cluster).collect::<BTreeSet<_>>() {
        if enabled && vault == "default" {
            continue;
        }
        let places = places(job, |task| cluster(task).as_ref() == Some(&vault));
        problems.add(format!("Vault {vault:?} not enabled but used in the job{places}"));
    }
}

/// Lists the tasks that request something: ` (group "g" task "t", …)`.
fn places(job: &Job, asks: impl Fn(&Task) -> bool) -> String {
    let of_group = |group: &TaskGroup| {
        let name = &group.name;
        let asking = group.tasks.iter().filter(|task| asks(task));
        asking.map(|task| format!("group {name:?} task {:?}", task.name)).collect::<Vec<_>>()
    };
    format!(" ({})", job.task_groups.iter().flat_map(of_group).collect::<Vec<_>>().join(", "))
}

/// A sidecar needs a network of its own.
fn connect(group: &TaskGroup, problems: &mut Problems) {
    let services = || group.services.iter().filter_map(|service| service.connect.as_ref());
    if !services().any(|connect| connect.sidecar_service.is_some()) {
        return;
    }
    match group.networks.as_slice() {
        [network] => {
            let fits = network.mode == "bridge" || network.mode.starts_with("cni/");
            problems.add_if(!fits, || {
                format!(
                    "connect sidecar: must use a network of mode bridge or cni/<name>: group {:?} has mode {:?}",
                    group.name, network.mode
                )
            });
        }
        networks => problems.add(format!(
            "connect sidecar: must have exactly one network for Consul Connect: group {:?} has {} networks",
            group.name,
            networks.len()
        )),
    }
}
