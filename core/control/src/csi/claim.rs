//! The answer to a client that wants to mount a volume. Nothing is stored: a claim lasts as long as its allocation.

use model::document::GoMap;
use model::lookup::Items;
use model::{AllocId, CsiClaim, CsiGrant, CsiVolume, NodeId, PublicationPhase};
use state::State;

use super::publish::{new_publication, still_published};

const ATTACHING: &str = "it is being attached to this node";

/// Decides whether an allocation of `node` may mount a volume. The caller adds the secrets to a grant.
#[must_use]
pub fn claim(state: &State, node: NodeId, alloc: AllocId, id: &str) -> CsiClaim {
    // This server may be behind the one that assigned the allocation.
    let Some(known) = state.alloc(alloc).filter(|known| known.node == node) else {
        return CsiClaim::Waiting("the server does not know the allocation".to_owned());
    };
    let Some(volume) = state.csi().volume(&known.job.namespace, id) else {
        return CsiClaim::Denied("it is not registered".to_owned());
    };
    let queue = state.csi_queue(volume);
    if let Some((_, other)) = queue.waiting.iter().find(|(waiting, _)| *waiting == alloc) {
        return CsiClaim::Waiting(format!("allocation {other} is still using it"));
    }
    let Some((_, one)) = queue.admitted.iter().find(|(admitted, _)| *admitted == alloc) else {
        return CsiClaim::Denied("the allocation has no claim on it".to_owned());
    };
    let details = state.csi().details(volume);
    let Some(publication) = details.publications.get(&node) else {
        let obstacle = new_publication(state, volume, &queue, alloc, one).err();
        return CsiClaim::Waiting(obstacle.unwrap_or_else(|| ATTACHING.to_owned()));
    };
    match (publication.phase, one.is_served_by(publication)) {
        (PublicationPhase::Unpublishing, _) | (_, false) => {
            CsiClaim::Waiting(still_published(state, node, publication))
        }
        (PublicationPhase::Publishing, true) if publication.error.is_empty() => {
            CsiClaim::Waiting(ATTACHING.to_owned())
        }
        (PublicationPhase::Publishing, true) => CsiClaim::Waiting(publication.error.clone()),
        (PublicationPhase::Failed, true) => CsiClaim::Denied(publication.error.clone()),
        (PublicationPhase::Published, true) => CsiClaim::Granted(Box::new(CsiGrant {
            volume: CsiVolume::clone(volume),
            secrets: Items(GoMap::new()),
            publish_context: publication.context.clone(),
            expand: details.expand_on_nodes,
        })),
    }
}
