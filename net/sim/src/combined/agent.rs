//! A client's engine: carries out on simulated processes and storage what the machines of `lifecycle` decide.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lifecycle::alloc::{Action, AllocRules, Event, Pause};
use lifecycle::disk::Location;
use lifecycle::gc::{DiskUse, Ended, NeededDisks};
use lifecycle::offer::{CheckOutcome, CheckRules, Offer};
use lifecycle::overlap::Instance;
use lifecycle::reattach::{Recorded, TaskRecovery};
use lifecycle::reconcile::{Local, Step, reconcile};
use lifecycle::{AllocMachine, task};
use model::link::{AllocPush, Assignment};
use model::{
    AllocId, AllocUpdate, ClientGcOptions, ClientStatus, CsiClaim, Job, Name, Nanos, NodeId, Now,
    ServiceHealth, ServiceInstance, Timestamp, Uptime,
};
use state::State;

use super::handover::{Handover, Progress};
use super::job_file::{self, MAIN, POSTSTOP};
use super::processes::{Process, Processes};
use super::storage::{Place, Storage};
use crate::Random;

/// Everything outside of an agent that it works with during one second.
pub(super) struct Surroundings<'a> {
    /// The true date, by which processes run.
    pub(super) now: Timestamp,
    pub(super) clocks: Now,
    pub(super) node: NodeId,
    /// None while it cannot reach the servers.
    pub(super) state: Option<&'a State>,
    /// The hosts that can be reached, with their allocations that have not ended.
    pub(super) peers: &'a BTreeMap<NodeId, BTreeSet<AllocId>>,
    /// The jobs whose new processes crash, and until when.
    pub(super) bad_settings: &'a BTreeMap<String, Timestamp>,
    pub(super) fails_handover: &'a mut bool,
    pub(super) processes: &'a mut Processes,
    pub(super) storage: &'a mut Storage,
    pub(super) random: &'a mut Random,
}

#[derive(Default)]
pub(super) struct Agent {
    runners: BTreeMap<AllocId, Runner>,
    pub(super) disks: NeededDisks,
    /// The last report of each allocation that has not been sent.
    pub(super) reports: BTreeMap<AllocId, AllocUpdate>,
}

struct Runner {
    machine: AllocMachine,
    received: Uptime,
    assignment: Assignment,
    job: Arc<Job>,
    /// Actions that have not been carried out.
    todo: Vec<Action>,
    stop: Option<bool>,
    wake_at: Option<Uptime>,
    checks: Vec<Name>,
    /// Set while it is being prepared.
    handover: Option<Handover>,
    /// The tasks that wait for their volumes.
    mounting: Vec<Name>,
    /// Set from its end until its directory is deleted.
    ended_at: Option<Uptime>,
    keeps_disk: bool,
}

impl Agent {
    /// The allocations that have not ended.
    pub(super) fn live(&self) -> impl Iterator<Item = AllocId> {
        self.runners.iter().filter(|(_, runner)| !runner.machine.is_over()).map(|(id, _)| *id)
    }

    /// Becomes the next agent of its host, which knows only what this one has recorded.
    pub(super) fn restart(&mut self, now: Now, processes: &Processes, rebooted: bool) {
        for (id, old) in std::mem::take(self).runners {
            let tasks = old.machine.reported().map(|update| (*update.tasks).clone()).unwrap_or_default();
            let verdict = old.machine.reported().and_then(|update| update.healthy);
            let healthy_at = verdict.and_then(|(healthy, time)| healthy.then_some(time));
            let restarts = old.machine.restart_windows();
            let recorded = Recorded { tasks, restarts, rebooted, healthy_at, ..Recorded::default() };
            let own = processes.keys().filter(|(alloc, _)| *alloc == id);
            let found = own.map(|(_, task)| (task.clone(), TaskRecovery::Recovered)).collect();
            let restored =
                AllocMachine::restore(now, rules(old.received, &old.assignment, &old.job), recorded, found);

            let mut runner = Runner::new(old.received, old.assignment, old.job, restored);
            old.stop.into_iter().for_each(|hurry| runner.stop(now, hurry));
            runner.take_turn(now);
            self.runners.insert(id, runner);
        }
    }

