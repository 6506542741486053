//! Publishing and unpublishing: carries out the steps that `control::csi` decides.

use std::sync::Arc;

use control::csi::{Step, steps};
use model::{
    ControllerCall, CsiError, CsiOperation, CsiPublication, CsiVolume, NodeId, NodeStatus, PublicationPhase,
};
use state::Command;
use state::apply::CsiCommand;
use state::tables::CsiKey;

use super::Plugin;
use crate::cluster::Cluster;
use crate::query::Consistency;
use crate::{ApiError, Position};

/// The circumstances of a step.
#[derive(Clone, Copy, Debug, Default)]
pub struct Attempt {
    /// The number of earlier failures.
    pub failures: u32,
    /// Unpublishes the volume even if its node does not confirm that it is unmounted.
    pub force: bool,
}

/// Takes the next step for a volume on a node, if there is one. The caller holds the volume's lock.
///
/// # Errors
/// The step failed and is to be tried again.
pub async fn advance<C: Cluster>(
    backend: &C,
    key: &CsiKey,
    node: NodeId,
    attempt: Attempt,
) -> Result<(), ApiError> {
    confirm_leadership(backend).await?;
    let state = backend.snapshot();
    let Some(volume) = state.csi().volume(&key.0, &key.1).cloned() else { return Ok(()) };
    let Some((_, step)) = steps(&state, &volume).into_iter().find(|(at, _)| *at == node) else {
        return Ok(());
    };
    drop(state);
    let (outcome, before) = match step {
        Step::Record(publication) => return record(backend, key, node, Some(publication)).await,
        Step::Publish(before) => (publish(backend, &volume, &before, attempt).await.map(Some), before),
        Step::Unpublish(before) => {
            (unpublish(backend, &volume, node, &before, attempt).await.map(|()| None), before)
        }
    };
    match outcome {
        Ok(after) => record(backend, key, node, after).await,
        Err(error) => {
            if error.message != before.error {
                record(backend, key, node, Some(CsiPublication { error: error.message.clone(), ..before }))
                    .await?;
            }
            Err(error.into())
        }
    }
}

/// A deposed leader must not call plugins: its state may be old, and the new leader calls them too.
async fn confirm_leadership<C: Cluster>(backend: &C) -> Result<(), CsiError> {
    let leads =
        backend.prepare_read(Consistency::Consistent).await.is_ok() && backend.position() == Position::Leader;
    if leads { Ok(()) } else { Err(CsiError::transient("this server is no longer the leader")) }
}

async fn publish<C: Cluster>(
    backend: &C,
    volume: &CsiVolume,
    before: &CsiPublication,
    attempt: Attempt,
) -> Result<CsiPublication, CsiError> {
    let mut after = CsiPublication { error: String::new(), ..before.clone() };
    match Plugin::of(backend, volume)?.try_call(ControllerCall::Publish(before.clone())).await {
        Ok(response) => {
            (after.phase, after.context) = (PublicationPhase::Published, response.publish_context)
        }
        Err(error) if error.is_final(attempt.failures.saturating_add(1)) => {
            (after.phase, after.error) = (PublicationPhase::Failed, error.message);
        }
        Err(error) => return Err(error),
    }
    Ok(after)
}

async fn unpublish<C: Cluster>(
    backend: &C,
    volume: &CsiVolume,
    node: NodeId,
    publication: &CsiPublication,
    Attempt { force, .. }: Attempt,
) -> Result<(), CsiError> {
    let plugin = Plugin::of(backend, volume)?;
    let is_alive =
        backend.snapshot().node(node).is_some_and(|node| node.status == NodeStatus::Ready || node.awaited);
    if is_alive
        && let Err(error) = plugin.try_on(node, CsiOperation::Release { force }).await
        && !force
    {
        return Err(error);
    }
    if !publication.attached {
        return Ok(());
    }
    // The node may have taken long enough for another leader to publish the volume again.
    confirm_leadership(backend).await?;
    match plugin.try_call(ControllerCall::Unpublish(publication.external_node.clone())).await {
        Err(error) if !error.is_nothing_to_undo() => Err(error),
        Ok(_) | Err(_) => Ok(()),
    }
}

async fn record<C: Cluster>(
    backend: &C,
    volume: &CsiKey,
    node: NodeId,
    publication: Option<CsiPublication>,
) -> Result<(), ApiError> {
    let command =
        CsiCommand::SetPublication { volume: volume.clone(), node, publication: publication.map(Arc::new) };
    let applied = backend.propose(None, Command::Csi(command)).await?;
    applied.reply.as_ref().map(drop).map_err(|error| ApiError::internal(error.to_string()))
}
