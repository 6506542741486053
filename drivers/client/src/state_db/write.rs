//! Writing, in groups.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use driver::TaskHandle;
use lifecycle::reattach::OlderAgent;
use lifecycle::restart::RestartWindow;
use model::link::Assignment;
use model::{AllocId, EpochClaim, Job, Name, TaskGroup, TaskStates, Timestamp};
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::{Notify, oneshot, watch};

use super::{IssuedIdentity, MountRecord, Network, NodeVolume, WriteProblem};
use crate::node_record::Dynamic;

use super::file::{Entries, StateFile, Writes};
use super::open::StateError;
use super::pace::{Starting, Starts};
use super::read::{
    Recorded, StoredAlloc, StoredRestarts, allocs_without_contact, cluster, cluster_key, csi_mounts,
    networks, recorded, unused_jobs, volumes,
};

pub(super) type Waiting = oneshot::Sender<Result<(), NotRecorded>>;

/// Nothing can be written at the moment; the log has the reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot record the client's state: its disk is full or fails")]
pub(crate) struct NotRecorded;

/// The database; a simulated node has none.
#[derive(Clone, Debug)]
pub(crate) struct StateDb(pub(super) Option<Arc<Inner>>);

#[derive(Debug)]
pub(super) struct Inner {
    content: Mutex<Content>,
    pub(super) file: Arc<Mutex<StateFile>>,
    pub(super) urgent: Notify,
    pub(super) lazy: Notify,
    pub(super) starts: Starts,
    /// The error that currently prevents writing.
    pub(super) problem: watch::Sender<Option<WriteProblem>>,
}

/// Bounded by the keys there are: a fixed number per task and per allocation, and one per waiting writer.
#[derive(Debug)]
struct Content {
    /// Everything that is on disk or is to be there: what is written anew when the file fails.
    entries: Entries,
    /// Keys whose values are not on disk yet.
    changed: BTreeSet<String>,
    waiting: Vec<Waiting>,
}

impl Content {
    fn changes(&self) -> Writes {
        Writes::Changes(
            self.changed.iter().map(|key| (key.clone(), self.entries.get(key).cloned())).collect(),
        )
    }
}

impl StateDb {
    /// A database that forgets everything.
    pub(crate) fn none() -> Self {
        Self(None)
    }

    /// Opens the one in `state_dir`, which an agent that started at `last_start` has left. Blocks.
    pub(crate) fn open(state_dir: &Path, last_start: Timestamp) -> Result<Self, StateError> {
        // Opening writes to it.
        let last_agent = OlderAgent { start: last_start, last_write: StateFile::last_write(state_dir) };
        let (file, entries) = StateFile::open(state_dir)?;
        let (unused, is_blank) = (unused_jobs(&entries), entries.is_empty());
        let content = Content { entries, changed: BTreeSet::new(), waiting: Vec::new() };
        let db = Self(Some(Arc::new(Inner {
            content: Mutex::new(content),
            file: Arc::new(Mutex::new(file)),
            urgent: Notify::new(),
            lazy: Notify::new(),
            starts: Starts::new(),
            problem: watch::Sender::new(None),
        })));
        if is_blank {
            db.put_blank();
        }
        db.adopt_older_records(last_agent);
        unused.into_iter().for_each(|key| db.put(key, None));
        Ok(db)
    }

    /// Takes over from a release that does not record its contact with the servers: a recorded one is out of date, and the dates
    /// of its files are all that tells when that agent ran.
    fn adopt_older_records(&self, agent: OlderAgent) {
        let Some(inner) = &self.0 else { return };
        let older = allocs_without_contact(&inner.content.lock().entries);
        if older.is_empty() {
            return;
        }

        self.put_contact(None);
        // That agent has taken this state on, whatever the servers had said about it.
        self.put_epoch(EpochClaim { missed: Timestamp::NEVER, ..self.epoch().unwrap_or_default() });
        self.put("older_agent".to_owned(), encode(&(agent.start, agent.last_write)));
        for stored in older {
            // That agent may have started its tasks in another directory.
            self.put(format!("location/{}", stored.assignment.id), None);
            let key = format!("alloc/{}", stored.assignment.id);
            self.put(key, encode(&StoredAlloc { records_contact: true, ..stored }));
        }

        // The start may fail before the writer runs. The writer repeats this, also after a failure.
        let changes = inner.content.lock().changes();
        let written = inner.file.lock().write(&changes);
        inner.problem.send_replace(written.err().map(|error| WriteProblem::Failed(error.to_string().into())));
    }

