//! Contact with the servers, as the session last found it.

use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::watch;

use crate::Registration;

/// The state of the client's contact with its servers.
pub(crate) struct Contact {
    pub(crate) registration: watch::Sender<Registration>,
    /// The last time that a server heard from this client.
    heard: Mutex<Option<Instant>>,
}

impl Default for Contact {
    fn default() -> Self {
        Self { registration: watch::Sender::new(Registration::Pending), heard: Mutex::new(None) }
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
