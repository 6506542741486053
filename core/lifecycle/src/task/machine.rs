//! The machine of one task; its states are drawn in the parent module.

mod restarts;
mod stopping;

use model::{Name, Nanos, Now, RunState, TaskEvent, TaskEventKind, TaskState, Uptime};

pub(crate) use self::stopping::{left_of_delay, start_of_unexplained_stop};
use super::stop::Stop;
use super::{Action, Event, Exit, Step, TaskRules};
use crate::restart::{Ended, RestartTracker, RestartWindow, Verdict};

/// The reason for stopping a task whose group has reached its maximum run time, as the API words it.
pub const EXPIRED: &str = TaskEventKind::EXPIRED;
/// The reason for restarting a task whose paths no longer exist.
pub const MOVED: &str = "The client's directories have moved";
pub(crate) const CUT_OFF: &str = TaskEventKind::CUT_OFF;

#[derive(Debug, Clone, PartialEq, Eq)]
enum Stage {
    Waiting,
    Preparing(Step),
    Starting,
    Running,
    /// The shutdown delay before a stop or a restart.
    Delaying {
        until: Uptime,
    },
    /// It runs on until the tasks that stop before it have ended.
    Queued,
    Stopping(Stop),
    BackingOff {
        until: Uptime,
    },
    Dead,
}

/// The machine of one task.
#[derive(Debug, Clone)]
pub struct TaskMachine {
    rules: TaskRules,
    state: TaskState,
    stage: Stage,
    tracker: RestartTracker,
    /// A stop was asked for: no restart any more.
    stopping: bool,
    /// A restart was asked for: start again as soon as it has ended.
    restarting: bool,
    /// It is stopped because a check failed: however it ends, it has failed.
    unhealthy: bool,
    /// It is stopped because something of it failed, or with its work undone: no restart.
    doomed: bool,
    /// It was taken out of service on purpose, and has not started again.
    withdrawn: bool,
    /// Its artifacts are there.
    fetched: bool,
    /// Instead of starting again it goes back to waiting.
    paused: bool,
    /// It restarts together with others, and its allocation says when it is signalled.
    in_order: bool,
    started: Option<Uptime>,
}

impl TaskMachine {
    /// A task that was just received.
    #[must_use]
    pub fn new(now: Now, rules: TaskRules) -> Self {
        let mut machine = Self::with_state(rules, TaskState::pending());
        machine.record(now, TaskEventKind::Received);
        machine
    }

    fn with_state(rules: TaskRules, state: TaskState) -> Self {
        let tracker = RestartTracker::new(rules.restart.clone(), rules.runs_to_end, rules.seed);
        let stage = match state.state {
            RunState::Pending => Stage::Waiting,
            RunState::Running => Stage::Running,
            RunState::Dead => Stage::Dead,
        };
        let fetched = !state.started_at.is_never();
        Self {
            rules,
            state,
            stage,
            tracker,
            stopping: false,
            restarting: false,
            unhealthy: false,
            doomed: false,
            withdrawn: false,
            fetched,
            paused: false,
            in_order: false,
            started: None,
        }
    }

    /// A task whose state an earlier agent recorded, and that is what `state` says: see [`crate::reattach`].
    #[must_use]
    pub(crate) fn restored(
        now: Now,
        rules: TaskRules,
        state: TaskState,
        restarts: Option<RestartWindow>,
    ) -> Self {
        let mut machine = Self::with_state(rules, state);
        let started_at = machine.state.started_at;
        machine.started = (!started_at.is_never()).then(|| now.uptime_at(started_at));
        if let Some(restarts) = restarts {
            machine.tracker.resume(now, restarts);
        }
        machine.resume_back_off(now);
        machine
    }

    /// Its restarts that still count.
    #[must_use]
    pub fn restart_window(&self) -> Option<RestartWindow> {
        self.tracker.window()
    }

    /// Takes the rules of a new version of the job. The restarts so far still count.
    pub(crate) fn set_rules(&mut self, rules: TaskRules) {
        self.tracker.set_policy(rules.restart.clone(), rules.runs_to_end);
        self.rules = rules;
    }

    /// Returns the state that it reports.
    #[must_use]
    pub const fn state(&self) -> &TaskState {
        &self.state
    }

    /// The time of its last start.
    pub(crate) const fn last_start(&self) -> Option<Uptime> {
        self.started
    }

    /// Its rules.
    #[must_use]
    pub const fn rules(&self) -> &TaskRules {
        &self.rules
    }

    /// Whether it waits for its allocation to let it start.
    #[must_use]
    pub const fn is_waiting(&self) -> bool {
        matches!(self.stage, Stage::Waiting)
    }

    /// Whether nothing more happens to it.
    #[must_use]
    pub const fn is_dead(&self) -> bool {
        matches!(self.stage, Stage::Dead)
    }

    /// Whether a stop was asked for.
    #[must_use]
    pub const fn is_stopping(&self) -> bool {
        self.stopping
    }

