//! Provisioning of a host volume: its node makes it first, then the servers store it, so what is in the state exists.
//!
//! A refusal puts back what the node had, and deletes only what this request has created. Limits: if the node cannot be told,
//! or the outcome of the write is unknown, the volume stays on the node, and the next request for it adopts it.

use std::path::Path;
use std::sync::Arc;

use model::DynamicVolume;
use state::apply::VolumeCommand;
use state::{Command, State};

use super::errors::not_applied;
use super::node_volumes::{Action, ask, register};
use super::volume_paths::{ForeignPaths, contains, paths_of};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::{ApiError, Call, ErrorKind};

/// The volume that a request finds under its ID.
pub(super) enum Before {
    Nothing,
    Stored(Arc<DynamicVolume>),
    /// Only its node knows it.
    Orphan {
        path: String,
    },
}

impl Before {
    /// Returns a stored volume at the path to which it may have moved, so that an undo leaves it there.
    pub(super) fn stored(state: &State, volume: &DynamicVolume) -> Self {
        let mut volume = volume.clone();
        let path = state.volume_path(&volume).to_owned();
        // The node may still report the path of an update that has just been refused.
        if ForeignPaths::new(state, &volume, &path).check_created(&path).is_ok() {
            volume.host_path = path;
        }
        Self::Stored(Arc::new(volume))
    }

    /// Refuses an adoption that would leave the data behind. Clients up to version 0.3.0 do not check that themselves.
    fn check_path(&self, new: &str) -> Result<(), ApiError> {
        match self {
            Self::Orphan { path } if Path::new(path) != Path::new(new) => Err(ApiError::internal(format!(
                "cannot adopt the node's volume of that name: its path is {path:?}"
            ))
            .with_kind(ErrorKind::Conflict)),
            Self::Nothing | Self::Stored(_) | Self::Orphan { .. } => Ok(()),
        }
    }
}

/// Creates or registers a volume, fills in its path and size, and stores it. Returns the index of the write.
pub(super) async fn provision<C: Cluster>(
    call: &Call<C>,
    action: Action,
    volume: &mut DynamicVolume,
    before: &Before,
) -> Result<u64, ApiError> {
    // A plugin may hang, so it runs before the node's paths are locked.
    let created = if action == Action::Register { None } else { Some(ask(call, action, volume).await?) };
    let _node_lock = call.backend.volume_locks().lock_node(volume.node()).await;
    let state = call.backend.snapshot();
    let made = if let Some(made) = created {
        made
    } else {
        before.check_path(&volume.host_path)?;
        register(call, volume, ForeignPaths::new(&state, volume, &volume.host_path)).await?
    };
    volume.host_path = made.path;
    volume.capacity_bytes = made.bytes;

    let path = &volume.host_path;
    let checked =
        ForeignPaths::new(&state, volume, path).check_created(path).and_then(|()| before.check_path(path));
    let refusal = match checked {
        Ok(()) => {
            let applied =
                call.propose(Command::Volume(VolumeCommand::Upsert(Box::new(volume.clone())))).await?;
            match &applied.reply {
                Ok(_) => return Ok(applied.index),
                Err(error) => not_applied(error),
            }
        }
        Err(error) => error,
    };
    if let Err(left) = undo(call, action, volume, before).await {
        tracing::warn!(volume = volume.id, path = volume.host_path, error = left.text(), "left on its node");
    }
    Err(refusal)
}

async fn undo<C: Cluster>(
    call: &Call<C>,
    action: Action,
    volume: &DynamicVolume,
    before: &Before,
) -> Result<(), ApiError> {
    // Deleting this removes only the node's record.
    let without_plugin = DynamicVolume { plugin_id: String::new(), ..volume.clone() };
    let earlier = match before {
        Before::Nothing => {
            let state = call.backend.snapshot();
            let is_inside = |other: &Arc<DynamicVolume>| {
                other.node_id == volume.node_id
                    && paths_of(&state, other).any(|path| contains(&volume.host_path, path))
            };
            let is_own = action == Action::Create && !state.volumes().any(is_inside);
            return ask(call, Action::Delete, if is_own { volume } else { &without_plugin }).await.map(drop);
        }
        Before::Stored(stored) => DynamicVolume::clone(stored),
        Before::Orphan { path } => DynamicVolume { host_path: path.clone(), ..without_plugin.clone() },
    };
    let restored = ask(call, Action::Register, &earlier).await.map(drop);
    if restored.is_err() && earlier.host_path != volume.host_path {
        // The node must not go on offering a path that was refused.
        ask(call, Action::Delete, &without_plugin).await?;
    }
    restored
}
