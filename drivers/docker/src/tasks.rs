//! The containers that a driver holds, and what happens to them.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use driver::signal::Signal;
use driver::{
    DriverNetwork, ExecRequest, ExecSession, ExitResult, OutputGap, PortTarget, PullObserver, RecoverError,
    SharedCores, StartError, StopRequest, TaskConfig, TaskError, TaskHandle, TaskId, TaskStats,
};
use executor::link::Program;
use parking_lot::Mutex;
use text::{percent_encode, with_causes};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;

use crate::api::{Call, Error};
use crate::config::Config;
use crate::container::{self, Parts};
use crate::daemon::{Connection, Daemon, Unreachable, is_missing, reason, status};
use crate::exec::{self, ExecTarget};
use crate::exit::now_ns;
use crate::gaps::Gaps;
use crate::image::Images;
use crate::image_gc::ImageGc;
use crate::launch::{Blueprint, Launch};
use crate::logs::Copier;
use crate::monitor::{End, MonitoredContainer};
use crate::record::{LogFiles, Record, Records};
use crate::settings::DockerSettings;
use crate::{events, monitor, named_volumes, network, port_target, stats};

/// The time to wait for a stop request; by then the daemon has received it and enforces the timeout itself.
const ASKED: Duration = Duration::from_millis(250);
/// The time to wait for the remaining output of a container that has ended.
const LAST_OUTPUT: Duration = Duration::from_secs(2);
/// The extra time that a stop may take beyond its timeout.
const MARGIN: Duration = Duration::from_secs(60);
/// Pause before a name is tried again that another container has.
pub(crate) const AGAIN: Duration = Duration::from_millis(500);

