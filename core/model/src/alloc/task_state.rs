//! Task states, as the client reports them.

use serde::{Deserialize, Serialize};

use super::{TaskEvent, TaskEventKind};
use crate::Timestamp;
use crate::word::words;

words! {
    /// The stage of a task's life.
    RunState {
        /// Not started.
        Pending = "pending",
        /// Started and not ended.
        Running = "running",
        /// Ended for good.
        Dead = "dead",
    }
}

/// The state of one task, as the client reports it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskState {
    /// The stage of its life.
    pub state: RunState,
    /// Whether it failed for good.
    pub failed: bool,
    /// The number of restarts.
    pub restarts: u32,
    /// The time of the last restart.
    pub last_restart: Timestamp,
    /// The time of the last start.
    pub started_at: Timestamp,
    /// The time at which it ended.
    pub finished_at: Timestamp,
    /// The last ten events, oldest first.
    pub events: Vec<TaskEvent>,
}

impl TaskState {
    /// Events kept per task.
    pub const MAX_EVENTS: usize = 10;

    /// A task that has not started.
    #[must_use]
    pub const fn pending() -> Self {
        Self {
            state: RunState::Pending,
            failed: false,
            restarts: 0,
            last_restart: Timestamp::NEVER,
            started_at: Timestamp::NEVER,
            finished_at: Timestamp::NEVER,
            events: Vec::new(),
        }
    }

    /// Adds an event and forgets the oldest beyond [`Self::MAX_EVENTS`].
    pub fn push_event(&mut self, event: TaskEvent) {
        if self.events.len() >= Self::MAX_EVENTS {
            self.events.remove(0);
        }
        self.events.push(event);
    }

    /// Whether it was told to stop because of its group's `max_run_duration`.
    #[must_use]
    pub fn has_expired(&self) -> bool {
        self.was_stopped_for(TaskEventKind::EXPIRED)
    }

    /// Whether it was told to stop for this reason, and that was not given up.
    #[must_use]
    pub fn was_stopped_for(&self, cause: &str) -> bool {
        let newest_first = self.events.iter().rev().map(|event| &event.kind);
        newest_first
            .take_while(|kind| !kind.is_hook(TaskEventKind::STOP_GIVEN_UP))
            .any(|kind| matches!(kind, TaskEventKind::Killing { reason, .. } if **reason == *cause))
    }

    /// Returns the events since its last start or restart, or since a stop was given up.
    #[must_use]
    pub fn events_of_last_run(&self) -> &[TaskEvent] {
        use TaskEventKind::{Restarting, Started};

        let start = self.events.iter().rposition(|event| {
            matches!(event.kind, Started | Restarting { .. })
                || event.kind.is_hook(TaskEventKind::STOP_GIVEN_UP)
        });
        &self.events[start.unwrap_or(0)..]
    }

    /// Returns the kinds of those events.
    pub fn last_run(&self) -> impl Iterator<Item = &TaskEventKind> {
        self.events_of_last_run().iter().map(|event| &event.kind)
    }

    /// Returns the event that began the end of its last run.
    fn ending(&self) -> Option<&TaskEventKind> {
        use TaskEventKind::{Killing, Terminated};

        self.last_run().find(|event| matches!(event, Terminated { .. } | Killing { .. }))
    }

    /// Whether a stop ended its last run; one that never came to its signal does not count. Clients before 0.4 show a stop only after
    /// the exit if the task was still starting. The CLI applies the same rule to the API's view of a task.
    #[must_use]
    pub fn was_killed(&self) -> bool {
        use TaskEventKind::{Killed, Killing};

        let has = |is_wanted: fn(&TaskEventKind) -> bool| self.last_run().any(is_wanted);
        let was_told = matches!(self.ending(), Some(Killing { .. }))
            || (has(|event| matches!(event, Killed { .. })) && !has(|event| matches!(event, Killing { .. })));
        was_told && !has(|event| event.is_hook(TaskEventKind::FINISHED_BEFORE_SIGNAL))
    }

    /// Whether it was killed or never started, other than because the work was done.
    #[must_use]
    pub fn was_interrupted(&self) -> bool {
        (self.started_at.is_never() || self.was_killed()) && !self.has_outlived_others()
    }

    /// Whether the end of its leader or of the main tasks stopped it, which may have come while it was still starting.
    /// The CLI applies the same rule to the API's view of a task.
    #[must_use]
    pub fn has_outlived_others(&self) -> bool {
        use TaskEventKind::{LeaderDead, Restarting};

        let newest_first = self.events.iter().rev().map(|event| &event.kind);
        newest_first
            .take_while(|kind| !matches!(kind, Restarting { .. }))
            .any(|event| *event == LeaderDead || event.is_hook(TaskEventKind::MAIN_DEAD))
    }

    /// Returns the date until which a task that is being stopped was or is safe from signals; none if it is known to have had one.
    /// The record of a signal may be lost with its agent, so a delay that has run out counts as one too.
    #[must_use]
    pub fn end_of_delay(&self) -> Option<Timestamp> {
        use TaskEventKind::{Killing, WaitingShutdownDelay};

        if self.last_run().any(|event| event.is_hook(TaskEventKind::DELAY_OVER)) {
            return None;
        }

        let events = self.events_of_last_run();
        let stops = events.iter().enumerate().filter(|(_, event)| matches!(event.kind, Killing { .. }));
        let mut end = None;
        for (position, stop) in stops {
            if end.is_some_and(|end| end < stop.time) {
                break;
            }
            let Some(&WaitingShutdownDelay { delay }) = events.get(position + 1).map(|next| &next.kind)
            else {
                return end.map(|_| stop.time);
            };
            end = Some(stop.time + delay);
        }
        end
    }

    /// Whether it has succeeded without being signalled.
    #[must_use]
    pub fn has_finished_by_itself(&self) -> bool {
        let exit = self.last_run().find(|event| matches!(event, TaskEventKind::Terminated { .. }));
        self.successful()
            && !self.was_killed()
            && matches!(exit, Some(TaskEventKind::Terminated { exit_code: 0, signal: 0, .. }))
    }

    /// Whether it ended without failing.
    #[must_use]
    pub fn successful(&self) -> bool {
        self.state == RunState::Dead && !self.failed
    }
}
