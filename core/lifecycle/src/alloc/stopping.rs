//! Stopping of tasks: the reasons, the order, and the shutdown delay of the group.
//!
//! ```text
//!  a cause appears ▶ services are withdrawn ▶ shutdown_delay of the group ▶ leader ▶ main ▶ sidecars ▶ poststop runs ▶ mesh sidecars
//! ```
//! Only tasks that run are worth the delay; the others are stopped at once. A hurried stop leaves it out.

use model::{Name, Nanos, Now, RunState, TaskEventKind, Uptime};

use super::Action;
use super::machine::AllocMachine;
use crate::Phase;
use crate::task::{self, StopCause, TaskMachine, left_of_delay};

/// The progress of the group's shutdown delay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Hold {
    /// Nothing is to stop.
    NotYet,
    /// Running tasks go on until then.
    Until(Uptime),
    /// Tasks are stopped.
    Over,
}

/// An end that the servers know, and this client has forgotten.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum EarlierEnd {
    /// The poststop tasks have had their turn.
    Final,
    /// Another run has begun since, which still needs its poststop tasks.
    Superseded,
}

impl AllocMachine {
    /// Stops what must not go on: those of the lowest rank first, the others once these are dead.
    pub(super) fn stop_tasks(&mut self, now: Now, actions: &mut Vec<Action>) {
        let Some(cause) = self.stop_cause() else {
            // A task that was revived takes the cause away.
            self.hold = Hold::NotYet;
            return;
        };
        let holds = self.holds(now);
        for rank in 0..=Phase::LAST_STOP_RANK {
            let alive: Vec<(Name, bool)> = self
                .tasks
                .iter()
                .filter(|task| {
                    rank_of(task) == rank && self.has_to_stop(task) && !(holds && is_running(task))
                })
                .map(|task| (task.rules().name.clone(), self.is_hurried(now, task)))
                .collect();
            for (name, hurry) in alive {
                self.tell_task(now, &name, stop(cause.clone(), hurry), actions);
            }
            let waits = self.tasks.iter().any(|task| rank_of(task) == rank && self.has_to_stop(task));
            if waits && !holds {
                return;
            }
        }
    }

    fn is_hurried(&self, now: Now, task: &TaskMachine) -> bool {
        self.stop == Some(true) || self.latest_signal(task).is_some_and(|at| at <= now.uptime)
    }

    /// Poststop tasks and the proxies of their upstreams are spared, unless the allocation is forgotten, has ended before, or may follow one that still runs.
    fn has_to_stop(&self, task: &TaskMachine) -> bool {
        let is_due = |task: &TaskMachine| task.rules().phase == Phase::Poststop && !task.is_dead();
        let is_needed = is_due(task) || (is_running_proxy(task) && self.tasks.iter().any(is_due));
        let is_past = self.forgotten || self.earlier_end == Some(EarlierEnd::Final);
        !task.is_dead() && (is_past || !is_needed || self.may_follow_running_copy())
    }

    /// Notes that the servers know it as ended. They repeat that at each connection, when a second run may be between two tasks.
    pub(super) fn note_earlier_end(&mut self) {
        let runs_again = self.tasks.iter().any(|task| task.state().state == RunState::Running);
        self.earlier_end.get_or_insert(if runs_again { EarlierEnd::Superseded } else { EarlierEnd::Final });
    }

    /// Whether the shutdown delay of the group goes on; it begins with the first look at something that stops.
    fn holds(&mut self, now: Now) -> bool {
        if self.hold == Hold::NotYet {
            let delay = self.rules.task_group().and_then(|group| group.shutdown_delay).unwrap_or(Nanos::ZERO);
            let delay =
                self.earlier_hold.take().map_or(delay, |end| left_of_delay(delay, end.since(now.uptime)));
            self.hold = Hold::Until(now.uptime + delay);
            if delay > Nanos::ZERO && self.stop != Some(true) {
                for task in self.tasks.iter_mut().filter(|task| is_running(task)) {
                    task.record(now, TaskEventKind::WaitingShutdownDelay { delay });
                }
            }
        }
        if self.tasks.iter().any(|task| is_running(task) && self.is_hurried(now, task))
            || !self.tasks.iter().any(is_running)
            || matches!(self.hold, Hold::Until(at) if at <= now.uptime)
        {
            self.hold = Hold::Over;
        }
        self.hold != Hold::Over
    }

    /// Notes the end of the group's shutdown delay if an earlier agent began it, which it has recorded before any stop of a task.
    pub(super) fn resume_hold(&mut self, now: Now) {
        let running = self.tasks.iter().filter(|task| is_running(task) && !task.state().awaits_restart());
        let ends = running.filter_map(|task| {
            let events = task.state().events_of_last_run().iter();
            events.take_while(|event| !matches!(event.kind, TaskEventKind::Killing { .. })).find_map(
                |event| {
                    let TaskEventKind::WaitingShutdownDelay { delay } = event.kind else { return None };
                    Some(now.uptime_at(event.time) + delay)
                },
            )
        });
        self.earlier_hold = ends.max();
    }

    pub(super) fn stop_cause(&self) -> Option<StopCause> {
        if self.stop.is_some() {
            return Some(self.end_of_work().unwrap_or_else(|| self.cause.clone()));
        }
        let others = || self.tasks.iter().filter(|task| task.rules().phase != Phase::Poststop);
        if let Some(failed) = others().find(|task| task.is_dead() && task.state().failed) {
            return Some(StopCause::SiblingFailed(failed.rules().name.clone()));
        }
        if others().any(|task| task.rules().leader && task.is_dead()) {
            return Some(StopCause::LeaderDead);
        }
        let mut poststart = others().filter(|task| task.rules().phase == Phase::Poststart);
        (self.is_main_dead() && poststart.all(TaskMachine::is_dead)).then_some(StopCause::MainDead)
    }

    /// Returns why the other tasks stop if batch work has finished by itself during a stop, as it can within a shutdown delay.
    fn end_of_work(&self) -> Option<StopCause> {
        if !self.rules.job.kind().is_batch() || self.cause == StopCause::TimeOver {
            return None;
        }
        let is_done = |task: &TaskMachine| task.state().has_finished_by_itself();
        if self.tasks.iter().any(|task| task.rules().leader && is_done(task)) {
            return Some(StopCause::LeaderDead);
        }
        let mut work =
            self.tasks.iter().filter(|task| matches!(task.rules().phase, Phase::Main | Phase::Poststart));
        (self.is_main_dead() && work.all(is_done)).then_some(StopCause::MainDead)
    }

    pub(super) fn is_main_dead(&self) -> bool {
        let mut main = self.tasks.iter().filter(|task| task.rules().phase == Phase::Main).peekable();
        main.peek().is_some() && main.all(TaskMachine::is_dead)
    }
}

/// Tells a task to stop.
pub(super) fn stop(cause: StopCause, no_shutdown_delay: bool) -> task::Event {
    task::Event::Stop { cause, no_shutdown_delay }
}

pub(super) fn rank_of(task: &TaskMachine) -> u8 {
    task.rules().phase.stop_rank(task.rules().leader, task.rules().is_mesh_sidecar())
}

/// Poststop tasks are to run: nothing waits for them.
pub(super) fn is_running(task: &TaskMachine) -> bool {
    task.state().state == RunState::Running && task.rules().phase != Phase::Poststop
}

pub(super) fn is_running_proxy(task: &TaskMachine) -> bool {
    task.rules().is_mesh_sidecar() && is_running(task)
}
