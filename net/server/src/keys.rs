//! Looks after the root keys of this server: fetches them from the others, and makes new ones while it leads.
//!
//! A key is agreed on only after most servers hold it, so that no crash loses what it sealed. Limits: one key is made
//! at a time; a look at least every [`LOOK`]; a lost key is asked for at most that often.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use control::keyring::{Holdings, KeyringTask, duties, next_deadline};
use keyring::{Keyring, KeyringError};
use model::document::GoMap;
use model::{ConditionKind, JumpDetector, RootKeyId, RootKeyLifetimes, Sealed, Timestamp, VariableKey};
use state::apply::{KeyringCommand, Resealed, VariableCommand};
use state::watch::WatchKey;
use state::{Applied, ApplyError, Command, Snapshot, Table};
use tokio::time::Instant;

use crate::leader_call::Calls;
use crate::peers::ProposeFailure;
use crate::protocol::{PeerRequest, PeerResponse};
use crate::seed::{clocks, now, random};
use crate::server_handle::Server;
use crate::watchers::Watchers;

/// Longest time between two looks at the keys.
const LOOK: Duration = Duration::from_secs(30);
/// Time to the next look after something failed.
const PAUSE: Duration = Duration::from_millis(500);
/// The time that sealing waits for the first key of a cluster.
const PATIENCE: Duration = Duration::from_secs(5);

/// An error from sealing or opening a variable, or from creating a key.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// There is no root key yet.
    #[error("the servers have no root key yet")]
    NoKey,
    /// The keyring cannot do it.
    #[error(transparent)]
    Keyring(#[from] KeyringError),
    /// The items are damaged.
    #[error("the items of variable {0} are damaged")]
    Damaged(VariableKey),
    /// Too few servers could be given a new key.
    #[error("a new root key reached {reached} of {needed} servers that must hold it")]
    NotSpread {
        /// Servers that hold it.
        reached: usize,
        /// Servers that have to.
        needed: usize,
    },
    /// The servers did not agree.
    #[error("the servers could not agree on the root key: {0}")]
    NotCommitted(String),
    /// The servers refuse it.
    #[error(transparent)]
    Refused(#[from] ApplyError),
}

impl From<ProposeFailure> for KeyError {
    fn from(failure: ProposeFailure) -> Self {
        Self::NotCommitted(failure.to_string())
    }
}

/// A new root key.
#[derive(Debug, Clone, Copy, Default)]
pub struct NewKey {
    /// The time at which it becomes active; none means immediately.
    pub publish_time: Option<Timestamp>,
    /// Has everything be sealed anew.
    pub full: bool,
}

/// Looks after the keys; ends with the server.
pub(crate) async fn run(calls: Calls, watchers: Arc<Watchers>, lifetimes: RootKeyLifetimes) {
    let mut leading = calls.local.leading.clone();
    let mut server = Holdings { lifetimes, ..Holdings::default() };
    let mut known = KnownKeys::default();
    let mut jumps = JumpDetector::default();
    jumps.suspect(clocks());
    let mut ask_again_at = Instant::now() + LOOK;
    loop {
        let snapshot = calls.local.store.snapshot();
        let is_restored = known.restored != snapshot.restored;
        forget_removed(&calls.local.keyring, &snapshot, &mut known);
        server.leads = *leading.borrow_and_update();
        server.held = known.ids.iter().copied().filter(|id| calls.local.keyring.holds(*id)).collect();
        // A saved state brings keys along that nobody had before.
        let Holdings { held, lost, .. } = &mut server;
        lost.retain(|id| !is_restored && !held.contains(id));
        server.asks_again = Instant::now() >= ask_again_at;
        let reading = clocks();
        jumps.observe(reading);
        server.trust = jumps.trust();
        let tasks = duties(&snapshot, reading.date, &server);
        let idle = tasks.is_empty();
        let mut failed = false;
        for task in tasks {
            failed |= !carry_out(&calls, &snapshot, task, &mut server).await;
        }
        if !failed {
            calls.local.conditions.retain(ConditionKind::Keyring, |_| false);
        }
        if server.asks_again {
            ask_again_at = Instant::now() + LOOK;
        }
        let pause = match (idle, failed) {
            (_, true) => PAUSE,
            (false, false) => Duration::ZERO,
            (true, false) => {
                next_deadline(&snapshot).map_or(LOOK, |at| at.since(now()).to_duration().min(LOOK))
            }
        };
        let changed = watchers.changed(&calls.local.store, &snapshot, &[WatchKey::Table(Table::RootKeys)]);
        tokio::select! {
            () = tokio::time::sleep(pause) => {}
            () = changed, if !failed => {}
            result = leading.changed() => if result.is_err() { return },
        }
    }
}

/// The root keys that the state had at the last look.
#[derive(Default)]
struct KnownKeys {
    /// `State::restored` at that time.
    restored: u64,
    ids: BTreeSet<RootKeyId>,
}

/// Drops keys that were forgotten since the last look; not those of a state that another one replaced, since that may
/// come back.
fn forget_removed(keyring: &Keyring, snapshot: &Snapshot, known: &mut KnownKeys) {
    let ids: BTreeSet<RootKeyId> = snapshot.root_keys().map(|key| key.id).collect();
    if known.restored == snapshot.restored {
        let removed: BTreeSet<RootKeyId> = known.ids.difference(&ids).copied().collect();
        if !removed.is_empty()
            && let Err(error) = keyring.retain(|id| !removed.contains(&id))
        {
            tracing::warn!(%error, "a root key that was forgotten is still on the disk");
        }
    }
    *known = KnownKeys { restored: snapshot.restored, ids };
}

/// Does one thing and says whether it went well.
async fn carry_out(calls: &Calls, snapshot: &Snapshot, task: KeyringTask, server: &mut Holdings) -> bool {
    let done = match task {
        KeyringTask::Fetch(id) => {
            let fetched = fetch(calls, id).await;
            if fetched == Fetched::Nowhere && server.lost.insert(id) {
                tracing::warn!(key = %id, "no server has this root key: what it encrypted cannot be read");
            } else if fetched == Fetched::Here && server.lost.contains(&id) {
                tracing::info!(key = %id, "this root key was found after all: what it encrypted can be read");
            }
            let failure = (fetched == Fetched::Unknown)
                .then(|| format!("root key {id} cannot be fetched from the other servers"));
            calls.local.conditions.report(ConditionKind::Keyring, &id.to_string(), failure);
            return fetched != Fetched::Unknown;
        }
        KeyringTask::Make => make(calls, NewKey::default()).await.map(|_| ()),
        KeyringTask::Prepublish(at) => {
            make(calls, NewKey { publish_time: Some(at), full: false }).await.map(|_| ())
        }
        KeyringTask::Propose(command) => {
            calls.local.propose(Command::Keyring(Box::new(command))).await.map(|_| ()).map_err(Into::into)
        }
        KeyringTask::Reseal(variables) => reseal(calls, snapshot, &variables).await,
        KeyringTask::ResealVolume(volume) => crate::csi::reseal(&calls.local, snapshot, volume).await,
    };
    if let Err(error) = &done {
        calls.local.conditions.report(
            ConditionKind::Keyring,
            "",
            Some(format!("root keys cannot be rotated: {error}")),
        );
    }
    done.is_ok()
}

/// The result of asking the other servers for a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fetched {
    /// It is here now.
    Here,
    /// No server has it.
    Nowhere,
    /// One that may have it does not answer.
    Unknown,
}