    pub(super) fn push(&mut self, now: Now, push: &AllocPush) {
        let needed = self.disks.clone();
        self.disks.follow(push);
        let job_of = |assignment: &Assignment| Arc::clone(&push.jobs[assignment.job as usize]);
        for step in reconcile(&self.runners, Runner::local, push) {
            match step {
                Step::Add(assignment) => {
                    let job = job_of(assignment);
                    let begun = AllocMachine::new(now, rules(now.uptime, assignment, &job));
                    let runner = Runner::new(now.uptime, assignment.clone(), job, begun);
                    self.runners.entry(assignment.id).or_insert(runner).take_turn(now);
                }
                Step::Update(new) => self.with(new.id, |runner| runner.update(now, new, job_of(new))),
                Step::Stop { id, no_shutdown_delay } => {
                    self.with(id, |runner| runner.stop(now, no_shutdown_delay))
                }
                Step::Forget(id) => self.with(id, |runner| {
                    let is_sticky = runner.job.task_groups[0].sticky_disk().is_some();
                    runner.keeps_disk |= needed.is_orphaned_by(push, id, is_sticky);
                    runner.stop = Some(true);
                    runner.tell(now, Event::Forget);
                }),
                Step::EndedBefore(id) => self.with(id, |runner| runner.tell(now, Event::EndedBefore)),
                Step::AwaitedFor(id, wait) => {
                    self.with(id, |runner| runner.tell(now, Event::AwaitedFor(wait)))
                }
                Step::GoOn(id) => self.with(id, |runner| runner.assignment.waits = false),
                Step::Reconnect(id) => self.with(id, |runner| runner.tell(now, Event::Reconnected)),
                Step::Report(id) => {
                    let last = self.runners.get(&id).and_then(|runner| runner.machine.reported());
                    self.reports.extend(last.map(|update| (id, update.clone())));
                }
            }
        }
    }

    /// Tells every allocation for how long the servers have been out of reach; none if they are back.
    pub(super) fn note_absence(&mut self, now: Now, absence: Option<Nanos>) {
        self.runners.values_mut().for_each(|runner| runner.tell(now, Event::Disconnected(absence)));
    }

    pub(super) fn pause_all(&mut self, now: Now, pause: Pause) {
        self.runners.values_mut().for_each(|runner| runner.tell(now, Event::Pause(pause)));
    }

    /// Works for one second.
    pub(super) fn run(&mut self, around: &mut Surroundings<'_>) {
        let busy =
            self.runners.iter().filter(|(_, runner)| !runner.machine.is_over() || !runner.todo.is_empty());
        for id in busy.map(|(id, _)| *id).collect::<Vec<_>>() {
            let Some(mut runner) = self.runners.remove(&id) else { continue };
            runner.watch(around);
            self.prepare(&mut runner, around);
            if self.carry_out(&mut runner, around) {
                self.runners.insert(id, runner);
            }
        }
    }

    /// Deletes the directories of ended allocations that are beyond the limits.
    pub(super) fn collect_garbage(&mut self, now: Now, options: &ClientGcOptions) -> Vec<AllocId> {
        let is_needed = |id: AllocId, runner: &Runner| {
            self.disks.contains(id, runner.job.task_groups[0].sticky_disk().is_some())
        };
        let unneeded = self.runners.iter().filter(|(id, runner)| !is_needed(**id, runner));
        let ended: Vec<Ended> =
            unneeded.filter_map(|(id, runner)| Some(Ended { id: *id, at: runner.ended_at? })).collect();

        let usage = DiskUse { disk_percent: 50, inode_percent: 50 };
        let deleted = lifecycle::gc::collect(now.uptime, options, usage, self.live().count(), &ended);
        deleted.iter().for_each(|id| self.with(*id, |runner| runner.ended_at = None));
        deleted
    }

    fn with(&mut self, id: AllocId, change: impl FnOnce(&mut Runner)) {
        if let Some(runner) = self.runners.get_mut(&id) {
            change(runner);
        }
    }

