//! A running client, as the agent holds it.

use std::collections::BTreeMap;
use std::fs::File;
use std::sync::Arc;
use std::time::Duration;

use driver::signal::Signal;
use driver::{ExecRequest, ExecSession, TaskError, TaskId};
use files::DirLock;
use lifecycle::alloc::Event;
use model::{
    AllocId, CsiError, CsiRequest, CsiResponse, DynamicVolume, Job, Name, Node, NodeId, RunState,
    TaskEventKind, Timestamp, UsageOf, UsageSeries,
};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;

use crate::alloc_dir::FileEntry;
use crate::message::{ControlError, Message};
use crate::node::metadata::Metadata;
use crate::node::{self};
use crate::proxies::is_beside_own_tasks;
use crate::shared::checks::CheckResult;
use crate::shared::{Shared, SharedAlloc};
use crate::state_db::NodeVolume;
use crate::stats::{self, AllocStats, HostStats, Samples};
use crate::usage::UsageFiles;
use crate::volumes::{self, VolumeError};
use crate::{AllocWait, Registration, TaskCounts, VaultSettings, migrate};

/// An allocation that is on this node.
#[derive(Clone, Debug)]
pub struct LocalAlloc {
    /// Its id.
    pub id: AllocId,
    /// The version of the job that it runs.
    pub job: Arc<Job>,
    /// Its group.
    pub group: Name,
    /// Whether a task of it runs.
    pub running: bool,
    /// Whether all its tasks have ended.
    pub ended: bool,
    /// The run state of each of its tasks, by name.
    pub tasks: Vec<(Name, RunState)>,
    /// The event counters of each of its tasks.
    pub counts: BTreeMap<Name, TaskCounts>,
    /// The reason why it has not started yet.
    pub wait: Option<AllocWait>,
}

/// A running client. Dropping it is like a crash: tasks go on and nobody is told.
pub struct Client {
    pub(crate) shared: Arc<Shared>,
    samples: Samples,
    pub(crate) inbox: mpsc::Sender<Message>,
    pub(crate) loops: Mutex<Option<Loops>>,
}

/// The background loops of a client.
pub(crate) struct Loops {
    pub(crate) tasks: JoinSet<()>,
    pub(crate) _lock: Option<DirLock>,
}

impl Client {
    pub(crate) fn new(shared: Arc<Shared>, inbox: mpsc::Sender<Message>, loops: Loops) -> Self {
        Self { shared, samples: Samples::default(), inbox, loops: Mutex::new(Some(loops)) }
    }

    /// Returns the id of the node.
    #[must_use]
    pub fn node_id(&self) -> NodeId {
        self.shared.node.current().id
    }

    /// Returns the node as it was last registered.
    #[must_use]
    pub fn node(&self) -> Arc<Node> {
        self.shared.node.current()
    }

    /// Returns the node's status and whether it is eligible, as far as the client knows.
    #[must_use]
    pub fn standing(&self) -> (model::NodeStatus, bool) {
        self.shared.contact.standing()
    }

    /// Watches where the client stands with its servers.
    #[must_use]
    pub fn registration(&self) -> watch::Receiver<Registration> {
        self.shared.contact.registration.subscribe()
    }

    /// Returns how long ago a server heard last of this client; none if none has yet.
    #[must_use]
    pub fn last_heartbeat(&self) -> Option<Duration> {
        self.shared.contact.last_heard()
    }

    /// Tells whether an allocation's directory is here.
    #[must_use]
    pub fn knows(&self, alloc: AllocId) -> bool {
        self.shared.allocs.get(alloc).is_some_and(|view| view.has_dir)
    }

    /// Tells whether a task has not ended; `None` when there is no such task.
    #[must_use]
    pub fn is_running(&self, alloc: AllocId, task: &str) -> Option<bool> {
        let view = self.shared.allocs.get(alloc)?;
        let (_, state) = view.tasks.iter().find(|(name, _)| **name == *task)?;
        Some(*state != RunState::Dead)
    }

    /// Lists a directory below an allocation's. Blocks shortly, as the next two do.
    ///
    /// # Errors
    /// `NotFound`, `PermissionDenied` for secrets, and whatever leads out of the allocation.
    pub fn list(&self, alloc: AllocId, path: &str) -> std::io::Result<Vec<FileEntry>> {
        crate::alloc_dir::list(&self.paths(alloc)?, path)
    }

    /// Describes a file or a directory below an allocation's.
    ///
    /// # Errors
    /// As [`Client::list`].
    pub fn stat(&self, alloc: AllocId, path: &str) -> std::io::Result<FileEntry> {
        crate::alloc_dir::stat(&self.paths(alloc)?, path)
    }

    /// Opens a file below an allocation's directory for reading.
    ///
    /// # Errors
    /// As [`Client::list`].
    pub fn open(&self, alloc: AllocId, path: &str) -> std::io::Result<File> {
        crate::alloc_dir::open(&self.paths(alloc)?, path)
    }

