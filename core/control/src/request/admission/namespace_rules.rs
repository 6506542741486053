//! The limits that a namespace sets for its jobs: priority, run time, node pools, drivers, network modes, Vault and Consul clusters.
//!
//! Limits: as in Nomad, a group without any `network` block has no mode, and a driver's `config` is not looked at, unless
//! another namespace relies on isolation.

use std::collections::BTreeSet;

use model::{
    Job, Namespace, NamespaceCapabilities, Nanos, ServiceProvider, Task, TaskGroup, errors_occurred,
};
use state::State;

use super::isolation::{Confinement, exposures};
use crate::request::RequestError;

/// The limit in a namespace with limits. Work keeps its room for that long beyond its time, or after an eviction.
const MAX_SHUTDOWN_DELAY: Nanos = Nanos::from_mins(5);

/// The name of the one Vault and the one Consul that an agent can be configured with.
const DEFAULT_CLUSTER: &str = "default";

/// Checks a job against its namespace, and returns warnings.
pub(super) fn check(state: &State, namespace: &Namespace, job: &Job) -> Result<Vec<String>, RequestError> {
    let name = &namespace.name;
    let (pools, vault, consul) =
        (namespace.node_pools(), namespace.vault_clusters(), namespace.consul_clusters());
    let forbidden = |what: String| format!("{what} is not allowed in namespace {name:?}");

    let breaches = Confinement::of(state, namespace).map(|confinement| confinement.breaches(job));
    let mut problems: Vec<String> = breaches.iter().flatten().map(ToString::to_string).collect();
    problems.extend(exposures(namespace, job).iter().map(ToString::to_string));
    problems.extend(exceeded_limits(namespace, job));
    if !pools.allows(&job.node_pool) {
        problems.push(forbidden(format!("node pool {:?}", job.node_pool)));
    }
    for group in &job.task_groups {
        if let Some(capabilities) = &namespace.capabilities {
            problems.extend(missing_capabilities(capabilities, group).into_iter().map(forbidden));
        }
        for task in &group.tasks {
            if let Some(cluster) = vault_cluster(task).filter(|cluster| !vault.allows(cluster)) {
                problems.push(forbidden(format!("Vault cluster {cluster:?} of task {:?}", task.name)));
            }
        }
        for cluster in consul_clusters(group) {
            if !consul.allows(cluster) {
                problems.push(forbidden(format!("Consul cluster {cluster:?} of group {:?}", group.name)));
            } else if cluster == consul.default && cluster != DEFAULT_CLUSTER {
                // No client could run the group, and nothing in the job's file would say why.
                problems.push(format!(
                    "group {:?} uses Consul cluster {cluster:?}, the default of namespace {name:?}, but only \
                     {DEFAULT_CLUSTER:?} is supported",
                    group.name
                ));
            }
        }
    }
    if !problems.is_empty() {
        return Err(RequestError::InvalidJob(errors_occurred(&problems)));
    }

    let mut warnings = Vec::new();
    if job.node_pool == "all" && !pools.denied.is_empty() {
        let denied = pools.denied.join(", ");
        warnings
            .push(format!("node pool \"all\" includes the pools that namespace {name:?} denies: {denied}"));
    }
    if state.is_isolated(name) {
        let is_outside = |group: &&TaskGroup| {
            let is_offline = group.tasks.iter().all(|task| task.network_mode() == Some("none"));
            !(is_offline || matches!(network_modes(group).first(), Some(&("bridge" | "none"))))
                || group.tasks.iter().any(|task| group.is_in_host_network(task))
        };
        warnings.extend(job.task_groups.iter().filter(is_outside).map(|group| {
            format!(
                "group {:?} is not in bridge mode, so the isolation of namespace {name:?} does not cover it",
                group.name
            )
        }));
    }
    Ok(warnings)
}