    /// Whether it runs and nothing has asked it to stop: its services can be used.
    #[must_use]
    pub const fn is_serving(&self) -> bool {
        matches!(self.stage, Stage::Running) && !self.stopping
    }

    /// Whether it is out of service for a restart, or because it is about to be failed.
    pub(crate) const fn is_withdrawn(&self) -> bool {
        self.withdrawn && !self.is_dead()
    }

    /// Returns the time at which it needs [`Event::Tick`].
    #[must_use]
    pub const fn wake_at(&self) -> Option<Uptime> {
        match self.stage {
            Stage::Delaying { until } | Stage::BackingOff { until } => Some(until),
            Stage::Stopping(ref stop) => stop.wake_at(),
            Stage::Waiting
            | Stage::Preparing(_)
            | Stage::Starting
            | Stage::Running
            | Stage::Queued
            | Stage::Dead => None,
        }
    }

    /// Takes one event and says what to do.
    #[must_use]
    pub fn handle(&mut self, now: Now, event: Event) -> Vec<Action> {
        match event {
            Event::Note(kind) => {
                self.record(now, kind);
                Vec::new()
            }
            Event::Start => self.start(now),
            Event::Prepared => self.prepared(now),
            Event::PrepareFailed { kind, recoverable } => {
                if !matches!(self.stage, Stage::Preparing(_)) {
                    return Vec::new();
                }
                if self.paused && !self.stopping {
                    self.stage = Stage::Waiting;
                    return Vec::new();
                }
                // Of a step that was given up nobody wants to know how.
                if !self.stopping {
                    self.record(now, kind);
                }
                self.ended(now, if recoverable { Ended::StartFailed } else { Ended::Unrecoverable })
            }
            Event::Started => self.started(now),
            Event::StartFailed { message, recoverable } => {
                self.record(now, TaskEventKind::DriverFailure { message });
                self.ended(now, if recoverable { Ended::StartFailed } else { Ended::Unrecoverable })
            }
            Event::InvalidConfig { message } => {
                let details = [(Name::from("validation_error"), Name::clone(&message))].into();
                let kind = Name::from(TaskEventKind::FAILED_VALIDATION);
                self.record(now, TaskEventKind::Hook { kind, message, details });
                self.ended(now, Ended::Unrecoverable)
            }
            Event::Exited(exit) => self.exited(now, exit),
            Event::Interrupted { reason } => self.interrupted(now, reason),
            Event::Killed => self.killed(now),
            Event::StopFailed { message } => self.stop_failed(now, &message, Stop::signal_failed),
            Event::KillFailed { message } => self.stop_failed(now, &message, Stop::pause),
            Event::Stop { cause, no_shutdown_delay } => self.stop(now, cause, no_shutdown_delay),
            Event::Overdue { cause } => self.end_overdue(now, cause),
            Event::Restart { revive, reason } => {
                self.restart(now, revive, reason, self.rules.restart_delay())
            }
            Event::InputsChanged { reason } => {
                self.restart(now, false, reason, self.rules.input_change_delay)
            }
            Event::Unhealthy { reason } => self.restart_unhealthy(now, reason),
            Event::Fail { reason } => self.fail(now, reason),
            Event::Tick => self.tick(now),
        }
    }

    fn start(&mut self, now: Now) -> Vec<Action> {
        if self.stage != Stage::Waiting || self.stopping {
            return Vec::new();
        }
        (self.paused, self.in_order) = (false, false);
        // One that ran under an earlier agent has its directory.
        if self.state.started_at.is_never() {
            self.record(now, TaskEventKind::Setup { message: Name::from("Building Task Directory") });
        }
        self.prepare(now, None)
    }

    fn prepared(&mut self, now: Now) -> Vec<Action> {
        let Stage::Preparing(step) = self.stage else { return Vec::new() };
        self.fetched |= step == Step::Artifacts;
        if self.stopping { self.die(now, false) } else { self.prepare(now, Some(step)) }
    }

    /// Goes on with the step after `done`; after the last one the task is started.
    fn prepare(&mut self, now: Now, done: Option<Step>) -> Vec<Action> {
        if self.paused {
            self.stage = Stage::Waiting;
            return Vec::new();
        }
        let open = |step: &Step| Some(*step) > done && !(self.fetched && *step == Step::Artifacts);
        let Some(step) = self.rules.steps.iter().copied().find(open) else {
            self.stage = Stage::Starting;
            return vec![Action::Start];
        };
        if step == Step::Artifacts {
            self.record(now, TaskEventKind::DownloadingArtifacts);
        }
        self.stage = Stage::Preparing(step);
        vec![Action::Prepare(step)]
    }

    /// Has its next start fetch artifacts, since some are gone.
    pub(crate) const fn forget_artifacts(&mut self) {
        self.fetched = false;
    }

    fn started(&mut self, now: Now) -> Vec<Action> {
        if self.stage != Stage::Starting {
            return Vec::new();
        }
        self.stage = Stage::Running;
        self.state.state = RunState::Running;
        self.state.started_at = now.date;
        self.started = Some(now.uptime);
        self.withdrawn = self.restarting;
        self.record(now, TaskEventKind::Started);
        // The earlier event is not part of this run, whose exit would pass for a result.
        if self.stopping && self.rules.runs_to_end {
            self.record_kill(now, Name::from(""));
        }
        // A stop or a restart that came while the driver was busy.
        if self.stopping || self.restarting { self.send_stop(now) } else { Vec::new() }
    }

