//! The attempts to end a task's processes.
//!
//! ```text
//!  signalled ── no exit in time, or failed when overdue ──▶ killing
//!    ▲   │ failed                                             │ failed
//!    │   ▼                                                    │
//!    paused ◀─────────────────────────────────────────────────┘
//! ```
//! Every round begins with the signal, so a task whose driver was unreachable still gets its kill timeout. Limits: one round
//! per [`RETRY_PAUSE`], until the task is gone.

use model::{Nanos, Uptime};

use super::{Action, TaskRules};

/// The time that a driver may take beyond the kill timeout before the task is killed by force.
pub const STOP_MARGIN: Nanos = Nanos::from_secs(5);
const RETRY_PAUSE: Nanos = Nanos::from_secs(2);

/// A stop in progress.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Stop {
    /// The time of the first signal.
    pub(super) began: Uptime,
    overdue_at: Uptime,
    attempt: Attempt,
    /// Whether [`Action::Kill`] has been tried.
    pub(super) forced: bool,
    /// Whether an attempt has failed.
    pub(super) has_failed: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Attempt {
    Signalled { until: Uptime },
    Killing,
    Paused { until: Uptime },
}

impl Stop {
    pub(super) fn begin(now: Uptime, rules: &TaskRules) -> (Self, Action) {
        let (until, action) = signal(now, rules);
        (
            Self {
                began: now,
                overdue_at: until,
                attempt: Attempt::Signalled { until },
                forced: false,
                has_failed: false,
            },
            action,
        )
    }

    pub(super) const fn wake_at(&self) -> Option<Uptime> {
        match self.attempt {
            Attempt::Signalled { until } | Attempt::Paused { until } => Some(until),
            Attempt::Killing => None,
        }
    }

    pub(super) fn tick(&mut self, now: Uptime, rules: &TaskRules) -> Option<Action> {
        match self.attempt {
            Attempt::Signalled { until } if until <= now => Some(self.kill()),
            Attempt::Paused { until } if until <= now => {
                let (until, action) = signal(now, rules);
                self.attempt = Attempt::Signalled { until };
                Some(action)
            }
            Attempt::Signalled { .. } | Attempt::Killing | Attempt::Paused { .. } => None,
        }
    }

    pub(super) fn signal_failed(&mut self, now: Uptime) -> Option<Action> {
        match self.attempt {
            Attempt::Signalled { .. } if self.overdue_at <= now => Some(self.kill()),
            Attempt::Signalled { .. } => self.pause(now),
            // The driver took so long to answer that the next attempt has begun.
            Attempt::Killing | Attempt::Paused { .. } => None,
        }
    }

    pub(super) fn pause(&mut self, now: Uptime) -> Option<Action> {
        self.attempt = Attempt::Paused { until: now + RETRY_PAUSE };
        None
    }

    const fn kill(&mut self) -> Action {
        self.forced = true;
        self.attempt = Attempt::Killing;
        Action::Kill
    }
}

/// Returns the time by which a task that is signalled now must be gone, and the action that signals it.
fn signal(now: Uptime, rules: &TaskRules) -> (Uptime, Action) {
    let timeout = rules.kill_timeout;
    (now + timeout + STOP_MARGIN, Action::Stop { signal: rules.kill_signal.clone(), timeout })
}