    /// Returns when the last agent of a release before 0.4 started, and when it last wrote, as one does when it ends in order.
    pub(crate) fn older_agent(&self) -> OlderAgent {
        self.get("older_agent")
            .map(|(start, last_write)| OlderAgent { start, last_write })
            .unwrap_or_default()
    }

    /// Returns every allocation that is recorded. An entry that cannot be read is left out, and said.
    pub(crate) fn read(&self) -> Vec<Recorded> {
        self.0.as_ref().map(|inner| recorded(&inner.content.lock().entries)).unwrap_or_default()
    }

    /// Returns the dynamic volumes that are recorded, by id.
    pub(crate) fn read_volumes(&self) -> BTreeMap<String, NodeVolume> {
        self.0.as_ref().map(|inner| volumes(&inner.content.lock().entries)).unwrap_or_default()
    }

    /// Follows why nothing can be written; none while all is well.
    pub(crate) fn problem(&self) -> watch::Receiver<Option<WriteProblem>> {
        match &self.0 {
            Some(inner) => inner.problem.subscribe(),
            None => watch::channel(None).1,
        }
    }

    /// Records a dynamic volume, or forgets it.
    pub(crate) fn put_volume(&self, id: &str, volume: Option<&NodeVolume>) {
        self.put(format!("volume/{id}"), volume.and_then(encode));
    }

    /// Returns the networks that are recorded, by allocation.
    pub(crate) fn read_networks(&self) -> BTreeMap<AllocId, Network> {
        self.0.as_ref().map(|inner| networks(&inner.content.lock().entries)).unwrap_or_default()
    }

    /// Records the network of an allocation, or forgets it.
    pub(crate) fn put_network(&self, alloc: AllocId, network: Option<&Network>) {
        self.put(format!("network/{alloc}"), network.and_then(encode));
    }

    /// Returns the mounts of CSI volumes that are recorded, by target.
    pub(crate) fn read_csi_mounts(&self) -> BTreeMap<String, MountRecord> {
        self.0.as_ref().map(|inner| csi_mounts(&inner.content.lock().entries)).unwrap_or_default()
    }

    /// Records the mount of a CSI volume, or forgets it.
    pub(crate) fn put_csi_mount(&self, target: &str, record: Option<&MountRecord>) {
        self.put(format!("csi/{target}"), record.and_then(encode));
    }

    /// Records that tasks may run in the host's current boot.
    pub(crate) fn put_boot(&self) {
        if let Ok(boot) = sandbox::pidfd::boot_id() {
            self.put("boot".to_owned(), Some(boot.as_bytes().to_vec()));
        }
    }

    /// Whether the recorded boot is another than the current one.
    pub(crate) fn has_earlier_boot(&self) -> bool {
        let recorded = self.0.as_ref().and_then(|db| db.content.lock().entries.get("boot").cloned());
        recorded
            .zip(sandbox::pidfd::boot_id().ok())
            .is_some_and(|(recorded, boot)| recorded != boot.as_bytes())
    }

    /// Records what was said of the node.
    pub(crate) fn put_metadata(&self, dynamic: &Dynamic) {
        self.put("metadata".to_owned(), encode(dynamic));
    }

    /// Returns what was said of the node.
    pub(crate) fn metadata(&self) -> Dynamic {
        self.get("metadata").unwrap_or_default()
    }

    /// Records an assignment.
    pub(crate) fn put_alloc(&self, assignment: &Assignment, job: &Job) {
        if self.0.is_none() {
            return;
        }
        let key = job_key(job);
        self.put_once(&key, || encode(job));
        let mut stored =
            StoredAlloc { assignment: assignment.clone(), job: key, real_job: None, records_contact: true };

        // After a downgrade, this stop may come before the servers can send the delay.
        let stops_by_itself =
            job.group(&assignment.group).and_then(TaskGroup::stop_on_client_after).is_some();
        if stops_by_itself && job.needs_signal_delay() {
            let key = delayed_job_key(job);
            self.put_once(&key, || encode(&job.with_signal_delay()));
            stored.real_job = Some(std::mem::replace(&mut stored.job, key));
        }
        self.put(format!("alloc/{}", assignment.id), encode(&stored));
    }

