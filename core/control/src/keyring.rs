//! Decides what the servers' root keys need: being fetched, made, activated, replaced, forgotten.
//!
//! ```text
//!  made, held by most servers ──▶ active ──▶ inactive ──▶ needed by nothing, and old ──▶ forgotten
//!       │                          ▲  │                          ▲
//!       └──▶ prepublished ── time ─┘  └─▶ rekeying ── resealed ──┘
//! ```
//! Every server fetches what it lacks; the rest is the leader's. A key that every other server denies having is lost:
//! if it was the active one, as after restoring the state of another cluster, a new one takes its place. It is still
//! asked for from time to time, since an operator may put it back on one server.
//! Limits: [`RESEAL_BATCH`] variables are sealed anew at a time.

use std::collections::BTreeSet;

use model::{RootKey, RootKeyId, RootKeyLifetimes, RootKeyState, Timestamp, VariableKey};
use state::State;
use state::apply::KeyringCommand;
use state::tables::CsiKey;

/// Variables that are sealed anew at a time.
pub const RESEAL_BATCH: usize = 8;

/// A server's local knowledge of root keys, outside the state.
#[derive(Debug, Clone, Default)]
pub struct Holdings {
    /// Keys that it holds.
    pub held: BTreeSet<RootKeyId>,
    /// Keys that every other server denied having.
    pub lost: BTreeSet<RootKeyId>,
    /// Whether it is time to ask for the lost keys again; they count as lost until they are held.
    pub asks_again: bool,
    /// Whether it leads.
    pub leads: bool,
    /// The lifetimes of root keys.
    pub lifetimes: RootKeyLifetimes,
}

/// One thing to do.
#[derive(Debug, Clone, PartialEq)]
pub enum KeyringTask {
    /// Ask the other servers for a key.
    Fetch(RootKeyId),
    /// Make a new active key.
    Make,
    /// Have the servers agree on this.
    Propose(KeyringCommand),
    /// Seal these variables with the active key.
    Reseal(Vec<VariableKey>),
    /// Seal the secrets of this CSI volume with the active key.
    ResealVolume(CsiKey),
}

/// Returns the tasks that are due now. A task is returned again until its result shows in the state or the holdings.
#[must_use]
pub fn duties(state: &State, now: Timestamp, server: &Holdings) -> Vec<KeyringTask> {
    let missing = state.root_keys().map(|key| key.id).filter(|id| !server.held.contains(id));
    let mut tasks: Vec<KeyringTask> =
        missing.filter(|id| server.asks_again || !server.lost.contains(id)).map(KeyringTask::Fetch).collect();
    if !server.leads {
        return tasks;
    }
    let RootKeyLifetimes { rotate_after, forget_after } = server.lifetimes;
    let usable =
        |key: &RootKey| !server.lost.contains(&key.id) && now.since(active_since(key)) < rotate_after;
    let is_old =
        |key: &RootKey| now.since(active_since(key)).0 > rotate_after.0.saturating_add(forget_after.0);
    if !state.active_root_key().is_some_and(|key| usable(key)) {
        tasks.push(KeyringTask::Make);
    }
    for key in state.root_keys() {
        match key.state {
            RootKeyState::Prepublished if key.publish_time <= now => {
                tasks.push(KeyringTask::Propose(KeyringCommand::Activate(key.id)));
            }
            RootKeyState::Rekeying => tasks.push(reseal(state, key, server)),
            RootKeyState::Inactive if is_old(key) && !state.needs_root_key(key.id) => {
                tasks.push(KeyringTask::Propose(KeyringCommand::Remove { id: key.id, force: false }));
            }
            RootKeyState::Prepublished | RootKeyState::Inactive | RootKeyState::Active => {}
        }
    }
    tasks
}

/// Returns the time at which the next prepublished key becomes active.
#[must_use]
pub fn next_deadline(state: &State) -> Option<Timestamp> {
    let waiting = state.root_keys().filter(|key| key.state == RootKeyState::Prepublished);
    waiting.map(|key| key.publish_time).min()
}

fn active_since(key: &RootKey) -> Timestamp {
    key.create_time.max(key.publish_time)
}

/// The next secrets that a key sealed; once there are none, or the key is lost, its work is over.
fn reseal(state: &State, key: &RootKey, server: &Holdings) -> KeyringTask {
    if let Some(volume) = state.csi().sealed_by(key.id).next().filter(|_| !server.lost.contains(&key.id)) {
        return KeyringTask::ResealVolume(volume.clone());
    }
    let sealed = state.variables().filter(|variable| variable.items.key == key.id);
    let batch: Vec<VariableKey> = sealed.map(|variable| variable.key.clone()).take(RESEAL_BATCH).collect();
    if batch.is_empty() || server.lost.contains(&key.id) {
        KeyringTask::Propose(KeyringCommand::Rekeyed(key.id))
    } else {
        KeyringTask::Reseal(batch)
    }
}
