//! An allocation whose directory is gone, and with it the output of the tasks that have finished.

use model::{Name, Now};

use super::Action;
use super::machine::{AllocMachine, Stage};
use crate::Phase;
use crate::task::TaskMachine;

const MESSAGE: &str = "the allocation's directory is gone, and with it the output of its finished tasks";

impl AllocMachine {
    /// Fails batch work whose remaining tasks would start without the output of those that have finished. That is checked at a restore,
    /// before the directory is made anew, and again once the exits that the drivers have kept are known.
    pub(super) fn fail_without_output(&mut self, now: Now, actions: &mut Vec<Action>) {
        if !self.has_lost_dir || !self.rules.job.kind().is_batch() || self.was_expired() {
            return;
        }
        let work = || self.tasks.iter().filter(|task| task.rules().runs_to_end);
        let would_start = |task: &TaskMachine| {
            task.is_waiting() && (task.rules().phase == Phase::Poststop || self.stop_cause().is_none())
        };
        if work().any(|task| task.state().has_finished_by_itself()) && work().any(would_start) {
            self.prepare_failed(now, Name::from(MESSAGE), actions);
        }
    }

    /// Makes a service run its prestart and poststart tasks again, as its replacement would. That includes those whose exits
    /// the drivers have kept, which arrive before the directory is prepared.
    pub(super) fn repeat_finished_tasks(&mut self, now: Now) {
        let starts_anew = self.has_lost_dir && self.stage == Stage::Preparing;
        if !starts_anew || self.rules.job.kind().is_batch() || self.stop_cause().is_some() {
            return;
        }
        for task in &mut self.tasks {
            if matches!(task.rules().phase, Phase::Prestart | Phase::Poststart) && task.is_dead() {
                task.repeat(now, Name::from(MESSAGE));
            } else {
                // The restart after an exit that its driver has kept must wait for them. No step is under way to be interrupted.
                task.hold_back();
            }
        }
    }
}
