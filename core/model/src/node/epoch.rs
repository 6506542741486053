//! The epochs of a client's state, by which servers tell it from an older copy.
//!
//! An agent that holds data begins one at its start, and names it by that date. Epochs travel as attributes, which servers of any
//! release store, and which the registration of a client before 0.4 removes.

use serde::{Deserialize, Serialize};

use super::Node;
use crate::{Name, Timestamp};

const CURRENT: &str = "unique.client.epoch";
const SEEN: &str = "unique.client.epoch.seen";
const MISSED: &str = "unique.client.epoch.missed";

/// What a client says about its state when it registers. Servers keep only `current`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct EpochClaim {
    /// The epoch that it registers with.
    pub current: Timestamp,
    /// The date up to which its state has been through all epochs, or an operator has accepted that it has not.
    pub seen: Timestamp,
    /// An epoch over which it has been refused, since the servers may forget the node meanwhile.
    pub missed: Timestamp,
}

impl Node {
    /// Returns the epoch of its client's state; never, if it names none.
    #[must_use]
    pub fn epoch(&self) -> Timestamp {
        self.date_attribute(CURRENT).unwrap_or(Timestamp::NEVER)
    }

    /// Returns its client's claim; none from a release before 0.4 or a new state, and once it is registered.
    #[must_use]
    pub fn epoch_claim(&self) -> Option<EpochClaim> {
        let missed = self.date_attribute(MISSED).unwrap_or(Timestamp::NEVER);
        Some(EpochClaim { current: self.epoch(), seen: self.date_attribute(SEEN)?, missed })
    }

    /// Adds a claim to its registration.
    pub fn claim_epoch(&mut self, EpochClaim { current, seen, missed }: EpochClaim) {
        let optional =
            [(CURRENT, current), (MISSED, missed)].into_iter().filter(|(_, date)| !date.is_never());
        for (key, date) in optional.chain([(SEEN, seen)]) {
            self.attributes.insert(key.into(), date.to_string().into());
        }
    }

    /// Removes all of the claim but the current epoch.
    pub fn drop_epoch_claim(&mut self) {
        self.attributes.remove(SEEN);
        self.attributes.remove(MISSED);
    }

    /// Takes the epoch of another record of this node, or its lack of one.
    pub fn take_epoch_of(&mut self, other: &Self) {
        match other.attributes.get(CURRENT) {
            Some(epoch) => self.attributes.insert(CURRENT.into(), Name::clone(epoch)),
            None => self.attributes.remove(CURRENT),
        };
    }

    /// Returns its attributes without the epoch, which changes nothing about what it can run.
    pub fn lasting_attributes(&self) -> impl Iterator<Item = (&Name, &Name)> {
        self.attributes.iter().filter(|(key, _)| ***key != *CURRENT)
    }

    fn date_attribute(&self, key: &str) -> Option<Timestamp> {
        Timestamp::parse(self.attributes.get(key)?)
    }
}
