//! The stop of an allocation whose client has lost its servers (`stop_on_client_after`).

use model::{Name, Nanos, Now, TaskEventKind, TaskState, Timestamp, Uptime};

use super::Action;
use super::machine::{AllocMachine, Stage};
use crate::task::{CUT_OFF, StopCause, TaskMachine};

impl AllocMachine {
    /// The end of what the job tolerates without servers.
    pub(super) fn stop_after(&self) -> Option<Uptime> {
        let allowed = self.rules.task_group()?.stop_on_client_after()?;
        Some(self.disconnected_at? + allowed)
    }

    /// Notes for how long the servers have been out of reach. A stop that is overdue by then, as after an agent's restart,
    /// leaves out the shutdown delays: the servers have been counting them already.
    pub(super) fn note_absence(&mut self, now: Now, absence: Option<Nanos>, actions: &mut Vec<Action>) {
        let since = absence.map(|span| (now.uptime - span).max(self.rules.received));
        let is_news = self.disconnected_at.is_none();
        self.disconnected_at = since.map(|since| self.disconnected_at.unwrap_or(since));

        if is_news && self.stop_after().is_some_and(|at| at < now.uptime) {
            self.cut_off(now, actions);
            self.stop = Some(true);
        }
    }

    /// Goes on with an earlier agent's stop of batch work. Once it may have been signalled, it has to fail even if the servers are back
    /// and it exits with 0. Within its `shutdown_delay` it can still succeed.
    pub(super) fn resume_cut_off(&mut self, now: Now) {
        let stopped =
            || self.tasks.iter().map(TaskMachine::state).filter(|task| task.was_stopped_for(CUT_OFF));
        if stopped().next().is_some() {
            let is_signalled = stopped().any(|task| !is_in_shutdown_delay(task, now.date));
            (self.cause, self.stop) = (StopCause::CutOff, Some(is_signalled));
        }
    }

    /// Stops it for lack of servers, which fails batch work. Before its preparation has ended no task counts as failed, or the servers
    /// would take it for the holder of its instance's disk.
    pub(super) fn cut_off(&mut self, now: Now, actions: &mut Vec<Action>) {
        if self.rules.job.kind().is_batch() && self.stop_cause().is_none() {
            if self.stage == Stage::Preparing {
                self.prepare_failed(now, Name::from(CUT_OFF), actions);
            } else {
                self.cause = StopCause::CutOff;
            }
        }
        self.stop.get_or_insert(false);
    }
}

fn is_in_shutdown_delay(task: &TaskState, now: Timestamp) -> bool {
    task.events.last().is_some_and(|event| {
        matches!(event.kind, TaskEventKind::WaitingShutdownDelay { delay } if now < event.time + delay)
    })
}
