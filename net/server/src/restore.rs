//! Saving the state as a file, and restoring one.
//!
//! Limits: an archive is held in memory while it is made or read; one restore at a time. A restore is refused before
//! anything is changed when its archive is damaged in any byte, or its root keys cannot be opened.

use control::levels::LevelError;
use keyring::{KeySource, KeyringError, SnapshotKeyError};
use model::RootKeyId;
use state::{ApplyError, State};

use crate::archive;
use crate::archive::{Origin, Saved, SealedKeys};
use crate::peers::ProposeFailure;
use crate::saved_keys::{Needed, needed};
use crate::seed::{now, random};
use crate::server_handle::Server;

/// A state could not be saved.
#[derive(Debug, thiserror::Error)]
pub enum SaveError {
    /// It could not be written.
    #[error(transparent)]
    Write(#[from] archive::WriteError),
    /// Writing it panicked.
    #[error("saving the snapshot was interrupted")]
    Interrupted,
    /// The key for the root keys cannot be read.
    #[error("server.snapshot_key_file: {0}")]
    KeyFile(#[from] SnapshotKeyError),
    /// The root keys cannot be sealed.
    #[error("cannot save the root keys: {0}")]
    Keyring(#[from] KeyringError),
    /// Another server may have a root key, and does not answer.
    #[error(
        "cannot save the root keys: {0} is not on this server, and not all others answer; ask another server"
    )]
    KeyElsewhere(RootKeyId),
}

/// A state could not be restored.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// The archive cannot be read; nothing was changed.
    #[error("failed to restore from snapshot: {0}")]
    Archive(#[from] archive::ReadError),
    /// The state is larger than what can be restored; nothing was changed.
    #[error("failed to restore from snapshot: {0}")]
    Cut(#[from] state::snapshot_format::WriteError),
    /// It was saved in another region of the federation; nothing was changed.
    #[error(
        "failed to restore from snapshot: it belongs to another region: restore it with -region={0}; nothing was changed"
    )]
    OtherRegion(String),
    /// Another restore is under way; nothing was changed.
    #[error("failed to restore from snapshot: another restore is under way")]
    Busy,
    /// The servers refused the state; nothing was changed.
    #[error("failed to restore from snapshot: {0}")]
    Refused(ApplyError),
    /// It holds what not every server knows yet; nothing was changed.
    #[error("failed to restore from snapshot: {0}")]
    TooNew(LevelError),
    /// The servers could not agree on it; whether it was restored is not known when the last entry was lost.
    #[error("failed to restore from snapshot: {0}")]
    NotCommitted(String),
    /// Reading it panicked; nothing was changed.
    #[error("failed to restore from snapshot: reading it was interrupted")]
    Interrupted,
    /// Another key was given; nothing was changed.
    #[error(
        "failed to restore from snapshot: its root keys are encrypted with the key {sealed_with}, and the given one is \
         {given}; nothing was changed"
    )]
    WrongKey {
        /// Name of the key that is needed.
        sealed_with: String,
        /// Name of the one that was given.
        given: String,
    },
    /// No key was given; nothing was changed.
    #[error(
        "failed to restore from snapshot: {unreadable} of its variables cannot be read without its root keys, which \
         are encrypted with the key {sealed_with}: name that key's file with -key-file, or give these variables up with \
         -without-keys; nothing was changed"
    )]
    KeyNeeded {
        /// Name of the key that is needed.
        sealed_with: String,
        /// Variables that would be lost.
        unreadable: usize,
    },
    /// The root keys in it cannot be read although the key is right; nothing was changed.
    #[error("failed to restore from snapshot: its root keys are damaged; -without-keys leaves them out")]
    KeysDamaged,
    /// The root keys cannot be kept; nothing was changed.
    #[error("failed to restore from snapshot: cannot keep its root keys: {0}")]
    Keyring(#[from] KeyringError),
    /// Too few servers took the root keys; nothing was changed.
    #[error("failed to restore from snapshot: its root keys reached only {reached} of {voters} servers")]
    KeysNotSpread {
        /// Voters that have them.
        reached: usize,
        /// All voters.
        voters: usize,
    },
}

