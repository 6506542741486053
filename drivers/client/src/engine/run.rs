//! The loop.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::FutureExt as _;
use lifecycle::alloc::{Action, Event};
use model::{AllocId, Name, Uptime};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;

use super::overdue::Wait;
use super::runner::Runner;
use crate::clock;
use crate::message::{LEAVING, Message};
use crate::shared::Shared;

/// Messages that may wait; whoever sends more waits.
pub(crate) const INBOX: usize = 1_024;

/// An allocation whose starts are held back.
pub(super) struct Unconfirmed {
    pub(super) starts: Vec<Action>,
    /// Whether another client may have replaced it. Otherwise it goes on once the servers have been tried in vain.
    pub(super) needs_servers: bool,
}

/// Owns every allocation of the node.
pub(crate) struct Engine {
    pub(super) shared: Arc<Shared>,
    pub(super) runners: BTreeMap<AllocId, Runner>,
    /// Those that wait for the end of the allocation that they replace, with that one.
    pub(super) waiting: BTreeMap<AllocId, Wait>,
    /// Allocations of an earlier agent that the servers may have stopped by now. Their tasks start after the first complete push.
    pub(super) unconfirmed: BTreeMap<AllocId, Unconfirmed>,
    /// True from a reboot until the first start begins.
    pub(super) is_boot_unrecorded: bool,
    /// Allocations that an earlier agent knew to be lost, until the servers say how much of their wait is left.
    pub(super) lost_before: BTreeSet<AllocId>,
    /// Allocations whose tasks still have paths that no longer exist, until the servers have been tried.
    pub(super) moved: Vec<AllocId>,
    /// The operations that run beside the loop; all of them end with the engine.
    pub(super) operations: JoinSet<()>,
    pub(super) sender: mpsc::Sender<Message>,
    pub(super) wakes: BTreeSet<(Uptime, AllocId)>,
    /// False only while no allocation is stopping, so that a new one need not look at all others.
    pub(super) may_be_stopping: bool,
    pub(super) connected: bool,
    /// The time at which this agent or an earlier one lost its servers, until a leader is heard of. One without a quorum takes a
    /// registration too, so that only suspends `stop_on_client_after`.
    pub(super) cut_off_at: Option<Uptime>,
    /// Leftovers are removed once, after the first push that names all allocations of the node.
    pub(super) had_complete_push: bool,
    /// Id of the cluster whose servers the client met last; empty before the first.
    pub(super) cluster: Name,
    leaving: Option<oneshot::Sender<()>>,
}

impl Engine {
    /// An engine without allocations, and where its messages are put in.
    pub(crate) fn new(shared: Arc<Shared>, sender: mpsc::Sender<Message>) -> Self {
        Self {
            cluster: shared.db.last_cluster(),
            is_boot_unrecorded: shared.rebooted,
            shared,
            runners: BTreeMap::new(),
            waiting: BTreeMap::new(),
            unconfirmed: BTreeMap::new(),
            lost_before: BTreeSet::new(),
            moved: Vec::new(),
            operations: JoinSet::new(),
            sender,
            wakes: BTreeSet::new(),
            may_be_stopping: true,
            connected: true,
            cut_off_at: None,
            had_complete_push: false,
            leaving: None,
        }
    }

    /// Runs until it has left, or for ever.
    pub(crate) async fn run(mut self, mut inbox: mpsc::Receiver<Message>) {
        loop {
            let wake = self.wakes.first().map(|(at, _)| *at);
            tokio::select! {
                message = inbox.recv() => match message {
                    Some(message) => self.handle(message).await,
                    None => return,
                },
                Some(_) = self.operations.join_next() => {}
                () = sleep_until(wake) => self.tick(),
            }
            if self.has_left() {
                return;
            }
        }
    }

    /// Notes what became of a task, for whoever reads the details.
    fn log(&self, id: AllocId, task: &str, what: &str) {
        if let Some(runner) = self.runners.get(&id) {
            tracing::debug!(alloc = %id, "task {task} of {} {what}", runner.context.name());
        }
    }