/// Describes the priority and the run times that are above what the namespace allows.
fn exceeded_limits(namespace: &Namespace, job: &Job) -> Vec<String> {
    let name = &namespace.name;
    let mut problems = Vec::from_iter(priority_problem(namespace, job.priority));
    if let Some(max) = namespace.max_run_duration.filter(|_| job.kind().is_batch()) {
        let too_long =
            job.task_groups.iter().filter(|group| group.max_run_duration.is_none_or(|own| own > max));
        problems.extend(too_long.map(|group| {
            format!("group {:?} needs a max_run_duration of at most {max} in namespace {name:?}", group.name)
        }));
    }

    if namespace.max_priority.is_some() || (namespace.max_run_duration.is_some() && job.kind().is_batch()) {
        let lingering =
            job.task_groups.iter().filter(|group| group.longest_shutdown_delay() > MAX_SHUTDOWN_DELAY);
        problems.extend(lingering.map(|group| {
            format!("the shutdown_delay of group {:?} and its tasks may add up to {MAX_SHUTDOWN_DELAY} in namespace {name:?}", group.name)
        }));
    }
    problems
}

fn priority_problem(namespace: &Namespace, priority: i64) -> Option<String> {
    let max = namespace.max_priority.filter(|max| priority > *max)?;
    Some(format!("priority {priority} is above {max}, the highest in namespace {:?}", namespace.name))
}

/// Checks a priority that a request names beside that of its job.
pub(in crate::request) fn check_priority(
    state: &State,
    namespace: &str,
    priority: Option<i64>,
) -> Result<(), RequestError> {
    let problem = state
        .namespace(namespace)
        .zip(priority)
        .and_then(|(namespace, priority)| priority_problem(namespace, priority));
    problem.map_or(Ok(()), |problem| Err(RequestError::InvalidJob(problem)))
}

/// Describes the drivers and network modes of a group that the namespace does not grant.
fn missing_capabilities(rules: &NamespaceCapabilities, group: &TaskGroup) -> Vec<String> {
    let drivers = group
        .tasks
        .iter()
        .filter(|task| !task.is_mesh_proxy())
        .filter(|task| is_refused(&rules.enabled_task_drivers, &rules.disabled_task_drivers, &task.driver))
        .map(|task| format!("driver {:?} of task {:?}", task.driver, task.name));
    let modes = network_modes(group)
        .into_iter()
        .filter(|mode| is_refused(&rules.enabled_network_modes, &rules.disabled_network_modes, mode))
        .map(|mode| format!("network mode {mode:?} of group {:?}", group.name));
    drivers.chain(modes).collect()
}

pub(super) fn forbids_host_mode(namespace: &Namespace) -> bool {
    let rules = namespace.capabilities.as_ref();
    rules.is_some_and(|rules| is_refused(&rules.enabled_network_modes, &rules.disabled_network_modes, "host"))
}

fn is_refused(enabled: &[String], disabled: &[String], name: &str) -> bool {
    let is_in = |list: &[String]| list.iter().any(|entry| entry == name);
    (!enabled.is_empty() && !is_in(enabled)) || is_in(disabled)
}

pub(super) fn network_modes(group: &TaskGroup) -> Vec<&str> {
    // Clients ignore the mode of a task's own network: it runs in the group's network, or else in the host's.
    if group.networks.is_empty() && group.tasks.iter().any(|task| task.own_network().is_some()) {
        return vec!["host"];
    }
    group
        .networks
        .iter()
        .map(|network| if network.mode.is_empty() { "host" } else { &network.mode })
        .collect()
}

fn vault_cluster(task: &Task) -> Option<&str> {
    match &task.vault {
        Some(vault) => Some(&vault.cluster),
        None => task.secrets.iter().any(|secret| secret.provider == "vault").then_some(DEFAULT_CLUSTER),
    }
}

fn consul_clusters(group: &TaskGroup) -> BTreeSet<&str> {
    let blocks = group.consul.iter().chain(group.tasks.iter().flat_map(|task| &task.consul));
    let services = group.services.iter().chain(group.tasks.iter().flat_map(|task| &task.services));
    let of_services = services
        .filter(|service| service.provider != ServiceProvider::Nomad)
        .map(|service| service.cluster.as_str());
    blocks.map(|block| block.cluster.as_str()).chain(of_services).collect()
}
