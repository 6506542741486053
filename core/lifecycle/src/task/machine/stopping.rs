//! Stops of a task: their reasons, the shutdown delay, and the signal.

use model::{Name, Nanos, Now, TaskEventKind, TaskState, Timestamp, Uptime};

use super::{CUT_OFF, EXPIRED, Stage, TaskMachine};
use crate::reattach::OlderAgent;
use crate::restart::Ended;
use crate::task::stop::Stop;
use crate::task::{Action, StopCause};

/// The error that a driver's date of an exit may have.
const EXIT_MARGIN: Nanos = Nanos::from_secs(1);

/// A delay that ended longer ago may belong to a stop that the next agent did not go on with.
const STALE: Nanos = Nanos::from_mins(1);

impl TaskMachine {
    pub(super) fn end_overdue(&mut self, now: Now, cause: StopCause) -> Vec<Action> {
        let message =
            "stop_on_client_after and the time to stop have passed, so a replacement may be running";
        self.record(now, TaskEventKind::hook("Stop Overdue", message));
        self.rules.kill_timeout = Nanos::ZERO;
        self.stop(now, cause, true)
    }

    pub(super) fn stop(&mut self, now: Now, cause: StopCause, no_shutdown_delay: bool) -> Vec<Action> {
        if self.stage == Stage::Dead || (self.stopping && !no_shutdown_delay) {
            return Vec::new();
        }
        let delay = self.rest_of_delay(now);
        if !self.stopping {
            self.stopping = true;
            // Of one that nobody had started there is nothing to end.
            let begun = cause != StopCause::Requested || self.stage != Stage::Waiting;
            let reason = if cause == StopCause::TimeOver {
                EXPIRED
            } else if cause == StopCause::CutOff && self.rules.runs_to_end {
                // The servers may still want the work, and would take it for done.
                self.doomed = true;
                CUT_OFF
            } else {
                ""
            };
            self.record_cause(now, cause);
            if begun {
                self.record_kill(now, Name::from(reason));
            }
        }
        match self.stage {
            Stage::Waiting | Stage::BackingOff { .. } => self.die(now, false),
            Stage::Running if delay > Nanos::ZERO && !no_shutdown_delay => {
                self.record(now, TaskEventKind::WaitingShutdownDelay { delay });
                self.stage = Stage::Delaying { until: now.uptime + delay };
                Vec::new()
            }
            Stage::Delaying { .. } if !no_shutdown_delay => Vec::new(),
            Stage::Running | Stage::Delaying { .. } | Stage::Queued => self.send_stop(now),
            // The result of what goes on is awaited: then it ends.
            Stage::Preparing(_) => vec![Action::Interrupt],
            Stage::Starting | Stage::Stopping(_) | Stage::Dead => Vec::new(),
        }
    }

    /// Returns its shutdown delay, or what is left of one that an earlier agent began.
    fn rest_of_delay(&self, now: Now) -> Nanos {
        let whole = self.rules.shutdown_delay;
        let mut events = self.state.events_of_last_run().iter();
        let is_step = |kind: &TaskEventKind| {
            matches!(kind, TaskEventKind::Killing { .. }) || kind.is_hook(TaskEventKind::DELAY_OVER)
        };
        let Some(step) = events.rfind(|event| is_step(&event.kind)) else { return whole };
        left_of_delay(whole, self.state.end_of_delay().unwrap_or(step.time).since(now.date))
    }

    /// Lets the result of running work count again if its last stop had a delay and names no reason but lack of servers. The older agent must
    /// have started within that delay, or have outlived the stop.
    pub(crate) fn note_given_up_stop(&mut self, now: Now, agent: OlderAgent, longest_stop: Nanos) {
        let last_stop = self.state.events_of_last_run().iter().rev().find_map(|event| {
            let TaskEventKind::Killing { reason, .. } = &event.kind else { return None };
            Some((event.time, reason))
        });
        let Some((began, reason)) = last_stop else { return };

        let is_own = reason.is_empty() || **reason == *CUT_OFF;
        let Some(end) = self.state.end_of_delay().filter(|end| began < *end) else { return };
        let is_given_up =
            (began < agent.start && agent.start < end) || began + longest_stop < agent.last_write;
        if is_given_up && is_own && self.rules.runs_to_end && self.is_serving() {
            self.record(now, TaskEventKind::stop_given_up());
        }
    }