    /// Prepares an allocation once those that it replaces or evicts have ended.
    fn prepare(&self, runner: &mut Runner, around: &mut Surroundings<'_>) {
        let Runner { handover: Some(handover), assignment: own, job, stop, machine, .. } = runner else {
            return;
        };
        let goes_first = |(id, other): (&AllocId, &Runner)| {
            let is_displaced = own.previous == *id || own.earlier.contains(id) || own.victims.contains(id);
            let is_excluded = instance(own, job).excludes(&instance(&other.assignment, &other.job));
            other.stop.is_some() && !other.machine.is_over() && (is_displaced || is_excluded)
        };
        if stop.is_none() && (own.waits || self.runners.iter().any(goes_first)) {
            return;
        }

        let locate = |id| match self.runners.get(&id) {
            Some(other) if other.machine.is_over() => Location::EndedHere,
            Some(_) => Location::RunningHere,
            None => Location::Elsewhere,
        };
        let has_run = machine.task(MAIN).is_some_and(|task| !task.state().started_at.is_never());
        let disk = job.task_groups[0].sticky_disk().filter(|_| stop.is_none() && !has_run);
        let event = match disk.map_or(Progress::Done, |disk| handover.advance(around, disk.migrate, locate)) {
            Progress::Waiting => return,
            Progress::Done => Event::Prepared { network: None },
            Progress::Failed => Event::PrepareFailed { message: "cannot move the disk".into() },
        };
        runner.handover = None;
        runner.tell(around.clocks, event);
    }

    /// Returns whether the allocation is still there afterwards.
    fn carry_out(&mut self, runner: &mut Runner, around: &mut Surroundings<'_>) -> bool {
        let id = runner.assignment.id;
        while !runner.todo.is_empty() {
            match runner.todo.remove(0) {
                Action::Prepare => runner.handover = Some(Handover::new(&runner.assignment)),
                Action::Task { task, action } => runner.operate(around, task, &action),
                Action::RunChecks(checks) => runner.checks = checks,
                Action::Report(update) => drop(self.reports.insert(id, *update)),
                Action::Cleanup => runner.ended_at = Some(around.clocks.uptime),
                Action::WakeAt(at) => runner.wake_at = Some(at),
                Action::Remove if runner.keeps_disk => return false,
                Action::Remove => {
                    around.storage.remove(&Place::Disk(around.node, id));
                    return false;
                }
            }
        }
        true
    }
}

impl Runner {
    fn new(
        received: Uptime,
        assignment: Assignment,
        job: Arc<Job>,
        (machine, todo): (AllocMachine, Vec<Action>),
    ) -> Self {
        let (checks, mounting) = (Vec::new(), Vec::new());
        Self {
            machine,
            received,
            assignment,
            job,
            todo,
            stop: None,
            wake_at: None,
            checks,
            handover: None,
            mounting,
            ended_at: None,
            keeps_disk: false,
        }
    }

    fn local(&self) -> Local {
        let Assignment { alloc_modify_index, waits, .. } = self.assignment;
        Local {
            modify_index: alloc_modify_index,
            stop: self.stop,
            is_over: self.machine.is_over(),
            foreign: false,
            waits,
        }
    }

    fn tell(&mut self, now: Now, event: Event) {
        self.todo.extend(self.machine.handle(now, event));
    }

    fn stop(&mut self, now: Now, no_shutdown_delay: bool) {
        self.stop = Some(no_shutdown_delay);
        self.tell(now, Event::Stop { no_shutdown_delay });
    }

    fn update(&mut self, now: Now, new: &Assignment, job: Arc<Job>) {
        let own = &mut self.assignment;
        (own.alloc_modify_index, own.deployment, own.restart) =
            (new.alloc_modify_index, new.deployment, new.restart);
        let AllocRules { in_deployment, offers, .. } = rules(self.received, new, &job);
        self.job = Arc::clone(&job);
        self.tell(now, Event::Update { job, in_deployment, offers });
        self.take_turn(now);
    }

    fn take_turn(&mut self, now: Now) {
        if let Some(request) = self.assignment.restart {
            self.tell(now, Event::RollingRestart { request });
        }
    }

