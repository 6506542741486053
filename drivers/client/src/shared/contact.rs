//! Contact with the servers, as the session last found it.

use std::time::{Duration, Instant};

use model::Nanos;
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::Registration;

/// The state of the client's contact with its servers.
pub(crate) struct Contact {
    pub(crate) registration: watch::Sender<Registration>,
    /// The last time that a server heard from this client.
    heard: Mutex<Option<Instant>>,
    /// The drain that this client has asked for because its agent leaves.
    pub(crate) drain: Mutex<Option<ShutdownDrain>>,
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
        }
    }
}

impl Contact {
    /// A server has answered a registration or a ping.
    pub(crate) fn was_heard(&self) {
        *self.heard.lock() = Some(Instant::now());
    }

    /// Returns the time since a server last heard from this client.
    pub(crate) fn last_heard(&self) -> Option<Duration> {
        self.heard.lock().map(|heard| heard.elapsed())
    }
}
