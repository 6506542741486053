//! Correction of the region's date.
//!
//! The state's date is the latest of all entries, so one entry from the future would stop it until then. A leader whose clock stays
//! well behind that date has it rewound, unless the other servers contradict its clock.

use model::{Nanos, Timestamp};
use state::Command;

use super::Leader;
use super::proposals::Purpose;
use crate::server::Action;

/// A smaller lead passes by itself. Rewinding needs feature level 3, so ordinary skew must not cause it.
const TOLERATED_LEAD: Nanos = Nanos::from_mins(2);
/// The time for which the leader's clock has to disagree: for a moment it may be the one that is wrong.
const CONFIRMATION: Nanos = Nanos::from_secs(10);
/// The start of 2020. A host with an earlier date has lost its clock.
const EARLIEST_DATE: Timestamp = Timestamp(1_577_836_800_000_000_000);

/// The progress of a rewind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Rewind {
    NotNeeded,
    /// The state's date has been in the future since then.
    Confirming(Timestamp),
    Proposed,
}

impl Rewind {
    pub(super) fn deadline(self) -> Option<Timestamp> {
        match self {
            Self::Confirming(since) => Some(since + CONFIRMATION),
            Self::NotNeeded | Self::Proposed => None,
        }
    }
}

impl Leader {
    pub(crate) fn check_date(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        let since = match self.rewind {
            Rewind::NotNeeded => now,
            Rewind::Confirming(since) => since,
            Rewind::Proposed => return,
        };
        let command = Command::RewindClock { to: now, launch_from: since };
        let is_ahead = now >= EARLIEST_DATE && self.snapshot.now.since(now) > TOLERATED_LEAD;

        if !is_ahead || self.is_clock_outvoted || !self.all_know(&command) {
            self.rewind = Rewind::NotNeeded;
        } else if now < since + CONFIRMATION {
            self.rewind = Rewind::Confirming(since);
        } else {
            self.rewind = Rewind::Proposed;
            self.propose(now, Purpose::Rewind, command, actions);
        }
    }
}
