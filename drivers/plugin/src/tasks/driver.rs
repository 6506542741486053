//! The driver that a plugin provides, and the tasks that it holds.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use driver::config::ConfigErrors;
use driver::signal::{Signal, UnknownSignal};
use driver::{
    BoxFuture, Capabilities, ConfigMap, Driver, DriverNetwork, ExecRequest, ExecSession, ExitResult,
    Fingerprint, FsIsolation, HandleError, Health, KeepAlloc, Leftovers, RecoverError, StartError,
    StopRequest, TaskConfig, TaskError, TaskHandle, TaskId, TaskStats,
};
use executor::now_ns;
use parking_lot::Mutex;
use prost::Message;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{timeout, timeout_at};

use super::record::{Record, Stop};
use super::start::{RESTART, collect_logs, start};
use super::wait::{State, monitor, recovered};
use super::{destroy, exec, network, stats};
use crate::proto::driver::{self as proto, IdAndValue};
use crate::schema;
use crate::session::Session;
use crate::supervisor::Plugin;

/// The time after the agent's start during which it waits for the recovery of tasks. Recovery then continues in the background.
const RECOVERY: Duration = Duration::from_secs(6);
/// The time to wait for the first statistics of a task.
const FIRST_STATS: Duration = Duration::from_secs(3);

pub(crate) struct ExternalDriver {
    name: String,
    plugin: Arc<Plugin>,
    /// Used while the plugin is down.
    capabilities: proto::Capabilities,
    tracked: Mutex<BTreeMap<TaskId, TrackedTask>>,
}

/// A task of the plugin that the driver monitors.
struct TrackedTask {
    state: watch::Sender<State>,
    last_stats: TaskStats,
    monitor: JoinSet<()>,
}

pub(super) fn failed(id: &TaskId, reason: impl ToString) -> TaskError {
    TaskError::Failed { id: id.clone(), reason: reason.to_string() }
}

/// Newer kinds, such as "unveil", leave the task with the host's paths.
pub(super) fn fs_isolation(capabilities: &proto::Capabilities) -> FsIsolation {
    match capabilities.fs_isolation {
        1 => FsIsolation::Chroot,
        2 => FsIsolation::Image,
        _ => FsIsolation::None,
    }
}

/// A newer kind of isolation confines a task although its paths are the host's.
const fn is_unconfined(capabilities: &proto::Capabilities) -> bool {
    capabilities.exec && capabilities.fs_isolation == 0
}

impl ExternalDriver {
    pub(crate) fn new(plugin: &Arc<Plugin>, name: &str, capabilities: proto::Capabilities) -> Self {
        Self { name: name.to_owned(), plugin: Arc::clone(plugin), capabilities, tracked: Mutex::default() }
    }

    /// Returns the driver of an earlier agent's tasks, so that they are kept even if the plugin does not come up.
    pub(crate) fn restore(plugin: &Arc<Plugin>) -> Option<Self> {
        let records = Record::all(&plugin.dir);
        plugin.context.users.lock().extend(records.iter().filter_map(|record| record.dynamic_user));
        let record = records.iter().find(|record| !record.discarded)?;
        Some(Self::new(plugin, &record.driver, Message::decode(&*record.capabilities).ok()?))
    }

    pub(crate) fn belongs_to(&self, plugin: &Arc<Plugin>) -> bool {
        Arc::ptr_eq(&self.plugin, plugin)
    }

    fn offered(&self) -> proto::Capabilities {
        self.plugin
            .session()
            .map_or_else(|| self.capabilities.clone(), |session| session.capabilities.clone())
    }

    fn handle(&self, record: &Record) -> Result<TaskHandle, HandleError> {
        TaskHandle::new(&self.name, record.task.clone(), record.started_ns, &record.run)
    }

    fn track(&self, record: Record, session: Option<Arc<Session>>) -> watch::Receiver<State> {
        let (id, running) = (record.task.clone(), record.exit.is_none());
        let (state, receiver) = watch::channel(State { record, session, usage: None });
        let monitor = running.then(|| monitor(Arc::clone(&self.plugin), state.clone())).into_iter().collect();
        let last_stats = TaskStats { at_ns: now_ns(), ..TaskStats::default() };
        self.tracked.lock().insert(id, TrackedTask { state, last_stats, monitor });
        receiver
    }

    fn with_task<T>(&self, id: &TaskId, work: impl FnOnce(&mut TrackedTask) -> T) -> Result<T, TaskError> {
        self.tracked.lock().get_mut(id).map(work).ok_or_else(|| TaskError::NotFound(id.clone()))
    }

