//! Writes of intentions.

use model::{Intention, MAX_INTENTIONS, Name, ServiceKey};
use serde::{Deserialize, Serialize};

use super::{ApplyError, Change, Table};
use crate::txn::Txn;

/// Every write about intentions.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum IntentionCommand {
    /// Stores an intention.
    Put {
        /// The intention.
        intention: Box<Intention>,
        /// Whether it may take the place of one with the same source and destination.
        replace: bool,
    },
    /// Removes an intention.
    Delete {
        /// Its source.
        source: ServiceKey,
        /// Its destination.
        destination: ServiceKey,
    },
}

impl Txn<'_> {
    pub(super) fn change_intentions(&mut self, command: &IntentionCommand) -> Result<(), ApplyError> {
        match command {
            IntentionCommand::Put { intention, replace } => {
                self.check_room(intention, *replace)?;
                self.state.put_intention(Intention::clone(intention));
            }
            IntentionCommand::Delete { source, destination } => {
                if !self.state.remove_intention(source, destination) {
                    return Err(ApplyError::IntentionNotFound);
                }
            }
        }
        self.changes.push(Change::Table(Table::Intentions));
        Ok(())
    }

    fn check_room(&self, intention: &Intention, replace: bool) -> Result<(), ApplyError> {
        let namespace = &intention.destination.namespace;
        if &**namespace != ServiceKey::ANY && self.state.namespace(namespace).is_none() {
            return Err(ApplyError::NamespaceNotFound(Name::clone(namespace)));
        }

        match self.state.intention(&intention.source, &intention.destination) {
            Some(_) if !replace => Err(ApplyError::IntentionExists),
            None if self.state.intentions_in(namespace).count() >= MAX_INTENTIONS => {
                Err(ApplyError::TooManyIntentions)
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Removes the intentions that name a deleted namespace, so that a later one of that name inherits no rights.
    pub(super) fn forget_intentions_of(&mut self, namespace: &Name) {
        let names_it = |intention: &&Intention| {
            intention.source.namespace == *namespace || intention.destination.namespace == *namespace
        };
        let stale: Vec<Intention> = self.state.intentions().filter(names_it).cloned().collect();
        for Intention { source, destination, .. } in stale {
            self.state.remove_intention(&source, &destination);
        }
    }
}
