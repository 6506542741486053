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

use model::{DateTrust, Nanos, RootKey, RootKeyId, RootKeyLifetimes, RootKeyState, Timestamp, VariableKey};
use state::State;
use state::apply::KeyringCommand;
use state::tables::CsiKey;

use crate::identity::longest_ttl;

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
    /// The trust in its date.
    pub trust: DateTrust,
}

/// One thing to do.
#[derive(Debug, Clone, PartialEq)]
pub enum KeyringTask {
    /// Ask the other servers for a key.
    Fetch(RootKeyId),
    /// Make a new active key.
    Make,
    /// Make a key that is published now and becomes active then, so that verifiers which cache keys know it in time.
    Prepublish(Timestamp),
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
    tasks.extend(rotation(state, now, server));
    for key in state.root_keys() {
        match key.state {
            RootKeyState::Prepublished if key.publish_time <= now => {
                tasks.push(KeyringTask::Propose(KeyringCommand::Activate(key.id)));
            }
            RootKeyState::Rekeying => tasks.push(reseal(state, key, server)),
            RootKeyState::Inactive if is_obsolete(state, now, key, server) => {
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

/// Returns the next step towards a successor of the active key, if one is due.
fn rotation(state: &State, now: Timestamp, server: &Holdings) -> Option<KeyringTask> {
    // A key from after the state's own date was made before the clock was rewound, and would not be replaced for long.
    let is_sound = |key: &RootKey| !server.lost.contains(&key.id) && key.create_time <= state.now;
    let Some(active) = state.active_root_key().filter(|key| is_sound(key)) else {
        return Some(KeyringTask::Make);
    };

    let lifetime = server.lifetimes.rotate_after;
    let end = active_since(active) + lifetime;
    let is_successor = |key: &RootKey| key.state == RootKeyState::Prepublished && key.publish_time <= end;
    if state.root_keys().any(|key| is_successor(key)) {
        None
    } else if end <= now {
        Some(KeyringTask::Make)
    } else {
        (end.since(now) <= Nanos(lifetime.0 / 2)).then_some(KeyringTask::Prepublish(end))
    }
}

/// Whether an inactive key is old, and nothing that it has sealed or signed is still in use.
fn is_obsolete(state: &State, now: Timestamp, key: &RootKey, server: &Holdings) -> bool {
    let RootKeyLifetimes { rotate_after, forget_after } = server.lifetimes;
    let old_at =
        (active_since(key) + rotate_after + forget_after).max(server.trust.earliest_end(forget_after));
    if now <= old_at || state.needs_root_key(key.id) {
        return false;
    }

    // Until it was replaced, it signed the expiring identities of all allocations.
    let later = state.root_keys().filter(|other| other.active_index > key.active_index);
    let Some(successor) = later.min_by_key(|other| other.active_index) else { return true };
    let holders = state
        .allocs()
        .filter(|alloc| !alloc.client_terminal() && alloc.create_index < successor.active_index);
    let ttl = holders.map(|alloc| longest_ttl(alloc)).max().unwrap_or_default();
    ttl == Nanos::ZERO || active_since(successor) + ttl + forget_after < now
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