    fn watch(&self, id: &TaskId) -> Result<watch::Receiver<State>, TaskError> {
        self.with_task(id, |task| task.state.subscribe())
    }

    /// Waits for a part of the state of a running task.
    async fn running<T>(
        &self,
        id: &TaskId,
        patience: Duration,
        part: fn(&State) -> Option<T>,
    ) -> Result<T, TaskError> {
        let mut state = self.watch(id)?;
        let _ =
            timeout(patience, state.wait_for(|state| state.record.exit.is_some() || part(state).is_some()))
                .await;
        let state = state.borrow();
        if state.record.exit.is_some() {
            return Err(TaskError::NotRunning(id.clone()));
        }
        part(&state).ok_or_else(|| failed(id, format!("plugin {} does not answer", self.plugin.config.name)))
    }

    /// Holds a recorded task. Returns why it is lost, if that is known in time.
    async fn take_over(&self, id: &TaskId) -> Option<String> {
        let record = match Record::get(&self.plugin.dir, id) {
            Ok(record) => record.filter(|record| record.handle.is_some() && !record.discarded),
            Err(error) => return Some(format!("cannot read its record: {error}")),
        };
        let Some(record) = record else { return Some("its start was not recorded".to_owned()) };
        if record.exit.is_none()
            && let Err(error) = collect_logs(&self.plugin, &record)
        {
            tracing::warn!(task = %id, %error, "cannot collect logs");
        }
        let mut state = self.track(record, None);
        self.plugin.session()?;
        timeout_at(self.plugin.context.started + RECOVERY, recovered(&mut state)).await.ok()?;
        state.borrow().record.exit.clone()?.err
    }
}

impl Driver for ExternalDriver {
    fn name(&self) -> &str {
        &self.name
    }

    fn capabilities(&self) -> Capabilities {
        let offered = self.offered();
        Capabilities {
            send_signals: offered.send_signals,
            exec: offered.exec,
            fs_isolation: fs_isolation(&offered),
        }
    }

    fn is_unconfined(&self) -> bool {
        is_unconfined(&self.offered())
    }

    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint> {
        let found = self.plugin.status.borrow().fingerprint.clone();
        let down =
            || Fingerprint { health: Health::Unhealthy, ..Fingerprint::undetected(&self.plugin.trouble()) };
        Box::pin(std::future::ready(found.unwrap_or_else(down)))
    }

    /// While the plugin is down there is no schema; the start checks the block in any case.
    fn validate(&self, config: &ConfigMap) -> Result<(), ConfigErrors> {
        self.plugin
            .session()
            .map_or(Ok(()), |session| schema::encode(session.task_schema.as_ref(), config).map(drop))
    }