    /// Tells the machine of exits, mounts, checks and the time.
    fn watch(&mut self, around: &mut Surroundings<'_>) {
        let (now, id) = (around.clocks, self.assignment.id);
        let has_exited = |key: &(AllocId, Name), process: &mut Process| {
            key.0 == id && process.exit_code(around.now).is_some()
        };
        for ((_, task), process) in around.processes.extract_if(.., has_exited) {
            let code = process.exit_code(around.now).unwrap_or_default();
            let exit = task::Exit { code, signal: 0, oom_killed: false, error: "".into(), age: Nanos::ZERO };
            self.tell(now, Event::Task { task, event: task::Event::Exited(exit) });
        }

        if !self.mounting.is_empty() && (self.stop.is_some() || self.has_volumes(around)) {
            for task in std::mem::take(&mut self.mounting) {
                self.tell(now, Event::Task { task, event: task::Event::Prepared });
            }
        }

        let answers =
            around.processes.get(&(id, MAIN.into())).is_some_and(|process| !process.hangs(around.now));
        for check in self.checks.clone() {
            let outcome = if answers { CheckOutcome::Passed } else { CheckOutcome::Failed };
            self.tell(now, Event::Checked { check, outcome });
        }
        if self.wake_at.take_if(|at| *at <= now.uptime).is_some() {
            self.tell(now, Event::Tick);
        }
    }

    fn has_volumes(&self, around: &Surroundings<'_>) -> bool {
        let Assignment { id, index, .. } = self.assignment;
        self.job.task_groups[0].csi_volumes().all(|request| {
            let claim = around
                .state
                .map(|state| control::csi::claim(state, around.node, id, &request.source_of(index)));
            matches!(claim, Some(CsiClaim::Granted(_)))
        })
    }

    /// Whether it has `stop_on_client_after`, and is cut off or lost.
    fn may_be_replaced(&self, around: &Surroundings<'_>) -> bool {
        let alloc = around.state.and_then(|state| state.alloc(self.assignment.id));
        self.job.task_groups[0].stop_on_client_after().is_some()
            && alloc.is_none_or(|alloc| alloc.client == ClientStatus::Lost)
    }

    fn operate(&mut self, around: &mut Surroundings<'_>, task: Name, action: &task::Action) {
        let (now, key) = (around.now, (self.assignment.id, task.clone()));
        let event = match action {
            task::Action::Prepare(task::Step::Volumes) => return self.mounting.push(task),
            task::Action::Prepare(_) => task::Event::Prepared,
            task::Action::Interrupt => return,
            task::Action::Start => {
                let mut process = Process::start(now, &self.job, self.assignment.index, &task, around.random);
                let has_bad_setting = around.bad_settings.get(&self.job.id).is_some_and(|until| now < *until);
                if *task == *MAIN && (has_bad_setting || job_file::crashes(&self.job)) {
                    process.exit_at(now + Nanos::from_secs(1), 1);
                }
                if *task == *POSTSTOP && self.may_be_replaced(around) {
                    process.linger(now);
                }
                assert!(around.processes.insert(key, process).is_none(), "a task was started twice");
                task::Event::Started
            }
            task::Action::Stop { timeout, .. } => {
                if let Some(process) = around.processes.get_mut(&key) {
                    process.signalled = true;
                    process.exit_at(now + if around.random.chance(1, 3) { *timeout } else { Nanos::ZERO }, 0);
                }
                return;
            }
            task::Action::Kill => {
                around.processes.remove(&key);
                task::Event::Killed
            }
            task::Action::Destroy => return drop(around.processes.remove(&key)),
        };
        self.tell(around.clocks, Event::Task { task, event });
    }
}

fn instance<'a>(assignment: &'a Assignment, job: &'a Job) -> Instance<'a> {
    Instance { job, group: &assignment.group, index: assignment.index }
}

/// Every main task offers a service with one check.
fn rules(received: Uptime, assignment: &Assignment, job: &Arc<Job>) -> AllocRules {
    let name = Name::from(assignment.id.to_string());
    let initial = Some(ServiceHealth::Pending);
    let check = CheckRules { id: name.clone(), name: "alive".into(), counts: true, restart: None, initial };
    let instance = ServiceInstance { id: name, name: job.id.as_str().into(), ..ServiceInstance::default() };
    AllocRules {
        id: assignment.id,
        job: Arc::clone(job),
        group: assignment.group.clone(),
        in_deployment: assignment.deployment.is_some(),
        offers: vec![Offer { task: Some(MAIN.into()), instance: Some(instance), checks: vec![check] }],
        received,
        run_delay: Some(Nanos::ZERO),
        max_kill_timeout: Nanos::from_secs(30),
    }
}
