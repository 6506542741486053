//! The machine of one allocation; its states are drawn in the parent module.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{
    AllocId, AllocUpdate, ClientStatus, Job, Name, Nanos, NetworkStatus, Now, RunState, TaskEventKind,
    TaskState, TaskStates, Timestamp, Uptime,
};

use super::rolling::Turn;
use super::stopping::{EarlierEnd, Hold, is_running, is_running_proxy, stop};
use super::{Action, AllocRules, Event, Pause};
use crate::Phase;
use crate::health::{HealthInput, HealthMachine, Unhealthy};
use crate::hook_order::may_start;
use crate::offer::{CheckTrack, Offer};
use crate::reattach::{Recorded, RecordedTask, TaskRecovery, failed_preparation, reattach};
use crate::restart::RestartWindow;
use crate::task::{self, EXPIRED, StopCause, TaskMachine};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    Preparing,
    Running,
    Over,
    Removed,
}

/// The machine of one allocation.
#[derive(Debug, Clone)]
pub struct AllocMachine {
    pub(super) rules: AllocRules,
    pub(super) stage: Stage,
    pub(super) tasks: Vec<TaskMachine>,
    pub(super) health: Option<HealthMachine>,
    /// Its last turn in a rolling restart.
    pub(super) turn: Option<Box<Turn>>,
    network: Option<NetworkStatus>,
    failure: Option<Name>,
    /// Whether the directory in which it ran under an earlier agent is gone, and not prepared again yet.
    pub(super) has_lost_dir: bool,
    pub(super) stop: Option<bool>,
    /// The reason for `stop`.
    pub(super) cause: StopCause,
    pub(super) hold: Hold,
    /// The end of the group's shutdown delay, if an earlier agent began it.
    pub(super) earlier_hold: Option<Uptime>,
    pub(super) pause: Option<Pause>,
    /// The group's services are withdrawn for a restart.
    pub(super) withdrawn: bool,
    pub(super) forgotten: bool,
    pub(super) earlier_end: Option<EarlierEnd>,
    pub(super) disconnected_at: Option<Uptime>,
    /// The date at which an earlier agent lost its servers, as far as its tasks show.
    pub(super) start_of_absence: Option<Timestamp>,
    /// The end of the servers' wait for it, once they have said that it is lost.
    pub(super) awaited_until: Option<Uptime>,
    /// The time at which its `max_run_duration` takes effect, if the agent has noticed that late.
    pub(super) late_expiry: Option<Uptime>,
    /// The checks that run, and what they found.
    pub(super) checks: BTreeMap<Name, CheckTrack>,
    reported: Option<AllocUpdate>,
    wake_at: Option<Uptime>,
}

impl AllocMachine {
    /// An allocation that was just assigned, and what to do first.
    #[must_use]
    pub fn new(now: Now, rules: AllocRules) -> (Self, Vec<Action>) {
        let tasks = rules.tasks().into_iter().map(|task| TaskMachine::new(now, task)).collect();
        let health = rules.health(now);
        let mut machine = Self::with_tasks(rules, Stage::Preparing, tasks, health);
        let mut actions = vec![Action::Prepare];
        machine.report(&mut actions);
        machine.wake(now, &mut actions);
        (machine, actions)
    }

