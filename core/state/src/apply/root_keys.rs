//! Root keys: added, made active, and forgotten once nothing needs them.

use model::{PublicKey, RootKey, RootKeyId, RootKeyState, Timestamp};
use serde::{Deserialize, Serialize};

use super::{ApplyError, Change, Table};
use crate::State;
use crate::txn::Txn;

/// A write of root keys.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum KeyringCommand {
    /// Adds a key that most servers have by now.
    Add {
        /// Its id.
        id: RootKeyId,
        /// The public part of its signing key.
        public: PublicKey,
        /// The activation time; none to activate it at once.
        publish_time: Option<Timestamp>,
        /// Has everything that older keys sealed be sealed anew.
        full: bool,
    },
    /// Makes a key active whose time has come.
    Activate(RootKeyId),
    /// Says that nothing is sealed by a key any more.
    Rekeyed(RootKeyId),
    /// Forgets a key.
    Remove {
        /// The key.
        id: RootKeyId,
        /// Also if something needs it, which is lost then.
        force: bool,
    },
}

impl State {
    /// Whether a variable, the secrets of a volume, or the identity of an allocation that has not ended, needs a key.
    #[must_use]
    pub fn needs_root_key(&self, id: RootKeyId) -> bool {
        let signs = |alloc: &model::Alloc| self.signing_key(alloc).is_some_and(|key| key.id == id);
        self.variables().any(|variable| variable.items.key == id)
            || self.csi().sealed_by(id).next().is_some()
            || self.allocs().any(|alloc| !alloc.is_terminal() && signs(alloc))
    }
}

impl Txn<'_> {
    pub(super) fn change_keyring(&mut self, command: &KeyringCommand) -> Result<(), ApplyError> {
        match command {
            KeyringCommand::Add { id, public, publish_time, full } => {
                if self.state.root_key(*id).is_some() {
                    return Ok(());
                }
                let key = RootKey {
                    id: *id,
                    state: RootKeyState::Prepublished,
                    public: public.clone(),
                    create_time: self.now(),
                    publish_time: publish_time.unwrap_or(Timestamp::NEVER),
                    active_index: 0,
                    create_index: self.index(),
                    modify_index: self.index(),
                };
                match publish_time {
                    Some(_) => self.store_root_key(key),
                    None => self.activate(key, *full),
                }
            }
            KeyringCommand::Activate(id) => {
                let key = self.known_key(*id)?;
                if key.state == RootKeyState::Prepublished {
                    self.activate(key, false);
                }
            }
            KeyringCommand::Rekeyed(id) => {
                let key = self.known_key(*id)?;
                if key.state == RootKeyState::Rekeying {
                    self.store_root_key(RootKey { state: RootKeyState::Inactive, ..key });
                }
            }
            KeyringCommand::Remove { id, force } => {
                let key = self.known_key(*id)?;
                if key.state == RootKeyState::Active {
                    return Err(ApplyError::RootKeyActive(*id));
                }
                if !force && self.state.needs_root_key(*id) {
                    return Err(ApplyError::RootKeyInUse(*id));
                }
                self.state.remove_root_key(*id);
                self.changes.push(Change::Table(Table::RootKeys));
            }
        }
        Ok(())
    }

    fn known_key(&self, id: RootKeyId) -> Result<RootKey, ApplyError> {
        self.state.root_key(id).map(|key| RootKey::clone(key)).ok_or(ApplyError::RootKeyNotFound(id))
    }

    /// Makes a key the active one; with `full`, what the others sealed is to be sealed anew.
    fn activate(&mut self, key: RootKey, full: bool) {
        let others: Vec<RootKey> = self.state.root_keys().map(|other| RootKey::clone(other)).collect();
        for other in others.into_iter().filter(|other| other.id != key.id) {
            let state = match other.state {
                RootKeyState::Prepublished => continue,
                RootKeyState::Active | RootKeyState::Inactive | RootKeyState::Rekeying if full => {
                    RootKeyState::Rekeying
                }
                RootKeyState::Active => RootKeyState::Inactive,
                RootKeyState::Inactive | RootKeyState::Rekeying => continue,
            };
            self.store_root_key(RootKey { state, ..other });
        }
        let active_index = self.index();
        self.store_root_key(RootKey { state: RootKeyState::Active, active_index, ..key });
    }

    fn store_root_key(&mut self, mut key: RootKey) {
        key.modify_index = self.index();
        self.state.put_root_key(key);
        self.changes.push(Change::Table(Table::RootKeys));
    }
}
