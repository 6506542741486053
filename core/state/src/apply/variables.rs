//! Variables and their locks.
//!
//! ```text
//!           acquire                    release
//!  free ──────────────▶ held by an id ─────────▶ free
//!   ▲                    │ not renewed within its TTL: the leader says so
//!   └── delay is over ── nobody's ◀┘
//! ```
//! Only who names the id of a lock writes what it protects. That a lock was not renewed is never concluded from the
//! clock of an entry: the leader measures it, and names the sign of life after which it waited.

use std::sync::Arc;

use model::{LockId, RootKeyId, Sealed, Timestamp, Variable, VariableKey, VariableLock};
use serde::{Deserialize, Serialize};

use super::{ApplyError, Change, Reply};
use crate::txn::Txn;

/// A write of variables.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum VariableCommand {
    /// Creates a variable or replaces its items.
    Write {
        /// The variable's namespace and path.
        key: VariableKey,
        /// The items.
        items: Sealed,
        /// Only if it was last changed at this index; 0 means that it must be new.
        cas: Option<u64>,
        /// The lock that the writer holds.
        lock: Option<LockId>,
    },
    /// Forgets a variable, if there is one.
    Delete {
        /// The variable's namespace and path.
        key: VariableKey,
        /// Only if it was last changed at this index.
        cas: Option<u64>,
    },
    /// Takes the lock of a variable, which is created if it is new.
    Acquire {
        /// The variable's namespace and path.
        key: VariableKey,
        /// The items.
        items: Sealed,
        /// Leaves the items of a variable that is there.
        keep_items: bool,
        /// The lock.
        lock: VariableLock,
    },
    /// Says that the holder of a lock is alive.
    Renew {
        /// The variable's namespace and path.
        key: VariableKey,
        /// The lock.
        lock: LockId,
    },
    /// Gives a lock back.
    Release {
        /// The variable's namespace and path.
        key: VariableKey,
        /// The lock.
        lock: LockId,
    },
    /// Takes a lock from a holder who gave no sign of life in time.
    Expire {
        /// The variable's namespace and path.
        key: VariableKey,
        /// The lock.
        lock: LockId,
        /// The last sign that the leader knows of; does nothing if there was another one.
        renewed: u64,
    },
    /// Seals the same items with another key, unless they changed meanwhile.
    Reseal(Vec<Resealed>),
}

/// Items that were sealed anew.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Resealed {
    /// The key of the variable.
    pub key: VariableKey,
    /// Index at which it was last changed.
    pub modify_index: u64,
    /// The key that they were sealed with.
    pub before: RootKeyId,
    /// The items.
    pub items: Sealed,
}

