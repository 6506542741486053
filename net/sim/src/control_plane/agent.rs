//! The agent of a simulated client: interprets [`AllocMachine`] and [`reconcile`], as the engine of `drivers/client` does.
//!
//! Limits: what it does is done at once, but for the end of a process. It may be killed between any two things that it
//! does; its records and the processes stay.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use lifecycle::AllocMachine;
use lifecycle::alloc::{Action, AllocRules, Event};
use lifecycle::reconcile::{Local, Step, reconcile};
use lifecycle::task::{self, Exit};
use model::link::{AllocPush, Assignment};
use model::{AllocId, AllocUpdate, Job, Name, Nanos, NodeId, Now, Timestamp};

use super::machine::ControlPlane;
use super::processes::{Process, Processes};
use super::records::{Record, Records};
use super::start::calendar;
use crate::Plant;
use crate::invariants::wanted_go_on;
use crate::subject::Site;

/// Longest kill timeout that clients allow.
const MAX_KILL_TIMEOUT: Nanos = Nanos::from_secs(30);

/// The agent, from its start until it is killed.
pub(super) struct Agent {
    site: Arc<Site<ControlPlane>>,
    node: NodeId,
    runners: BTreeMap<AllocId, Runner>,
    /// The reports that the servers have not accepted yet: the latest for each allocation.
    pub(super) reports: BTreeMap<AllocId, AllocUpdate>,
    connected: bool,
    /// Whether it has ended processes of which neither it nor its servers know.
    leftovers_removed: bool,
    /// Whether processes may still fail by themselves.
    pub(super) fallible: bool,
    /// It is killed after so many more actions.
    pub(super) fuse: Option<u64>,
}

/// An allocation, as an agent has it in memory.
struct Runner {
    machine: AllocMachine,
    job: Arc<Job>,
    modify_index: u64,
    in_deployment: bool,
    previous: AllocId,
    stop: Option<bool>,
    /// Whether it is to be prepared, once what it replaces has ended.
    prepares: bool,
    /// Whether that still runs on another node.
    waits: bool,
    wake: Option<Timestamp>,
}

impl Runner {
    fn new(machine: AllocMachine, assignment: &Assignment, job: &Arc<Job>) -> Self {
        Self {
            machine,
            job: Arc::clone(job),
            modify_index: assignment.alloc_modify_index,
            in_deployment: assignment.deployment.is_some(),
            previous: assignment.previous,
            stop: None,
            prepares: false,
            waits: assignment.waits,
            wake: None,
        }
    }

    const fn local(&self) -> Local {
        Local {
            modify_index: self.modify_index,
            stop: self.stop,
            is_over: self.machine.is_over(),
            foreign: false,
            waits: self.waits,
        }
    }

    /// The name of its one task.
    fn task(&self) -> Option<Name> {
        let task = self.job.task_groups.first()?.tasks.first()?;
        Some(Name::from(task.name.as_str()))
    }
}

impl Agent {
    /// Starts on what is recorded; `rebooted` says that the host was started anew as well.
    pub(super) fn start(
        site: &Arc<Site<ControlPlane>>,
        node: NodeId,
        records: &mut Records,
        rebooted: bool,
    ) -> Self {
        let mut agent = Self {
            site: Arc::clone(site),
            node,
            runners: BTreeMap::new(),
            reports: BTreeMap::new(),
            connected: true,
            leftovers_removed: false,
            fallible: true,
            fuse: None,
        };
        // All are known before anything is done: some wait for others.
        let known = records.read().into_iter().map(|record| agent.take_over(&record, rebooted));
        for (id, actions, stop) in known.collect::<Vec<_>>() {
            agent.act(records, id, actions);
            if let Some(no_shutdown_delay) = stop {
                agent.tell(records, id, Event::Stop { no_shutdown_delay });
            }
        }
        agent
    }

    fn take_over(&mut self, record: &Record, rebooted: bool) -> (AllocId, Vec<Action>, Option<bool>) {
        let Record { assignment, job, .. } = record;
        let has_process = self.processes(|processes| processes.get(self.node, assignment.id).is_some());
        let (recorded, found) = record.recorded(has_process, rebooted);
        let (machine, actions) =
            AllocMachine::restore(Now::steady(self.now()), rules(assignment, job), recorded, found);
        let stop = assignment.desired.is_terminal().then_some(assignment.no_shutdown_delay);
        // Its index is learnt again, so that nothing that changed meanwhile is missed.
        let runner = Runner { modify_index: 0, stop, ..Runner::new(machine, assignment, job) };
        self.runners.insert(assignment.id, runner);
        (assignment.id, actions, stop)
    }

    fn now(&self) -> Timestamp {
        calendar(&self.site.stage)
    }

    fn processes<T>(&self, use_them: impl FnOnce(&mut Processes) -> T) -> T {
        use_them(&mut self.site.ledger.processes())
    }

    /// Whether it was killed.
    pub(super) fn is_dead(&self) -> bool {
        self.fuse == Some(0)
    }

