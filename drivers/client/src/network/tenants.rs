//! The owners of networks. Guards let the host in, so what the host does for a job must stay out of other namespaces.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use driver::TaskConfig;
use model::AllocId;

use super::fetchers::{Unconfined, confine_fetchers};
use crate::shared::Shared;
use crate::shared::networks::Fetch;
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

/// Whether another namespace than that of an allocation has an isolated network on this node.
pub(super) fn is_beside_isolated(shared: &Shared, alloc: AllocId) -> bool {
    let context = shared.allocs.context(alloc);
    let is_foreign = |owner| context.as_ref().is_none_or(|context| !is_peer(shared, context, owner));
    shared.networks.all().into_iter().any(|(owner, network)| network.isolated && is_foreign(owner))
}

/// The reason why a container's image may not be pulled.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PullRefusal {
    #[error("the registry {0} is in the closed network of another namespace")]
    Closed(String),
    #[error(transparent)]
    Unconfined(#[from] Unconfined),
}

impl PullRefusal {
    pub(crate) const fn is_recoverable(&self) -> bool {
        matches!(self, Self::Unconfined(_))
    }
}

/// Checks that the daemon, which pulls from the host, cannot be led into another namespace by a task's image.
/// If nothing confines the daemon, the task has to do with the images that are here.
pub(crate) async fn admit_pull(
    shared: &Arc<Shared>,
    alloc: AllocId,
    task: &mut TaskConfig,
) -> Result<(), PullRefusal> {
    let Some(image) = task.config.get("image").and_then(|image| image.as_str()) else { return Ok(()) };
    if let Some(registry) = closed_registry(shared, alloc, image).await {
        return Err(PullRefusal::Closed(registry));
    }
    match confine_fetchers(shared, alloc, Fetch::Image).await {
        Err(Unconfined::Program) => task.may_pull = false,
        other => other?,
    }
    Ok(())
}

/// Returns the registry of an image if it is at a guarded address of another namespace.
async fn closed_registry(shared: &Shared, alloc: AllocId, image: &str) -> Option<String> {
    let registry = docker::registry_of(image)?;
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
