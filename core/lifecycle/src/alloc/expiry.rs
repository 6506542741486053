//! The stop of an allocation whose group has run for as long as it may (`max_run_duration`).
//!
//! Limits: each start of an agent grants [`TIME_TO_CATCH_UP`] anew.

use model::{Nanos, Now, RunState, Uptime};

use super::machine::AllocMachine;
use super::stopping::is_running;
use crate::task::{StopCause, TaskMachine};

/// The time that drivers get to tell of exits that an agent has missed while it was down or frozen.
const TIME_TO_CATCH_UP: Nanos = Nanos::from_secs(2);
/// The lateness from which an agent may have missed some.
const LATE: Nanos = Nanos::from_secs(1);

impl AllocMachine {
    /// Stops it once its time is over. An agent that notices that late first learns whether the work has finished meanwhile.
    pub(super) fn expire(&mut self, now: Now) {
        let Some(due) = self.expiry().filter(|_| self.is_time_over(now)) else { return };
        if due + LATE < now.uptime {
            self.late_expiry.get_or_insert(now.uptime + TIME_TO_CATCH_UP);
        }
        if self.late_expiry.is_none_or(|at| at <= now.uptime) || !self.may_have_finished() {
            (self.cause, self.stop) = (StopCause::TimeOver, Some(false));
        }
    }

    /// Whether exits that are yet to be told could show that the work is done. A task that would have to start again rules that out,
    /// unless a leader decides.
    fn may_have_finished(&self) -> bool {
        let is_retried = |task: &TaskMachine| {
            task.rules().runs_to_end
                && task.state().state == RunState::Pending
                && !task.state().started_at.is_never()
        };
        let has_retry = self.tasks.iter().any(is_retried);
        let may_decide = |task: &TaskMachine| is_running(task) && (task.rules().leader || !has_retry);
        self.tasks.iter().any(may_decide) && !self.was_expired()
    }

    /// Keeps the limit as the reason for a stop that the servers want after it, or they would run the work again.
    pub(super) fn end_catching_up(&mut self, now: Now) {
        if self.late_expiry.is_some() && self.expiry().is_some() && self.is_time_over(now) {
            self.cause = StopCause::TimeOver;
        }
    }

    /// Returns when it is to be stopped; none once its work is over, even if sidecars are still stopping.
    pub(super) fn expiry(&self) -> Option<Uptime> {
        let is_open = || self.stop_cause().is_none() && !self.tasks.iter().all(TaskMachine::is_dead);
        let limit = self.rules.runs_until().filter(|_| is_open())?;
        Some(self.late_expiry.map_or(limit, |late| late.max(limit)))
    }

    pub(super) fn is_time_over(&self, now: Now) -> bool {
        self.rules.runs_until().is_some_and(|until| until <= now.uptime)
    }

    /// Whether it was stopped because its group had run for as long as it may, by this agent or an earlier one.
    pub(super) fn was_expired(&self) -> bool {
        self.tasks.iter().any(|task| task.state().has_expired())
    }
}
