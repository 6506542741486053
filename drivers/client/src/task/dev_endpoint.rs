//! The places of an allocation's services in the Docker network of a dev cluster: a container, or the host.

use std::collections::BTreeSet;

use driver::DevEndpoint;
use model::{Service, Task, TaskGroup};

use super::ports::is_published_by;
use super::{AllocContext, NO_SECRETS, Scope, service_environment};
use crate::shared::Shared;

/// Whether a task is a Docker container that has not chosen a network.
pub(crate) fn joins_dev_network(task: &Task) -> bool {
    task.driver == "docker" && task.network_mode().is_none()
}

/// Returns a task's place in the network; none if it is not in one.
pub(crate) fn dev_endpoint(shared: &Shared, alloc: &AllocContext, task: &str) -> Option<DevEndpoint> {
    let cluster = &shared.networks.dev.as_ref()?.cluster;
    let network =
        shared.networks.of(alloc.id)?.dev.filter(|_| alloc.task(task).is_some_and(joins_dev_network))?;
    let is_here = |server: &Task| server.name == task || (network.is_shared && joins_dev_network(server));

    Some(DevEndpoint {
        services: services_of(shared, alloc, is_here),
        host_services: cluster.host_services(&cluster.name(&shared.config.region, &alloc.job.namespace)),
        is_shared: network.is_shared,
        host: network.host.address(),
        network: network.name,
        dns: network.dns,
    })
}

/// Returns the names of the services that some of an allocation's tasks serve, except those with an `address` of their own.
pub(crate) fn services_of(
    shared: &Shared,
    alloc: &AllocContext,
    is_chosen: impl Fn(&Task) -> bool,
) -> BTreeSet<String> {
    let Some(group) = alloc.task_group() else { return BTreeSet::new() };
    let name = |task: Option<&Task>, service: &Service| {
        if !service.name.contains('$') {
            return service.name.clone();
        }
        let (node, region) = (shared.node.current(), &shared.config.region);
        let env = service_environment(alloc, group, task, &node, region);
        Scope::new(&node, region, &env, &NO_SECRETS).text(&service.name)
    };

    let of_group = group.services.iter().filter(|service| server_of(group, service).is_some_and(&is_chosen));
    let tasks = group.tasks.iter().filter(|task| is_chosen(task));
    let of_tasks = tasks.flat_map(|task| task.services.iter().map(move |service| (Some(task), service)));
    of_tasks
        .chain(of_group.map(|service| (None, service)))
        .filter(|(_, service)| service.address.is_empty())
        .map(|(task, service)| name(task, service).to_ascii_lowercase())
        .collect()
}

/// Returns the task behind a group's service: the container that publishes its port, the task that it names, or a main task.
fn server_of<'a>(group: &'a TaskGroup, service: &Service) -> Option<&'a Task> {
    let publisher = group.tasks.iter().find(|task| is_published_by(task, &service.port_label));
    // A port that no container publishes is most likely that of a process.
    let likeliest =
        || group.tasks.iter().min_by_key(|task| (task.lifecycle.is_some(), joins_dev_network(task)));
    publisher.or_else(|| group.task(&service.task_name)).or_else(likeliest)
}
