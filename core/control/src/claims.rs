//! Claims to new room: workers plan beside each other, and the first plan that arrives need not be the one whose
//! turn it is.
//!
//! An evaluation that was woken for room has a claim to it until it has answered. Limits: [`PATIENCE`] for each claim, so
//! that a worker that is gone holds nobody up for longer; [`MAX_LOOKS`] claims are compared with a plan.

use std::collections::BTreeMap;

use model::{Nanos, Timestamp};

use crate::turn::Turn;

/// The time for which room is held for an evaluation that was woken for it.
pub const PATIENCE: Nanos = Nanos::from_secs(1);
/// Claims that are looked at to find one that a plan is in the way of.
pub const MAX_LOOKS: usize = 256;

/// A claim to room that was made after an index.
#[derive(Debug, Clone, Copy)]
struct Claim {
    after: u64,
    until: Timestamp,
}

/// The claims of all woken evaluations.
#[derive(Debug, Default)]
pub struct Claims(BTreeMap<Turn, Claim>);

impl Claims {
    /// There is room since `after` that an evaluation may take.
    pub fn add(&mut self, now: Timestamp, turn: Turn, after: u64) {
        self.0.insert(turn, Claim { after, until: now + PATIENCE });
    }

    /// The evaluation has answered, or is gone.
    pub fn remove(&mut self, turn: &Turn) {
        self.0.remove(turn);
    }

    /// The best evaluation whose room somebody else would take by a plan that was made on the state of `index`, and until
    /// when that room is kept.
    #[must_use]
    pub fn ahead_of(&self, now: Timestamp, turn: &Turn, index: u64) -> Option<(Turn, Timestamp)> {
        let mut better = self.0.range(..turn).take(MAX_LOOKS);
        let (owner, claim) = better.find(|(_, claim)| claim.after < index && claim.until > now)?;
        Some((*owner, claim.until))
    }
}