    /// The servers were found or lost.
    pub(super) fn connected(&mut self, records: &mut Records, connected: bool) {
        if std::mem::replace(&mut self.connected, connected) == connected {
            return;
        }
        for id in self.ids() {
            self.tell(records, id, Event::Disconnected((!connected).then_some(Nanos::ZERO)));
        }
    }

    fn ids(&self) -> Vec<AllocId> {
        self.runners.keys().copied().collect()
    }

    /// Notices what happened by itself: ends of processes, and times that have come.
    pub(super) fn look(&mut self, records: &mut Records) {
        let (now, since) = (self.now(), self.site.stage.now());
        for id in self.ids() {
            let exit =
                self.processes(|processes| processes.get(self.node, id).and_then(|one| one.exit_code(since)));
            let task = self.runners.get(&id).and_then(Runner::task);
            if let Some((code, task)) = exit.zip(task) {
                let exit =
                    Exit { code, signal: 0, oom_killed: false, error: Name::from(""), age: Nanos::ZERO };
                self.tell(records, id, Event::Task { task, event: task::Event::Exited(exit) });
            }
            let Some(runner) = self.runners.get_mut(&id) else { continue };
            if runner.wake.take_if(|at| *at <= now).is_some() {
                self.tell(records, id, Event::Tick);
            }
            if self.may_prepare(id) {
                self.runners.get_mut(&id).expect("it is there").prepares = false;
                self.tell(records, id, Event::Prepared { network: None });
            }
        }
    }

    /// Whether an allocation is to be prepared, and what it replaces here does not stop any more.
    fn may_prepare(&self, id: AllocId) -> bool {
        let Some(runner) = self.runners.get(&id).filter(|runner| runner.prepares) else { return false };
        let previous = self.runners.get(&runner.previous);
        let stops = previous.is_some_and(|other| other.stop.is_some() && !other.machine.is_over());
        !(stops || runner.waits) || runner.stop.is_some()
    }

    /// Does what the servers want.
    pub(super) fn push(&mut self, records: &mut Records, push: &AllocPush) {
        let job_of = |assignment: &Assignment| Arc::clone(&push.jobs[assignment.job as usize]);
        for step in reconcile(&self.runners, Runner::local, push) {
            match step {
                Step::Forget(id) => {
                    self.judge_end(id, push.index);
                    if let Some(runner) = self.runners.get_mut(&id) {
                        runner.stop = Some(true);
                    }
                    self.tell(records, id, Event::Forget);
                }
                Step::Update(assignment) => self.update(records, assignment, &job_of(assignment)),
                Step::Add(assignment) => self.add(records, assignment, &job_of(assignment)),
                // The planted bug: what its servers take for ended is no business of the client's.
                Step::Stop { id, .. }
                    if self.site.plant == Plant::LostIsEnded && push.ended.contains(&id) => {}
                Step::Stop { id, no_shutdown_delay } => {
                    self.judge_end(id, push.index);
                    if let Some(runner) = self.runners.get_mut(&id) {
                        runner.stop = Some(no_shutdown_delay);
                    }
                    self.tell(records, id, Event::Stop { no_shutdown_delay });
                }
                Step::EndedBefore(id) => self.tell(records, id, Event::EndedBefore),
                Step::AwaitedFor(id, wait) => self.tell(records, id, Event::AwaitedFor(wait)),
                Step::GoOn(id) => {
                    if let Some(runner) = self.runners.get_mut(&id) {
                        runner.waits = false;
                    }
                }
                // The planted bug: a note of the return is a report as well.
                Step::Reconnect(_) | Step::Report(_) if self.site.plant == Plant::ReportedOnce => {}
                Step::Reconnect(id) => self.tell(records, id, Event::Reconnected),
                Step::Report(id) => {
                    let runner = self.runners.get(&id);
                    if let Some(update) = runner.and_then(|runner| runner.machine.reported()) {
                        self.reports.insert(id, update.clone());
                    }
                }
            }
        }
        if push.complete && !std::mem::replace(&mut self.leftovers_removed, true) {
            self.remove_leftovers();
        }
    }

    /// Ends processes of an earlier agent that nobody wants any more.
    fn remove_leftovers(&self) {
        self.processes(|processes| {
            for id in processes.on(self.node).into_iter().filter(|id| !self.runners.contains_key(id)) {
                processes.destroy(self.node, id);
            }
        });
    }

    /// Checks that no single server's message ends an allocation that the servers want to keep running.
    fn judge_end(&self, id: AllocId, told_at: u64) {
        let newest = self.site.hosts.iter().filter_map(|host| host.machine());
        let newest = newest.map(|machine| machine.subject().snapshot()).max_by_key(|state| state.index);
        let text = newest.and_then(|state| wanted_go_on::violation(&state, self.node, id, told_at));
        if let Some(text) = text {
            self.site.stage.oracle().violation(text);
        }
    }

    fn update(&mut self, records: &mut Records, assignment: &Assignment, job: &Arc<Job>) {
        let Some(runner) = self.runners.get_mut(&assignment.id) else { return };
        records.put(assignment, job);
        runner.modify_index = assignment.alloc_modify_index;
        let in_deployment = assignment.deployment.is_some();
        let renewed = runner.job.version != job.version || runner.job.create_index != job.create_index;
        let updated = renewed || runner.in_deployment != in_deployment;
        runner.in_deployment = in_deployment;
        runner.job = Arc::clone(job);
        if updated {
            let job = Arc::clone(job);
            self.tell(records, assignment.id, Event::Update { job, in_deployment, offers: Vec::new() });
        }
    }

