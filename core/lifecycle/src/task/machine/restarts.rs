//! Restarts that the task has not caused by exiting: on request, after failed checks, and because of its host.

use model::{Name, Nanos, Now, RunState, TaskEventKind};

use super::{MOVED, Stage, TaskMachine};
use crate::restart::Ended;
use crate::task::Action;

/// Keeps a host that interrupts every start from doing so at full speed.
const PAUSE_AFTER_INTERRUPTION: Nanos = Nanos::from_secs(1);

impl TaskMachine {
    /// Makes a task that an earlier agent ran to its end wait for its turn again.
    pub(crate) fn repeat(&mut self, now: Now, message: Name) {
        self.record(now, TaskEventKind::Setup { message });
        self.state.state = RunState::Pending;
        self.stage = Stage::Waiting;
    }

    pub(super) fn restart(&mut self, now: Now, revive: bool, reason: Name, delay: Nanos) -> Vec<Action> {
        if self.stage == Stage::Dead && revive && !self.stopping {
            self.record(now, TaskEventKind::RestartSignal { reason });
            self.state.failed = false;
            return self.back_off(now, Nanos::ZERO, Name::from(""));
        }
        if self.stopping || matches!(self.stage, Stage::Dead | Stage::Waiting | Stage::Preparing(_)) {
            return Vec::new();
        }
        self.record(now, TaskEventKind::RestartSignal { reason });
        match self.stage {
            Stage::Running => {
                self.restarting = true;
                self.withdraw(now, delay)
            }
            Stage::BackingOff { .. } => {
                self.stage = Stage::BackingOff { until: now.uptime };
                self.tick(now)
            }
            Stage::Starting => {
                self.restarting = true;
                Vec::new()
            }
            Stage::Delaying { .. }
            | Stage::Queued
            | Stage::Stopping(_)
            | Stage::Waiting
            | Stage::Preparing(_)
            | Stage::Dead => Vec::new(),
        }
    }

    /// Whether it is work that waits for the signal of a restart for [`MOVED`]. Nobody has asked for that, so an exit now is its result.
    pub(super) fn awaits_restart_for_move(&self) -> bool {
        let is_move = |kind: &TaskEventKind| matches!(kind, TaskEventKind::RestartSignal { reason } if **reason == *MOVED);
        self.rules.runs_to_end
            && matches!(self.stage, Stage::Delaying { .. } | Stage::Queued)
            && self.state.last_run().any(is_move)
    }

    pub(super) fn restart_unhealthy(&mut self, now: Now, reason: Name) -> Vec<Action> {
        if !self.is_serving() {
            return Vec::new();
        }
        self.record(now, TaskEventKind::RestartSignal { reason });
        self.unhealthy = true;
        self.withdraw(now, self.rules.restart_delay())
    }

    /// Continues a restart that an earlier agent did not finish.
    pub(crate) fn resume_restart(&mut self, now: Now) -> Vec<Action> {
        self.restarting = true;
        self.withdraw(now, self.rules.restart_delay())
    }

    /// Waits for the rest of a restart delay that began under an earlier agent.
    pub(super) fn resume_back_off(&mut self, now: Now) {
        let newest = self.state.events.iter().rev().map(|event| &event.kind).find(|kind| {
            matches!(
                kind,
                TaskEventKind::Restarting { .. }
                    | TaskEventKind::RestartSignal { .. }
                    | TaskEventKind::Started
            )
        });
        let Some(&TaskEventKind::Restarting { start_delay, .. }) = newest else { return };

        // The date may have been set back since.
        let until = now.uptime_at(self.state.last_restart).min(now.uptime) + start_delay;
        if self.is_waiting() && until > now.uptime {
            self.stage = Stage::BackingOff { until };
            // Its allocation may have to be prepared again, and other tasks may have to start first.
            self.paused = true;
        }
    }

    /// Its host has ended it, so it is neither done nor failed, and uses up no attempt.
    pub(super) fn interrupted(&mut self, now: Now, reason: Name) -> Vec<Action> {
        if !self.has_process() {
            return Vec::new();
        }
        if self.stopping || self.doomed {
            self.record(now, TaskEventKind::Killed { error: reason });
            return self.ended(now, Ended::Failure);
        }

        (self.restarting, self.unhealthy) = (false, false);
        self.back_off(now, PAUSE_AFTER_INTERRUPTION, reason)
    }

    /// Keeps it from starting until its allocation says so again.
    pub(crate) fn hold_back(&mut self) -> Option<Action> {
        let was_paused = std::mem::replace(&mut self.paused, true);
        if matches!(self.stage, Stage::BackingOff { .. }) {
            self.stage = Stage::Waiting;
        }
        // A step may wait for a sibling, which is held back too.
        (!was_paused && matches!(self.stage, Stage::Preparing(_))).then_some(Action::Interrupt)
    }

    /// Leaves it to the allocation when the coming restart signals it and when it starts again.
    pub(crate) fn keep_order(&mut self) -> Option<Action> {
        self.in_order = true;
        self.hold_back()
    }

    /// Whether a restart in order has yet to end its old process.
    pub(crate) const fn is_leaving(&self) -> bool {
        self.in_order && self.has_process()
    }

    pub(super) fn end_delay(&mut self, now: Now) -> Vec<Action> {
        if self.in_order && !self.stopping {
            self.stage = Stage::Queued;
            return Vec::new();
        }
        self.send_stop(now)
    }

    /// Signals it if it only waits for other tasks.
    pub(crate) fn release(&mut self, now: Now) -> Vec<Action> {
        if self.stage == Stage::Queued { self.send_stop(now) } else { Vec::new() }
    }

    /// Whether it runs, or its driver is starting it.
    const fn has_process(&self) -> bool {
        matches!(
            self.stage,
            Stage::Starting | Stage::Running | Stage::Delaying { .. } | Stage::Queued | Stage::Stopping(_)
        )
    }
}