/// Asks the other servers for a key.
pub(crate) async fn fetch(calls: &Calls, id: RootKeyId) -> Fetched {
    let local = &calls.local;
    // A server that joins applies old entries first, and with them a list of servers that may lack those with the key.
    let is_member = calls.consensus.status().members.iter().any(|one| one.member.id.0 == local.this.id);
    let mut result = if is_member { Fetched::Nowhere } else { Fetched::Unknown };
    for address in calls.addresses().into_iter().filter(|address| *address != local.this.address) {
        let request = PeerRequest::RootKey { id, door: local.keyring.public_sealing_key() };
        match calls.peer(&address, &request).await {
            Ok(PeerResponse::RootKey(Some(sealed))) => match local.keyring.take(id, &sealed) {
                Ok(()) => return Fetched::Here,
                Err(error) => tracing::warn!(%error, address, "a root key could not be kept"),
            },
            Ok(PeerResponse::RootKey(None)) => continue,
            Ok(_) | Err(_) => {}
        }
        result = Fetched::Unknown;
    }
    result
}

/// Makes a root key, has most servers keep it, and then agrees on it. Returns the entry and the key's id.
pub(crate) async fn make(calls: &Calls, how: NewKey) -> Result<(Arc<Applied>, RootKeyId), KeyError> {
    let (local, id) = (&calls.local, RootKeyId(random()));
    let keyring = Arc::clone(&local.keyring);
    let made = tokio::task::spawn_blocking(move || keyring.make(id)).await;
    let public = made.map_err(|_| KeyError::NoKey)??;
    let members = local.consensus.status().members;
    let others = members.iter().filter(|one| one.voter && one.member.id.0 != local.this.id);
    let handed = others.map(|one| hand_over(calls, id, local.book.address_of(&one.member)));
    let reached = 1 + futures::future::join_all(handed).await.into_iter().filter(|done| *done).count();
    let needed = members.iter().filter(|one| one.voter).count() / 2 + 1;
    if reached < needed {
        local.keyring.retain(|other| other != id)?;
        return Err(KeyError::NotSpread { reached, needed });
    }
    let NewKey { publish_time, full } = how;
    let command = KeyringCommand::Add { id, public, publish_time, full };
    let applied = local.propose(Command::Keyring(Box::new(command))).await?;
    applied.reply.clone()?;
    Ok((applied, id))
}