    /// Packs the data that an allocation leaves to the one that replaces it, as a tar archive that is read while it is
    /// made, and returns that with its directory. `None` while it runs, and while others are being packed.
    ///
    /// # Errors
    /// `NotFound`.
    pub fn data(&self, alloc: AllocId) -> std::io::Result<Option<(File, std::path::PathBuf)>> {
        let paths = self.paths(alloc)?;
        Ok(migrate::send(&self.shared, alloc, paths.clone())?.map(|archive| (archive, paths.root)))
    }

    /// Returns the allocations that are here.
    #[must_use]
    pub fn allocations(&self) -> Vec<LocalAlloc> {
        let local = |view: SharedAlloc| {
            let context = view.context?;
            let all = |wanted| !view.tasks.is_empty() && view.tasks.iter().all(|(_, state)| *state == wanted);
            Some(LocalAlloc {
                id: context.id,
                job: Arc::clone(&context.job),
                group: Name::clone(&context.group),
                running: view.tasks.iter().any(|(_, state)| *state == RunState::Running),
                ended: all(RunState::Dead),
                tasks: view.tasks,
                counts: view.counts,
                wait: view.wait,
            })
        };
        self.shared.allocs.all().into_iter().filter_map(local).collect()
    }

    /// Uses other settings for Vault from the next request on. A client that started without Vault stays without.
    pub fn configure_vault(&self, settings: VaultSettings) {
        if let Some(vault) = &self.shared.vault {
            vault.configure(settings);
        }
    }

    /// Returns the host's figures. Blocks shortly.
    #[must_use]
    pub fn host_stats(&self) -> HostStats {
        stats::host(&self.shared, &self.samples)
    }

    /// Returns the figures of an allocation, or of one of its tasks; `None` when it is not here.
    pub async fn alloc_stats(&self, alloc: AllocId, task: Option<&str>) -> Option<AllocStats> {
        stats::alloc(&self.shared, &self.samples, alloc, task).await
    }

    /// Returns the recorded usage since a time, of the last day at most. Blocks shortly.
    #[must_use]
    pub fn usage(&self, of: &UsageOf, since: Timestamp) -> Vec<UsageSeries> {
        UsageFiles::in_state_dir(&self.shared.config.state_dir).read(of, since, crate::clock::now())
    }

    /// Returns the last results of an allocation's checks, by id.
    #[must_use]
    pub fn checks(&self, alloc: AllocId) -> Vec<CheckResult> {
        self.shared.checks.of(alloc)
    }

    /// Has a plugin make a dynamic volume, and offers it.
    ///
    /// # Errors
    /// The name is taken, or what the plugin says.
    pub async fn create_volume(&self, volume: &DynamicVolume) -> Result<NodeVolume, VolumeError> {
        volumes::create(&self.shared.volumes, &self.shared.node, volume).await
    }

    /// Offers a directory of the host as a dynamic volume.
    ///
    /// # Errors
    /// The name is taken, or there is no such directory.
    pub async fn register_volume(&self, volume: &DynamicVolume) -> Result<NodeVolume, VolumeError> {
        volumes::register(&self.shared.volumes, &self.shared.node, volume).await
    }

    /// Deletes a dynamic volume; a registered one is only forgotten.
    ///
    /// # Errors
    /// What its plugin says.
    pub async fn delete_volume(&self, volume: &DynamicVolume) -> Result<(), VolumeError> {
        // Also by a task that is still starting: it may have passed the check of its volumes already.
        let is_in_use = |name: &str| {
            self.shared.allocs.live().iter().any(|context| context.host_volumes().any(|used| used == name))
        };
        volumes::delete(&self.shared.volumes, &self.shared.node, volume, is_in_use).await
    }

    /// Passes a request of the servers to a CSI plugin of this node.
    ///
    /// # Errors
    /// The plugin is not healthy, or it fails.
    pub async fn call_csi(&self, request: CsiRequest) -> Result<CsiResponse, CsiError> {
        crate::csi::answer(&self.shared, request).await
    }

    /// Restarts one task, or all that run; with `revive` also those that are over.
    ///
    /// # Errors
    /// When there is no such task, or none that runs.
    pub async fn restart(
        &self,
        alloc: AllocId,
        task: Option<&str>,
        revive: bool,
    ) -> Result<(), ControlError> {
        let (reply, answer) = oneshot::channel();
        self.send(Message::Restart { id: alloc, task: task.map(Name::from), revive, reply }).await?;
        answer.await.map_err(|_| ControlError::ShuttingDown)?
    }

    /// Removes the directory of an allocation that has ended, or of all; returns when they are gone.
    ///
    /// # Errors
    /// When there is no such allocation, or it has not ended.
    pub async fn collect_garbage(&self, alloc: Option<AllocId>) -> Result<(), ControlError> {
        let (reply, answer) = oneshot::channel();
        self.send(Message::Collect { id: alloc, reply }).await?;
        answer.await.map_err(|_| ControlError::ShuttingDown)?
    }

    /// Returns the allocations that run here for another cluster, with their jobs.
    ///
    /// # Errors
    /// The client is shutting down.
    pub async fn foreign_allocs(&self) -> Result<model::link::AllocPush, ControlError> {
        let (reply, answer) = oneshot::channel();
        self.send(Message::ListForeign(reply)).await?;
        answer.await.map_err(|_| ControlError::ShuttingDown)
    }