    fn start(&self, task: TaskConfig) -> BoxFuture<'_, Result<TaskHandle, StartError>> {
        Box::pin(async move {
            if self.watch(&task.id).is_ok() {
                return Err(StartError::Fatal(format!("task {} is already started", task.id)));
            }
            let (record, session) = start(&self.plugin, &task).await?;
            let handle = self.handle(&record).map_err(|error| StartError::Fatal(error.to_string()));
            self.track(record, Some(session));
            handle
        })
    }

    fn find(&self, id: &TaskId) -> std::io::Result<Option<TaskHandle>> {
        let record = Record::get(&self.plugin.dir, id)?.filter(|record| !record.discarded);
        record.map(|record| self.handle(&record)).transpose().map_err(std::io::Error::other)
    }

    fn remove_leftovers(&self, keep: KeepAlloc) -> BoxFuture<'_, std::io::Result<Leftovers>> {
        Box::pin(async move {
            for Record { task, .. } in Record::all(&self.plugin.dir) {
                if !keep(&task.alloc) && self.watch(&task).is_err() {
                    match self.destroy(&task).await {
                        Ok(()) => tracing::info!(%task, "ended a task that the servers have forgotten"),
                        Err(error) => tracing::warn!(%error, "cannot end a forgotten task"),
                    }
                }
            }
            Ok(Leftovers::default())
        })
    }

    fn recover<'a>(&'a self, handle: &'a TaskHandle) -> BoxFuture<'a, Result<(), RecoverError>> {
        Box::pin(async move {
            // The record is never older than the handle, which is only checked.
            handle.state::<String>(&self.name)?;
            let Some(reason) = self.take_over(&handle.id).await else { return Ok(()) };
            // If the plugin is down, its next process finishes this.
            let _ = self.destroy(&handle.id).await;
            Err(RecoverError::Lost { id: handle.id.clone(), reason })
        })
    }

    fn wait<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<ExitResult, TaskError>> {
        Box::pin(async move {
            let mut state = self.watch(id)?;
            let ended = state.wait_for(|state| state.record.exit.is_some()).await;
            ended
                .ok()
                .and_then(|state| state.record.exit.clone())
                .ok_or_else(|| TaskError::NotFound(id.clone()))
        })
    }

    fn network<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Option<DriverNetwork>> {
        Box::pin(async move { self.watch(id).ok()?.borrow().record.address.map(DriverNetwork::at) })
    }

    fn make_network<'a>(
        &'a self,
        alloc: &'a str,
        hostname: Option<&'a str>,
    ) -> BoxFuture<'a, Result<Option<PathBuf>, StartError>> {
        Box::pin(async move {
            if !self.offered().must_create_network {
                return Ok(None);
            }
            network::create(&self.plugin, alloc, hostname).await.map(Some)
        })
    }

    fn remove_network<'a>(&'a self, alloc: &'a str) -> BoxFuture<'a, Result<(), StartError>> {
        Box::pin(network::destroy(&self.plugin, alloc))
    }

    fn stop<'a>(&'a self, id: &'a TaskId, request: StopRequest) -> BoxFuture<'a, Result<(), TaskError>> {
        let signal = request.signal.map(|signal| signal.to_string()).unwrap_or_default();
        let deadline_ns =
            now_ns().saturating_add(u64::try_from(request.timeout.as_nanos()).unwrap_or(u64::MAX));
        let note = move |State { record, .. }: &mut State| {
            let is_sooner = record.stop.as_ref().is_none_or(|earlier| deadline_ns < earlier.deadline_ns);
            if is_sooner && !record.discarded {
                record.stop = Some(Stop { signal, deadline_ns });
                record.update(&self.plugin.dir);
            }
        };
        Box::pin(async move {
            // Other tasks must not wait for the disk behind the lock of `tracked`.
            self.with_task(id, |task| task.state.clone())?.send_modify(note);
            Ok(())
        })
    }

    fn parse_signal(&self, name: &str) -> Result<Signal, UnknownSignal> {
        name.parse()
    }

    fn signal<'a>(&'a self, id: &'a TaskId, signal: Signal) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(async move {
            let (session, run) = self
                .running(id, RESTART, |state| Some((state.session.clone()?, state.record.run.clone())))
                .await?;
            if !session.capabilities.send_signals {
                return Err(failed(id, format!("driver {} cannot send signals", self.name)));
            }
            let request = IdAndValue { id: run, value: signal.to_string().into() };
            session.service.call("SignalTask", &request).await.map_err(|status| failed(id, status.message))
        })
    }

    fn stats<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<TaskStats, TaskError>> {
        Box::pin(async move {
            let patience = if self.plugin.session().is_some() { FIRST_STATS } else { Duration::ZERO };
            let usage = self.running(id, patience, |state| state.usage.clone()).await?;
            self.with_task(id, |task| {
                task.last_stats = stats::advance(&task.last_stats, usage, now_ns());
                task.last_stats.clone()
            })
        })
    }

    fn exec<'a>(
        &'a self,
        id: &'a TaskId,
        request: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>> {
        Box::pin(async move {
            let session = self.running(id, RESTART, |state| state.session.clone()).await?;
            if !session.capabilities.exec {
                return Err(failed(id, format!("driver {} cannot run commands in a task", self.name)));
            }
            if request.command.is_empty() {
                return Err(failed(id, "no command to run"));
            }
            exec::start(&session.service, self.watch(id)?, request).await
        })
    }

    fn destroy<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(async move {
            let task = self.tracked.lock().remove(id);
            if let Some(mut task) = task {
                // Otherwise the monitor or a concurrent stop could write the record again.
                task.monitor.shutdown().await;
                task.state.send_modify(|state| state.record.discarded = true);
            }
            let record = Record::get(&self.plugin.dir, id).map_err(|error| TaskError::Failed {
                id: id.clone(),
                reason: format!("cannot read its record: {error}"),
            })?;
            let Some(record) = record else { return Ok(()) };
            destroy::destroy(&self.plugin, record).await.map_err(|reason| failed(id, reason))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{is_unconfined, proto};

    #[test]
    fn only_a_plugin_without_any_file_isolation_is_unconfined() {
        let offer = |fs_isolation| proto::Capabilities { exec: true, fs_isolation, ..Default::default() };
        assert_eq!([0, 1, 2, 3].map(|kind| is_unconfined(&offer(kind))), [true, false, false, false]);
    }
}