    fn add(&mut self, records: &mut Records, assignment: &Assignment, job: &Arc<Job>) {
        let (id, now) = (assignment.id, self.now());
        records.put(assignment, job);
        // An agent that was killed may have started it and recorded nothing.
        let runs = self.processes(|processes| processes.get(self.node, id).is_some());
        let (machine, actions) = if runs {
            records.change(id, |record| record.started = true);
            let (recorded, found) = Record::new(assignment, job).recorded(true, false);
            AllocMachine::restore(Now::steady(now), rules(assignment, job), recorded, found)
        } else {
            AllocMachine::new(Now::steady(now), rules(assignment, job))
        };
        self.runners.insert(id, Runner::new(machine, assignment, job));
        self.act(records, id, actions);
    }

    fn tell(&mut self, records: &mut Records, id: AllocId, event: Event) {
        if self.is_dead() {
            return;
        }
        let now = self.now();
        let Some(runner) = self.runners.get_mut(&id) else { return };
        let actions = runner.machine.handle(Now::steady(now), event);
        self.act(records, id, actions);
    }

    /// Does what the machine of an allocation wants, and tells it what came of that, until it wants nothing more.
    fn act(&mut self, records: &mut Records, id: AllocId, actions: Vec<Action>) {
        let mut waiting = VecDeque::from(actions);
        while let Some(action) = waiting.pop_front() {
            if self.is_dead() {
                return;
            }
            self.fuse = self.fuse.map(|left| left - 1);
            let event = self.carry_out(records, id, action);
            let now = self.now();
            if let Some((event, runner)) = event.zip(self.runners.get_mut(&id)) {
                waiting.extend(runner.machine.handle(Now::steady(now), event));
            }
        }
    }

    fn carry_out(&mut self, records: &mut Records, id: AllocId, action: Action) -> Option<Event> {
        match action {
            Action::Prepare => {
                self.runners.get_mut(&id)?.prepares = true;
                if !self.may_prepare(id) {
                    return None;
                }
                self.runners.get_mut(&id)?.prepares = false;
                Some(Event::Prepared { network: None })
            }
            Action::Task { task, action } => {
                let event = self.act_on_task(records, id, action)?;
                Some(Event::Task { task, event })
            }
            Action::Report(update) => {
                let restarts = self.runners.get(&id)?.machine.restart_windows();
                records.change(id, |record| {
                    (record.tasks, record.restarts) = ((*update.tasks).clone(), restarts)
                });
                self.reports.insert(id, *update);
                None
            }
            Action::Remove => {
                self.runners.remove(&id);
                self.reports.remove(&id);
                records.remove(id);
                None
            }
            Action::WakeAt(at) => {
                let at = Now::steady(self.now()).date_at(at);
                self.runners.get_mut(&id)?.wake = Some(at);
                None
            }
            // Nothing here offers services, or has directories.
            Action::RunChecks(_) | Action::Cleanup => None,
        }
    }

    fn act_on_task(
        &mut self,
        records: &mut Records,
        id: AllocId,
        action: task::Action,
    ) -> Option<task::Event> {
        let (stage, now) = (&self.site.stage, self.site.stage.now());
        match action {
            task::Action::Prepare(_) => Some(task::Event::Prepared),
            task::Action::Interrupt => None,
            task::Action::Start => {
                let kind = self.runners.get(&id)?.job.kind();
                let process = stage.random(|random| Process::start(kind, now, self.fallible, random));
                if !self.processes(|processes| processes.start(self.node, id, now, process)) {
                    let text = format!("node {} started allocation {id} a second time", self.node.short());
                    stage.oracle().violation(text);
                }
                if self.is_dead() {
                    // Killed before it could record the start.
                    return None;
                }
                records.change(id, |record| record.started = true);
                records.write();
                Some(task::Event::Started)
            }
            task::Action::Stop { timeout, .. } => {
                self.processes(|processes| {
                    if let Some(process) = processes.get(self.node, id) {
                        stage.random(|random| process.stop(now, timeout.to_duration(), random));
                    }
                });
                None
            }
            task::Action::Kill => {
                self.processes(|processes| processes.destroy(self.node, id));
                Some(task::Event::Killed)
            }
            task::Action::Destroy => {
                self.processes(|processes| processes.destroy(self.node, id));
                records.change(id, |record| record.started = false);
                None
            }
        }
    }
}

fn rules(assignment: &Assignment, job: &Arc<Job>) -> AllocRules {
    AllocRules {
        id: assignment.id,
        job: Arc::clone(job),
        group: Name::clone(&assignment.group),
        in_deployment: assignment.deployment.is_some(),
        offers: Vec::new(),
        received: Now::steady(assignment.created).uptime,
        run_delay: Some(Nanos::ZERO),
        max_kill_timeout: MAX_KILL_TIMEOUT,
    }
}
