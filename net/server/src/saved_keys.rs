//! Root keys that travel in a saved state: sealed into it, and brought to all servers before it is restored.
//!
//! Limits: servers that do not answer within [`PATIENCE`] fetch the keys later; most of them must have taken them.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use keyring::{KeySource, SavedRoots, SnapshotKey, SnapshotKeyError};
use model::{Blob, RootKeyId};
use state::State;
use tokio::time::Instant;

use crate::archive::SealedKeys;
use crate::keys::{Fetched, fetch, hand_over};
use crate::restore::{RestoreError, SaveError};
use crate::server_handle::Server;

/// The timeout for other servers to send or accept keys.
const PATIENCE: Duration = Duration::from_secs(5);
/// Time between two tries.
const PAUSE: Duration = Duration::from_millis(100);

/// The number of variables that each root key seals.
pub(crate) type Needed = BTreeMap<RootKeyId, usize>;

/// Counts what the root keys of a state seal.
pub(crate) fn needed(state: &State) -> Needed {
    let mut needed = Needed::new();
    for variable in state.variables() {
        *needed.entry(variable.items.key).or_default() += 1;
    }
    needed
}

impl Server {
    /// Seals the root keys of a state, if there is a key for them.
    pub(crate) async fn saved_keys(
        &self,
        state: &State,
        source: KeySource,
    ) -> Result<Option<SealedKeys>, SaveError> {
        let Some(key) = self.snapshot_key(source).await? else { return Ok(None) };
        let calls = &self.inner.calls;
        let mut ids = Vec::new();
        for id in state.root_keys().map(|key| key.id) {
            if calls.local.keyring.holds(id) {
                ids.push(id);
                continue;
            }
            match tokio::time::timeout(PATIENCE, fetch(calls, id)).await {
                Ok(Fetched::Here) => ids.push(id),
                Ok(Fetched::Nowhere) => {
                    tracing::warn!(key = %id, "no server has this root key: it is left out of the snapshot")
                }
                Ok(Fetched::Unknown) | Err(_) => return Err(SaveError::KeyElsewhere(id)),
            }
        }
        let sealed = calls.local.keyring.save(&ids, &key)?;
        Ok(Some(SealedKeys { sealed_with: key.name(), count: ids.len(), data: STANDARD.encode(&sealed.0) }))
    }

    /// Brings the root keys of a saved state to the servers, and returns how many variables cannot be read without those
    /// that are missing.
    pub(crate) async fn bring_keys(
        &self,
        sealed: Option<SealedKeys>,
        needed: &Needed,
        source: KeySource,
    ) -> Result<usize, RestoreError> {
        let Some(sealed) = sealed else { return Ok(self.unreadable(needed).await) };
        let (given, left_out) = (matches!(source, KeySource::Given(_)), matches!(source, KeySource::None));
        // What the configuration names may be another key than that of an older archive.
        let key = match self.snapshot_key(source).await {
            Ok(key) => key.filter(|key| given || key.name() == sealed.sealed_with),
            Err(error) => {
                tracing::warn!(%error, "the key for snapshots cannot be used");
                None
            }
        };
        let Some(key) = key else {
            let unreadable = self.unreadable(needed).await;
            if unreadable > 0 && !left_out {
                return Err(RestoreError::KeyNeeded { sealed_with: sealed.sealed_with, unreadable });
            }
            return Ok(unreadable);
        };
        if key.name() != sealed.sealed_with {
            return Err(RestoreError::WrongKey { sealed_with: sealed.sealed_with, given: key.name() });
        }
        let data = STANDARD.decode(&sealed.data).map_err(|_| RestoreError::KeysDamaged)?;
        let roots = SavedRoots::open(&key, &Blob::from(data)).map_err(|_| RestoreError::KeysDamaged)?;
        self.inner.calls.local.keyring.restore(&roots)?;
        self.spread(&roots.ids().collect::<Vec<_>>()).await?;
        if let Some(authority) = roots.authority() {
            self.inner.calls.local.authority.restored(authority);
        }
        Ok(self.unreadable(needed).await)
    }

    async fn snapshot_key(&self, source: KeySource) -> Result<Option<SnapshotKey>, SnapshotKeyError> {
        let path = match source {
            KeySource::Given(key) => return Ok(Some(key)),
            KeySource::None => return Ok(None),
            KeySource::Configured => self.inner.snapshot_key_file.clone(),
        };
        let Some(path) = path else { return Ok(None) };
        let reading = tokio::task::spawn_blocking(move || SnapshotKey::read(&path).map(Some));
        // Without an answer the server is shutting down.
        reading.await.unwrap_or(Ok(None))
    }

    /// Counts the variables whose root key no server has, as far as those that answer know.
    async fn unreadable(&self, needed: &Needed) -> usize {
        let (calls, mut unreadable) = (&self.inner.calls, 0);
        for (id, variables) in needed {
            let held = calls.local.keyring.holds(*id)
                || tokio::time::timeout(PATIENCE, fetch(calls, *id)).await == Ok(Fetched::Here);
            unreadable += if held { 0 } else { *variables };
        }
        unreadable
    }

    /// Hands root keys of this server to all others.
    async fn spread(&self, ids: &[RootKeyId]) -> Result<(), RestoreError> {
        let calls = &self.inner.calls;
        let members = calls.consensus.status().members;
        let own = calls.local.this.id;
        let voters = members.iter().filter(|one| one.voter).count();
        let mut missing: Vec<_> = members.iter().filter(|one| one.member.id.0 != own).collect();
        let deadline = Instant::now() + PATIENCE;
        loop {
            // Each has a limit of its own: one that is dead must not hide that the others have the keys.
            let handed = missing.iter().map(|one| async move {
                let all = async {
                    for id in ids {
                        if !hand_over(calls, *id, calls.local.book.address_of(&one.member)).await {
                            return false;
                        }
                    }
                    true
                };
                tokio::time::timeout_at(deadline, all).await.unwrap_or(false)
            });
            let mut done = futures::future::join_all(handed).await.into_iter();
            missing.retain(|_| !done.next().unwrap_or(false));
            if missing.is_empty() || Instant::now() >= deadline {
                break;
            }
            tokio::time::sleep(PAUSE).await;
        }
        let reached = voters - missing.iter().filter(|one| one.voter).count();
        if reached <= voters / 2 {
            return Err(RestoreError::KeysNotSpread { reached, voters });
        }
        for one in missing {
            let server = &one.member.info.name;
            tracing::warn!(
                server,
                "this server does not answer and fetches the restored root keys when it is back"
            );
        }
        Ok(())
    }
}
