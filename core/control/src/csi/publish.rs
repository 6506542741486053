//! Reconciliation of a volume's publications with its live allocations.
//!
//! ```text
//!  an allocation's turn ▶ Publishing ── controller ──▶ Published or Failed
//!                             └────── no allocation needs it ──────┴▶ Unpublishing ── node, then controller ──▶ removed
//! ```

use std::collections::BTreeSet;

use model::{
    AllocId, ControllerCapability, CsiNodePlugin, CsiPublication, CsiVolume, NodeId, NodeStatus,
    PublicationPhase, Writers,
};
use state::State;
use state::storage::CsiQueue;
use state::tables::CsiUse;

/// The next thing to do for a volume on one node.
#[derive(Debug, Clone, PartialEq)]
pub enum Step {
    /// Write this record.
    Record(CsiPublication),
    /// Have the controller publish the volume, and record the outcome.
    Publish(CsiPublication),
    /// Have the node and then the controller release the volume, and remove the record.
    Unpublish(CsiPublication),
}

/// The healthy controllers of a plugin. The order is stable, so that calls go to the same one while it works.
pub fn controllers<'a>(
    state: &'a State,
    plugin: &'a str,
) -> impl Iterator<Item = (NodeId, &'a CsiNodePlugin)> {
    let ready = state.nodes().filter(|node| node.status == NodeStatus::Ready);
    ready.filter_map(move |node| Some((node.id, node.csi_controllers.get(plugin).filter(|one| one.healthy)?)))
}

/// Returns the steps that are possible for a volume now: at most one for each node, in any order.
#[must_use]
pub fn steps(state: &State, volume: &CsiVolume) -> Vec<(NodeId, Step)> {
    let queue = state.csi_queue(volume);
    let publications = &state.csi().details(volume).publications;
    let mut steps = Vec::new();
    for (&node, publication) in publications {
        let record = || CsiPublication::clone(publication);
        let step = match (publication.phase, queue.holders(node, publication).next()) {
            (PublicationPhase::Unpublishing, _) => Step::Unpublish(record()),
            (_, None) => Step::Record(CsiPublication {
                phase: PublicationPhase::Unpublishing,
                error: String::new(),
                ..record()
            }),
            (PublicationPhase::Publishing, Some(_)) => Step::Publish(record()),
            (PublicationPhase::Published | PublicationPhase::Failed, Some(_)) => continue,
        };
        steps.push((node, step));
    }
    let mut seen = BTreeSet::new();
    for &(alloc, one) in &queue.admitted {
        if !publications.contains_key(&one.node)
            && seen.insert(one.node)
            && let Ok(publication) = new_publication(state, volume, &queue, alloc, one)
        {
            steps.push((one.node, Step::Record(publication)));
        }
    }
    steps
}

/// Whether a node still has a volume that none of its allocations needs.
#[must_use]
pub fn is_releasing(state: &State, node: NodeId) -> bool {
    state.csi().volumes().any(|volume| {
        let publication = state.csi().details(volume).publications.get(&node);
        publication.is_some_and(|one| state.csi_queue(volume).holders(node, one).next().is_none())
    })
}

/// The first record for the node of an admitted allocation, or what it waits for.
pub(super) fn new_publication(
    state: &State,
    volume: &CsiVolume,
    queue: &CsiQueue<'_>,
    alloc: AllocId,
    one: &CsiUse,
) -> Result<CsiPublication, String> {
    let id = volume.plugin_id.as_str();
    let plugin =
        state.node(one.node).and_then(|node| node.csi_plugins.get(id)).filter(|plugin| plugin.healthy);
    let instance = plugin.and_then(|plugin| plugin.instance.as_ref());
    let instance = instance.ok_or_else(|| format!("CSI plugin {id} is not healthy on this node"))?;
    let sharing = one.sharing();
    let writes = queue.admitted.iter().any(|(_, other)| other.node == one.node && other.writes);
    for (&node, other) in &state.csi().details(volume).publications {
        // The previous writer may not have flushed its data yet.
        let was_writer = || !other.access.read_only && queue.holders(node, other).next().is_none();
        if sharing.one_node
            || !one.has_modes_of(other)
            || (writes && sharing.writers == Writers::One && was_writer())
        {
            return Err(still_published(state, node, other));
        }
    }
    let controller = controllers(state, id).next().map(|(_, controller)| controller);
    if controller.is_none() && needs_controller(state, volume) {
        return Err(format!("CSI plugin {id} has no healthy controller"));
    }
    let can = |capability| controller.is_some_and(|controller| controller.controller_can(capability));
    let ask = state.alloc(alloc).and_then(|alloc| {
        alloc.task_group()?.csi_volumes().find(|ask| *ask.source_of(alloc.index) == *volume.id)
    });
    let mut access = volume.access_for(ask.ok_or("the allocation does not ask for the volume")?);
    // A read-only attachment would lock out a writer that joins the readers of this node.
    let for_readers =
        sharing.writers == Writers::None || (sharing.writers == Writers::One && !sharing.one_node);
    access.read_only = !writes && for_readers && can(ControllerCapability::ReadOnlyAttach);
    let attached = can(ControllerCapability::AttachDetach);
    Ok(CsiPublication {
        phase: if attached { PublicationPhase::Publishing } else { PublicationPhase::Published },
        external_node: instance.node_id.clone(),
        access,
        attached,
        context: model::document::GoMap::new(),
        error: String::new(),
    })
}

/// Whether to wait for a controller while none is healthy. A plugin that only ever runs its node service needs none.
fn needs_controller(state: &State, volume: &CsiVolume) -> bool {
    state.csi().details(volume).attaches.unwrap_or_else(|| {
        let groups = state.jobs().filter(|job| !job.stop).flat_map(|job| job.task_groups.iter());
        groups
            .flat_map(model::TaskGroup::csi_plugins)
            .any(|one| one.id == volume.plugin_id && one.is_controller())
    })
}

/// Describes a publication that is in the way.
pub(super) fn still_published(state: &State, node: NodeId, publication: &CsiPublication) -> String {
    let name = state.node(node).map_or_else(|| node.to_string(), |node| node.name.to_string());
    match publication.error.as_str() {
        "" => format!("it is still published to node {name}"),
        error => format!("it is still published to node {name}: {error}"),
    }
}