    async fn handle(&mut self, message: Message) {
        match message {
            Message::Push(push) => self.push(push).await,
            Message::PushWhileRefused(push) => self.stop_unwanted(&push),
            Message::Alloc { id, event } => {
                if matches!(event, Event::Prepared { network: Some(_) }) {
                    self.renew_offers(id);
                }
                self.tell(id, event);
                let preemptor = self.runners.get(&id).filter(|runner| !runner.victims.is_empty());
                if let Some(delay) = preemptor.and_then(|runner| runner.machine.run_delay()) {
                    self.shared.db.put_run_delay(id, delay);
                }
            }
            Message::Task { id, task, event } => {
                if event == lifecycle::task::Event::Started {
                    self.complete_offers(id, &task);
                    self.log(id, &task, "started");
                    self.watch(id, &task, true);
                    self.shared.tasks_changed.notify_one();
                }
                self.tell(id, Event::Task { task, event });
            }
            Message::Exited { id, task, run, exit } => {
                let slot = self.runners.get(&id).and_then(|runner| runner.tasks.get(&task));
                if slot.is_some_and(|slot| slot.run == run) {
                    self.exited(id, task, exit);
                }
            }
            Message::AddressChanged => {
                Vec::from_iter(self.runners.keys().copied()).into_iter().for_each(|id| self.renew_offers(id))
            }
            Message::Connected(connected) => self.set_connected(connected),
            Message::LeaderAgain => {
                self.cut_off_at = None;
                self.set_connected(true);
            }
            Message::Restart { id, task, revive, reply } => {
                // Who asked may have gone away.
                let _ = reply.send(self.restart(id, task, revive));
            }
            Message::Collect { id, reply } => self.collect(id, reply),
            Message::CollectGarbage => {
                self.fail_overdue();
                self.collect_garbage();
            }
            Message::ListForeign(reply) => drop(reply.send(self.foreign_allocs())),
            Message::StopForeign { id, reply } => {
                // Who asked may have gone away.
                let _ = reply.send(self.stop_foreign(id));
            }
            Message::Leave(reply) => {
                self.leaving = Some(reply);
                self.tell_all(&LEAVING);
                self.resume_unconfirmed();
            }
        }
    }

    /// Counts and logs the end of a task, and tells its machine.
    pub(super) fn exited(&mut self, id: AllocId, task: Name, end: lifecycle::task::Event) {
        if let lifecycle::task::Event::Exited(exit) = &end {
            if exit.oom_killed {
                self.shared.allocs.count_oom_kill(id, &task);
            }
            self.log(id, &task, &how(exit));
        }
        self.tell(id, Event::Task { task, event: end });
        self.shared.tasks_changed.notify_one();
    }

    /// Whether the client leaves, and the servers' wishes do not count any more.
    pub(super) fn is_leaving(&self) -> bool {
        self.leaving.is_some()
    }

    fn has_left(&mut self) -> bool {
        let done = self.leaving.is_some()
            && self.operations.is_empty()
            && self.runners.values().all(|runner| runner.machine.is_over());
        if done && let Some(reply) = self.leaving.take() {
            let _ = reply.send(());
        }
        done
    }

    fn tell_all(&mut self, event: &Event) {
        let ids: Vec<AllocId> = self.runners.keys().copied().collect();
        for id in ids {
            if self.is_leaving() {
                // Nothing waits for another any more.
                self.go_on(id);
            }
            let group = self.runners.get(&id).and_then(|runner| runner.context.task_group());
            if group.is_some_and(|group| group.csi_plugins().next().is_some()) {
                self.tell_after_unmounts(id, event.clone());
            } else {
                self.tell(id, event.clone());
            }
        }
    }

    /// Keeps a storage plugin running until it has unmounted the volumes of the other allocations.
    fn tell_after_unmounts(&mut self, id: AllocId, event: Event) {
        let (shared, sender) = (Arc::clone(&self.shared), self.sender.clone());
        let telling = async move {
            let _ =
                tokio::time::timeout(shared.config.max_kill_timeout, shared.csi_mounts.all_released()).await;
            let _ = sender.send(Message::Alloc { id, event }).await;
        };
        self.operations.spawn(telling.boxed());
    }

    fn tick(&mut self) {
        let now = clock::uptime();
        // Once around: whoever wants to be woken at once again comes after the other messages.
        let due: Vec<(Uptime, AllocId)> =
            self.wakes.iter().take_while(|(at, _)| *at <= now).copied().collect();
        for (at, id) in due {
            if !self.wakes.remove(&(at, id)) {
                continue;
            }
            if let Some(runner) = self.runners.get_mut(&id) {
                runner.wake = None;
            }
            self.tell(id, Event::Tick);
        }
    }
}

async fn sleep_until(wake: Option<Uptime>) {
    match wake {
        Some(at) => tokio::time::sleep(at.since(clock::uptime()).to_duration()).await,
        None => std::future::pending().await,
    }
}

/// Says how a task ended.
fn how(exit: &lifecycle::task::Exit) -> String {
    match exit {
        exit if exit.oom_killed => "was killed: it used more memory than it may".to_owned(),
        exit if !exit.error.is_empty() => format!("ended: {}", exit.error),
        exit if exit.signal != 0 => format!("was ended by signal {}", exit.signal),
        exit => format!("ended with code {}", exit.code),
    }
}
