//! Joining the Docker network of an allocation's namespace.

use docker::dev::{GroupEndpoint, NetworkError};
use driver::{GroupDns, TaskNetwork};
use model::{AllocId, Dns, NetworkStatus, TaskGroup};
use sandbox::network::INNER;
use text::with_causes;

use crate::network::error::MakeError;
use crate::network::request::{Mode, NetworkRequest};
use crate::shared::Shared;
use crate::shared::networks::DevDocker;
use crate::state_db::{DevNetwork, Network};
use crate::task::{AllocContext, joins_dev_network, published_ports, services_of, task_port};

/// Whether a group has containers for such a network.
pub(crate) fn is_wanted(shared: &Shared, group: &TaskGroup) -> bool {
    shared.networks.dev.is_some() && group.tasks.iter().any(joins_dev_network)
}

/// Returns the record of an allocation's network, if Docker makes it.
pub(in crate::network) async fn join(
    shared: &Shared,
    context: &AllocContext,
    wanted: &NetworkRequest,
) -> Result<Option<Network>, MakeError> {
    let (Some(docker), Some(group)) = (&shared.networks.dev, context.task_group()) else { return Ok(None) };
    match wanted.mode {
        Mode::Bridge => {
            if let Some(task) = group.tasks.iter().find(|task| task.driver != "docker") {
                return Err(MakeError::NeedsRoot { task: task.name.clone(), driver: task.driver.clone() });
            }
            let network = make(shared, docker, context, wanted).await;
            network.map(Some).map_err(|error| MakeError::Driver(with_causes(&error)))
        }
        Mode::Host if is_wanted(shared, group) => {
            let network = make(shared, docker, context, wanted).await.inspect_err(|error| {
                let (alloc, error) = (context.name(), with_causes(error));
                tracing::warn!(
                    alloc,
                    error,
                    "containers get Docker's default network, where services have no names"
                );
            });
            // Also without it there is a record, which replaces that of a network that is gone.
            Ok(Some(
                network
                    .unwrap_or_else(|_| Network { hostname: wanted.hostname.clone(), ..Network::default() }),
            ))
        }
        Mode::Host | Mode::Loopback | Mode::Cni(_) => Ok(None),
    }
}

async fn make(
    shared: &Shared,
    docker: &DevDocker,
    context: &AllocContext,
    wanted: &NetworkRequest,
) -> Result<Network, NetworkError> {
    let (name, alloc) =
        (docker.cluster.name(&shared.config.region, &context.job.namespace), context.id.to_string());
    let host = {
        let _one_at_a_time = docker.cluster.making.lock().await;
        docker.daemon.ensure(&name, &alloc).await?
    };

    let Dns { servers, searches, options } = wanted.dns.clone().unwrap_or_default();
    let dns = GroupDns { servers, searches, options };
    let (is_shared, mut address) = (wanted.mode == Mode::Bridge, None);
    if is_shared {
        let group = GroupEndpoint {
            hostname: wanted.hostname.clone().unwrap_or_else(|| TaskNetwork::default_hostname(&alloc)),
            services: services_of(shared, context, joins_dev_network),
            dns: dns.clone(),
            ports: published_ports(context).iter().map(task_port).collect(),
        };
        address = docker.daemon.join(&name, &alloc, &group).await?;
    }

    Ok(Network {
        hostname: wanted.hostname.clone(),
        status: address.map(|address| NetworkStatus {
            interface: INNER.into(),
            address: address.to_string().into(),
            ..NetworkStatus::default()
        }),
        dev: Some(DevNetwork { name, host, is_shared, dns }),
        ..Network::default()
    })
}

/// Whether an allocation has lost its place in the network, as by a restart of Docker or `docker network prune`.
pub(crate) async fn is_gone(shared: &Shared, alloc: AllocId) -> bool {
    let Some(docker) = &shared.networks.dev else { return false };
    let Some(network) = shared.networks.of(alloc).and_then(|network| network.dev) else { return false };
    Box::pin(docker.daemon.is_gone(&network.name, &alloc.to_string())).await
}
