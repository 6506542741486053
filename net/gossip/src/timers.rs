//! Timers and messages that `foca` asks for, as actions.
//!
//! Purpose: datagrams become actions, timers go into a table of the machine.
//! Limits: keeps nothing between two events but the timers.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use foca::{Notification, Runtime, Timer};
use primitives::{Nanos, Timestamp};

use crate::{Action, Identity};

/// Timers in the order in which they are due; those of one time in the order of their making.
#[derive(Debug, Default)]
pub(crate) struct Timers {
    due: BTreeMap<(Timestamp, u64), Timer<Identity>>,
    made: u64,
}

impl Timers {
    /// Takes the next timer that is due.
    pub(crate) fn next_due(&mut self, now: Timestamp) -> Option<Timer<Identity>> {
        let first = self.due.first_entry()?;
        (first.key().0 <= now).then(|| first.remove())
    }

    /// Returns the time at which the next timer is due.
    pub(crate) fn next(&self) -> Option<Timestamp> {
        self.due.first_key_value().map(|((at, _), _)| *at)
    }
}

/// Takes down what `foca` wants while it handles one event.
pub(crate) struct FocaRuntime<'a> {
    pub(crate) now: Timestamp,
    pub(crate) timers: &'a mut Timers,
    pub(crate) actions: &'a mut Vec<Action>,
    /// Set when a server came, went, or changed its identity.
    pub(crate) changed: &'a mut bool,
}

impl Runtime<Identity> for FocaRuntime<'_> {
    fn notify(&mut self, notification: Notification<'_, Identity>) {
        *self.changed |= match notification {
            Notification::MemberUp(_)
            | Notification::MemberDown(_)
            | Notification::Rename(..)
            | Notification::Rejoin(_) => true,
            Notification::Active | Notification::Idle | Notification::Defunct => false,
        };
    }

    fn send_to(&mut self, to: Identity, data: &[u8]) {
        self.actions.push(Action::Send { to, datagram: Bytes::copy_from_slice(data) });
    }

    fn submit_after(&mut self, event: Timer<Identity>, after: Duration) {
        self.timers.made += 1;
        self.timers.due.insert((self.now + Nanos::from(after), self.timers.made), event);
    }
}