/// An error from removing a container.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RemoveError {
    #[error(transparent)]
    Unreachable(#[from] Unreachable),
    #[error("{}", reason(.0))]
    Request(#[from] Error),
    #[error("the removal of the container timed out")]
    Timeout,
}

/// Containers by task.
pub(crate) struct Tasks {
    pub(crate) name: &'static str,
    settings: DockerSettings,
    pub(crate) daemon: Arc<Daemon>,
    pub(crate) images: Images,
    pub(crate) records: Records,
    /// The program that collects logs.
    pub(crate) executor: Program,
    tracked: Mutex<BTreeMap<TaskId, Arc<TrackedContainer>>>,
    /// Requests to stop that the daemon has not answered yet.
    stops: Mutex<JoinSet<()>>,
}

/// A container that the driver monitors.
struct TrackedContainer {
    record: Record,
    /// Whether it was sent a signal.
    signalled: Arc<AtomicBool>,
    end: watch::Receiver<Option<End>>,
    gaps: Arc<Gaps>,
    /// The shared cores that it was last brought in line with.
    cores: Mutex<SharedCores>,
    /// Ends with this.
    _monitor: JoinSet<()>,
}

impl TrackedContainer {
    fn has_ended(&self) -> bool {
        self.end.borrow().is_some()
    }
}

impl Tasks {
    pub(crate) fn new(
        name: &'static str,
        settings: DockerSettings,
        daemon: Arc<Daemon>,
        records: Records,
    ) -> Self {
        let delay = settings.remove_images.then_some(settings.image_delay);
        let images = Images::new(ImageGc::new(Arc::clone(&daemon), delay, records.dir()));
        Self {
            name,
            settings,
            daemon,
            images,
            records,
            executor: Program::current(),
            tracked: Mutex::default(),
            stops: Mutex::default(),
        }
    }

    /// Returns a handle of a container that an earlier agent made, by its record.
    pub(crate) fn find(&self, id: &TaskId) -> std::io::Result<Option<TaskHandle>> {
        let Some(record) = self.records.get(id)? else { return Ok(None) };
        TaskHandle::new(self.name, id.clone(), now_ns(), &record).map(Some).map_err(std::io::Error::other)
    }

    /// Returns the single files that are mounted into a task's container.
    pub(crate) fn mounted_files(&self, id: &TaskId) -> Vec<PathBuf> {
        self.records.get(id).ok().flatten().map(|record| record.mounted_files).unwrap_or_default()
    }

    /// Whether the container of the task with this id, as text, is tracked.
    pub(crate) fn is_tracked_by_name(&self, task: &str) -> bool {
        self.tracked.lock().keys().any(|id| id.to_string() == task)
    }

    /// Whether a task's container is tracked.
    pub(crate) fn is_tracked(&self, id: &TaskId) -> bool {
        self.tracked.lock().contains_key(id)
    }

    /// Connects to the daemon in order to start a task, which must not be tracked yet.
    pub(crate) async fn connect_for(&self, id: &TaskId) -> Result<Connection, StartError> {
        if self.is_tracked(id) {
            return Err(StartError::Fatal(format!("task {id} is already started")));
        }
        // Only the error of a greeting names the daemon and its address.
        let is_gone = self.daemon.has_answered() && !events::answers(&self.daemon).await;
        let connection = if is_gone { self.daemon.greet().await } else { self.daemon.connect().await };
        connection.map_err(|error| StartError::Recoverable(error.to_string()))
    }

    /// Makes and starts a container, and stays with it.
    pub(crate) async fn start(
        &self,
        task: TaskConfig,
        observer: PullObserver<'_>,
    ) -> Result<TaskHandle, StartError> {
        let config = Config::decode(&task.config)?;
        let connection = self.connect_for(&task.id).await?;
        let image = self.images.acquire(&connection, &self.settings, &config, &task, observer).await?;
        let started = self.run(&connection, &config, &task, &image).await;
        if started.is_err() {
            self.images.gc.release(&image, &task.id);
        }
        started
    }

    async fn run(
        &self,
        connection: &Connection,
        config: &Config,
        task: &TaskConfig,
        image: &str,
    ) -> Result<TaskHandle, StartError> {
        let agent = self.agent();
        let parts = Parts { settings: &self.settings, config, task, connection, image, agent: &agent };
        let body = container::body(&parts)?;
        // With volumes enabled, any task can mount any path of the host anyway.
        if !self.settings.volumes {
            named_volumes::claim(connection, task, &body["HostConfig"]["Mounts"]).await?;
        }
        let logs = LogFiles::of(&task.logs).filter(|_| self.settings.collect_logs);
        self.launch(&parts, Launch { blueprint: Blueprint::Docker(&body), logs, collector: None }).await
    }

    /// Takes over the container of a handle. A daemon that does not answer may still run it: then it is tracked, too.
    pub(crate) async fn recover(&self, handle: &TaskHandle) -> Result<(), RecoverError> {
        let first: Record = handle.state(self.name)?;
        // The file on disk is newer, unless it is about another container.
        let newest =
            self.records.get(&handle.id).ok().flatten().filter(|record| record.container == first.container);
        let record = newest.unwrap_or(first);
        let lost = |reason: &str| RecoverError::Lost { id: handle.id.clone(), reason: reason.to_owned() };
        // Its exit code may be the answer to the shutdown's signal.
        if record.boot.as_ref().zip(sandbox::pidfd::boot_id().ok()).is_some_and(|(then, now)| *then != now) {
            return Err(lost("the host was rebooted"));
        }

        let mut has_ended = false;
        if let Ok(connection) = self.daemon.connect().await {
            match connection.state(&record.container).await {
                Ok(state) => {
                    has_ended = state.has_ended();
                    let trouble = match state.started_at.as_deref().and_then(crate::exit::nanoseconds) {
                        None => Some("its container never started".to_owned()),
                        Some(_) => state.error.filter(|_| connection.libpod.is_some()),
                    };
                    if let Some(trouble) = trouble {
                        let removed = remove(&connection, &record).await;
                        return Err(lost(&removed.err().map_or(trouble, |error| error.to_string())));
                    }
                }
                Err(error) if is_missing(&error) => return Err(lost("its container is gone")),
                Err(_) => {}
            }
        }
        if let Err(error) = monitor::collect_logs(record.collector.as_ref(), &self.executor) {
            tracing::warn!(task = %record.task, %error, "cannot collect logs");
        }
        self.images.gc.retain(&record.image, None, &handle.id);
        self.track(record);
        if has_ended {
            // After the timeout the exit is reported like any later one.
            let _ = tokio::time::timeout(LAST_OUTPUT, self.wait(&handle.id)).await;
        }
        Ok(())
    }

    /// Waits for the end of a task.
    pub(crate) async fn wait(&self, id: &TaskId) -> Result<ExitResult, TaskError> {
        let mut end = self.get(id)?.end.clone();
        let ended = end.wait_for(Option::is_some).await.map(|end| end.clone());
        match ended.ok().flatten() {
            Some(End::Exited(exit)) => Ok(exit),
            Some(End::Interrupted) => Err(TaskError::Interrupted("the Docker daemon was restarted")),
            None => Err(TaskError::NotFound(id.clone())),
        }
    }

    /// Returns the gaps in a task's output; one that is not tracked has none.
    pub(crate) fn gaps(&self, id: &TaskId) -> Arc<Gaps> {
        self.get(id).map(|task| Arc::clone(&task.gaps)).unwrap_or_default()
    }

    /// Has the daemon ask a task to stop, and kill it after the timeout.
    pub(crate) async fn stop(&self, id: &TaskId, request: StopRequest) -> Result<(), TaskError> {
        let task = self.get(id)?;
        if task.has_ended() {
            return Ok(());
        }
        let connection = self.connection(id).await?;
        task.signalled.store(true, Ordering::Relaxed);
        let (tell, told) = oneshot::channel();
        let record = task.record.clone();
        {
            let mut stops = self.stops.lock();
            while stops.try_join_next().is_some() {}
            stops.spawn(async move {
                // Who asked may not wait for the answer.
                let _ = tell.send(stop(connection, record, request).await);
            });
        }
        match tokio::time::timeout(ASKED, told).await {
            Ok(Ok(Err(error))) if !is_over(&error) => Err(failed(id, reason(&error))),
            _ => Ok(()),
        }
    }

    /// Sends a signal to a task.
    pub(crate) async fn signal(&self, id: &TaskId, signal: Signal) -> Result<(), TaskError> {
        let task = self.running(id)?;
        let connection = self.connection(id).await?;
        task.signalled.store(true, Ordering::Relaxed);
        let sent = kill(&connection, &task.record.container, signal).await;
        sent.map_err(|error| self.said(id, &error))
    }

    /// Runs a command in a task.
    pub(crate) async fn exec(&self, id: &TaskId, request: ExecRequest) -> Result<ExecSession, TaskError> {
        let task = self.running(id)?;
        if request.command.first().is_none_or(String::is_empty) {
            return Err(failed(id, "no command to run".to_owned()));
        }
        let place = ExecTarget {
            connection: self.connection(id).await?,
            container: task.record.container.clone(),
            task: id.clone(),
            local: self.daemon.is_local(),
        };
        exec::start(place, request).await
    }

    /// Returns the network that the daemon has given to a container; those in the network of another have none.
    pub(crate) async fn network(&self, id: &TaskId) -> Option<DriverNetwork> {
        let task = self.running(id).ok()?;
        let connection = self.connection(id).await.ok()?;
        network::of_container(&connection.inspect(&task.record.container).await.ok()?)
    }

    /// Returns where a published port of a container leads.
    pub(crate) async fn port_target(&self, id: &TaskId, port: u16) -> Option<PortTarget> {
        let task = self.running(id).ok()?;
        port_target::find(&self.connection(id).await.ok()?, &task.record.container, port).await
    }

    /// Returns the main process of a container that runs on this host.
    pub(crate) async fn pid(&self, id: &TaskId) -> Option<i32> {
        let task = self.running(id).ok()?;
        let found = self.connection(id).await.ok()?.inspect(&task.record.container).await.ok()?;
        let pid = i32::try_from(found["State"]["Pid"].as_i64()?).ok()?;
        exec::own_process(pid, &task.record.container).map(|_| pid)
    }

    /// Keeps a container off the cores that other tasks have reserved. Its other limits are the daemon's to keep.
    pub(crate) async fn keep_cores(&self, id: &TaskId, shared: &SharedCores) -> Result<(), TaskError> {
        let task = self.running(id)?;
        if !task.record.shares_cores || !self.daemon.is_local() || *task.cores.lock() == *shared {
            return Ok(());
        }

        let (connection, container) = (self.connection(id).await?, &task.record.container);
        let found = connection.inspect(container).await.map_err(|error| self.said(id, &error))?;
        let is_confined = matches!(*task.cores.lock(), SharedCores::Rest(_))
            || found["HostConfig"]["CpusetCpus"].as_str().is_some_and(|cores| !cores.is_empty());
        if let Some(cores) = shared.to_set(is_confined) {
            connection.set_cores(container, cores).await.map_err(|error| self.said(id, &error))?;
        }
        task.cores.lock().clone_from(shared);
        Ok(())
    }

    /// Returns what a task uses.
    pub(crate) async fn stats(&self, id: &TaskId) -> Result<TaskStats, TaskError> {
        let task = self.running(id)?;
        let connection = self.connection(id).await?;
        let path = format!("/containers/{}/stats?stream=false&one-shot=true", task.record.container);
        let first = async { connection.api.open(Call::new("GET", &path)).await?.report().await };
        match first.await {
            Ok(Some(found)) => Ok(stats::task_stats(&found, now_ns())),
            Ok(None) => Err(TaskError::NotRunning(id.clone())),
            Err(error) => Err(self.said(id, &error)),
        }
    }

    /// Kills and forgets a task; one that is neither tracked nor recorded is fine. After a failure it is still monitored.
    pub(crate) async fn destroy(&self, id: &TaskId) -> Result<(), TaskError> {
        let record = match self.get(id) {
            Ok(task) => Some(task.record.clone()),
            Err(_) => self
                .records
                .get(id)
                .map_err(|error| failed(id, format!("cannot read its record: {error}")))?,
        };
        let Some(record) = record else { return Ok(()) };
        let connection = self.connection(id).await?;
        if self.settings.remove_containers {
            remove(&connection, &record).await.map_err(|error| failed(id, error.to_string()))?;
        } else {
            match kill(&connection, &record.container, Signal::KILL).await {
                Err(error) if !is_over(&error) => return Err(failed(id, reason(&error))),
                _ => monitor::finish_logs(record.collector.clone()).await,
            }
        }
        // The monitor writes to the record until it has copied the last output.
        let _ = tokio::time::timeout(LAST_OUTPUT, self.wait(id)).await;
        self.tracked.lock().remove(id);
        self.images.gc.release(&record.image, id);
        self.records.remove(id).map_err(|error| failed(id, with_causes(&error)))
    }

    /// Returns the name under which this agent's containers can be found.
    pub(crate) fn agent(&self) -> String {
        self.records.dir().to_string_lossy().into_owned()
    }

    pub(crate) fn track(&self, record: Record) {
        let (end_sender, end) = watch::channel(None);
        let gaps = Arc::new(Gaps::default());
        let opened = Copier::open(Arc::clone(&self.daemon), self.records.clone(), &record, Arc::clone(&gaps));
        let output = opened.unwrap_or_else(|error| {
            tracing::warn!(task = %record.task, error = with_causes(&error), "the output of the container is not kept");
            gaps.add(OutputGap::Unwritable);
            None
        });
        let signalled = Arc::new(AtomicBool::new(false));
        let monitored = MonitoredContainer {
            container: record.container.clone(),
            live_restore: record.live_restore.unwrap_or(true),
            signalled: Arc::clone(&signalled),
            collector: record.collector.clone(),
            executor: self.executor.clone(),
        };
        let mut monitor = JoinSet::new();
        monitor.spawn(monitor::run(Arc::clone(&self.daemon), monitored, output, end_sender));
        let id = record.task.clone();
        self.tracked.lock().insert(
            id,
            Arc::new(TrackedContainer {
                record,
                signalled,
                end,
                gaps,
                cores: Mutex::new(SharedCores::Unknown),
                _monitor: monitor,
            }),
        );
    }

    fn get(&self, id: &TaskId) -> Result<Arc<TrackedContainer>, TaskError> {
        self.tracked.lock().get(id).cloned().ok_or_else(|| TaskError::NotFound(id.clone()))
    }

    fn running(&self, id: &TaskId) -> Result<Arc<TrackedContainer>, TaskError> {
        let task = self.get(id)?;
        if task.has_ended() { Err(TaskError::NotRunning(id.clone())) } else { Ok(task) }
    }

    async fn connection(&self, id: &TaskId) -> Result<Connection, TaskError> {
        self.daemon.connect().await.map_err(|error| failed(id, error.to_string()))
    }

    /// Returns the daemon's refusal as the trait has it.
    fn said(&self, id: &TaskId, error: &Error) -> TaskError {
        if is_over(error) { TaskError::NotRunning(id.clone()) } else { failed(id, reason(error)) }
    }
}

fn failed(id: &TaskId, reason: String) -> TaskError {
    TaskError::Failed { id: id.clone(), reason }
}

/// Whether the daemon says that a container does not run, or is not there.
fn is_over(error: &Error) -> bool {
    is_missing(error) || status(error) == Some(409)
}

/// Kills and removes a container with its nameless volumes; one that is gone is fine.
pub(crate) async fn remove(connection: &Connection, record: &Record) -> Result<(), RemoveError> {
    if !is_name_taken(connection, record).await {
        remove_container(connection, &record.container).await?;
    }
    monitor::finish_logs(record.collector.clone()).await;
    Ok(())
}

/// Whether a record has only a name yet, and the container of that name is not its task's.
async fn is_name_taken(connection: &Connection, record: &Record) -> bool {
    record.container == container::name(&record.task)
        && connection
            .inspect(&record.container)
            .await
            .is_ok_and(|found| !container::belongs_to(&found, &record.task))
}

/// As [`remove`], by id or name.
pub(crate) async fn remove_container(connection: &Connection, container: &str) -> Result<(), RemoveError> {
    for _ in 0..20 {
        let removed = match &connection.libpod {
            Some(libpod) => libpod.remove(container).await,
            None => {
                connection.api.order("DELETE", &format!("/containers/{container}?force=true&v=true")).await
            }
        };
        match removed {
            Ok(()) => return Ok(()),
            Err(error) if is_missing(&error) => return Ok(()),
            // Somebody else removes it already.
            Err(error) if status(&error) == Some(409) => tokio::time::sleep(AGAIN).await,
            Err(error) => return Err(error.into()),
        }
    }
    Err(RemoveError::Timeout)
}

async fn kill(connection: &Connection, container: &str, signal: Signal) -> Result<(), Error> {
    let signal = percent_encode(&signal.to_string());
    connection.api.order("POST", &format!("/containers/{container}/kill?signal={signal}")).await
}

async fn stop(connection: Connection, record: Record, request: StopRequest) -> Result<(), Error> {
    let StopRequest { signal, timeout } = request;
    if timeout.is_zero() {
        return kill(&connection, &record.container, Signal::KILL).await;
    }
    let seconds = container::whole_seconds(timeout);
    let other = signal.filter(|signal| Some(signal.number()) != record.stop_signal);
    let mut path = format!("/containers/{}/stop?t={seconds}", record.container);
    match other {
        Some(signal) if connection.stops_by_signal() => {
            path = format!("{path}&signal={}", percent_encode(&signal.to_string()));
        }
        // An older daemon adds the container's own signal.
        Some(signal) => kill(&connection, &record.container, signal).await?,
        None => {}
    }
    connection.api.with_timeout(timeout + MARGIN).order("POST", &path).await
}
