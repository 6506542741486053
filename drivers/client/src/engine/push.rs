//! Pushes from the servers: new allocations, changed ones, stopped ones, forgotten ones.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use futures::FutureExt as _;
use lifecycle::AllocMachine;
use lifecycle::alloc::{AllocRules, Event};
use lifecycle::reattach::Recorded;
use lifecycle::reconcile::{Step, reconcile};
use model::link::{AllocPush, Assignment};
use model::{AllocId, AllocUpdate, Job, Name, Nanos, Node, TaskEventKind};

use super::restore::{find_unrecorded, recover_task};
use super::run::Engine;
use super::runner::Runner;
use crate::services::{self, CheckSpec, OfConsul, Offered, ServiceContext};
use crate::shared::Shared;
use crate::task::{AllocContext, record_service_environment};
use crate::{clock, network};

impl Engine {
    /// Does what the servers want.
    pub(super) async fn push(&mut self, push: AllocPush) {
        self.cut_off_at = None;
        self.shared.contact.set_ineligible(push.ineligible);
        if self.is_leaving() {
            return;
        }
        if push.complete && push.report {
            // A restored state may also lack what the node has gained since, such as volumes.
            self.shared.node.changed.notify_one();
        }
        let adopted = if push.complete {
            self.identify_cluster(&push);
            Vec::new()
        } else {
            self.note_adoptions(&push)
        };
        let steps = reconcile(&self.runners, Runner::local, &push);
        self.follow_needed_disks(&push, &steps);
        for step in steps {
            match step {
                Step::Forget(id) => self.forget(id),
                Step::Update(assignment) => {
                    if let Some(job) = job_of(&push.jobs, assignment) {
                        self.change(assignment, job);
                    }
                }
                Step::Add(assignment) => {
                    if let Some(job) = job_of(&push.jobs, assignment) {
                        self.add(assignment, job).await;
                    }
                }
                Step::Stop { id, no_shutdown_delay } => self.stop(id, no_shutdown_delay),
                Step::EndedBefore(id) => self.tell(id, Event::EndedBefore),
                Step::AwaitedFor(id, wait) => {
                    self.lost_before.remove(&id);
                    self.tell(id, Event::AwaitedFor(wait));
                }
                Step::GoOn(id) => {
                    if let Some(runner) = self.runners.get_mut(&id) {
                        runner.waits = false;
                        self.prepare_when_free(id);
                    }
                }
                Step::Reconnect(id) => self.tell(id, Event::Reconnected),
                Step::Report(id) => self.report_again(id),
            }
        }
        self.record_push(&push);
        adopted.into_iter().for_each(|id| self.report_again(id));
        if push.complete {
            self.resume_unconfirmed();
            self.restart_moved();
        }
        if push.complete
            && !std::mem::replace(&mut self.had_complete_push, true)
            && self.shared.may_remove_leftovers
        {
            self.remove_leftovers();
        }
    }

    /// Stops the allocations that a complete push does not want to run. Starts and deletes nothing.
    pub(super) fn stop_unwanted(&mut self, push: &AllocPush) {
        let wanted = push.allocs.iter().filter(|assignment| !assignment.desired.is_terminal());
        let wanted: BTreeSet<AllocId> = wanted.map(|assignment| assignment.id).collect();

        let running = self.runners.iter().filter(|(_, runner)| {
            runner.cluster == push.cluster && runner.stop_told.is_none() && !runner.local().is_over
        });
        let unwanted: Vec<AllocId> = running.map(|(id, _)| *id).filter(|id| !wanted.contains(id)).collect();
        for id in unwanted {
            self.stop(id, false);
        }
    }

    /// Tells the servers once more how an allocation is.
    fn report_again(&self, id: AllocId) {
        if let Some(runner) = self.runners.get(&id)
            && let Some(update) = runner.machine.reported()
        {
            self.report(runner, update.clone());
        }
    }

    /// Tells the servers how an allocation is, and Consul of its services.
    pub(super) fn report(&self, runner: &Runner, mut update: AllocUpdate) {
        self.shared.consul.take(&mut update, &runner.of_consul, &runner.specs);
        self.shared.reports.add(update);
    }

    pub(super) fn forget(&mut self, id: AllocId) {
        if let Some(runner) = self.runners.get_mut(&id) {
            runner.stop_told = Some(true);
            self.may_be_stopping = true;
            self.go_on(id);
            self.tell(id, Event::Forget);
        }
    }

