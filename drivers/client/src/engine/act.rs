//! Telling machines what happened, and doing what they want.

use std::sync::Arc;

use driver::BoxFuture;
use futures::FutureExt as _;
use lifecycle::alloc::{Action, Event};
use lifecycle::task;
use model::{AllocId, Name, RunState, TaskEventKind, Uptime};
use tokio::sync::oneshot;
use tokio::task::AbortHandle;

use super::in_doubt::start_or_recover;
use super::operate;
use super::overdue::Wait;
use super::redact::redact;
use super::run::Engine;
use super::runner::{Ended, Runner};
use super::watchdog::GiveUp;
use crate::AllocWait;
use crate::clock;
use crate::credentials;
use crate::csi;
use crate::message::Message;
use crate::notes::Notes;
use crate::proxies;
use crate::remains;
use crate::templates;

impl Engine {
    /// Tells an allocation's machine what happened, and does what it wants.
    pub(super) fn tell(&mut self, id: AllocId, mut event: Event) {
        let Some(runner) = self.runners.get_mut(&id) else { return };
        if let Event::Task { task, event } = &mut event {
            redact(&runner.context.credentials, task, event);
        }
        if matches!(event, Event::Stop { .. } | Event::Forget) {
            self.shared.allocs.show_stopping(id);
        }
        let was_over = runner.machine.is_over();
        let actions = runner.machine.handle(clock::both(), event);
        let gives_up_waiting = runner.machine.is_stopped_unprepared();
        self.act(id, actions);
        if gives_up_waiting {
            self.shared.allocs.show_stopping(id);
            self.go_on(id);
        }
        if !was_over {
            self.notice_end(id);
        }
    }

    /// Does what a machine wants, in order.
    pub(super) fn act(&mut self, id: AllocId, actions: Vec<Action>) {
        // The end of a task is to be recorded before its driver forgets the task, which may be the first action.
        for action in &actions {
            if let Action::Report(update) = action {
                self.shared.db.put_tasks(id, &update.tasks);
                if let Some(runner) = self.runners.get(&id) {
                    self.shared.db.put_verdict(id, runner.context.job.version, update.healthy);
                }
                for (task, _) in update.tasks.iter().filter(|(_, state)| state.state == RunState::Dead) {
                    self.release_tokens(id, task);
                }
            }
        }
        for action in actions {
            if begins(&action) {
                if let Some(held) = self.unconfirmed.get_mut(&id) {
                    held.starts.push(action);
                    continue;
                }
                if std::mem::take(&mut self.is_boot_unrecorded) {
                    self.shared.db.put_boot();
                }
            }
            match action {
                Action::Prepare => self.prepare_in_turn(id),
                Action::Task { task, action } => self.act_on_task(id, &task, action),
                Action::RunChecks(wanted) => self.run_checks(id, &wanted),
                Action::Report(update) => {
                    self.shared.allocs.show_tasks(id, &update.tasks);
                    if let Some(runner) = self.runners.get(&id) {
                        self.shared.db.put_restarts(id, &runner.machine.restart_windows());
                        self.report(runner, *update);
                    }
                }
                Action::Cleanup => self.cleanup(id),
                Action::Remove => self.remove(id),
                Action::WakeAt(at) => self.wake_at(id, at),
            }
        }
    }

