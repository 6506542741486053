//! The owners of networks. Guards let the host in, so what the host does for a job must stay out of other namespaces.

use std::net::IpAddr;
use std::time::Duration;

use driver::TaskConfig;
use model::AllocId;

use crate::shared::Shared;
use crate::task::AllocContext;

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the number of the job's namespace on the bridge, if it has a network there.
pub(crate) fn team_of(shared: &Shared, context: &AllocContext) -> Option<u16> {
    let teams: Vec<_> = shared
        .networks
        .known
        .lock()
        .iter()
        .filter_map(|(alloc, network)| Some((*alloc, network.team?)))
        .collect();
    teams.into_iter().find(|(alloc, _)| is_peer(shared, context, *alloc)).map(|(_, team)| team)
}

/// Returns the guarded addresses of other namespaces than that of an allocation.
pub(crate) fn closed_to(shared: &Shared, alloc: AllocId) -> Vec<IpAddr> {
    let mut guarded: Vec<_> = shared
        .networks
        .known
        .lock()
        .iter()
        .filter_map(|(owner, network)| Some((*owner, network.guarded_address()?)))
        .collect();
    if let Some(context) = shared.allocs.context(alloc) {
        guarded.retain(|(owner, _)| !is_peer(shared, &context, *owner));
    }

    let v6 = guarded.iter().filter_map(|(_, address)| shared.config.network.v6_of(*address));
    guarded.iter().map(|(_, address)| IpAddr::from(*address)).chain(v6.map(IpAddr::from)).collect()
}

/// Returns the registry of a container's image if it is at a guarded address of another namespace. The daemon would pull from the host.
pub(crate) async fn closed_registry(shared: &Shared, alloc: AllocId, task: &TaskConfig) -> Option<String> {
    let registry = docker::registry_of(task.config.get("image")?.as_str()?)?;
    let closed = Some(closed_to(shared, alloc)).filter(|closed| !closed.is_empty())?;

    let has_port = registry.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    let address = if has_port { registry.clone() } else { format!("{registry}:443") };
    let mut found =
        tokio::time::timeout(LOOKUP_TIMEOUT, tokio::net::lookup_host(address)).await.ok()?.ok()?;
    found.any(|address| closed.contains(&address.ip().to_canonical())).then_some(registry)
}

fn is_peer(shared: &Shared, context: &AllocContext, other: AllocId) -> bool {
    shared.allocs.context(other).is_some_and(|other| other.job.namespace == context.job.namespace)
}