    /// An allocation that an earlier agent ran, and what to do first. `found` says what the drivers found of
    /// each task that had a handle; tasks that are not in it had none.
    #[must_use]
    pub fn restore(
        now: Now,
        rules: AllocRules,
        mut recorded: Recorded,
        mut found: BTreeMap<Name, TaskRecovery>,
    ) -> (Self, Vec<Action>) {
        let mut actions = Vec::new();
        let mut started = false;
        let mut tasks = Vec::new();
        for task in rules.tasks() {
            let name = task.name.clone();
            let state = recorded.tasks.remove(&name).unwrap_or_else(TaskState::pending);
            let found = found.remove(&name).unwrap_or(TaskRecovery::NoHandle);
            started |= state.state != RunState::Pending || found != TaskRecovery::NoHandle;
            let own = RecordedTask { state, restarts: recorded.restarts.remove(&name) };
            let (mut machine, first) = reattach(now, task, own, found);
            if recorded.without_artifacts.contains(&name) {
                machine.forget_artifacts();
            }
            actions.extend(first.into_iter().map(|action| Action::Task { task: name.clone(), action }));
            tasks.push(machine);
        }
        let health = rules.health(now).map(|health| health.taken_over(recorded.healthy_at));
        // Mounts and networks do not survive the host; what has ended needs none.
        let has_all = !recorded.rebooted || tasks.iter().all(TaskMachine::is_dead);
        let stage = if started && has_all { Stage::Running } else { Stage::Preparing };
        let mut machine = Self::with_tasks(rules, stage, tasks, health);
        if started {
            machine.rules.run_delay.get_or_insert(Nanos::ZERO);
        }
        machine.failure = failed_preparation(&machine.tasks);
        machine.has_lost_dir = recorded.has_lost_dir;
        if stage == Stage::Preparing {
            actions.push(Action::Prepare);
            machine.fail_without_output(now, &mut actions);
        }
        if recorded.may_have_stopped_itself {
            machine.judge_older_stop(now, recorded.older_agent);
        }
        machine.resume_hold(now);
        machine.resume_cut_off(now);
        machine.resume_overdue_stop(now, recorded.older_agent, &mut actions);
        machine.resume_restarts(now, &mut actions);
        machine.advance(now, &mut actions);
        (machine, actions)
    }

    fn with_tasks(
        rules: AllocRules,
        stage: Stage,
        tasks: Vec<TaskMachine>,
        health: Option<HealthMachine>,
    ) -> Self {
        Self {
            rules,
            stage,
            tasks,
            health,
            turn: None,
            network: None,
            failure: None,
            has_lost_dir: false,
            stop: None,
            cause: StopCause::Requested,
            hold: Hold::NotYet,
            earlier_hold: None,
            pause: None,
            withdrawn: false,
            forgotten: false,
            earlier_end: None,
            disconnected_at: None,
            start_of_absence: None,
            awaited_until: None,
            late_expiry: None,
            checks: BTreeMap::new(),
            reported: None,
            wake_at: None,
        }
    }

    /// Its id.
    #[must_use]
    pub const fn id(&self) -> AllocId {
        self.rules.id
    }

    /// Whether all its tasks are dead and cleaned up.
    #[must_use]
    pub const fn is_over(&self) -> bool {
        matches!(self.stage, Stage::Over | Stage::Removed)
    }

    /// Whether it was stopped, on request or by its own limits, while it is being prepared. That has to end before it is over.
    #[must_use]
    pub const fn is_stopped_unprepared(&self) -> bool {
        matches!(self.stage, Stage::Preparing) && self.stop.is_some()
    }

    /// The machine of a task.
    #[must_use]
    pub fn task(&self, name: &str) -> Option<&TaskMachine> {
        self.tasks.iter().find(|task| &*task.rules().name == name)
    }

    /// Returns [`AllocRules::run_delay`], for the next agent.
    #[must_use]
    pub const fn run_delay(&self) -> Option<Nanos> {
        self.rules.run_delay
    }

    /// Returns the last report.
    #[must_use]
    pub const fn reported(&self) -> Option<&AllocUpdate> {
        self.reported.as_ref()
    }

    /// The restarts of its tasks that still count, for the next agent.
    #[must_use]
    pub fn restart_windows(&self) -> BTreeMap<Name, RestartWindow> {
        let window = |task: &TaskMachine| Some((task.rules().name.clone(), task.restart_window()?));
        self.tasks.iter().filter_map(window).collect()
    }