    fn exited(&mut self, now: Now, exit: Exit) -> Vec<Action> {
        if !matches!(self.stage, Stage::Running | Stage::Delaying { .. } | Stage::Queued | Stage::Stopping(_))
        {
            return Vec::new();
        }
        // A kill can make the driver lose track of a task that survives it.
        if matches!(&self.stage, Stage::Stopping(stop) if stop.forced) && !exit.error.is_empty() {
            return Vec::new();
        }
        let unhealthy = std::mem::take(&mut self.unhealthy);
        let ended = if exit.is_success() && !unhealthy { Ended::Success } else { Ended::Failure };
        // Work that has finished before the signal of a pause or a stop was not interrupted.
        let is_done = ended == Ended::Success && self.rules.runs_to_end;
        let is_unsignalled = is_done && self.ended_before_signal(now, exit.age);
        if is_unsignalled {
            self.record_finish_before_signal(now);
        }
        if is_unsignalled || (is_done && matches!(self.stage, Stage::Delaying { .. })) {
            self.restarting &= !self.paused || self.in_order;
            // One that was withdrawn for a failure of its own has still failed.
            self.doomed &= self.withdrawn;
        }
        self.restarting &= !self.awaits_restart_for_move();
        self.record(
            now,
            TaskEventKind::Terminated {
                exit_code: exit.code,
                signal: exit.signal,
                oom_killed: exit.oom_killed,
                message: exit.error,
            },
        );
        if self.stopping {
            self.record(now, TaskEventKind::Killed { error: Name::from("") });
        }
        self.ended(now, ended)
    }

    /// The task does not run: starts it again, or not.
    fn ended(&mut self, now: Now, ended: Ended) -> Vec<Action> {
        if self.doomed {
            return self.die(now, true);
        }
        if self.stopping {
            return self.die(now, false);
        }
        if std::mem::take(&mut self.restarting) && ended != Ended::Unrecoverable {
            return self.back_off(now, Nanos::ZERO, Name::from(""));
        }
        match self.tracker.judge(now, ended) {
            Verdict::Done => self.die(now, false),
            Verdict::Fail { reason } => {
                self.record(now, TaskEventKind::NotRestarting { reason });
                self.die(now, true)
            }
            Verdict::Restart { delay, reason } => self.back_off(now, delay, reason),
        }
    }

    fn back_off(&mut self, now: Now, delay: Nanos, reason: Name) -> Vec<Action> {
        self.record(now, TaskEventKind::Restarting { reason, start_delay: delay });
        self.state.state = RunState::Pending;
        self.state.restarts = self.state.restarts.saturating_add(1);
        self.state.last_restart = now.date;
        self.stage = Stage::BackingOff { until: now.uptime + delay };
        vec![Action::Destroy]
    }

    fn die(&mut self, now: Now, failed: bool) -> Vec<Action> {
        self.stage = Stage::Dead;
        self.state.state = RunState::Dead;
        self.state.failed = std::mem::take(&mut self.doomed) || failed;
        self.state.finished_at = now.date;
        vec![Action::Destroy]
    }

    /// Takes it out of service, and signals it after `delay`.
    fn withdraw(&mut self, now: Now, delay: Nanos) -> Vec<Action> {
        self.withdrawn = true;
        let until = now.uptime + delay;
        if until <= now.uptime {
            return self.end_delay(now);
        }

        if self.rules.shutdown_delay > Nanos::ZERO {
            self.record(now, TaskEventKind::WaitingShutdownDelay { delay: until.since(now.uptime) });
        }
        self.stage = Stage::Delaying { until };
        Vec::new()
    }

    fn tick(&mut self, now: Now) -> Vec<Action> {
        match self.stage {
            Stage::Delaying { until } if until <= now.uptime => self.end_delay(now),
            Stage::BackingOff { until } if until <= now.uptime => self.prepare(now, None),
            Stage::Stopping(ref mut stop) => Vec::from_iter(stop.tick(now.uptime, &self.rules)),
            Stage::Waiting
            | Stage::Preparing(_)
            | Stage::Starting
            | Stage::Running
            | Stage::Delaying { .. }
            | Stage::Queued
            | Stage::BackingOff { .. }
            | Stage::Dead => Vec::new(),
        }
    }

    pub(crate) fn record(&mut self, now: Now, kind: TaskEventKind) {
        // Only the last few events are kept, so a long download would otherwise push out all others.
        self.state.events.retain(|event| !is_progress(&event.kind));
        self.state.push_event(TaskEvent { time: now.date, kind });
    }
}

fn is_progress(event: &TaskEventKind) -> bool {
    matches!(event, TaskEventKind::Hook { kind, .. } if **kind == *TaskEventKind::DOWNLOAD_PROGRESS)
}