    /// Waits for the end of a task, and follows its templates and identities. `started` says that it has just started, and was not taken
    /// over from an earlier agent.
    pub(super) fn watch(&mut self, id: AllocId, task: &Name, started: bool) {
        let Some(runner) = self.runners.get_mut(&id) else { return };
        let Some(driver) = runner.context.driver(&self.shared.drivers, task) else {
            return;
        };
        let task_id = runner.context.task_id(task);
        let slot = runner.slot(task);
        slot.run = slot.run.wrapping_add(1);
        let (run, name, sender) = (slot.run, Name::clone(task), self.sender.clone());
        let watching = async move {
            let exit = operate::watch(&*driver, &task_id, &Notes::new(sender.clone(), id, &name)).await;
            // The engine is gone only when the client is.
            let _ = sender.send(Message::Exited { id, task: name, run, exit }).await;
        };
        slot.watcher = Some(self.operations.spawn(watching.boxed()));
        let context = Arc::clone(&runner.context);
        let Some(spec) = context.task(task).filter(|_| context.paths.is_some()) else { return };
        let notes = Notes::new(self.sender.clone(), id, task);
        let mut followers = Vec::new();
        // What is taken over after a reboot has lost its `secrets`.
        if started || !self.shared.rebooted {
            context.credentials.note_running(task);
        }
        credentials::resume_tokens(&self.shared, &context, &notes, started);
        if let Some(supervisor) = csi::supervise(&self.shared, &context, runner.created, notes.clone()) {
            followers.push(self.operations.spawn(supervisor.boxed()));
        }
        if !started && !spec.volume_mounts.is_empty() {
            let repair = csi::repair(Arc::clone(&self.shared), Arc::clone(&context), notes.clone());
            followers.push(self.operations.spawn(repair.boxed()));
        }
        if spec.is_mesh_proxy() {
            let following = proxies::follow(Arc::clone(&self.shared), Arc::clone(&context), notes.clone());
            followers.push(self.operations.spawn(following.boxed()));
        }
        if !spec.templates.is_empty() || spec.vault.is_some() {
            let following =
                templates::watch(Arc::clone(&self.shared), Arc::clone(&context), notes.clone(), started);
            followers.push(self.operations.spawn(following.boxed()));
        }
        if !started || credentials::is_followed(spec) {
            let following =
                credentials::follow(Arc::clone(&self.shared), Arc::clone(&context), notes, started);
            followers.push(self.operations.spawn(following.boxed()));
        }
        if let Some(runner) = self.runners.get_mut(&id) {
            runner.slot(task).followers = followers;
        }
    }

    /// Revokes the tokens of a dead task. The cleanup of its allocation waits for that; the task's own does not.
    fn release_tokens(&mut self, id: AllocId, task: &Name) {
        let Some(runner) = self.runners.get_mut(&id) else { return };
        let Some(revocation) = credentials::release_tokens(&self.shared, &runner.context, task) else {
            return;
        };
        let before = runner.last.take().into_iter().collect();
        let ended = self.chain(before, revocation);
        self.set_last(id, ended);
    }

    fn act_on_task(&mut self, id: AllocId, task: &Name, action: task::Action) {
        let shared = Arc::clone(&self.shared);
        let Some(runner) = self.runners.get_mut(&id) else { return };
        let (context, name, sender) = (Arc::clone(&runner.context), Name::clone(task), self.sender.clone());
        let notes = Notes::new(sender.clone(), id, task);
        let report = {
            let task = Name::clone(task);
            move |event: task::Event| Message::Task { id, task, event }
        };
        let report_hang = report.clone();
        let slot = runner.slot(task);
        let mut take_last = || Vec::from_iter(slot.last.take());
        let ended = match action {
            task::Action::Interrupt => return drop(slot.interrupt.take()),
            task::Action::Prepare(step) => {
                let before = take_last();
                let (interrupt, interrupted) = oneshot::channel();
                slot.interrupt = Some(interrupt);
                let prepare = async move {
                    report(operate::prepare_task(&shared, &context, &notes, step, interrupted).await)
                };
                self.chain_watched(id, before, GiveUp::OnStopOrIfMovable, prepare, move |message| {
                    let kind = TaskEventKind::SetupFailure { message };
                    report_hang(task::Event::PrepareFailed { kind, recoverable: false })
                })
            }
            task::Action::Start => {
                let before = take_last();
                let start = async move { report(start_or_recover(&shared, &context, &notes).await) };
                // The driver may yet launch the task, which would then run beside its replacement.
                self.chain_watched(id, before, GiveUp::OnStop, start, move |message| {
                    report_hang(task::Event::StartFailed { message, recoverable: false })
                })
            }
            task::Action::Stop { signal, timeout } => {
                let before = take_last();
                self.chain(before, async move {
                    if let Some(event) = operate::stop(&shared, &context, &name, &signal, timeout).await {
                        let _ = sender.send(report(event)).await;
                    }
                })
            }
            task::Action::Kill => {
                let before = take_last();
                self.chain(before, async move {
                    let _ = sender.send(report(operate::kill(&shared, &context, &name).await)).await;
                })
            }
            task::Action::Destroy => {
                let (before, watcher) = (take_last(), slot.watcher.take());
                // A step that the watchdog has given up may still be waiting.
                slot.interrupt = None;
                slot.followers.drain(..).for_each(|follower| follower.abort());
                self.chain(before, async move {
                    if let Some(watcher) = watcher {
                        watcher.abort();
                    }
                    operate::destroy(&shared, &context, &name).await;
                })
            }
        };
        if let Some(runner) = self.runners.get_mut(&id) {
            runner.slot(task).last = Some(ended);
        }
    }