    /// Takes one event and says what to do.
    #[must_use]
    pub fn handle(&mut self, now: Now, event: Event) -> Vec<Action> {
        let mut actions = Vec::new();
        if self.stage == Stage::Removed {
            return actions;
        }
        match event {
            Event::Prepared { network } => {
                if self.stage == Stage::Preparing {
                    self.stage = Stage::Running;
                    self.network = network;
                    self.rules.run_delay.get_or_insert(now.uptime.since(self.rules.received));
                    self.health.iter_mut().for_each(|health| health.begin(now.uptime));
                    self.fail_without_output(now, &mut actions);
                    self.has_lost_dir = false;
                }
            }
            Event::PrepareFailed { message } => {
                if self.stage == Stage::Preparing {
                    self.stage = Stage::Running;
                    self.prepare_failed(now, message, &mut actions);
                }
            }
            Event::Task { task, event } => self.tell_task(now, &task, event, &mut actions),
            Event::Stop { no_shutdown_delay } => {
                self.end_catching_up(now);
                self.stop = Some(no_shutdown_delay || self.stop == Some(true));
            }
            Event::Update { job, in_deployment, offers } => self.update(now, job, in_deployment, offers),
            Event::Restart { task, revive, reason } => {
                self.restart(now, task.as_ref(), revive, &reason, &mut actions);
            }
            Event::RollingRestart { request } => self.take_turn(now, request, &mut actions),
            Event::Checked { check, outcome } => self.checked(now, &check, outcome, &mut actions),
            Event::Reconnected => {
                let message = Name::from("Client reconnected");
                for task in self.tasks.iter_mut().filter(|task| !task.is_dead()) {
                    let (kind, details) = (Name::from("Reconnected"), BTreeMap::new());
                    task.record(now, TaskEventKind::Hook { kind, message: Name::clone(&message), details });
                }
            }
            Event::Disconnected(absence) => self.note_absence(now, absence, &mut actions),
            Event::PresumedAbsence(absence) => self.presume_absence(now, absence, &mut actions),
            Event::AwaitedFor(wait) => self.note_end_of_wait(now, wait),
            Event::EndedBefore => self.note_earlier_end(),
            Event::Forget => {
                self.forgotten = true;
                self.stop = Some(true);
            }
            Event::Pause(pause) => self.pause = self.pause.max(Some(pause)),
            Event::Tick => {
                self.wake_at = None;
                let due: Vec<Name> = self
                    .tasks
                    .iter()
                    .filter(|task| task.wake_at().is_some_and(|at| at <= now.uptime))
                    .map(|task| task.rules().name.clone())
                    .collect();
                for task in due {
                    self.tell_task(now, &task, task::Event::Tick, &mut actions);
                }
            }
        }
        self.advance(now, &mut actions);
        actions
    }

    pub(super) fn tell_task(&mut self, now: Now, name: &Name, event: task::Event, actions: &mut Vec<Action>) {
        let Some(task) = self.tasks.iter_mut().find(|task| task.rules().name == *name) else { return };
        let follow = task.handle(now, event);
        actions.extend(follow.into_iter().map(|action| Action::Task { task: name.clone(), action }));
    }

    pub(super) fn prepare_failed(&mut self, now: Now, message: Name, actions: &mut Vec<Action>) {
        self.failure = Some(message.clone());
        let names: Vec<Name> = self.tasks.iter().map(|task| task.rules().name.clone()).collect();
        for name in names {
            let note = task::Event::Note(TaskEventKind::SetupFailure { message: message.clone() });
            self.tell_task(now, &name, note, actions);
            self.tell_task(now, &name, stop(StopCause::Requested, true), actions);
        }
    }

    fn update(&mut self, now: Now, job: Arc<Job>, in_deployment: bool, offers: Vec<Offer>) {
        let renewed = self.rules.job.version != job.version || self.rules.in_deployment != in_deployment;
        self.rules.job = job;
        self.rules.in_deployment = in_deployment;
        self.rules.offers = offers;
        if renewed {
            self.health = self.rules.health(now);
        }
        for rules in self.rules.tasks() {
            if let Some(task) = self.tasks.iter_mut().find(|task| task.rules().name == rules.name) {
                task.set_rules(rules);
            }
        }
    }