impl RestoreError {
    /// Whether another key, or the order to do without, would help.
    #[must_use]
    pub const fn is_about_the_key(&self) -> bool {
        matches!(self, Self::WrongKey { .. } | Self::KeyNeeded { .. })
    }
}

/// The result of a restore.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Restored {
    /// The index from which the state is there.
    pub index: u64,
    /// Saved variables that nobody can read, since no server has their root key.
    pub unreadable: usize,
}

/// A saved state, ready to be restored.
struct Prepared {
    state: Box<State>,
    root_keys: Option<SealedKeys>,
    needed: Needed,
}

impl Server {
    /// Returns an archive of the newest state that this server has, with its root keys if there is a key for them.
    ///
    /// # Errors
    /// A record of the state cannot be written, or the root keys not be sealed.
    pub async fn save_state(&self, key: KeySource) -> Result<Vec<u8>, SaveError> {
        let snapshot = self.snapshot();
        let root_keys = self.saved_keys(&snapshot, key).await?;
        let origin = Origin {
            region: self.inner.region.as_str().to_owned(),
            term: self.inner.consensus.status().term,
            created: now(),
        };
        let writing = tokio::task::spawn_blocking(move || {
            let mut bytes = Vec::new();
            archive::write(&snapshot, &origin, root_keys, &mut bytes).map(|_| bytes)
        });
        Ok(writing.await.map_err(|_| SaveError::Interrupted)??)
    }

    /// Has every server replace its state by the one in an archive, once they have its root keys; only on the leader.
    /// An archive of one of `other_regions` is refused, since it was sent to the wrong place.
    ///
    /// # Errors
    /// [`RestoreError`] says whether anything was changed.
    pub async fn restore_state(
        &self,
        bytes: impl AsRef<[u8]> + Send + 'static,
        key: KeySource,
        other_regions: Vec<String>,
    ) -> Result<Restored, RestoreError> {
        let _one = self.inner.restoring.try_lock().map_err(|_| RestoreError::Busy)?;
        let reading = tokio::task::spawn_blocking(move || -> Result<Prepared, RestoreError> {
            let Saved { meta, state } = archive::read(bytes.as_ref())?;
            if other_regions.iter().any(|region| region.eq_ignore_ascii_case(&meta.region)) {
                return Err(RestoreError::OtherRegion(meta.region));
            }
            tracing::info!(id = meta.id, index = meta.index, "restoring a snapshot");
            let needed = needed(&state);
            Ok(Prepared { state: Box::new(state), root_keys: meta.root_keys, needed })
        });
        let Prepared { mut state, root_keys, needed } =
            reading.await.map_err(|_| RestoreError::Interrupted)??;
        let unreadable = self.bring_keys(root_keys, &needed, key).await?;
        let (present, keyring) = (self.snapshot(), self.keyring());
        let cutting = tokio::task::spawn_blocking(move || {
            state.inherit(
                &present,
                |id| keyring.holds(id),
                |variable| keyring.seal(variable.items.key, &variable.key.to_string(), b"{}").ok(),
            );
            state.restore_commands(random())
        });
        let commands = cutting.await.map_err(|_| RestoreError::Interrupted)??;
        let mut index = 0;
        for command in commands {
            let applied = self.inner.calls.local.propose(command).await.map_err(|error| match error {
                ProposeFailure::Encode(reason) => RestoreError::NotCommitted(reason),
                ProposeFailure::Level(error) => RestoreError::TooNew(error),
                ProposeFailure::Raft(error) => RestoreError::NotCommitted(error.to_string()),
            })?;
            applied.reply.as_ref().map_err(|error| RestoreError::Refused(error.clone()))?;
            index = applied.index;
        }
        tracing::info!(index, unreadable_variables = unreadable, "a snapshot was restored");
        // The pieces need not be kept in the log any longer than what they became.
        if let Err(error) = self.inner.consensus.trigger_snapshot().await {
            tracing::debug!(%error, "no snapshot follows the restore");
        }
        Ok(Restored { index, unreadable })
    }
}