    fn record_cause(&mut self, now: Now, cause: StopCause) {
        let kind = match cause {
            StopCause::Requested | StopCause::TimeOver | StopCause::CutOff => return,
            StopCause::SiblingFailed(task) => TaskEventKind::SiblingFailed { task },
            StopCause::LeaderDead => TaskEventKind::LeaderDead,
            StopCause::MainDead => {
                TaskEventKind::hook(TaskEventKind::MAIN_DEAD, "Main tasks in the group died")
            }
        };
        self.record(now, kind);
    }

    pub(super) fn record_kill(&mut self, now: Now, reason: Name) {
        self.record(now, TaskEventKind::Killing { kill_timeout: self.rules.kill_timeout, reason });
    }

    /// Whether it ended, so long ago, before any signal of its stop: within the shutdown delay, or while its agent was frozen or down.
    pub(super) fn ended_before_signal(&self, now: Now, age: Nanos) -> bool {
        let precedes_this_agents = matches!(self.stage, Stage::Delaying { .. })
            || matches!(&self.stage, Stage::Stopping(stop) if now.uptime - age + EXIT_MARGIN < stop.began);
        let stops = self.state.last_run().filter(|kind| matches!(kind, TaskEventKind::Killing { .. }));
        // Later events may have pushed out even this agent's.
        let precedes_earlier_agents = stops.count() <= 1
            || self.state.end_of_delay().is_some_and(|date| now.date - age + EXIT_MARGIN < date);
        self.stopping && !self.withdrawn && precedes_this_agents && precedes_earlier_agents
    }

    pub(super) fn record_finish_before_signal(&mut self, now: Now) {
        self.record(now, TaskEventKind::finished_before_signal());
    }

    pub(super) fn send_stop(&mut self, now: Now) -> Vec<Action> {
        // The next agent must not take it for still in its delay, and its exit for a result.
        let ends_delay = self.stopping && matches!(self.stage, Stage::Delaying { .. });
        if ends_delay && self.rules.runs_to_end {
            self.record(now, TaskEventKind::hook(TaskEventKind::DELAY_OVER, "Signalling the task"));
        }

        let (stop, action) = Stop::begin(now.uptime, &self.rules);
        self.stage = Stage::Stopping(stop);
        vec![action]
    }

    pub(super) fn stop_failed(
        &mut self,
        now: Now,
        message: &str,
        go_on: fn(&mut Stop, Uptime) -> Option<Action>,
    ) -> Vec<Action> {
        let Stage::Stopping(stop) = &mut self.stage else { return Vec::new() };
        let next = go_on(stop, now.uptime);
        if !std::mem::replace(&mut stop.has_failed, true) {
            let message = Name::from(format!("Cannot stop the task, retrying until it is gone: {message}"));
            self.record(now, TaskEventKind::Driver { message });
        }
        Vec::from_iter(next)
    }

    pub(super) fn killed(&mut self, now: Now) -> Vec<Action> {
        if !matches!(self.stage, Stage::Stopping(_)) {
            return Vec::new();
        }
        self.unhealthy = false;
        self.record(
            now,
            TaskEventKind::Killed { error: Name::from("the driver did not stop the task in time") },
        );
        self.ended(now, Ended::Failure)
    }

    pub(super) fn fail(&mut self, now: Now, reason: Name) -> Vec<Action> {
        if !self.is_serving() {
            return Vec::new();
        }
        self.record_kill(now, reason);
        self.doomed = true;
        self.withdraw(now, self.rules.restart_delay())
    }
}

/// Returns the date at which the first stop of a task since `earliest` began, unless its events name a reason.
pub(crate) fn start_of_unexplained_stop(task: &TaskState, earliest: Timestamp) -> Option<Timestamp> {
    use TaskEventKind::{Killing, LeaderDead, SiblingFailed, Terminated, WaitingShutdownDelay};

    let is_reason = |kind: &TaskEventKind| {
        matches!(kind, LeaderDead | SiblingFailed { .. })
            || matches!(kind, Killing { reason, .. } if !reason.is_empty())
    };
    if task.awaits_restart() || task.last_run().any(is_reason) {
        return None;
    }

    let events =
        task.events_of_last_run().iter().take_while(|event| !matches!(event.kind, Terminated { .. }));
    events
        .filter(|event| earliest <= event.time)
        .find(|event| matches!(event.kind, WaitingShutdownDelay { .. } | Killing { .. }))
        .map(|event| event.time)
}

/// Returns how much of a `whole` shutdown delay to wait, if one that an earlier agent began ends after so long.
pub(crate) fn left_of_delay(whole: Nanos, until_end: Nanos) -> Nanos {
    if until_end.0 < -STALE.0 { whole } else { until_end.min(whole).max(Nanos::ZERO) }
}