    /// Encodes a job only once, however many allocations run it.
    fn put_once(&self, key: &str, value: impl FnOnce() -> Option<Vec<u8>>) {
        if self.0.as_ref().is_some_and(|inner| !inner.content.lock().entries.contains_key(key)) {
            self.put(key.to_owned(), value());
        }
    }

    /// Records the cluster that an allocation was made for, or without one the cluster whose servers the client met.
    pub(crate) fn put_cluster(&self, alloc: Option<AllocId>, cluster: &str) {
        self.put(cluster_key(alloc), Some(cluster.as_bytes().to_vec()));
    }

    /// Returns the cluster whose servers the client met last; empty before the first.
    pub(crate) fn last_cluster(&self) -> Name {
        self.0.as_ref().map(|inner| cluster(&inner.content.lock().entries, None)).unwrap_or_default()
    }

    /// Records the states of an allocation's tasks.
    pub(crate) fn put_tasks(&self, alloc: AllocId, tasks: &TaskStates) {
        if self.0.is_some() {
            self.put(format!("tasks/{alloc}"), encode(tasks));
        }
    }

    /// Records the restarts of an allocation's tasks that still count.
    pub(crate) fn put_restarts(&self, alloc: AllocId, restarts: &BTreeMap<Name, RestartWindow>) {
        if self.0.is_some() && !restarts.is_empty() {
            let row =
                |(task, window): (&Name, &RestartWindow)| (Name::clone(task), window.count, window.since);
            let rows: Vec<StoredRestarts> = restarts.iter().map(row).collect();
            self.put(format!("restarts/{alloc}"), encode(&rows));
        }
    }

    /// Records how a task is found again.
    pub(crate) fn put_handle(&self, alloc: AllocId, task: &str, handle: &TaskHandle) {
        if self.0.is_some() {
            self.put(handle_key(alloc, task), serde_json::to_vec(handle).ok());
        }
    }

    /// Whether a task has a handle.
    pub(crate) fn has_handle(&self, alloc: AllocId, task: &str) -> bool {
        let holds = |inner: &Arc<Inner>| inner.content.lock().entries.contains_key(&handle_key(alloc, task));
        self.0.as_ref().is_some_and(holds)
    }

    /// Records the identities of a task, so that the next agent renews them in time.
    pub(crate) fn put_identities(&self, alloc: AllocId, task: &str, held: &[IssuedIdentity]) {
        if self.0.is_some() {
            self.put(format!("identities/{alloc}/{task}"), encode(&held));
        }
    }

    /// Records what changed templates still owe a task.
    pub(crate) fn put_owed(&self, alloc: AllocId, task: &str, owed: &impl Serialize) {
        self.put(format!("owed/{alloc}/{task}"), encode(owed));
    }

    /// Records that changed templates owe a task nothing any more.
    pub(crate) fn remove_owed(&self, alloc: AllocId, task: &str) {
        self.put(format!("owed/{alloc}/{task}"), None);
    }

    /// Returns what changed templates still owe a task.
    pub(crate) fn owed<T: DeserializeOwned>(&self, alloc: AllocId, task: &str) -> Option<T> {
        self.get(&format!("owed/{alloc}/{task}"))
    }

    /// Records what was last rendered for a task.
    pub(crate) fn put_rendered(&self, alloc: AllocId, task: &str, rendered: &impl Serialize) {
        self.put(format!("rendered/{alloc}/{task}"), encode(rendered));
    }

    pub(crate) fn forget_rendered(&self, alloc: AllocId, task: &str) {
        self.put(format!("rendered/{alloc}/{task}"), None);
    }

    /// Returns what was last rendered for a task.
    pub(crate) fn rendered<T: DeserializeOwned>(&self, alloc: AllocId, task: &str) -> Option<T> {
        self.get(&format!("rendered/{alloc}/{task}"))
    }

    /// Records tokens, or forgets them. They are JSON, as the responses of Vault among them are.
    pub(crate) fn put_tokens(&self, key: &str, tokens: Option<&impl Serialize>) {
        self.put(format!("tokens/{key}"), tokens.and_then(|tokens| serde_json::to_vec(tokens).ok()));
    }

