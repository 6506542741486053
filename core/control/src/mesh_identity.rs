//! The services that a node may get mesh certificates for.

use model::{AllocId, Name, Nanos, NodeId, ServiceKey, SpiffeId};
use state::State;

/// The time for which a certificate is valid. Its client renews it after half.
pub const LIFETIME: Nanos = Nanos::from_mins(24 * 60);
/// The time by which a certificate is backdated, for hosts whose clocks are behind.
pub const CLOCK_TOLERANCE: Nanos = Nanos::from_mins(5);

/// The reason for refusing certificates.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MeshIdentityError {
    /// The allocation has ended, or is on another node.
    #[error("allocation {0} does not run on this node")]
    NotHere(AllocId),
    /// The allocation's group has no proxy for the service.
    #[error("allocation {0} has no service {1:?} with a connect block")]
    NoProxy(AllocId, Name),
}

/// Returns the identities of the proxy of `service` in an allocation.
///
/// # Errors
/// The allocation does not run on `node`, or has no such proxy.
pub fn identities(
    state: &State,
    node: NodeId,
    alloc: AllocId,
    service: &str,
) -> Result<Vec<SpiffeId>, MeshIdentityError> {
    let running = state.alloc(alloc).filter(|alloc| alloc.node == node && !alloc.client_terminal());
    let (running, node) = running.zip(state.node(node)).ok_or(MeshIdentityError::NotHere(alloc))?;

    let group = running.job.group(&running.group).filter(|group| group.has_all_mesh_proxies());
    let proxy = group.and_then(|group| group.mesh_proxies().find(|proxy| proxy.service.name == service));
    let proxy = proxy.ok_or_else(|| MeshIdentityError::NoProxy(alloc, service.into()))?;

    let identity = |name| SpiffeId {
        cluster: Name::clone(&state.cluster_id),
        datacenter: Name::clone(&node.datacenter),
        service: ServiceKey::new(&running.job.namespace, name),
    };
    Ok(proxy.identities().into_iter().map(identity).collect())
}