    /// Brings the allocation as far as it can go now, and says so.
    fn advance(&mut self, now: Now, actions: &mut Vec<Action>) {
        if self.stop_after().is_some_and(|at| at <= now.uptime) {
            self.cut_off(now, actions);
        }
        self.expire(now);
        self.end_overdue_poststops(now, actions);
        self.repeat_finished_tasks(now);
        if self.stage == Stage::Running || self.stop.is_some() {
            self.stop_tasks(now, actions);
        }
        self.release_next_rank(now, actions);
        if self.stage == Stage::Running {
            match self.pause {
                Some(pause) => self.pause_tasks(now, pause, actions),
                None => self.start_tasks(now, actions),
            }
        }
        // What is being prepared can only be undone when it is done.
        if self.stage == Stage::Running && self.tasks.iter().all(TaskMachine::is_dead) {
            self.stage = Stage::Over;
            actions.push(Action::Cleanup);
        }
        self.withdrawn = self.is_restarting();
        self.run_checks(actions);
        self.decide_health(now);
        self.report(actions);
        if self.stage == Stage::Over && self.forgotten {
            self.stage = Stage::Removed;
            actions.push(Action::Remove);
            return;
        }
        self.wake(now, actions);
    }

    fn start_tasks(&mut self, now: Now, actions: &mut Vec<Action>) {
        if self.tasks.iter().any(TaskMachine::is_leaving) {
            return;
        }
        let stopping = self.stop_cause().is_some() || self.is_time_over(now);
        let lacks_proxy = self
            .tasks
            .iter()
            .any(|task| task.rules().is_mesh_sidecar() && task.state().state == RunState::Pending);
        let ready: Vec<Name> = self
            .tasks
            .iter()
            .filter(|task| task.is_waiting() && (!stopping || task.rules().phase == Phase::Poststop))
            .filter(|task| !lacks_proxy || task.rules().is_mesh_sidecar())
            .filter(|task| {
                let awaited = self.tasks.iter().filter(|task| !is_running_proxy(task));
                may_start(task.rules().phase, awaited.map(|task| (task.rules().phase, task.state())))
            })
            .map(|task| task.rules().name.clone())
            .collect();
        for name in ready {
            self.tell_task(now, &name, task::Event::Start, actions);
        }
    }

    fn decide_health(&mut self, now: Now) {
        if self.is_stopped_unprepared() {
            self.health.take_if(|health| health.decided().is_none());
        }
        if self.stop.is_some() {
            self.health.iter_mut().for_each(|health| health.give_up(now.date));
            return;
        }
        // What is still being prepared may wait for the one that it replaces.
        if self.stage == Stage::Preparing {
            return;
        }
        let input = HealthInput {
            all_running: self.stage == Stage::Running && self.tasks.iter().all(is_up),
            any_failed: self.failure.is_some() || self.tasks.iter().any(|task| task.state().failed),
            restarts: self.tasks.iter().map(|task| task.state().restarts).sum(),
            checks_pass: self.checks_pass(),
        };
        self.judge_turn(now, input);
        let Some(health) = &mut self.health else { return };
        let Some(why) = health.look(now, input) else { return };
        let rules = health.rules();
        let message = match why {
            Unhealthy::TaskFailed => Name::from("Unhealthy because of failed task"),
            // Also where only checks do not pass.
            Unhealthy::Deadline => Name::from(format!(
                "Task not running for min_healthy_time of {} by healthy_deadline of {}",
                rules.min_healthy, rules.deadline
            )),
        };
        let is_to_blame = |task: &&mut TaskMachine| match why {
            Unhealthy::TaskFailed => task.state().failed && !is_blamed(task),
            Unhealthy::Deadline => input.all_running || !is_up(task),
        };
        for task in self.tasks.iter_mut().filter(is_to_blame) {
            task.record(now, TaskEventKind::AllocUnhealthy { message: message.clone() });
        }
    }

