//! Protection of isolated namespaces from the host's network, which their guards let in.
//!
//! While any namespace is isolated, those that forbid the network mode `host` get no other way into that network either.
//! An isolated namespace keeps its own containers out of the networks of their engines, which have no guards.

use model::{
    CheckType, Job, JobStatus, Namespace, Service, ServiceProvider, Task, TaskGroup, errors_occurred,
};
use state::State;

use super::namespace_rules::{forbids_host_mode, network_modes};
use crate::request::RequestError;

/// A way in which a job would connect from the host's network.
#[derive(Debug, Clone, Copy, thiserror::Error)]
pub(super) enum HostAccess<'a> {
    #[error("network mode \"host\" of group {group:?} is not allowed in namespace {namespace:?}")]
    Mode { namespace: &'a str, group: &'a str },
    #[error(
        "the host's network, which task {task:?} would use, is not allowed in namespace {namespace:?}; \
         give group {group:?} a network with mode = \"bridge\", and its containers no network_mode"
    )]
    Task { namespace: &'a str, group: &'a str, task: &'a str },
    #[error(
        "the host's network, from which Consul would check service {service:?}, is not allowed in namespace {namespace:?}; \
         use a script check, or provider = \"nomad\""
    )]
    ConsulCheck { namespace: &'a str, service: &'a str },
}

/// A container of an isolated namespace in a network that other namespaces can join.
#[derive(Debug, Clone, Copy, thiserror::Error)]
#[error(
    "namespace {namespace:?} is isolated, but others could reach task {task:?} in the network of its container engine; \
     give group {group:?} a network with mode = \"bridge\", and its containers no network_mode"
)]
pub(super) struct Exposure<'a> {
    namespace: &'a str,
    group: &'a str,
    task: &'a str,
}

/// Lists the containers of a job that the isolation of its namespace could not protect.
pub(super) fn exposures<'a>(namespace: &Namespace, job: &'a Job) -> Vec<Exposure<'a>> {
    let groups = job.task_groups.iter().filter(|_| namespace.isolate_network);
    groups
        .flat_map(|group| group.tasks.iter().map(move |task| (group, task)))
        .filter(|(_, task)| matches!(&*task.driver, "docker" | "podman"))
        .filter(|(group, task)| !stays_in_group(group, task) && task.network_mode() != Some("host"))
        .map(|(group, task)| Exposure { namespace: &job.namespace, group: &group.name, task: &task.name })
        .collect()
}

/// The rule for the jobs of one namespace.
pub(super) struct Confinement {
    has_consul: bool,
}

impl Confinement {
    /// Returns the rule if it holds in a namespace.
    pub(super) fn of(state: &State, namespace: &Namespace) -> Option<Self> {
        let protects =
            || state.namespaces().any(|other| other.isolate_network && other.name != namespace.name);
        (forbids_host_mode(namespace) && protects()).then(|| Self {
            has_consul: state.nodes().any(|node| node.attributes.contains_key("consul.version")),
        })
    }

    /// Lists a job's ways around the rule. A group that names the mode `host` is refused for that already.
    pub(super) fn breaches<'a>(&self, job: &'a Job) -> Vec<HostAccess<'a>> {
        let namespace = job.namespace.as_str();
        let mut breaches = Vec::new();
        for group in job.task_groups.iter().filter(|group| !network_modes(group).contains(&"host")) {
            let tasks = group.tasks.iter().filter(|task| may_connect_from_host(group, task));
            breaches.extend(tasks.map(|task| HostAccess::Task {
                namespace,
                group: &group.name,
                task: &task.name,
            }));

            let services = group.services.iter().chain(group.tasks.iter().flat_map(|task| &task.services));
            let checked = services.filter(|service| self.has_consul && is_probed_by_consul(service));
            breaches
                .extend(checked.map(|service| HostAccess::ConsulCheck { namespace, service: &service.name }));
        }
        breaches
    }
}

/// A rootless Podman connects through a process on the host in every network but its group's, and any node's may be rootless.
fn may_connect_from_host(group: &TaskGroup, task: &Task) -> bool {
    group.is_in_host_network(task) || (task.driver == "podman" && !stays_in_group(group, task))
}

/// Whether a container has no network but that of its group.
fn stays_in_group(group: &TaskGroup, task: &Task) -> bool {
    match task.network_mode() {
        Some(mode) => mode == "none" || mode.starts_with("task:"),
        None => group.networks.first().is_some_and(|network| !matches!(&*network.mode, "" | "host")),
    }
}

/// Consul resolves any name, follows redirects, and shows what it got.
fn is_probed_by_consul(service: &Service) -> bool {
    service.provider != ServiceProvider::Nomad
        && service.checks.iter().any(|check| check.check_type.known_in_any_case() != Some(CheckType::Script))
}

/// Refuses more instances of a stored job's group if they would open further ways into an isolated namespace.
pub(in crate::request) fn check_growth(state: &State, job: &Job, group: &str) -> Result<(), RequestError> {
    let mut grown = job.clone();
    grown.task_groups.retain(|other| other.name == group);
    check_openings(state, &grown)
}

/// Refuses a rollback that would open such ways again after a stop has closed them.
pub(super) fn check_rollback(state: &State, stable: &Job) -> Result<(), RequestError> {
    let was_stopped =
        state.job_versions(&stable.key()).any(|later| later.version > stable.version && later.stop);
    if was_stopped { check_openings(state, stable) } else { Ok(()) }
}

fn check_openings(state: &State, job: &Job) -> Result<(), RequestError> {
    let Some(namespace) = state.namespace(&job.namespace) else { return Ok(()) };
    let problems = openings(namespace, Confinement::of(state, namespace).as_ref(), job);
    if problems.is_empty() { Ok(()) } else { Err(RequestError::InvalidJob(errors_occurred(&problems))) }
}

/// Describes the ways into isolated namespaces that a job opens.
fn openings(namespace: &Namespace, confinement: Option<&Confinement>, job: &Job) -> Vec<String> {
    let mut openings: Vec<String> = exposures(namespace, job).iter().map(ToString::to_string).collect();
    if let Some(confinement) = confinement {
        let on_host = job.task_groups.iter().filter(|group| network_modes(group).contains(&"host"));
        let modes = on_host.map(|group| HostAccess::Mode { namespace: &job.namespace, group: &group.name });
        openings.extend(modes.chain(confinement.breaches(job)).map(|access| access.to_string()));
    }
    openings
}

/// Returns the stored jobs that open a way into an isolated namespace although their own namespace's rules are against it.
/// They were registered before those rules held, and keep running.
#[must_use]
pub fn unconfined_jobs(state: &State) -> Vec<&Job> {
    let mut jobs = Vec::new();
    for namespace in state.namespaces() {
        let confinement = Confinement::of(state, namespace);
        if confinement.is_none() && !namespace.isolate_network {
            continue;
        }
        let is_unconfined = |job: &&Job| !openings(namespace, confinement.as_ref(), job).is_empty();
        let live = state
            .jobs()
            .filter(|job| job.namespace == namespace.name && job.status != JobStatus::Dead.as_str());
        jobs.extend(live.map(AsRef::as_ref).filter(is_unconfined));
    }
    jobs
}