/// Has another server keep a key; tells whether it does.
pub(crate) async fn hand_over(calls: &Calls, id: RootKeyId, address: String) -> bool {
    let Ok(PeerResponse::RootKeyDoor(door)) = calls.peer(&address, &PeerRequest::RootKeyDoor).await else {
        return false;
    };
    let Ok(sealed) = calls.local.keyring.hand_over(id, &door) else { return false };
    matches!(calls.peer(&address, &PeerRequest::KeepRootKey { id, sealed }).await, Ok(PeerResponse::Done))
}

async fn reseal(calls: &Calls, snapshot: &Snapshot, variables: &[VariableKey]) -> Result<(), KeyError> {
    let keyring = &calls.local.keyring;
    let active = snapshot.active_root_key().ok_or(KeyError::NoKey)?.id;
    let mut all = Vec::new();
    for variable in variables.iter().filter_map(|key| snapshot.variable(key)) {
        let about = variable.key.to_string();
        let items = keyring.seal(active, &about, &keyring.unseal(&about, &variable.items)?)?;
        all.push(Resealed {
            key: variable.key.clone(),
            modify_index: variable.modify_index,
            before: variable.items.key,
            items,
        });
    }
    calls.local.propose(Command::Variables(Box::new(VariableCommand::Reseal(all)))).await?;
    Ok(())
}

/// Returns the items that were sealed under a name.
pub(crate) fn unseal_items(keyring: &Keyring, key: &VariableKey, sealed: &Sealed) -> Result<GoMap, KeyError> {
    let plain = keyring.unseal(&key.to_string(), sealed)?;
    serde_json::from_slice(&plain).map_err(|_| KeyError::Damaged(key.clone()))
}

impl Server {
    /// Seals the items of a variable with the active root key; a new cluster makes its first one meanwhile.
    ///
    /// # Errors
    /// There is no key within [`PATIENCE`].
    pub async fn seal_items(&self, key: &VariableKey, items: &GoMap) -> Result<Sealed, KeyError> {
        let deadline = Instant::now() + PATIENCE;
        let keyring = &self.inner.calls.local.keyring;
        let plain = serde_json::to_vec(items).map_err(|_| KeyError::Damaged(key.clone()))?;
        loop {
            let snapshot = self.snapshot();
            if let Some(root) = snapshot.active_root_key().filter(|root| keyring.holds(root.id)) {
                return Ok(keyring.seal(root.id, &key.to_string(), &plain)?);
            }
            if Instant::now() >= deadline {
                return Err(KeyError::NoKey);
            }
            let topics = [WatchKey::Table(Table::RootKeys)];
            // The key may be on its way here while the state has it: look again soon.
            let _ = tokio::time::timeout(Duration::from_millis(20), self.changed(&snapshot, &topics)).await;
        }
    }

    /// Returns the items that were sealed under a name.
    ///
    /// # Errors
    /// Its root key is not here, or it is damaged.
    pub fn unseal_items(&self, key: &VariableKey, sealed: &Sealed) -> Result<GoMap, KeyError> {
        unseal_items(&self.inner.calls.local.keyring, key, sealed)
    }

    /// Makes a new root key; only on the leader. Returns the entry that added it, and its id.
    ///
    /// # Errors
    /// Too few servers can be reached, or they did not agree.
    pub async fn rotate_root_key(&self, how: NewKey) -> Result<(Arc<Applied>, RootKeyId), KeyError> {
        make(&self.inner.calls, how).await
    }
}