    /// Prepares an allocation, once those that it replaces or evicts have ended, here or on another node. One that was given up while
    /// this client was away is replaced by name only.
    fn prepare_in_turn(&mut self, id: AllocId) {
        self.may_be_stopping = self.may_be_stopping && self.runners.values().any(Runner::is_stopping);
        let Some(heir) = self.runners.get(&id) else { return };
        // Two that stop would wait for each other.
        if heir.machine.is_stopped_unprepared() {
            return self.prepare(id);
        }
        let goes_first = |(other, runner): &(&AllocId, &Runner)| {
            let stops = runner.is_stopping() && **other != id;
            stops && (heir.displaces(**other) || runner.instance().excludes(&heir.instance()))
        };
        let before = if self.may_be_stopping { self.runners.iter().find(goes_first) } else { None };
        let before = before.map(|(other, _)| *other);
        match before.or_else(|| heir.waits.then_some(heir.previous)) {
            Some(before) => {
                self.waiting.insert(id, Wait::begin(before));
                self.shared.allocs.show_wait(id, Some(AllocWait::Blocked));
            }
            None => self.prepare(id),
        }
    }

    /// Prepares an allocation that waited, unless there is another one to wait for.
    pub(super) fn prepare_when_free(&mut self, id: AllocId) {
        if self.waiting.remove(&id).is_some() {
            self.prepare_in_turn(id);
        }
    }

    /// Prepares an allocation that waited for another, whether or not that one has ended, and waits for no data of it.
    pub(super) fn go_on(&mut self, id: AllocId) {
        if let Some(runner) = self.runners.get_mut(&id) {
            drop(runner.moving.take());
        }
        if self.waiting.remove(&id).is_some() {
            self.prepare(id);
        }
    }

    fn prepare(&mut self, id: AllocId) {
        let handover = self.plan_handover(id);
        self.shared.allocs.show_wait(id, handover.is_some().then_some(AllocWait::Migrating));
        let shared = Arc::clone(&self.shared);
        let Some(runner) = self.runners.get_mut(&id) else { return };
        let context = Arc::clone(&runner.context);
        let before = runner.take_all();
        let prepare = async move {
            let event = operate::prepare_alloc(&shared, context, handover).await;
            shared.allocs.show_wait(id, None);
            Message::Alloc { id, event }
        };
        let failure = move |message| Message::Alloc { id, event: Event::PrepareFailed { message } };
        let ended = self.chain_watched(id, before, GiveUp::OnStopOrIfMovable, prepare, failure);
        self.set_last(id, ended);
    }

    fn cleanup(&mut self, id: AllocId) {
        let release_disk = self.release_disk(id);
        let shared = Arc::clone(&self.shared);
        let Some(runner) = self.runners.get_mut(&id) else { return };
        // A handover that the watchdog has given up may still be waiting.
        runner.moving = None;
        // Who replaces it may have the same ports, and is prepared beside this.
        shared.networks.close_ports(id);
        let context = Arc::clone(&runner.context);
        let before = runner.take_all();
        shared.allocs.show_cleanup(id, true);
        let ended = self.chain(before, async move {
            // The watchdog may have given up its preparation before that began.
            shared.allocs.show_wait(id, None);
            operate::cleanup(&shared, context).await;
            if let Some(release_disk) = release_disk {
                release_disk.await;
            }
            shared.allocs.show_cleanup(id, false);
        });
        self.set_last(id, ended);
    }