impl Txn<'_> {
    pub(super) fn change_variables(&mut self, command: &VariableCommand) -> Result<Reply, ApplyError> {
        match command {
            VariableCommand::Write { key, items, cas, lock } => self.write_variable(key, items, *cas, *lock),
            VariableCommand::Delete { key, cas } => self.delete_variable(key, *cas),
            VariableCommand::Acquire { key, items, keep_items, lock } => {
                let items = match self.state.variable(key) {
                    Some(known) if *keep_items => known.items.clone(),
                    Some(_) | None => items.clone(),
                };
                self.acquire_lock(key, items, lock)
            }
            VariableCommand::Renew { key, lock } => {
                let mut variable = self.held(key, *lock)?;
                if let Some(lock) = &mut variable.lock {
                    lock.renewed = self.index();
                }
                // Nobody who waits for the variable learns anything new.
                let variable = Arc::new(variable);
                self.state.variables.insert(key.clone(), Arc::clone(&variable));
                self.changes.push(Change::LockRenewed(key.clone()));
                Ok(Reply::Variable(variable))
            }
            VariableCommand::Release { key, lock } => {
                let variable = self.held(key, *lock)?;
                Ok(self.store_variable(Variable { lock: None, ..variable }))
            }
            VariableCommand::Expire { key, lock, renewed } => {
                let variable = self.held(key, *lock)?;
                let Some(held) = variable.lock.as_ref().filter(|held| held.renewed == *renewed) else {
                    return Ok(Reply::Done);
                };
                let free_at = self.now() + held.delay;
                Ok(self.store_variable(Variable { lock: None, free_at, ..variable }))
            }
            VariableCommand::Reseal(all) => {
                all.iter().for_each(|one| self.reseal(one));
                Ok(Reply::Done)
            }
        }
    }

    fn write_variable(
        &mut self,
        key: &VariableKey,
        items: &Sealed,
        cas: Option<u64>,
        lock: Option<LockId>,
    ) -> Result<Reply, ApplyError> {
        let known = self.state.variable(key).cloned();
        let held = known.as_ref().and_then(|known| known.lock.as_ref()).map(|held| held.id);
        if held != lock {
            return Err(ApplyError::VariableLocked(key.clone()));
        }
        check_index(known.as_ref(), cas)?;
        self.state.check_variable_quota(key, items.data.0.len())?;
        let variable = self.with_items(key, known.as_deref(), items.clone());
        Ok(self.store_variable(variable))
    }

    fn delete_variable(&mut self, key: &VariableKey, cas: Option<u64>) -> Result<Reply, ApplyError> {
        let known = self.state.variable(key).cloned();
        if known.as_ref().is_some_and(|known| known.lock.is_some()) {
            return Err(ApplyError::VariableLocked(key.clone()));
        }
        check_index(known.as_ref(), cas)?;
        if known.is_some() {
            self.state.remove_variable(key);
            self.changes.push(Change::Variable(key.clone()));
        }
        Ok(Reply::Done)
    }

    fn acquire_lock(
        &mut self,
        key: &VariableKey,
        items: Sealed,
        lock: &VariableLock,
    ) -> Result<Reply, ApplyError> {
        let known = self.state.variable(key).cloned();
        if known.as_ref().is_some_and(|known| known.lock.is_some() || known.free_at > self.now()) {
            return Err(ApplyError::VariableLocked(key.clone()));
        }
        self.state.check_variable_quota(key, items.data.0.len())?;
        let lock = VariableLock { renewed: self.index(), ..lock.clone() };
        let variable = self.with_items(key, known.as_deref(), items);
        Ok(self.store_variable(Variable { lock: Some(lock), free_at: Timestamp::NEVER, ..variable }))
    }

    /// The variable, if that lock is on it.
    fn held(&self, key: &VariableKey, lock: LockId) -> Result<Variable, ApplyError> {
        let variable = self.state.variable(key);
        let held = variable.filter(|one| one.lock.as_ref().is_some_and(|held| held.id == lock));
        held.map(|variable| Variable::clone(variable)).ok_or_else(|| ApplyError::VariableLocked(key.clone()))
    }

    fn with_items(&self, key: &VariableKey, known: Option<&Variable>, items: Sealed) -> Variable {
        Variable {
            key: key.clone(),
            items,
            lock: known.and_then(|known| known.lock.clone()),
            free_at: known.map_or(Timestamp::NEVER, |known| known.free_at),
            create_index: known.map_or(self.index(), |known| known.create_index),
            create_time: known.map_or(self.now(), |known| known.create_time),
            modify_index: self.index(),
            modify_time: self.now(),
        }
    }

    fn store_variable(&mut self, variable: Variable) -> Reply {
        let variable = Arc::new(Variable { modify_index: self.index(), ..variable });
        self.changes.push(Change::Variable(variable.key.clone()));
        self.state.put_variable(Arc::clone(&variable));
        Reply::Variable(variable)
    }

    /// Nobody sees a difference: indexes stay, so that a compare-and-set goes on working.
    fn reseal(&mut self, one: &Resealed) {
        let Some(known) = self.state.variable(&one.key) else { return };
        if known.modify_index == one.modify_index && known.items.key == one.before {
            let variable = Variable { items: one.items.clone(), ..Variable::clone(known) };
            self.state.variables.insert(one.key.clone(), Arc::new(variable));
        }
    }
}

fn check_index(known: Option<&Arc<Variable>>, cas: Option<u64>) -> Result<(), ApplyError> {
    let index = known.map_or(0, |known| known.modify_index);
    match cas {
        Some(wanted) if wanted != index => Err(ApplyError::VariableConflict(known.cloned())),
        Some(_) | None => Ok(()),
    }
}
