//! The stop of an allocation whose client has lost its servers (`stop_on_client_after`).

use model::{Name, Nanos, Now, RunState, TaskState, Timestamp, Uptime};

use super::Action;
use super::machine::{AllocMachine, Stage};
use super::stopping::rank_of;
use crate::Phase;
use crate::reattach::OlderAgent;
use crate::task::{CUT_OFF, Event, StopCause, TaskMachine, start_of_unexplained_stop};

/// The time by which a stop may be behind its schedule. The servers wait some seconds longer.
const LATENESS: Nanos = Nanos::from_secs(1);
/// A stop that should have ended so long ago says nothing about now.
const STALE_STOP: Nanos = Nanos::from_mins(10);

impl AllocMachine {
    /// The end of what the job tolerates without servers.
    pub(super) fn stop_after(&self) -> Option<Uptime> {
        Some(self.disconnected_at? + self.rules.stop_on_client_after()?)
    }

    /// Returns the date at which an earlier agent lost its servers, if it left a stop under way that nothing else explains.
    #[must_use]
    pub const fn start_of_absence(&self) -> Option<Timestamp> {
        self.start_of_absence
    }

    /// Judges a stop that a release before 0.4 began by itself, and gives up if it restarts. One that was not over at its last write,
    /// and not long ago, dates the absence. One that cannot have signalled a task is recorded as given up.
    pub(super) fn judge_older_stop(&mut self, now: Now, agent: OlderAgent) {
        let (Some(allowed), Some(group)) = (self.rules.stop_on_client_after(), self.rules.task_group())
        else {
            return;
        };
        if self.tasks.iter().all(TaskMachine::is_dead) {
            return;
        }

        let recently = now.date - STALE_STOP;
        let earliest_end = if self.is_main_dead() { recently } else { recently.max(agent.last_write) };
        let longest_stop = Nanos(group.time_to_stop().0.saturating_add(LATENESS.0));
        let has_other_cause = self.stop_cause().is_some() || self.is_time_over(now);
        // The group's delay is recorded before the reason for a stop, so alone it may belong to another.
        let main = self.tasks.iter().filter(|task| task.rules().phase == Phase::Main).map(TaskMachine::state);
        let stops = main
            .filter(|task| !has_other_cause || task.was_killed())
            .filter_map(|task| start_of_unexplained_stop(task, earliest_end - longest_stop));
        self.start_of_absence = stops.min().map(|began| began - allowed);

        // This comes last, since the event hides those before it.
        if !has_other_cause {
            self.tasks.iter_mut().for_each(|task| task.note_given_up_stop(now, agent, longest_stop));
        }
    }

    /// Notes for how long the servers have been out of reach. A stop that is overdue by then, as after an agent's restart,
    /// leaves out the shutdown delays: the servers have been counting them already.
    pub(super) fn note_absence(&mut self, now: Now, absence: Option<Nanos>, actions: &mut Vec<Action>) {
        let since = absence.map(|span| (now.uptime - span).max(self.rules.received));
        let is_news = self.disconnected_at.is_none();
        self.disconnected_at = since.map(|since| self.disconnected_at.unwrap_or(since));

        if is_news && self.stop_after().is_some_and(|at| at < now.uptime) {
            self.cut_off_at_once(now, actions);
        }
    }

    /// Notes an absence that may be over. Poststop tasks that have not started are not given up for it, since their client holds their
    /// start back until it has tried the servers. If their limit has passed, the absence is therefore forgotten until it is confirmed.
    pub(super) fn presume_absence(&mut self, now: Now, absence: Nanos, actions: &mut Vec<Action>) {
        self.note_absence(now, Some(absence), actions);
        let is_running =
            |task: &TaskMachine| is_open_poststop(task) && task.state().state == RunState::Running;
        if self.poststop_deadline().is_some_and(|at| at <= now.uptime) && !self.tasks.iter().any(is_running) {
            self.disconnected_at = None;
        }
    }

    fn cut_off_at_once(&mut self, now: Now, actions: &mut Vec<Action>) {
        self.cut_off(now, actions);
        self.stop = Some(true);
    }

    /// Goes on with an earlier agent's stop of batch work. Once it may have been signalled, it has to fail even if the servers are back
    /// and it exits with 0. Within its `shutdown_delay` it can still succeed.
    pub(super) fn resume_cut_off(&mut self, now: Now) {
        let has_inferred_cut_off = self.start_of_absence.is_some() && self.rules.job.kind().is_batch();
        let was_cut_off =
            |task: &&TaskState| task.was_stopped_for(CUT_OFF) || (has_inferred_cut_off && task.was_killed());
        let stopped = || self.tasks.iter().map(TaskMachine::state).filter(was_cut_off);
        if stopped().next().is_some() {
            let is_signalled = stopped().any(|task| {
                !task.has_finished_by_itself() && task.end_of_delay().is_none_or(|date| date <= now.date)
            });
            (self.cause, self.stop) = (StopCause::CutOff, Some(is_signalled));
        }
    }

