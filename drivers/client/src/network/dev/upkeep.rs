//! Upkeep of names and relays, as services come and go.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use docker::dev::{HostAccess, NetworkError, update_hosts};
use driver::{DevEndpoint, TaskId};
use model::ConditionKind;
use sandbox::neighbours::loopback_listeners;
use text::with_causes;

use super::relay::Relays;
use crate::config::{DevNetworks, Presence};
use crate::shared::Shared;
use crate::shared::networks::DevDocker;
use crate::task::{AllocContext, dev_endpoint, joins_dev_network, published_ports, services_of};

/// Nothing announces that a task has begun to listen.
const INTERVAL: Duration = Duration::from_millis(200);

/// The names that each running container was last given.
type Named = BTreeMap<TaskId, DevEndpoint>;

#[derive(Debug, thiserror::Error)]
enum NamingError {
    #[error("cannot set its aliases")]
    Aliases(#[from] NetworkError),
    #[error("cannot update its /etc/hosts")]
    Hosts(#[from] std::io::Error),
}

/// Keeps this client's services within reach of all containers, and the names in its own containers current.
pub(crate) async fn keep_reachable(shared: Arc<Shared>) {
    let Some(docker) = &shared.networks.dev else { return };
    let (mut clients, mut networks) =
        (docker.cluster.clients.subscribe(), shared.networks.changes.subscribe());
    let (mut relays, mut named) = (Relays::default(), Named::new());
    loop {
        announce(&shared, &docker.cluster);
        relays.set(wanted_relays(&shared, &docker.cluster).await).await;
        named = update_names(&shared, docker, &named).await;

        tokio::select! {
            _ = clients.changed() => {}
            _ = networks.changed() => {}
            () = tokio::time::sleep(INTERVAL) => {}
        }
    }
}

fn announce(shared: &Shared, cluster: &DevNetworks) {
    let mut presence = Presence::default();
    for alloc in shared.allocs.live() {
        let name = cluster.name(&shared.config.region, &alloc.job.namespace);
        if let Some(network) = shared.networks.of(alloc.id).and_then(|network| network.dev) {
            presence.joined.insert(name.clone(), network.host);
        }
        let on_host = services_of(shared, &alloc, |task| !joins_dev_network(task));
        presence.host_services.entry(name).or_default().extend(on_host);
    }

    let node = shared.node.current().id;
    if cluster.clients.borrow().get(&node) != Some(&presence) {
        cluster.clients.send_modify(|clients| drop(clients.insert(node, presence)));
    }
}

async fn wanted_relays(shared: &Shared, cluster: &DevNetworks) -> BTreeSet<(HostAccess, u16)> {
    let mut wanted = BTreeSet::new();
    for alloc in shared.allocs.live() {
        let network = cluster.name(&shared.config.region, &alloc.job.namespace);
        if let Some(gateway @ HostAccess::Gateway { .. }) = cluster.host_access(&network) {
            wanted.extend(published_ports(&alloc).iter().map(|port| (gateway, port.value)));
        }
    }

    if !wanted.is_empty() {
        // A relay that came first would keep its task from listening on all addresses.
        let open = shared.block(loopback_listeners).await.unwrap_or_default();
        wanted.retain(|(_, port)| open.contains(port));
    }
    wanted
}

async fn update_names(shared: &Shared, docker: &DevDocker, before: &Named) -> Named {
    let (mut named, mut failure) = (Named::new(), None);
    for (alloc, task) in shared.allocs.running() {
        let (Some(endpoint), id) = (dev_endpoint(shared, &alloc, &task), alloc.task_id(&task)) else {
            continue;
        };
        if before.get(&id) != Some(&endpoint)
            && let Err(error) = give_names(shared, docker, &alloc, &id, endpoint.clone()).await
        {
            failure =
                Some(format!("task {task} of {} has outdated names: {}", alloc.name(), with_causes(&error)));
        } else {
            named.insert(id, endpoint);
        }
    }
    shared.conditions.report(ConditionKind::Dns, "containers", failure);
    named
}

async fn give_names(
    shared: &Shared,
    docker: &DevDocker,
    alloc: &AllocContext,
    task: &TaskId,
    endpoint: DevEndpoint,
) -> Result<(), NamingError> {
    docker.daemon.rename(&endpoint.network, task, &endpoint.services).await?;
    if let Some(dirs) = alloc.paths.as_ref().map(|paths| paths.task(&task.task)) {
        shared
            .block(move || update_hosts(&dirs.task, endpoint.host, &endpoint.host_services))
            .await
            .transpose()?;
    }
    Ok(())
}
