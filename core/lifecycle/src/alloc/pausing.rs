//! Pauses: all tasks end as for a restart, in the order of a stop, and wait to be started again.
//!
//! Whatever their exit codes, they are not done, use up no restart attempt, and trigger no poststop task.

use model::{Name, Now, RunState};

use super::Action;
use super::machine::{AllocMachine, Stage};
use super::stopping::rank_of;
use crate::task::{self, TaskMachine};

/// The reason for a pause; a later one overrides an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pause {
    /// The tasks go on in a new network.
    NetworkLost,
    /// The next agent starts them.
    HostShutdown,
}

impl Pause {
    /// The reason, for task events.
    #[must_use]
    pub fn reason(self) -> Name {
        Name::from(match self {
            Self::NetworkLost => "Interrupted: the allocation's network has to be created again",
            Self::HostShutdown => "Interrupted: the host is shutting down",
        })
    }
}

impl AllocMachine {
    pub(super) fn pause_tasks(&mut self, now: Now, pause: Pause, actions: &mut Vec<Action>) {
        for task in &mut self.tasks {
            let action = task.hold_back();
            actions.extend(action.map(|action| Action::Task { task: task.rules().name.clone(), action }));
        }

        let rank = self.tasks.iter().filter(|task| is_running(task)).map(rank_of).min();
        let next = self.tasks.iter().filter(|task| task.is_serving() && Some(rank_of(task)) == rank);
        for name in next.map(|task| task.rules().name.clone()).collect::<Vec<_>>() {
            self.tell_task(
                now,
                &name,
                task::Event::Restart { revive: false, reason: pause.reason() },
                actions,
            );
        }

        let is_idle = self.tasks.iter().all(|task| task.is_waiting() || task.is_dead());
        if pause == Pause::NetworkLost && is_idle && self.tasks.iter().any(TaskMachine::is_waiting) {
            (self.pause, self.stage) = (None, Stage::Preparing);
            actions.push(Action::Prepare);
        }
    }

    /// Whether it counts as running while its host is down. Older servers give a pending allocation up despite its `disconnect` block.
    pub(super) fn awaits_its_host(&self) -> bool {
        self.pause == Some(Pause::HostShutdown)
            && self.rules.task_group().is_some_and(|group| group.disconnect.is_some())
            && self.tasks.iter().any(|task| !task.state().started_at.is_never())
    }
}

fn is_running(task: &TaskMachine) -> bool {
    task.state().state == RunState::Running
}