    fn change(&mut self, assignment: &Assignment, job: Arc<Job>) {
        let id = assignment.id;
        let Some(runner) = self.runners.get_mut(&id) else { return };
        runner.modify_index = assignment.alloc_modify_index;
        self.shared.db.put_alloc(assignment, &job);
        let before = &runner.context.job;
        let renewed = before.version != job.version || before.create_index != job.create_index;
        let in_deployment = assignment.deployment.is_some();
        let context = context(&self.shared, assignment, &job);
        runner.canary = is_canary(assignment);
        let Offered { offers, specs, of_consul } = offers(&self.shared, &context, runner.canary);
        // A canary that was promoted has other tags.
        let updated = renewed || runner.in_deployment != in_deployment || runner.offers != offers;
        runner.in_deployment = in_deployment;
        runner.offers.clone_from(&offers);
        (runner.specs, runner.of_consul) = (specs, of_consul);
        runner.context = Arc::new(context);
        self.shared.allocs.show_context(&runner.context);
        if updated {
            self.tell(id, Event::Update { job, in_deployment, offers });
        }
        // What only Consul keeps, such as metadata and checks, can change while the report stays the same.
        if let Some(runner) = self.runners.get(&id)
            && !runner.of_consul.is_empty()
            && let Some(reported) = runner.machine.reported()
        {
            self.shared.consul.take(&mut reported.clone(), &runner.of_consul, &runner.specs);
        }
        self.follow_rolling_restart(assignment);
    }

    /// Works the services of an allocation out again, now that it has a network.
    pub(super) fn renew_offers(&mut self, id: AllocId) {
        let Some(runner) = self.runners.get_mut(&id) else { return };
        let offered = offers(&self.shared, &runner.context, runner.canary);
        (runner.specs, runner.of_consul) = (offered.specs, offered.of_consul);
        if runner.offers != offered.offers {
            runner.offers.clone_from(&offered.offers);
            let (job, in_deployment) = (Arc::clone(&runner.context.job), runner.in_deployment);
            self.tell(id, Event::Update { job, in_deployment, offers: offered.offers });
        }
    }

    /// Works the services of an allocation out again, now that a task has its environment and its address.
    pub(super) fn complete_offers(&mut self, id: AllocId, started: &Name) {
        let Some(context) = self.runners.get(&id).map(|runner| Arc::clone(&runner.context)) else { return };
        let of_group = context.task_group().is_some_and(|group| !group.services.is_empty());
        if of_group || context.task(started).is_some_and(|task| !task.services.is_empty()) {
            self.renew_offers(id);
        }

        if services_await_start(&context, started) && !context.credentials.has_run(started) {
            self.note_services(id, |_, task| task == started);
        }
    }

    fn stop(&mut self, id: AllocId, no_shutdown_delay: bool) {
        if let Some(runner) = self.runners.get_mut(&id) {
            runner.stop_told = Some(no_shutdown_delay);
            self.may_be_stopping = true;
            self.go_on(id);
            self.tell(id, Event::Stop { no_shutdown_delay });
        }
    }

    async fn add(&mut self, assignment: &Assignment, job: Arc<Job>) {
        let id = assignment.id;
        self.shared.db.put_alloc(assignment, &job);
        self.shared.db.put_cluster(Some(id), &self.cluster);
        let context = context(&self.shared, assignment, &job);
        // Executors of an agent whose state is lost: their tasks go on.
        let mut found = BTreeMap::new();
        for task in context.task_group().into_iter().flat_map(|group| &group.tasks) {
            if let Some(handle) = find_unrecorded(&self.shared, &context, task) {
                found.insert(Name::from(task.name.as_str()), recover_task(&self.shared, &handle).await);
                self.shared.db.put_handle(id, &task.name, &handle);
                record_service_environment(&self.shared, &context, &task.name);
            }
        }
        let now = clock::both();
        self.shared.db.put_arrival(id, now);
        let prepared = prepare(&self.shared, context, assignment, job, now.uptime);
        if found.is_empty() {
            let (machine, actions) = AllocMachine::new(now, prepared.rules.clone());
            self.insert(assignment, prepared, machine);
            self.act(id, actions);
        } else {
            let recovered: Vec<Name> = super::restore::recovered(&found);
            let rules = prepared.rules.clone();
            let recorded = Recorded { rebooted: self.shared.rebooted, ..Recorded::default() };
            let (machine, actions) = AllocMachine::restore(now, rules, recorded, found);
            self.insert(assignment, prepared, machine);
            self.shared.allocs.show_dir(id, true);
            for task in recovered {
                self.watch(id, &task, false);
            }
            self.act(id, actions);
        }
        self.note_services(id, |context, task| !services_await_start(context, task));
        self.follow_rolling_restart(assignment);
    }

    /// Takes an allocation on.
    pub(super) fn insert(&mut self, assignment: &Assignment, prepared: Prepared, machine: AllocMachine) {
        let context = Arc::new(prepared.context);
        self.shared.allocs.show_context(&context);
        let runner = Runner {
            machine,
            offers: prepared.rules.offers,
            specs: prepared.specs,
            of_consul: prepared.of_consul,
            canary: is_canary(assignment),
            checks: HashMap::new(),
            context,
            tasks: BTreeMap::new(),
            last: None,
            wake: None,
            stop_told: assignment.desired.is_terminal().then_some(assignment.no_shutdown_delay),
            in_deployment: assignment.deployment.is_some(),
            previous: assignment.previous,
            earlier: assignment.earlier.clone(),
            victims: assignment.victims.clone(),
            moving: None,
            ended_at: None,
            modify_index: assignment.alloc_modify_index,
            cluster: Name::clone(&self.cluster),
            created: assignment.created,
            foreign: false,
            waits: assignment.waits,
            keeps_disk: false,
        };
        self.runners.insert(assignment.id, runner);
    }