    /// Returns recorded tokens.
    pub(crate) fn tokens<T: DeserializeOwned>(&self, key: &str) -> Option<T> {
        serde_json::from_slice(self.0.as_ref()?.content.lock().entries.get(&format!("tokens/{key}"))?).ok()
    }

    /// Forgets how a task is found again.
    pub(crate) fn remove_handle(&self, alloc: AllocId, task: &str) {
        self.put(handle_key(alloc, task), None);
    }

    /// Forgets an allocation; its job too, unless another one needs it.
    pub(crate) fn remove_alloc(&self, alloc: AllocId, tasks: impl Iterator<Item = Name>, job: Option<&Job>) {
        self.put(format!("alloc/{alloc}"), None);
        self.put(format!("tasks/{alloc}"), None);
        self.put(format!("restarts/{alloc}"), None);
        self.put(format!("arrival/{alloc}"), None);
        self.put(format!("location/{alloc}"), None);
        self.put(format!("healthy/{alloc}"), None);
        self.put(format!("run_delay/{alloc}"), None);
        self.put(cluster_key(Some(alloc)), None);
        for task in tasks {
            self.remove_handle(alloc, &task);
            self.put(format!("identities/{alloc}/{task}"), None);
            self.put(format!("tokens/{alloc}/{task}"), None);
            self.forget_rendered(alloc, &task);
            self.put_lost_artifacts(alloc, &task, None);
            self.put_secret_artifacts(alloc, &task, None);
            self.put(format!("unknown_secrets/{alloc}/{task}"), None);
            self.remove_owed(alloc, &task);
        }
        if let Some(job) = job {
            self.put(job_key(job), None);
            self.put(delayed_job_key(job), None);
        }
    }

    /// Says that a task is being started, so that commits may wait a moment for its handle.
    pub(crate) fn starting(&self) -> Option<Starting<'_>> {
        self.0.as_ref().map(|inner| inner.starts.begin())
    }

    /// Waits until everything that was written so far is on disk.
    ///
    /// If the client shuts down first, this never returns, so that the caller does not end a task that the next agent will
    /// take over.
    pub(crate) async fn synced(&self) -> Result<(), NotRecorded> {
        let Some(inner) = &self.0 else { return Ok(()) };
        let (sender, receiver) = oneshot::channel();
        inner.content.lock().waiting.push(sender);
        inner.urgent.notify_one();
        match receiver.await {
            Ok(result) => result,
            Err(_) => std::future::pending().await,
        }
    }

    pub(super) fn get<T: DeserializeOwned>(&self, key: &str) -> Option<T> {
        msgpack::from_slice(self.0.as_ref()?.content.lock().entries.get(key)?).ok()
    }

    pub(super) fn put(&self, key: String, value: Option<Vec<u8>>) {
        let Some(inner) = &self.0 else { return };
        let mut content = inner.content.lock();
        // It is on disk then, or on its way there.
        if content.entries.get(&key) == value.as_ref() {
            return;
        }
        match value {
            Some(value) => drop(content.entries.insert(key.clone(), value)),
            None => drop(content.entries.remove(&key)),
        }
        content.changed.insert(key);
        drop(content);
        inner.lazy.notify_one();
    }
}

impl Inner {
    /// Takes what is to be written, or everything there is, and who waits for that.
    pub(super) fn take(&self, everything: bool) -> (Writes, Vec<Waiting>) {
        let mut content = self.content.lock();
        let writes = if everything { Writes::Everything(content.entries.clone()) } else { content.changes() };
        content.changed.clear();
        (writes, std::mem::take(&mut content.waiting))
    }

    /// Takes those who wait, to be told that nothing can be written.
    pub(super) fn take_waiting(&self) -> Vec<Waiting> {
        std::mem::take(&mut self.content.lock().waiting)
    }
}

fn handle_key(alloc: AllocId, task: &str) -> String {
    format!("handle/{alloc}/{task}")
}

fn job_key(job: &Job) -> String {
    format!("job/{}/{}/{}/{}", job.namespace, job.id, job.create_index, job.version)
}

fn delayed_job_key(job: &Job) -> String {
    format!("{}/delayed", job_key(job))
}

pub(super) fn encode(value: &impl Serialize) -> Option<Vec<u8>> {
    // A value that cannot be encoded is as good as one that was lost.
    msgpack::to_vec(value).inspect_err(|error| tracing::error!(%error, "cannot encode state")).ok()
}

#[cfg(test)]
mod tests;