    fn remove(&mut self, id: AllocId) {
        let Some(mut runner) = self.runners.remove(&id) else { return };
        self.waiting.remove(&id);
        if let Some(at) = runner.wake {
            self.wakes.remove(&(at, id));
        }
        runner.checks.values().for_each(AbortHandle::abort);
        let job = &runner.context.job;
        let shared_job = self.runners.values().any(|other| {
            let other = &other.context.job;
            other.id == job.id && other.namespace == job.namespace && other.version == job.version
        });
        let tasks = runner.context.task_group().into_iter().flat_map(|group| &group.tasks);
        let names = tasks.map(|task| Name::from(task.name.as_str()));
        // Those that are being destroyed, and those that ended on a full disk.
        let held: Vec<Name> = names.clone().filter(|task| self.shared.db.has_handle(id, task)).collect();
        self.shared.db.remove_alloc(id, names, (!shared_job).then_some(&**job));
        self.shared.reports.forget(id);
        let (shared, context) = (Arc::clone(&self.shared), Arc::clone(&runner.context));
        let (before, keeps_disk) = (runner.take_all(), runner.keeps_disk);
        // Nothing comes after it.
        drop(self.chain(before, async move {
            for task in held {
                if remains::forget(&shared, &context, &task).await.is_err() {
                    remains::postpone(&shared, &context);
                }
            }
            if keeps_disk {
                operate::remove_all_but_data(&shared, context).await;
            } else {
                operate::remove(&shared, context).await;
            }
            shared.allocs.hide(id);
        }));
    }

    fn wake_at(&mut self, id: AllocId, at: Uptime) {
        let Some(runner) = self.runners.get_mut(&id) else { return };
        if let Some(before) = runner.wake.replace(at) {
            self.wakes.remove(&(before, id));
        }
        self.wakes.insert((at, id));
    }

    pub(super) fn set_last(&mut self, id: AllocId, ended: Ended) {
        if let Some(runner) = self.runners.get_mut(&id) {
            runner.last = Some(ended);
        }
    }

    /// Runs an operation after others have ended.
    pub(super) fn chain(
        &mut self,
        before: Vec<Ended>,
        operation: impl Future<Output = ()> + Send + 'static,
    ) -> Ended {
        // On the heap: it has kilobytes, and would be copied several times on its way into a task.
        self.chain_boxed(before, operation.boxed())
    }

    fn chain_boxed(&mut self, before: Vec<Ended>, operation: BoxFuture<'static, ()>) -> Ended {
        let (done, ended) = oneshot::channel();
        self.operations.spawn(async move {
            for before in before {
                // Ended either way.
                let _ = before.await;
            }
            operation.await;
            drop(done);
        });
        ended
    }

    /// Lets those go on that waited for an allocation which has just ended.
    fn notice_end(&mut self, id: AllocId) {
        match self.runners.get_mut(&id) {
            Some(runner) if runner.machine.is_over() => runner.ended_at = Some(clock::uptime()),
            Some(_) => return,
            None => {}
        }
        if self.runners.get(&id).is_none_or(|runner| runner.foreign) {
            self.show_foreign();
        }
        let follows = |(heir, wait): (&AllocId, &Wait)| (wait.predecessor == id).then_some(*heir);
        let heirs: Vec<AllocId> = self.waiting.iter().filter_map(follows).collect();
        for id in heirs {
            self.prepare_when_free(id);
        }
        self.collect_garbage();
    }
}

/// Whether an action is the first one towards a start.
const fn begins(action: &Action) -> bool {
    matches!(
        action,
        Action::Prepare | Action::Task { action: task::Action::Prepare(task::Step::Directory), .. }
    )
}