    /// Says of services that are registered here although the job means Consul, or that cannot be registered at all.
    fn note_services(&mut self, id: AllocId, is_due: impl Fn(&AllocContext, &Name) -> bool) {
        let Some(runner) = self.runners.get(&id) else { return };
        let node = self.shared.node.current();
        let mut notes = services::notes(&place(&self.shared, &runner.context, &node, runner.canary));
        notes.retain(|task, _| is_due(&runner.context, task));
        for (task, note) in notes {
            let event = lifecycle::task::Event::Note(TaskEventKind::Setup { message: Name::from(note) });
            self.tell(id, Event::Task { task, event });
        }
    }

    /// Ends executors of tasks that nobody wants any more, beside the loop: killing may take seconds.
    fn remove_leftovers(&mut self) {
        let known: BTreeSet<AllocId> = self.runners.keys().copied().collect();
        let shared = Arc::clone(&self.shared);
        let removing = async move {
            // What is assigned while this goes on is shown before its first task is started.
            let later = Arc::clone(&shared);
            let keep = move |alloc: AllocId| known.contains(&alloc) || later.allocs.get(alloc).is_some();
            let orphans = shared.networks.allocs().into_iter().filter(|alloc| !keep(*alloc));
            let orphans: Vec<AllocId> = orphans.collect();
            shared.drivers.remove_leftovers(keep).await;
            for alloc in orphans {
                network::release(&shared, alloc).await;
            }
        };
        self.operations.spawn(removing.boxed());
    }
}

/// An allocation before it has a machine.
pub(super) struct Prepared {
    pub(super) context: AllocContext,
    pub(super) rules: AllocRules,
    pub(super) specs: Vec<CheckSpec>,
    pub(super) of_consul: BTreeMap<Name, OfConsul>,
}

/// Puts together what an assignment needs.
pub(super) fn prepare(
    shared: &Shared,
    context: AllocContext,
    assignment: &Assignment,
    job: Arc<Job>,
    received: model::Uptime,
) -> Prepared {
    let Offered { offers, specs, of_consul } = offers(shared, &context, is_canary(assignment));
    let rules = AllocRules {
        id: assignment.id,
        job,
        group: Name::clone(&assignment.group),
        in_deployment: assignment.deployment.is_some(),
        offers,
        received,
        run_delay: shared.db.run_delay(assignment.id, &assignment.victims),
        max_kill_timeout: Nanos::from(shared.config.max_kill_timeout),
    };
    Prepared { context, rules, specs, of_consul }
}

/// Whether the services of a task may refer to variables that its templates have yet to render.
fn services_await_start(context: &AllocContext, task: &str) -> bool {
    context
        .task(task)
        .is_some_and(|task| !task.services.is_empty() && task.templates.iter().any(|template| template.env))
}

fn is_canary(assignment: &Assignment) -> bool {
    assignment.deployment == Some(true)
}

fn offers(shared: &Shared, context: &AllocContext, canary: bool) -> Offered {
    services::offers(&place(shared, context, &shared.node.current(), canary))
}

fn place<'a>(
    shared: &'a Shared,
    alloc: &'a AllocContext,
    node: &'a Node,
    canary: bool,
) -> ServiceContext<'a> {
    let network = shared.networks.of(alloc.id).unwrap_or_default();
    ServiceContext {
        alloc,
        node,
        region: &shared.config.region,
        network: network.status,
        advertised_host: network
            .address
            .and_then(|address| shared.config.network.loopback_substitute(address)),
        addresses: shared.allocs.get(alloc.id).map(|view| view.addresses).unwrap_or_default(),
        canary,
        consul: shared.config.consul.is_some(),
    }
}

/// Builds the context from which the tasks of an assignment are set up.
pub(super) fn context(shared: &Shared, assignment: &Assignment, job: &Arc<Job>) -> AllocContext {
    AllocContext {
        id: assignment.id,
        job: Arc::clone(job),
        group: Name::clone(&assignment.group),
        index: assignment.index,
        assigned: assignment.assigned.clone(),
        roster: assignment.roster.clone(),
        isolated: assignment.isolated,
        paths: shared.paths(assignment.id),
        credentials: shared.allocs.credentials(assignment.id),
    }
}

fn job_of(jobs: &[Arc<Job>], assignment: &Assignment) -> Option<Arc<Job>> {
    let job = usize::try_from(assignment.job).ok().and_then(|position| jobs.get(position));
    if job.is_none() {
        tracing::error!(alloc = %assignment.id, "the servers assigned an allocation without its job");
    }
    job.cloned()
}
