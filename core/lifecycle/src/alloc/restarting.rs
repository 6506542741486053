//! Restarts of several tasks: they end in the order of a stop and, once all have ended, start in the order of their hooks.
//!
//! Tasks that have no order among them restart independently.

use model::{Name, Now};

use super::Action;
use super::machine::AllocMachine;
use super::stopping::rank_of;
use crate::task::{self, TaskMachine};

impl AllocMachine {
    pub(super) fn restart(
        &mut self,
        now: Now,
        only: Option<&Name>,
        revive: bool,
        reason: &Name,
        actions: &mut Vec<Action>,
    ) {
        let restarts = |task: &TaskMachine| {
            only.is_none_or(|name| *name == task.rules().name)
                && !task.is_waiting()
                && (revive || !task.is_dead())
        };
        self.order_restart(restarts, actions);
        for task in self.tasks.iter_mut().filter(|task| restarts(task)) {
            let follow = task.handle(now, task::Event::Restart { revive, reason: reason.clone() });
            pass_on(task, follow, actions);
        }
    }

    /// Continues the restarts that an earlier agent did not finish.
    pub(super) fn resume_restarts(&mut self, now: Now, actions: &mut Vec<Action>) {
        let restarts = |task: &TaskMachine| !task.is_dead() && task.state().awaits_restart();
        self.order_restart(restarts, actions);
        for task in self.tasks.iter_mut().filter(|task| task.is_serving() && restarts(task)) {
            let follow = task.resume_restart(now);
            pass_on(task, follow, actions);
        }
    }

    /// Makes the tasks that are about to restart keep their order, if they have one.
    pub(super) fn order_restart(
        &mut self,
        restarts: impl Fn(&TaskMachine) -> bool,
        actions: &mut Vec<Action>,
    ) {
        let place = |task: &TaskMachine| (task.rules().phase, rank_of(task));
        let mut places = self.tasks.iter().filter(|task| restarts(task)).map(place);
        let Some(first) = places.next() else { return };
        // A sidecar that was stopped does not come back, so main tasks would wait for it for ever.
        if places.all(|other| other == first) || self.tasks.iter().any(TaskMachine::is_stopping) {
            return;
        }

        for task in self.tasks.iter_mut().filter(|task| restarts(task)) {
            let follow = task.keep_order();
            pass_on(task, follow, actions);
        }
    }

    /// Signals the restarting tasks that no other has to precede any more.
    pub(super) fn release_next_rank(&mut self, now: Now, actions: &mut Vec<Action>) {
        let Some(rank) = self.tasks.iter().filter(|task| task.is_leaving()).map(rank_of).min() else {
            return;
        };
        for task in self.tasks.iter_mut().filter(|task| rank_of(task) == rank) {
            let follow = task.release(now);
            pass_on(task, follow, actions);
        }
    }
}

fn pass_on(task: &TaskMachine, follow: impl IntoIterator<Item = task::Action>, actions: &mut Vec<Action>) {
    actions.extend(follow.into_iter().map(|action| Action::Task { task: task.rules().name.clone(), action }));
}