    fn status(&self) -> (ClientStatus, Name) {
        let all_dead = self.tasks.iter().all(TaskMachine::is_dead);
        if let Some(failure) = self.failure.as_ref().filter(|_| all_dead) {
            return (ClientStatus::Failed, failure.clone());
        }
        let any = |state: RunState| self.tasks.iter().any(|task| task.state().state == state);
        let (status, text) = if all_dead && self.tasks.iter().any(|task| task.state().failed) {
            (ClientStatus::Failed, ClientStatus::FAILED_TASKS)
        } else if all_dead && self.was_expired() {
            (ClientStatus::Complete, EXPIRED)
        } else if all_dead {
            (ClientStatus::Complete, ClientStatus::COMPLETED_TASKS)
        } else if any(RunState::Running) {
            (ClientStatus::Running, "Tasks are running")
        } else if self.awaits_its_host() {
            (ClientStatus::Running, "Tasks wait for their host to start again")
        } else {
            (ClientStatus::Pending, "No tasks have started")
        };
        (status, Name::from(text))
    }

    fn report(&mut self, actions: &mut Vec<Action>) {
        let (status, description) = self.status();
        let update = AllocUpdate {
            id: self.rules.id,
            status,
            description,
            tasks: self.task_states(),
            healthy: self.health.as_ref().and_then(HealthMachine::decided),
            network: self.network.clone(),
            services: self.instances(),
            restart: self.turn.as_deref().map(Turn::report),
        };
        if self.reported.as_ref() != Some(&update) {
            self.reported = Some(update.clone());
            actions.push(Action::Report(Box::new(update)));
        }
    }

    /// Returns the states of its tasks: those of the last report, unless one has changed since.
    fn task_states(&self) -> Arc<TaskStates> {
        if let Some(AllocUpdate { tasks: reported, .. }) = &self.reported
            && reported.len() == self.tasks.len()
            && self.tasks.iter().all(|task| reported.get(&task.rules().name) == Some(task.state()))
        {
            return Arc::clone(reported);
        }
        let mut tasks = TaskStates::with_capacity(self.tasks.len());
        for task in &self.tasks {
            tasks.insert(task.rules().name.clone(), task.state().clone());
        }
        Arc::new(tasks)
    }

    fn wake(&mut self, now: Now, actions: &mut Vec<Action>) {
        let health = (self.health.iter().chain(self.turn.as_ref().map(|turn| &turn.health)))
            .filter(|_| self.stop.is_none() && self.stage == Stage::Running)
            .filter_map(HealthMachine::wake_at);
        let stop = self.stop_after().filter(|_| self.stop.is_none());
        let end = self.expiry();
        let hold = if let Hold::Until(at) = self.hold { Some(at) } else { None };
        let signals =
            self.tasks.iter().filter(|task| is_running(task)).filter_map(|task| self.latest_signal(task));
        let limits = signals.filter(|at| now.uptime < *at).chain(self.poststop_deadline());
        let waits = health.chain(stop).chain(limits).chain(hold).chain(end);
        let next = self.tasks.iter().filter_map(TaskMachine::wake_at).chain(waits).min();
        if let Some(at) = next
            && self.wake_at != Some(at)
        {
            self.wake_at = Some(at);
            actions.push(Action::WakeAt(at));
        }
    }
}

/// Whether a task has ended and an earlier agent has recorded that it made the allocation unhealthy.
fn is_blamed(task: &TaskMachine) -> bool {
    let mut events = task.state().events.iter();
    task.is_dead() && events.any(|event| matches!(event.kind, TaskEventKind::AllocUnhealthy { .. }))
}

/// Whether a task is as it should be in a healthy allocation.
fn is_up(task: &TaskMachine) -> bool {
    let state = task.state();
    match task.rules().phase {
        Phase::Main | Phase::PrestartSidecar | Phase::PoststartSidecar => {
            state.state == RunState::Running && !task.is_withdrawn()
        }
        Phase::Prestart => state.successful(),
        Phase::Poststart => state.successful() || state.state == RunState::Running,
        Phase::Poststop => true,
    }
}
