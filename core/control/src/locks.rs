//! Takes locks of variables from holders who give no sign of life.
//!
//! ```text
//!  acquired or renewed ──▶ waits for the lock's TTL ──▶ its end is proposed
//!          ▲                         │
//!          └──────── renewed ────────┘
//! ```
//! Time is measured from when this leader saw the sign, never from the time in the state: clocks of two leaders may
//! differ. A new leader gives every holder a full TTL. A renewal that overtakes the proposal wins, since the proposal
//! names the sign after which it waited. Limits: one entry per lock.

use std::collections::{BTreeMap, BTreeSet};

use model::{LockId, Timestamp, VariableKey};
use state::apply::VariableCommand;
use state::{Command, State};

/// The machine.
#[derive(Debug, Default)]
pub struct Locks {
    held: BTreeMap<VariableKey, HeldLock>,
    deadlines: BTreeSet<(Timestamp, VariableKey)>,
}

#[derive(Debug, Clone, Copy)]
struct HeldLock {
    id: LockId,
    /// Index of the last sign of life.
    renewed: u64,
    deadline: Timestamp,
}

impl Locks {
    /// Looks at a variable that changed.
    pub fn note(&mut self, now: Timestamp, state: &State, key: &VariableKey) {
        let lock = state.variable(key).and_then(|variable| variable.lock.as_ref());
        let known = self.held.get(key).copied();
        if let Some((known, lock)) = known.zip(lock)
            && (known.id, known.renewed) == (lock.id, lock.renewed)
        {
            return;
        }
        self.forget(key);
        if let Some(lock) = lock {
            let deadline = now + lock.ttl;
            self.held.insert(key.clone(), HeldLock { id: lock.id, renewed: lock.renewed, deadline });
            self.deadlines.insert((deadline, key.clone()));
        }
    }

    /// Gives every holder a full TTL, after a time in which none could renew.
    pub fn restart_ttls(&mut self, now: Timestamp, state: &State) {
        for key in std::mem::take(self).held.keys() {
            self.note(now, state, key);
        }
    }

    /// Ends the locks whose time is over.
    pub fn tick(&mut self, now: Timestamp) -> Vec<Command> {
        let mut ended = Vec::new();
        while let Some((_, key)) = self.deadlines.first().filter(|(deadline, _)| *deadline <= now).cloned() {
            if let Some(HeldLock { id: lock, renewed, .. }) = self.forget(&key) {
                ended.push(Command::Variables(Box::new(VariableCommand::Expire { key, lock, renewed })));
            }
        }
        ended
    }

    /// Returns the next time at which [`Self::tick`] has work.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines.first().map(|(deadline, _)| *deadline)
    }

    fn forget(&mut self, key: &VariableKey) -> Option<HeldLock> {
        let held = self.held.remove(key)?;
        self.deadlines.remove(&(held.deadline, key.clone()));
        Some(held)
    }
}
