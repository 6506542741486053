//! Contact with the servers, as the session last found it.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use lifecycle::gc::NeededDisks;
use model::{Nanos, NodeStatus};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::{Registered, Registration};

/// The state of the client's contact with its servers.
pub(crate) struct Contact {
    pub(crate) registration: watch::Sender<Registration>,
    /// The last time that a server heard from this client, and its terms then.
    heard: Mutex<Option<(Instant, Registered)>>,
    /// The drain that this client has asked for because its agent leaves.
    pub(crate) drain: Mutex<Option<ShutdownDrain>>,
    /// The sticky disks that the servers last wanted kept.
    pub(crate) disks: Mutex<NeededDisks>,
    /// Whether the servers last called the node ineligible.
    ineligible: AtomicBool,
}

/// A drain before the agent leaves. Servers take any registration for the agent's return, and end the drain.
#[derive(Clone, Copy)]
pub(crate) struct ShutdownDrain {
    pub(crate) began: Instant,
    /// Zero is no deadline, and a negative one has everything stopped at once.
    pub(crate) deadline: Nanos,
    pub(crate) ignore_system_jobs: bool,
}

impl ShutdownDrain {
    /// Whether there is still time for other nodes to fetch disks. A forced drain stops its tasks at once, and has the time that
    /// they may take to end.
    pub(crate) fn may_wait_for_disks(&self) -> bool {
        self.deadline <= Nanos::ZERO || self.began.elapsed() < self.deadline.to_duration()
    }

    /// Returns the deadline for asking again.
    pub(crate) fn remaining(&self) -> Nanos {
        if self.deadline <= Nanos::ZERO {
            return self.deadline;
        }
        let left = self.deadline.to_duration().saturating_sub(self.began.elapsed());
        Nanos::from(left).max(Nanos(1))
    }
}

impl Default for Contact {
    fn default() -> Self {
        Self {
            registration: watch::Sender::new(Registration::Pending),
            heard: Mutex::new(None),
            drain: Mutex::new(None),
            disks: Mutex::default(),
            ineligible: AtomicBool::new(false),
        }
    }
}

impl Contact {
    pub(crate) fn set_ineligible(&self, ineligible: bool) {
        self.ineligible.store(ineligible, Ordering::Relaxed);
    }

    /// Returns the node's status, and whether it is eligible.
    pub(crate) fn standing(&self) -> (NodeStatus, bool) {
        let status = match *self.registration.borrow() {
            Registration::Registered(_) => NodeStatus::Ready,
            Registration::Pending if self.last_heard().is_none() => NodeStatus::Init,
            Registration::Pending | Registration::Refused(_) => NodeStatus::Disconnected,
        };
        (status, !self.ineligible.load(Ordering::Relaxed))
    }

    /// A server has answered a registration or a ping.
    pub(crate) fn was_heard(&self, registered: Registered) {
        *self.heard.lock() = Some((Instant::now(), registered));
    }

    /// Returns the time since a server last heard from this client.
    pub(crate) fn last_heard(&self) -> Option<Duration> {
        self.heard.lock().map(|(heard, _)| heard.elapsed())
    }

    /// Returns the time since the servers may have given this client up. An agent that has been frozen learns of that
    /// only later.
    pub(crate) fn overdue(&self) -> Duration {
        let Some((heard, Registered { ping_every, grace })) = *self.heard.lock() else {
            return Duration::ZERO;
        };
        heard.elapsed().saturating_sub(grace.max(ping_every.saturating_mul(2)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TERMS: Registered =
        Registered { ping_every: Duration::from_secs(1), grace: Duration::from_secs(2) };

    #[test]
    fn a_client_is_overdue_after_its_grace_but_not_between_two_pings() {
        let contact = Contact::default();
        let heard =
            Instant::now().checked_sub(Duration::from_secs(30)).expect("the host has been up for that long");
        let patient = Registered { grace: Duration::from_mins(5), ..TERMS };
        let slow = Registered { ping_every: Duration::from_secs(20), ..TERMS };
        let overdue = [TERMS, patient, slow].map(|terms| {
            *contact.heard.lock() = Some((heard, terms));
            contact.overdue().as_secs() / 10
        });
        assert_eq!(overdue, [2, 0, 0]);
    }

    #[test]
    fn a_client_that_no_server_has_accepted_is_not_ready() {
        let contact = Contact::default();
        assert_eq!(contact.standing().0, NodeStatus::Init);
        contact.registration.send_replace(Registration::Refused("a clone".into()));
        assert_eq!(contact.standing().0, NodeStatus::Disconnected);
    }

    #[test]
    fn a_client_that_lost_its_servers_is_disconnected_and_keeps_its_eligibility() {
        let contact = Contact::default();
        contact.was_heard(TERMS);
        contact.set_ineligible(true);
        assert_eq!(contact.standing(), (NodeStatus::Disconnected, false));
    }
}
