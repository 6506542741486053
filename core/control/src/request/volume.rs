//! Requests about dynamic volumes: which node gets one, or has it already.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{AllowList, DynamicVolume, HostVolume, Name, Node};
use state::State;

/// An error from finding a node for a volume.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PlaceVolumeError {
    /// The caller names a node that is not there.
    #[error("node {0:?} not found")]
    NodeNotFound(String),
    /// The caller changes a volume that is not there.
    #[error("cannot change volume {0:?}: it does not exist")]
    VolumeNotFound(String),
    /// The volume's namespace may not use the pool that the caller names.
    #[error("node pool {pool:?} is not allowed in namespace {namespace:?}")]
    PoolNotAllowed {
        /// The pool.
        pool: String,
        /// The namespace.
        namespace: String,
    },
    /// The node does not do.
    #[error("node {node} cannot have volume {volume:?}: {reason}")]
    Node {
        /// Name of the volume.
        volume: String,
        /// The node.
        node: model::NodeId,
        /// The obstacle.
        reason: String,
    },
    /// No node does.
    #[error("no node can have volume {volume:?}: {reason}")]
    NoNode {
        /// Name of the volume.
        volume: String,
        /// The obstacle on one of the nodes.
        reason: String,
    },
}

/// Returns the node for a volume: the one that has it already or that the caller names, else the suitable one with
/// the fewest volumes.
///
/// # Errors
/// What is in the way.
pub fn place_volume(state: &State, volume: &DynamicVolume) -> Result<Arc<Node>, PlaceVolumeError> {
    let known = state.volume(&volume.id).filter(|known| known.namespace == volume.namespace);
    if !volume.id.is_empty() && known.is_none() {
        return Err(PlaceVolumeError::VolumeNotFound(volume.id.clone()));
    }
    let named = known.map(|known| known.node_id.as_str()).unwrap_or(&volume.node_id);
    choose_node(state, volume, named)
}

/// Finds the volume that a request adopts: one that a suitable node offers but the servers have no record of, as after the loss
/// of their state. It is matched by the requested ID, or else by name.
#[must_use]
pub fn find_orphan<'a>(state: &'a State, volume: &DynamicVolume) -> Option<(&'a Arc<Node>, &'a HostVolume)> {
    state.nodes().find_map(|node| {
        let offered = if volume.id.is_empty() {
            node.host_volumes.get(volume.name.as_str())
        } else {
            node.host_volumes.values().find(|offered| *offered.id == *volume.id)
        };
        let orphan =
            offered.filter(|offered| !offered.id.is_empty() && state.volume(&offered.id).is_none())?;
        let adopted = DynamicVolume { id: orphan.id.to_string(), ..volume.clone() };
        let is_meant = volume.node_id.is_empty() || volume.node() == node.id;
        (is_meant && choose_node(state, &adopted, &node.id.to_string()).is_ok()).then_some((node, orphan))
    })
}

/// Checks the node with the ID `named`, or chooses one if that is empty.
fn choose_node(state: &State, volume: &DynamicVolume, named: &str) -> Result<Arc<Node>, PlaceVolumeError> {
    let pools =
        state.namespace(&volume.namespace).map(|namespace| namespace.node_pools()).unwrap_or_default();
    let pool =
        if volume.node_pool.is_empty() && named.is_empty() { &pools.default } else { &volume.node_pool };
    if !pool.is_empty() {
        check_pool(&pools, volume, pool)?;
    }

    // A node does not offer a volume whose storage is missing, but the name stays taken.
    let namesakes = state.volumes().filter(|other| other.name == volume.name && other.id != volume.id);
    let taken: BTreeSet<model::NodeId> = namesakes.map(|other| other.node()).collect();
    let reason = |node: &Node| {
        let forbidden = || check_pool(&pools, volume, &node.pool).err().map(|error| error.to_string());
        in_the_way(volume, pool, node, taken.contains(&node.id)).or_else(forbidden)
    };
    if !named.is_empty() {
        let node = named.parse().ok().and_then(|id| state.node(id));
        let node = node.ok_or_else(|| PlaceVolumeError::NodeNotFound(named.to_owned()))?;
        return match reason(node) {
            None => Ok(Arc::clone(node)),
            Some(reason) => {
                Err(PlaceVolumeError::Node { volume: volume.name.clone(), node: node.id, reason })
            }
        };
    }
    let best = state.nodes().filter(|node| reason(node).is_none()).min_by_key(|node| {
        (node.host_volumes.values().filter(|volume| !volume.id.is_empty()).count(), node.id)
    });
    best.cloned().ok_or_else(|| PlaceVolumeError::NoNode {
        volume: volume.name.clone(),
        reason: state
            .nodes()
            .find_map(|node| reason(node))
            .unwrap_or_else(|| "there are no nodes".to_owned()),
    })
}

/// A namespace whose jobs may run in the pool `all` may have volumes in every pool that it is not denied.
fn check_pool(pools: &AllowList, volume: &DynamicVolume, pool: &str) -> Result<(), PlaceVolumeError> {
    if pools.allows(pool) || (pools.allows("all") && !pools.denies(pool)) {
        return Ok(());
    }
    Err(PlaceVolumeError::PoolNotAllowed { pool: pool.to_owned(), namespace: volume.namespace.clone() })
}

/// Returns the obstacle to placing a volume on a node; none if the node may have it.
fn in_the_way(volume: &DynamicVolume, pool: &str, node: &Node, is_name_taken: bool) -> Option<String> {
    if node.status != model::NodeStatus::Ready {
        return Some(format!("the node is {}", node.status));
    }
    if !["", "all", &*node.pool].contains(&pool) {
        return Some(format!("the node is in pool {:?}", node.pool));
    }
    let plugin = Name::from(format!("plugins.host_volume.{}.version", volume.plugin_id));
    if !volume.plugin_id.is_empty() && !node.attributes.contains_key(&plugin) {
        return Some(format!("the node has no host volume plugin {:?}", volume.plugin_id));
    }
    if is_name_taken
        || node.host_volumes.get(volume.name.as_str()).is_some_and(|other| *other.id != *volume.id)
    {
        return Some("the node has another volume of that name".to_owned());
    }
    scheduler::unmet(&volume.constraints, node).map(|unmet| format!("the node does not meet {unmet}"))
}
