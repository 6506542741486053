//! An allocation's turn in a rolling restart: its tasks restart, and it has to become healthy as in a deployment.
//!
//! An agent that takes over during a turn begins it again. It cannot know how far the last one got: the old process may still run,
//! or its exit may have been taken for a crash.

use model::{AllocRestart, Name, Now, RunState};

use super::Action;
use super::machine::AllocMachine;
use crate::health::{HealthInput, HealthMachine};

#[derive(Debug, Clone)]
pub(super) struct Turn {
    request: u64,
    /// The tasks that were told to restart, each with its restarts until then.
    tasks: Vec<(Name, u32)>,
    pub(super) health: HealthMachine,
}

impl Turn {
    pub(super) fn report(&self) -> AllocRestart {
        AllocRestart { request: self.request, healthy: self.health.decided().map(|(healthy, _)| healthy) }
    }
}

impl AllocMachine {
    pub(super) fn take_turn(&mut self, now: Now, request: u64, actions: &mut Vec<Action>) {
        if let Some(turn) = self.turn.as_ref().filter(|turn| turn.request == request) {
            // Servers that were restored from a snapshot no longer know the verdict.
            let last = self.reported().filter(|_| turn.health.decided().is_some());
            actions.extend(last.map(|update| Action::Report(Box::new(update.clone()))));
            return;
        }

        let running = self.tasks.iter().filter(|task| task.state().state == RunState::Running);
        let tasks = running.map(|task| (task.rules().name.clone(), task.state().restarts)).collect();
        let health = HealthMachine::new(now.uptime, self.rules.health_after_restart());
        self.turn = Some(Box::new(Turn { request, tasks, health }));
        self.restart(now, None, false, &Name::from("Rolling restart of the job"), actions);
    }

    /// Old processes that are still shutting down do not count as running.
    pub(super) fn judge_turn(&mut self, now: Now, input: HealthInput) {
        let Some(turn) = &self.turn else { return };
        let all_restarted = turn.tasks.iter().all(|(name, before)| {
            self.task(name).is_none_or(|task| task.is_dead() || task.state().restarts > *before)
        });

        let Some(turn) = self.turn.as_mut().filter(|turn| turn.health.decided().is_none()) else { return };
        turn.health.look(now, HealthInput { all_running: input.all_running && all_restarted, ..input });
        if let Some((true, _)) = turn.health.decided()
            && let Some(health) = &mut self.health
        {
            health.overrule_failure(input);
        }
    }
}