    /// Signals the tasks at once if an older agent ended during its stop, whose delays have passed: there is no time to try the servers.
    /// One that started after the stop had begun gave it up, and may have had servers since.
    pub(super) fn resume_overdue_stop(&mut self, now: Now, agent: OlderAgent, actions: &mut Vec<Action>) {
        let (Some(absence), Some(allowed)) = (self.start_of_absence, self.rules.stop_on_client_after())
        else {
            return;
        };
        let began = absence + allowed;
        let is_due = agent.start <= began && began + self.longest_delay() <= now.date;
        if is_due && self.stop.is_none() && !self.is_main_dead() {
            self.cut_off_at_once(now, actions);
        }
    }

    fn longest_delay(&self) -> Nanos {
        let of_group = self.rules.task_group().and_then(|group| group.shutdown_delay);
        let of_tasks = self.tasks.iter().map(|task| task.rules().shutdown_delay).max();
        Nanos(of_group.into_iter().chain(of_tasks).map(|delay| delay.0).fold(0, i64::saturating_add))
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

    /// Whether it has `stop_on_client_after` and is not prepared yet, so that the allocation before it may still run.
    pub(super) fn may_follow_running_copy(&self) -> bool {
        self.stage == Stage::Preparing && !self.has_started() && self.rules.stop_on_client_after().is_some()
    }

    fn has_started(&self) -> bool {
        self.tasks.iter().any(|task| !task.state().started_at.is_never())
    }

    /// Notes the end of the servers' wait. The earliest counts, since a later word may be measured from a date that has jumped.
    /// A group that has dropped the key is not bound.
    pub(super) fn note_end_of_wait(&mut self, now: Now, wait: Nanos) {
        if self.rules.stop_on_client_after().is_some() {
            let end = now.uptime + wait;
            self.awaited_until = Some(self.awaited_until.map_or(end, |known| known.min(end)));
        }
    }

    /// Returns the time by which its tasks have to be gone, since a replacement may run soon after.
    fn deadline(&self) -> Option<Uptime> {
        let own = self.disconnected_at.and_then(|since| Some(since + self.longest_absence()?));
        own.map(|end| end + LATENESS).into_iter().chain(self.awaited_until).min()
    }

    /// Returns the time by which a task has to be signalled, whatever its shutdown delay, so that it and those after it end by the
    /// deadline. A stop reaches that only if it began late or its agent was frozen.
    pub(super) fn latest_signal(&self, task: &TaskMachine) -> Option<Uptime> {
        let latest = self.deadline()? - task.rules().kill_timeout;
        let timeout = |rank| {
            let tasks = self.tasks.iter().filter(|other| rank_of(other) == rank && !other.is_dead());
            tasks.map(|other| other.rules().kill_timeout).max()
        };
        Some(
            (rank_of(task) + 1..=Phase::LAST_STOP_RANK)
                .filter_map(timeout)
                .fold(latest, |end, span| end - span),
        )
    }

    /// Returns the deadline as long as a poststop task could miss it.
    pub(super) fn poststop_deadline(&self) -> Option<Uptime> {
        self.deadline().filter(|_| self.tasks.iter().any(is_open_poststop))
    }

    /// Whether it has not ended, and has to stop after so long without servers.
    #[must_use]
    pub fn must_stop_after(&self, absence: Nanos) -> bool {
        !self.is_over() && self.rules.stop_on_client_after().is_some_and(|allowed| allowed <= absence)
    }

    /// Returns for how long without servers any of its tasks may run.
    fn longest_absence(&self) -> Option<Nanos> {
        let time_to_stop = self.rules.task_group()?.time_to_stop();
        Some(Nanos(self.rules.stop_on_client_after()?.0.saturating_add(time_to_stop.0)))
    }

    /// Kills the poststop tasks at their deadline, or keeps them from starting. Batch work is unfinished without them.
    pub(super) fn end_overdue_poststops(&mut self, now: Now, actions: &mut Vec<Action>) {
        if self.poststop_deadline().is_none_or(|at| now.uptime < at) {
            return;
        }

        let fails = self.rules.job.kind().is_batch() && self.has_started() && !self.was_expired();
        let cause = if fails { StopCause::CutOff } else { StopCause::Requested };
        let open = self.tasks.iter().filter(|task| is_open_poststop(task));
        let names: Vec<Name> = open.map(|task| task.rules().name.clone()).collect();
        for name in names {
            self.tell_task(now, &name, Event::Overdue { cause: cause.clone() }, actions);
        }
    }
}

fn is_open_poststop(task: &TaskMachine) -> bool {
    task.rules().phase == Phase::Poststop && !task.is_dead() && !task.is_stopping()
}
