//! Manual control of a running allocation.

use lifecycle::alloc::Event;
use model::link::Assignment;
use model::{AllocId, Name, RunState};

use super::run::Engine;
use crate::message::ControlError;

impl Engine {
    /// Tells an allocation if it has its turn in a rolling restart.
    pub(super) fn follow_rolling_restart(&mut self, assignment: &Assignment) {
        if let Some(request) = assignment.restart {
            self.tell(assignment.id, Event::RollingRestart { request });
        }
    }

    /// Restarts one task, or all that run.
    pub(super) fn restart(
        &mut self,
        id: AllocId,
        task: Option<Name>,
        revive: bool,
    ) -> Result<(), ControlError> {
        let runner = self.runners.get(&id).ok_or_else(|| ControlError::UnknownAlloc(id.to_string()))?;
        if runner.machine.is_over() {
            return Err(ControlError::Ended);
        }
        let running = |machine: &lifecycle::TaskMachine| machine.state().state == RunState::Running;
        match &task {
            Some(name) => {
                let unknown = || ControlError::UnknownTask(name.to_string());
                let machine = runner.machine.task(name).ok_or_else(unknown)?;
                // In a dev cluster an edit may be the fix, so the pause after a crash can be cut short.
                let may_hurry = self.shared.config.disks.is_some()
                    && machine.state().state == RunState::Pending
                    && machine.state().restarts > 0;
                if !revive && !running(machine) && !may_hurry {
                    return Err(ControlError::NotRunning);
                }
            }
            None => {
                let mut tasks = runner.context.task_group().into_iter().flat_map(|group| &group.tasks);
                if !revive && !tasks.any(|task| runner.machine.task(&task.name).is_some_and(running)) {
                    return Err(ControlError::NotRunning);
                }
            }
        }
        let reason = match (&task, revive) {
            (Some(_), _) => "User requested task to restart",
            (None, false) => "User requested running tasks to restart",
            (None, true) => "User requested all tasks to restart",
        };
        self.tell(id, Event::Restart { task, revive, reason: Name::from(reason) });
        Ok(())
    }
}