    /// Stops and forgets an allocation of another cluster, or all of them. Returns how many.
    ///
    /// # Errors
    /// There is no such allocation, or it belongs to this cluster.
    pub async fn stop_foreign(&self, alloc: Option<AllocId>) -> Result<usize, ControlError> {
        let (reply, answer) = oneshot::channel();
        self.send(Message::StopForeign { id: alloc, reply }).await?;
        answer.await.map_err(|_| ControlError::ShuttingDown)?
    }

    /// Returns what is said of the node.
    #[must_use]
    pub fn metadata(&self) -> Metadata {
        node::metadata::read(&self.shared.node)
    }

    /// Changes what is said of the node, for as long as it keeps its state; none takes a key away.
    ///
    /// # Errors
    /// When it gets too much, or cannot be recorded.
    pub async fn change_metadata(
        &self,
        changes: BTreeMap<String, Option<String>>,
    ) -> Result<Metadata, ControlError> {
        node::metadata::change(&self.shared.node, &self.shared.db, changes).await
    }

    /// Runs a command in a running task.
    ///
    /// # Errors
    /// No such task, or it does not run; what the driver says, such as that there is no such program.
    pub async fn exec(
        &self,
        alloc: AllocId,
        task: &str,
        request: ExecRequest,
    ) -> Result<ExecSession, ControlError> {
        if self.shared.config.withheld.exec {
            return Err(ControlError::ExecDisabled);
        }
        match self.is_running(alloc, task) {
            Some(true) => {}
            Some(false) => return Err(ControlError::NotRunning),
            None if !self.knows(alloc) => return Err(ControlError::UnknownAlloc(alloc.to_string())),
            None => return Err(ControlError::UnknownTask(task.to_owned())),
        }
        let id = TaskId { alloc: alloc.to_string(), task: task.to_owned() };
        match self.shared.drivers.exec(&id, &request).await {
            Err(TaskError::NotRunning(_)) => Err(ControlError::NotRunning),
            other => other.map_err(|error| ControlError::Driver(error.to_string())),
        }
    }

    /// Reads the counters of its DNS server and its proxies.
    pub async fn traffic(&self) -> crate::Traffic {
        crate::traffic::read(&self.shared).await
    }

    /// Sends a signal, such as `SIGHUP`, to one task or to all that run. Each task's driver interprets the name; if
    /// one refuses it, no task is signalled.
    ///
    /// # Errors
    /// No such task, or none that runs; what the driver says.
    pub async fn signal(&self, alloc: AllocId, task: Option<&str>, signal: &str) -> Result<(), ControlError> {
        let view =
            self.shared.allocs.get(alloc).ok_or_else(|| ControlError::UnknownAlloc(alloc.to_string()))?;
        if let Some(task) = task
            && !view.tasks.iter().any(|(name, _)| **name == *task)
        {
            return Err(ControlError::UnknownTask(task.to_owned()));
        }
        let group = view.context.as_ref().and_then(|context| context.task_group());
        let wanted = |name: &str| task.map_or(!is_beside_own_tasks(group, name), |task| task == name);
        let running: Vec<Name> = view
            .tasks
            .into_iter()
            .filter(|(name, state)| *state == RunState::Running && wanted(name))
            .map(|(name, _)| name)
            .collect();
        if running.is_empty() {
            return Err(ControlError::NotRunning);
        }
        let parse = |name: &Name| {
            let task = view.context.as_ref().and_then(|context| context.task(name));
            let driver = task.and_then(|task| self.shared.drivers.get(&task.driver));
            let parsed = driver.ok_or(ControlError::NotRunning)?.parse_signal(signal);
            parsed.map_err(|error| ControlError::InvalidSignal(error.to_string()))
        };
        let signals: Vec<Signal> = running.iter().map(parse).collect::<Result<_, _>>()?;
        for (name, signal) in running.into_iter().zip(signals) {
            self.shared.drivers.signal(alloc, &name, signal).await.map_err(ControlError::Driver)?;
            let kind =
                TaskEventKind::Signaling { signal: Name::from(signal.to_string()), reason: Name::from("") };
            let event = Event::Task { task: name, event: lifecycle::task::Event::Note(kind) };
            self.send(Message::Alloc { id: alloc, event }).await?;
        }
        Ok(())
    }

    /// Returns the registry of its lasting failures.
    #[must_use]
    pub fn conditions(&self) -> &conditions::Conditions {
        &self.shared.conditions
    }

    async fn send(&self, message: Message) -> Result<(), ControlError> {
        self.inbox.send(message).await.map_err(|_| ControlError::ShuttingDown)
    }

    fn paths(&self, alloc: AllocId) -> std::io::Result<crate::alloc_dir::AllocPaths> {
        let not_found =
            || std::io::Error::new(std::io::ErrorKind::NotFound, format!("unknown allocation {alloc}"));
        if !self.knows(alloc) {
            return Err(not_found());
        }
        self.shared.paths(alloc).ok_or_else(not_found)
    }
}
